"""What every gRPC service of the reference systems does, seen at a small one that really runs."""

from __future__ import annotations

import signal
from collections.abc import Callable

import grpc
import pytest
from conftest import Program
from grpc_health.v1 import health_pb2, health_pb2_grpc
from ref_testing import free_port, until

pytestmark = pytest.mark.servers


@pytest.fixture(scope="module")
def echo(start: Callable[..., Program]) -> Program:
    """A service that calls itself."""
    port = str(free_port())
    program = start("small_grpc.py", OTHER_PORT=port, TARGET=f"127.0.0.1:{port}", DRAIN_S="1")
    until(program.answers)
    return program


def health(echo: Program, name: str) -> str:
    """What it says of itself, or the code of its refusal."""
    with grpc.insecure_channel(echo.environment["TARGET"]) as channel:
        try:
            told = health_pb2_grpc.HealthStub(channel).Check(health_pb2.HealthCheckRequest(service=name), timeout=5)
        except grpc.RpcError as refused:
            return str(refused.code().name)
    return str(health_pb2.HealthCheckResponse.ServingStatus.Name(told.status))


def test_numbers_go_with_the_call_and_come_back(echo: Program) -> None:
    told = echo.client.get("/say/hello", headers={"x-request-id": "r-1", "x-correlation-id": "c-1"}).json()
    assert (told["code"], told["said"]) == ("OK", "hello")
    assert (told["x-request-id"], told["x-correlation-id"]) == ("r-1", "c-1")


@pytest.mark.parametrize(
    ("word", "code", "details", "level"),
    [
        ("hello", "OK", None, "INFO"),
        ("refused", "NOT_FOUND", "There is none.", "WARNING"),
        ("defect", "UNKNOWN", "Unexpected <class 'ZeroDivisionError'>: a defect", "WARNING"),
    ],
)
def test_each_call_is_a_line_and_a_figure(echo: Program, word: str, code: str, details: str | None, level: str) -> None:
    told = echo.client.get(f"/say/{word}", headers={"x-request-id": f"r-{word}"}).json()
    assert (told["code"], told.get("details")) == (code, details)
    (line,) = until(lambda: [one for one in echo.events("call") if one["request_id"] == f"r-{word}"])
    assert (line["method"], line["code"], line["level"], line["letters"]) == ("Say", code, level, len(word))
    (request,) = until(lambda: [one for one in echo.events("request") if one["request_id"] == f"r-{word}"])
    assert line["trace_id"] == request["trace_id"]
    assert f'grpc_requests_total{{code="{code}",method="Say"}}' in echo.client.get("/metrics").text


def test_a_defect_is_logged_with_its_cause(echo: Program) -> None:
    echo.client.get("/say/defect", headers={"x-request-id": "r-cause"})
    (defect,) = until(lambda: [one for one in echo.events("unhandled") if one["request_id"] == "r-cause"])
    assert "ZeroDivisionError: a defect" in defect["exc_info"]


def test_a_caller_may_try_again_what_the_service_cannot_do_now(echo: Program) -> None:
    """Only as long as it has heard nothing of an answer."""
    assert echo.client.get("/say/away", headers={"x-request-id": "r-again"}).json()["code"] == "UNAVAILABLE"
    until(lambda: len([one for one in echo.events("call") if one["request_id"] == "r-again"]) == 3)


@pytest.mark.parametrize(("name", "told"), [("", "SERVING"), ("small.Echo", "SERVING"), ("small.Other", "NOT_FOUND")])
def test_health_is_told_of_the_server_and_of_the_service(echo: Program, name: str, told: str) -> None:
    assert health(echo, name) == told


def test_it_ends_in_good_order(echo: Program) -> None:
    """Unhealthy at once, and open for a while."""
    echo.process.send_signal(signal.SIGTERM)
    until(lambda: health(echo, "small.Echo") == "NOT_SERVING")
    assert echo.client.get("/say/hello").json()["code"] == "OK"
    assert echo.process.wait(60) == 0  # seconds, many more than it takes
