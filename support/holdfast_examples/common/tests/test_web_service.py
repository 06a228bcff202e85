"""The behaviour that all the examples' HTTP services share, tested on a small running service."""

from __future__ import annotations

import json
import signal
import socket
from collections.abc import Callable

import pytest
from ref_testing import PROCESS_TIMEOUT_S, until

from holdfast_examples.common.tests.conftest import Program

pytestmark = pytest.mark.process

TRACE = "0af7651916cd43dd8448eb211c80319c"
WORD = "open-sesame"  # a secret setting
CALLER = {"x-request-id": "r-1", "x-correlation-id": "c.1", "traceparent": f"00-{TRACE}-b7ad6b7169203331-01"}


@pytest.fixture(scope="module")
def small(start: Callable[..., Program]) -> Program:
    """Start the service without any sabotage."""
    program = start("small_service.py", PASSWORD=WORD, EXPECTED="1", MISSPELT="1")
    until(program.answers)
    return program


@pytest.fixture(scope="module")
def variant(start: Callable[..., Program]) -> Program:
    """The service with a sabotage and the harmless changes."""
    settings = {"RESPONSE_DELAY_MS": "150", "EXTRA_FIELDS": "on", "START_DELAY_S": "0.1", "LOG_LEVEL": "DEBUG"}
    program = start("small_service.py", SABOTAGE="in-capitals, slow=50:300ms", **settings)
    until(program.answers)
    return program


def test_the_callers_ids_are_kept_and_propagated(small: Program) -> None:
    response = small.client.get("/asked", headers=CALLER)
    forwarded = response.json()
    assert {name: response.headers[name] for name in ("x-request-id", "x-correlation-id", "x-served-by")} == {
        "x-request-id": "r-1",
        "x-correlation-id": "c.1",
        "x-served-by": "small-0",
    }
    assert (forwarded["x-request-id"], forwarded["x-correlation-id"]) == ("r-1", "c.1")
    assert forwarded["traceparent"].split("-")[1] == TRACE
    assert forwarded["traceparent"] != CALLER["traceparent"], "the service's own span is the parent"


def test_an_invalid_id_is_replaced_and_never_logged(small: Program) -> None:
    response = small.client.get("/things/a", headers={"x-request-id": "two words", "x-correlation-id": "c" * 129})
    generated_id = response.headers["x-request-id"]
    assert len(generated_id) == 36  # characters of a UUID
    replaced = until(
        lambda: [event for event in small.events("header_replaced") if event["request_id"] == generated_id]
    )
    assert [(event["header"], event["length"]) for event in replaced] == [
        ("x-request-id", 9),
        ("x-correlation-id", 129),
    ]
    assert "two words" not in small.text


@pytest.mark.parametrize(
    ("method", "path", "body", "status", "error"),
    [
        ("GET", "/taken", None, 409, {"code": "taken", "message": "Somebody was faster.", "details": {"left": 3}}),
        ("GET", "/nowhere", None, 404, {"code": "not_found", "message": "Not Found", "details": {}}),
        (
            "DELETE",
            "/things/a",
            None,
            405,
            {"code": "method_not_allowed", "message": "Method Not Allowed", "details": {}},
        ),
        (
            "POST",
            "/things",
            {"name": ""},
            422,
            {
                "code": "invalid_request",
                "message": "The request cannot be accepted as sent.",
                "details": {"fields": [{"field": "name", "reason": "String should have at least 1 character"}]},
            },
        ),
        ("GET", "/defect", None, 500, {"code": "internal_error", "message": "The service failed.", "details": {}}),
    ],
    ids=["refusal", "no page", "no method", "invalid", "defect"],
)
def test_every_error_response_has_the_same_format(
    small: Program, method: str, path: str, body: object, status: int, error: dict[str, object]
) -> None:
    response = small.client.request(method, path, json=body, headers=CALLER)
    assert response.status_code == status
    assert response.json() == {"error": error, "requestId": "r-1", "correlationId": "c.1"}


def test_an_error_response_can_have_headers(small: Program) -> None:
    assert small.client.get("/taken").headers["retry-after"] == "1"


def test_each_request_is_a_line_in_the_log(small: Program) -> None:
    small.client.get("/things/ring?coupon=secret", headers=CALLER | {"x-request-id": "r-log"})
    (line,) = until(lambda: [event for event in small.events("request") if event["request_id"] == "r-log"])
    assert line.pop("duration_ms") >= 0
    assert line.pop("ts").endswith("+00:00")
    assert len(line.pop("span_id")) == 16  # hexadecimal digits
    assert line == {
        "level": "INFO",
        "service": "small",
        "pod": "small-0",
        "version": "1.0.0",
        "event": "request",
        "msg": "GET /things/{name} 200",
        "request_id": "r-log",
        "correlation_id": "c.1",
        "trace_id": TRACE,
        "method": "GET",
        "route": "/things/{name}",
        "path": "/things/ring",
        "status": 200,
    }


def test_a_defect_is_logged_with_its_cause(small: Program) -> None:
    small.client.get("/defect", headers={"x-request-id": "r-defect"})
    (line,) = until(lambda: [event for event in small.events("request") if event["request_id"] == "r-defect"])
    (defect,) = [event for event in small.events("unhandled") if event["request_id"] == "r-defect"]
    assert (line["level"], line["status"], defect["level"]) == ("ERROR", 500, "ERROR")
    assert "ZeroDivisionError: a defect" in defect["exc_info"]


def test_the_settings_are_logged_without_secrets(small: Program) -> None:
    (logged,) = small.events("settings")
    assert logged["unread"] == ["MISSPELT"]
    assert logged["settings"]["port"] == small.port
    assert WORD not in small.text
    assert small.events("sabotage_active") == []


def test_health_and_metrics_endpoints_respond_and_are_not_logged(small: Program) -> None:
    assert small.client.get("/livez").json() == {"status": "ok", "reason": ""}
    unready = small.client.get("/readyz")
    assert (unready.status_code, unready.json()) == (503, {"status": "unavailable", "reason": "no file"})
    (small.folder / "ready").touch()
    assert small.client.get("/readyz").status_code == 200
    small.client.get("/things/figures")
    small.client.get("/nowhere")
    metrics = small.client.get("/metrics").text
    assert 'http_requests_total{method="GET",route="/things/{name}",status="200"}' in metrics
    assert 'http_requests_total{method="GET",route="unmatched",status="404"}' in metrics
    assert 'http_request_duration_seconds_bucket{le="0.2",method="GET",route="/things/{name}"}' in metrics
    assert "settings_unread 1.0" in metrics
    assert "sabotage_active{" not in metrics
    assert "process_resident_memory_bytes" in metrics
    assert not {event["path"] for event in small.events("request")} & {"/livez", "/readyz", "/metrics"}


def test_an_application_without_fastapi_names_its_routes_too(small: Program) -> None:
    small.client.get("/asked", headers={"x-request-id": "r-starlette"})

    def routes() -> set[str]:
        return {event["route"] for event in small.events("request") if event["request_id"] == "r-starlette"}

    # Each line is written after its response, and that of the outer request comes last.
    until(lambda: len(routes()) > 1)
    assert routes() == {"/headers", "/asked"}


def test_an_active_sabotage_appears_in_the_log_and_the_metrics(variant: Program) -> None:
    assert variant.client.get("/things/ring").json()["name"] == "RING"
    (logged,) = variant.events("sabotage_active")
    assert logged["words"] == ["in-capitals", "slow"]
    assert 'sabotage_active{word="in-capitals"} 1.0' in variant.client.get("/metrics").text


def test_extra_fields_and_response_delay_take_effect(variant: Program) -> None:
    response = variant.client.get("/things/ring")
    assert response.text.startswith('{"x-more":{"nobody":"asked"},"name":')
    assert response.elapsed.total_seconds() >= 0.15


def test_the_service_shuts_down_gracefully(start: Callable[..., Program]) -> None:
    """It fails readiness immediately, keeps serving while it drains, and finishes the requests in flight."""
    program = start("small_service.py", DRAIN_S="1", RESPONSE_DELAY_MS="1500")
    until(program.answers)
    with socket.create_connection(("127.0.0.1", program.port)) as open_request:
        open_request.settimeout(PROCESS_TIMEOUT_S)
        open_request.sendall(b"GET /things/late HTTP/1.1\r\nhost: small\r\n\r\n")
        program.process.send_signal(signal.SIGTERM)
        until(lambda: program.events("stopping"))
        unready = program.client.get("/readyz")
        assert (unready.status_code, unready.json()["reason"]) == (503, "ending")
        response = open_request.makefile("rb").read().decode()
    assert response.startswith("HTTP/1.1 200")
    assert "\r\nconnection: close\r\n" in response
    assert json.loads(response.partition("\r\n\r\n")[2]) == {"name": "late"}
    assert program.process.wait(PROCESS_TIMEOUT_S) == 0


@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        ({"SABOTAGE": "slow,unheard-of"}, "setting SABOTAGE: Value error, unknown word 'unheard-of'"),
        ({"DRAIN_S": "soon"}, "setting DRAIN_S: Input should be a valid number, unable to parse string as a number"),
        ({"LOG_LEVEL": "LOUD"}, "setting LOG_LEVEL: Input should be 'DEBUG', 'INFO', 'WARNING' or 'ERROR'"),
    ],
)
def test_an_invalid_setting_exits_with_a_message_that_names_it(
    start: Callable[..., Program], settings: dict[str, str], sentence: str
) -> None:
    program = start("small_service.py", **settings)
    assert program.process.wait(PROCESS_TIMEOUT_S) == 1
    assert program.text == f"{sentence}\n"
