"""The behaviour that all the examples' gRPC services share, tested on a small running service."""

from __future__ import annotations

import signal
from collections.abc import Callable

import grpc
import pytest
from grpc_health.v1 import health_pb2, health_pb2_grpc
from ref_testing import free_port, until

from holdfast_examples.common.tests.conftest import Program

pytestmark = pytest.mark.servers


@pytest.fixture(scope="module")
def echo(start: Callable[..., Program]) -> Program:
    """A service that calls itself."""
    port = str(free_port())
    program = start("small_grpc.py", OTHER_PORT=port, TARGET=f"127.0.0.1:{port}", DRAIN_S="1")
    until(program.answers)
    return program


def health(echo: Program, name: str) -> str:
    """Return a service's gRPC health status, or the error code if the check fails."""
    with grpc.insecure_channel(echo.environment["TARGET"]) as channel:
        try:
            reply = health_pb2_grpc.HealthStub(channel).Check(health_pb2.HealthCheckRequest(service=name), timeout=5)
        except grpc.RpcError as error:
            return str(error.code().name)
    return str(health_pb2.HealthCheckResponse.ServingStatus.Name(reply.status))


def test_request_ids_are_propagated_and_returned(echo: Program) -> None:
    reply = echo.client.get("/say/hello", headers={"x-request-id": "r-1", "x-correlation-id": "c-1"}).json()
    assert (reply["code"], reply["said"]) == ("OK", "hello")
    assert (reply["x-request-id"], reply["x-correlation-id"]) == ("r-1", "c-1")


@pytest.mark.parametrize(
    ("word", "code", "details", "level"),
    [
        ("hello", "OK", None, "INFO"),
        ("refused", "NOT_FOUND", "There is none.", "WARNING"),
        ("defect", "UNKNOWN", "Unexpected <class 'ZeroDivisionError'>: a defect", "WARNING"),
    ],
)
def test_each_call_is_logged_and_counted(echo: Program, word: str, code: str, details: str | None, level: str) -> None:
    reply = echo.client.get(f"/say/{word}", headers={"x-request-id": f"r-{word}"}).json()
    assert (reply["code"], reply.get("details")) == (code, details)
    (line,) = until(lambda: [event for event in echo.events("call") if event["request_id"] == f"r-{word}"])
    assert (line["method"], line["code"], line["level"], line["letters"]) == ("Say", code, level, len(word))
    (request,) = until(lambda: [event for event in echo.events("request") if event["request_id"] == f"r-{word}"])
    assert line["trace_id"] == request["trace_id"]
    assert f'grpc_requests_total{{code="{code}",method="Say"}}' in echo.client.get("/metrics").text


def test_a_defect_is_logged_with_its_cause(echo: Program) -> None:
    echo.client.get("/say/defect", headers={"x-request-id": "r-cause"})
    (defect,) = until(lambda: [event for event in echo.events("unhandled") if event["request_id"] == "r-cause"])
    assert "ZeroDivisionError: a defect" in defect["exc_info"]


def test_a_client_can_retry_an_unavailable_call(echo: Program) -> None:
    """A gRPC client retries only if it has not received response headers."""
    assert echo.client.get("/say/away", headers={"x-request-id": "r-again"}).json()["code"] == "UNAVAILABLE"
    until(lambda: len([event for event in echo.events("call") if event["request_id"] == "r-again"]) == 3)


@pytest.mark.parametrize(("name", "status"), [("", "SERVING"), ("small.Echo", "SERVING"), ("small.Other", "NOT_FOUND")])
def test_health_is_reported_for_the_server_and_the_service(echo: Program, name: str, status: str) -> None:
    assert health(echo, name) == status


def test_the_service_shuts_down_gracefully(echo: Program) -> None:
    """It reports NOT_SERVING immediately, but keeps handling calls while it drains."""
    echo.process.send_signal(signal.SIGTERM)
    until(lambda: health(echo, "small.Echo") == "NOT_SERVING")
    assert echo.client.get("/say/hello").json()["code"] == "OK"
    assert echo.process.wait(60) == 0  # seconds, many more than it takes
