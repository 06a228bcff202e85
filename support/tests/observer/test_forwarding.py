"""Where the API server reaches no pod port, the observer is reached through the kubelet."""

from __future__ import annotations

import json
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path

import pytest

from holdfast.kube.errors import ApiError, Forbidden, Unreachable
from holdfast.observer import agents
from holdfast.observer.agent import TOKEN_HEADER
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.instances import SharedWorkload
from holdfast.observer.observer import Observer, ObserverError
from holdfast.observer.placement import Placement
from holdfast.profiles.observer import ObserverSection
from support.tests.fakes.certificates import running_http_server
from support.tests.fakes.kubelet_fake import PodRoutes, forwarding_api_server, real_agent
from support.tests.fakes.observers_fakes import CLOSED_PORT


@pytest.fixture
def ways(tmp_path: Path) -> Iterator[PodRoutes]:
    with real_agent(tmp_path, token="key") as port, forwarding_api_server(port, tmp_path, "key") as made:
        yield made


@pytest.fixture
def observer(ways: PodRoutes, monkeypatch: pytest.MonkeyPatch) -> Observer:
    installed = agents.Agents(SharedWorkload(ways.cluster, "daemonsets", "observer"), Placement([], {}), {"one"}, [], 1)
    monkeypatch.setattr(agents, "install", lambda *_, **__: installed)
    return ClusterObserver(ways.cluster)


class Echo(BaseHTTPRequestHandler):
    """Sends back what it was sent; to a GET it announces more than it sends."""

    def do_POST(self) -> None:
        self.answer(self.rfile.read(int(self.headers["Content-Length"])))

    def do_GET(self) -> None:
        self.answer(b"half", 8)

    def answer(self, body: bytes, length: int = 0) -> None:
        self.send_response(201)
        self.send_header("Content-Length", str(length or len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        """Quiet."""


@pytest.mark.parametrize(("proxy", "way"), [(True, "proxy"), (False, "forward")])
def test_the_observer_is_reached_by_proxy_or_port_forward(
    ways: PodRoutes, observer: Observer, proxy: bool, way: str
) -> None:
    ways.proxy = proxy
    observer.ensure(ObserverSection(), 1)
    with running_http_server(Echo, None) as port:
        answer = observer.ask_http(f"http://127.0.0.1:{port}/", method="POST", json={"item": "ring"})
    assert (answer.status, answer.json()) == (201, {"item": "ring"})
    assert ways.taken == [way, way]


def test_the_observer_is_unreachable_if_proxy_and_port_forward_fail(ways: PodRoutes, observer: Observer) -> None:
    ways.proxy = ways.forwarding = False
    observer.ensure(ObserverSection(), 1)
    with pytest.raises(ObserverError, match=r"the observer on one .*i/o timeout"):
        observer.ask_dns("localhost")


def test_a_payload_larger_than_a_frame_arrives_intact_in_both_directions(ways: PodRoutes) -> None:
    body = {"text": "0123456789" * 30_000}
    with running_http_server(Echo, None) as ways.port:
        status, answer = ways.cluster.forward("holdfast", "one", 8088, "POST", "ask", body)
    assert (status, json.loads(answer)) == (201, body)


def test_an_error_response_of_the_agent_is_passed_on(ways: PodRoutes) -> None:
    status, answer = ways.cluster.forward(
        "holdfast", "one", 8088, "GET", "runs/none/lines?from=0", headers={TOKEN_HEADER: "key"}
    )
    assert status == 404
    assert "error" in json.loads(answer)


@pytest.mark.parametrize(
    "headers", [{}, {TOKEN_HEADER: "ke"}, {TOKEN_HEADER: "kéy"}, {"Authorization": "Bearer key"}], ids=str
)
@pytest.mark.parametrize("call", ["GET clock", "POST ask", "POST runs", "POST stop", "GET runs/a/lines", "POST ready"])
def test_without_the_token_the_agent_answers_401(ways: PodRoutes, call: str, headers: dict[str, str]) -> None:
    body = {"kind": "dns", "host": "localhost", "of": "a", "more": "x" * 70_000}
    assert ways.cluster.forward("holdfast", "one", 8088, *call.split(), body, 30, headers)[0] == 401


def test_the_kubelets_probe_needs_no_token_and_learns_nothing(ways: PodRoutes) -> None:
    probe = agents.WORKLOAD._objects(ObserverSection())[-1]["spec"]["template"]["spec"]["containers"][0][
        "readinessProbe"
    ]
    assert ways.cluster.forward("holdfast", "one", 8088, "GET", probe["httpGet"]["path"]) == (200, b"{}")


@pytest.mark.process
def test_an_agent_does_not_start_without_a_token() -> None:
    command = [sys.executable, "-m", "holdfast.observer.agent"]
    ran = subprocess.run(
        command, env={"OBSERVER_HOST": "127.0.0.1"}, capture_output=True, text=True, check=False, timeout=120
    )
    assert (ran.returncode, ran.stderr) == (
        1,
        "OBSERVER_TOKEN is empty. Set it: without a token, the agent would accept anyone's requests.\n",
    )


def test_a_truncated_response_is_an_error(ways: PodRoutes) -> None:
    with running_http_server(Echo, None) as ways.port, pytest.raises(ApiError, match="closed with no response"):
        ways.cluster.forward("holdfast", "one", 8088, "GET", "clock")


def test_the_kubelets_error_message_is_passed_on(ways: PodRoutes) -> None:
    ways.port = CLOSED_PORT
    with pytest.raises(ApiError, match=r"error forwarding port: .*refused"):
        ways.cluster.forward("holdfast", "one", 8088, "GET", "clock")


def test_a_missing_rbac_permission_is_reported(ways: PodRoutes) -> None:
    ways.forwarding = False
    with pytest.raises(Forbidden, match="pods/portforward"):
        ways.cluster.forward("holdfast", "one", 8088, "GET", "clock")


def test_an_unresponsive_pod_times_out(ways: PodRoutes) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        ways.port, begin = silent.getsockname()[1], time.monotonic()
        with pytest.raises(Unreachable):
            ways.cluster.forward("holdfast", "one", 8088, "GET", "clock", within=0.5)
        assert time.monotonic() - begin < 4
