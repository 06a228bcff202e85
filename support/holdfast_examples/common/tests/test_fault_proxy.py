"""Fault injection by a real HAProxy, in front of a small HTTP service and a small gRPC service."""

from __future__ import annotations

import hashlib
import threading
import time
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import grpc
import httpx
import pytest
from ref_processes import FaultProxy, unique_loopback_address
from ref_testing import free_port, until

from holdfast_examples.common.tests.conftest import Program
from support.tests.marks import marks_tests

ADDRESS = unique_loopback_address()
CALLER = {"x-request-id": "r-1", "x-correlation-id": "acc-1"}


class Shelf(BaseHTTPRequestHandler):
    """An HTTP service that records the requested paths."""

    asked: list[str] = []  # noqa: RUF012 - shared on purpose: each request has an instance of its own

    def do_GET(self) -> None:
        self.asked.append(self.path)
        body = b'{"left": 3}'
        self.send_response(200)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Suppress the access log."""


class Proxy(FaultProxy):
    """The proxy, the ports of its routes, and a client of the shelf behind it."""

    def __init__(self, folder: Path, ports: dict[str, int], *routes: str) -> None:
        super().__init__(folder, ADDRESS, *routes)
        self.ports = ports
        self.client = httpx.Client(base_url=f"http://{ADDRESS}:{ports['shelf']}", headers=CALLER, trust_env=False)


@pytest.fixture(scope="module")
@marks_tests("process")
def echo(start: Callable[..., Program]) -> Program:
    """A gRPC service that calls itself through the proxy."""
    return start("small_grpc.py", TARGET=f"{ADDRESS}:{free_port()}")


@pytest.fixture(scope="module")
@marks_tests("process")
def running(echo: Program, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Proxy]:
    """The proxy with both services behind it."""
    with ThreadingHTTPServer((ADDRESS, 0), Shelf) as shelf:
        threading.Thread(target=shelf.serve_forever, daemon=True).start()
        ports = {name: free_port() for name in ("shelf", "gone", "silent")}
        ports["echo"] = int(echo.environment["TARGET"].split(":")[1])
        routes = [
            f"shelf http {ports['shelf']} {ADDRESS}:{shelf.server_port}",
            f"echo grpc {ports['echo']} 127.0.0.1:{echo.environment['OTHER_PORT']}",
            f"gone http {ports['gone']} {ADDRESS}:9",
            f"silent grpc {ports['silent']} {ADDRESS}:9",
        ]
        proxy = Proxy(tmp_path_factory.mktemp("proxy"), ports, *routes)
        try:
            until(proxy.answers)
            until(echo.answers)
            yield proxy
        finally:
            proxy.kill()
            shelf.shutdown()


@pytest.fixture
def proxy(running: Proxy) -> Iterator[Proxy]:
    """The proxy without any planned fault."""
    Shelf.asked.clear()
    yield running
    for route in ("shelf", "echo"):
        running.set(route, "none")


def test_a_call_is_forwarded_and_logged_when_no_fault_is_set(proxy: Proxy) -> None:
    response = proxy.client.get("/a?b=c", headers={"x-request-id": 'quo"te', "authorization": "Bearer abc"})
    assert response.json() == {"left": 3}
    (line,) = until(lambda: proxy.calls(request_id='quo"te'))
    assert line.pop("start_ms") == pytest.approx(time.time() * 1000, abs=20_000)  # milliseconds
    assert line.pop("duration_ms") >= 0
    assert line == {
        "service": "fault-proxy",
        "event": "call",
        "route": "shelf",
        "method": "GET",
        "path": "/a",
        "status": 200,
        "server": "shelf",
        "end": "--",
        "fault": "-",
        "attempt": 1,
        "deadline": "-",
        "token": hashlib.sha256(b"Bearer abc").hexdigest()[:16],
        "correlation_id": "acc-1",
        "request_id": 'quo"te',
    }


@pytest.mark.parametrize(
    ("plan", "status", "text", "reached"),
    [
        ("kind=latency,arg=200", 200, '{"left": 3}', True),
        ("kind=status,arg=429", 429, '"code":"planned_fault"', False),
        ("kind=malformed", 200, '{"productId": "1', False),
        ("kind=lost", 502, "{}", True),
    ],
)
def test_http_faults_are_injected(proxy: Proxy, plan: str, status: int, text: str, reached: bool) -> None:
    name = proxy.plan("shelf", plan)
    response = proxy.client.get("/planned")
    assert (response.status_code, text in response.text, bool(Shelf.asked)) == (status, True, reached)
    (line,) = until(lambda: proxy.calls(fault=name))
    assert (line["server"] == "shelf") == reached
    assert line["duration_ms"] >= (200 if "latency" in plan else 0)


@pytest.mark.parametrize("plan", ["kind=cut", "kind=hang,arg=200"])
def test_cut_and_hang_close_the_connection_without_a_response(proxy: Proxy, plan: str) -> None:
    proxy.plan("shelf", plan)
    with pytest.raises(httpx.RemoteProtocolError):
        proxy.client.get("/planned")
    assert Shelf.asked == []


def test_a_fault_selects_calls_by_count_path_and_id(proxy: Proxy) -> None:
    proxy.plan("shelf", "kind=status,arg=500,every=2,count=1")
    assert [proxy.client.get("/").status_code for _ in range(4)] == [200, 500, 200, 200]
    proxy.plan("shelf", "kind=status,arg=500,match=/api,who=acc-")
    assert [proxy.client.get(path).status_code for path in ("/api/v1", "/health")] == [500, 200]
    assert proxy.client.get("/api", headers={"x-correlation-id": "b"}).status_code == 200
    proxy.plan("shelf", "kind=status,arg=500,who=r-")
    assert httpx.get(f"{proxy.client.base_url}", headers={"x-request-id": "r-1"}).status_code == 500


def test_a_fault_is_ignored_without_an_id_or_an_expiry_in_the_near_future(proxy: Proxy) -> None:
    for plan in ("id=a,kind=cut", f"until={int(time.time()) + 9},kind=cut"):
        proxy.set("shelf", plan)
        assert proxy.client.get("/").status_code == 200
    for seconds in (-1, 400):
        proxy.plan("shelf", "kind=cut", seconds)
        assert proxy.client.get("/").status_code == 200


def test_an_unreachable_http_backend_returns_503(proxy: Proxy) -> None:
    response = httpx.get(f"http://{ADDRESS}:{proxy.ports['gone']}/", trust_env=False)
    assert (response.status_code, response.json()["error"]["code"]) == (503, "unreachable")


@pytest.mark.parametrize(
    ("plan", "code", "reached"),
    [
        ("kind=latency,arg=50", "OK", True),
        ("kind=status,arg=5", "NOT_FOUND", False),
        ("kind=status,arg=500", "INTERNAL", False),
        ("kind=status,arg=503", "UNAVAILABLE", False),
        ("kind=cut", "UNAVAILABLE", False),
        ("kind=hang,arg=50", "UNAVAILABLE", False),
        ("kind=malformed", "INTERNAL", False),
        ("kind=status,arg=14,match=/small.Echo/Other", "OK", True),
        ("kind=lost", "UNAVAILABLE", True),
    ],
)
def test_grpc_faults_are_injected(proxy: Proxy, echo: Program, plan: str, code: str, reached: bool) -> None:
    name = proxy.plan("echo", plan)
    assert echo.client.get("/say/hello", headers={"x-request-id": name}).json()["code"] == code
    attempts = until(lambda: proxy.calls(request_id=name))
    assert {line["path"] for line in attempts} == {"/small.Echo/Say"}
    assert "-" not in {line["deadline"] for line in attempts}

    def reached_service() -> bool:
        return any(event["request_id"] == name for event in echo.events("call"))

    assert (until(reached_service) if reached else reached_service()) == reached  # its line may come after the proxy's


def test_an_unreachable_grpc_backend_returns_unavailable(proxy: Proxy) -> None:
    with grpc.insecure_channel(f"{ADDRESS}:{proxy.ports['silent']}") as channel, pytest.raises(grpc.RpcError) as error:
        channel.unary_unary("/small.Echo/Say")(b"hello", timeout=5)  # seconds
    assert error.value.code() is grpc.StatusCode.UNAVAILABLE


@pytest.mark.usefixtures("proxy")
def test_the_proxy_exports_haproxy_metrics() -> None:
    assert "haproxy_frontend_http_requests_total" in httpx.get(f"http://{ADDRESS}:8404/metrics", trust_env=False).text
