"""gRPC calls through the observer return HttpResponse objects."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import grpc
import pytest

from holdfast.observer.agent.queries import run_query
from holdfast.observer.clients.answers import cause_of
from holdfast.observer.clients.http import HttpRequest
from holdfast.observer.observer import SingleObserver
from holdfast.scenario.platform import grpc_health
from holdfast_examples.svetu.binding import api
from holdfast_examples.svetu.binding.grpc import GrpcService


class Here(SingleObserver):
    """Asks from this machine."""

    def __init__(self) -> None:
        """Needs no cluster."""

    def _any_agent(self) -> Any:
        return self

    def call(self, _: str, __: str, body: Any, ___: float) -> Any:
        return asyncio.run(run_query(body))


class Listings(grpc.GenericRpcHandler):
    """Has one listing, 5; its messages are written by hand, so that the suite's own are tried."""

    def service(self, handler_call_details: Any) -> Any:
        method = handler_call_details.method
        if method.startswith("/grpc.health."):  # says SERVING of whatever it is asked
            return grpc.unary_unary_rpc_method_handler(lambda *_: b"\x08\x01")
        return grpc.unary_unary_rpc_method_handler(self._get) if method.endswith("/GetListing") else None

    def _get(self, message: bytes, context: Any) -> bytes:
        context.send_initial_metadata((("x-request-id", dict(context.invocation_metadata())["x-request-id"]),))
        if message != b"\x08\x05":  # field 1, 5
            context.abort(grpc.StatusCode.NOT_FOUND, "There is no such listing.")
        return b"\x0a\x08\x08\x05\x2a\x04Lamp"  # a listing with its number and title


@pytest.fixture(scope="module")
def address() -> Iterator[str]:
    served = grpc.server(ThreadPoolExecutor(2))
    served.add_generic_rpc_handlers((Listings(),))
    port = served.add_insecure_port("127.0.0.1:0")
    served.start()
    yield f"127.0.0.1:{port}"
    served.stop(0)


@pytest.fixture
def closed_address() -> Iterator[str]:
    """Yield an address that refuses connections: its port is reserved, but nothing listens."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{reserved.getsockname()[1]}"


def calls(*numbers: int) -> Sequence[HttpRequest]:
    return [HttpRequest("", "GetListing", {"id": number}) for number in numbers]


def test_grpc_responses_are_mapped_to_http_responses(address: str, closed_address: str) -> None:
    service = GrpcService(Here(), f"http://{address}", api.DESCRIPTOR_SET, api.SERVICE, "run")
    found, missing = service.send_all(calls(5, 6))
    assert (found.status, found.json_field("listing.title"), found.json_field("listing.price")) == (200, "Lamp", 0.0)
    assert found.request_id == found.sent_id
    assert missing.status == 404
    assert cause_of(missing) == 'NOT_FOUND (with the message "There is no such listing.")'
    nobody = GrpcService(Here(), f"http://{closed_address}", api.DESCRIPTOR_SET, api.SERVICE, "run")
    assert "not connected" in nobody.ask(calls(5)[0]).error


def test_a_server_that_reports_every_service_as_ready_is_not_trusted(address: str, closed_address: str) -> None:
    assert grpc_health.query_status(Here(), address, 5) == "SERVING"
    assert "reports SERVING even for a service that does not exist" in grpc_health.check_health(Here(), address, 5)
    assert "not connected" in grpc_health.check_health(Here(), closed_address, 5)


def test_an_unresponsive_server_is_reported_as_a_timeout() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        trouble = grpc_health.check_health(Here(), f"127.0.0.1:{silent.getsockname()[1]}", 0.05)
    assert trouble == "the gRPC health check did not respond within 0.05 s"
