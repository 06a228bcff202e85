"""The janitor reaches an observer past the API server, and deletes the pods that a StatefulSet would wait for."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.hosts import with_port
from holdfast.faults.intents import ByDeletion
from holdfast.faults.janitor_agent import polling
from holdfast.faults.janitor_agent.api import HttpApi
from holdfast.faults.janitor_agent.polling import Janitor
from support.tests.fakes.certificates import running_http_server
from support.tests.fakes.kubelet_fake import real_agent
from support.tests.fakes.observers_fakes import CLOSED_PORT, LOOPBACKS
from support.tests.faults.test_janitor import BACK, RESUME, FakeApi

STUCK = ByDeletion("shop", "holdfast.dev/defective=true")


class Api(FakeApi):
    """With defective pods in the system's namespace, and observers at one address."""

    def __init__(self, address: str = "") -> None:
        super().__init__()
        self.address, self.defective = address, ["db-2"]
        self.selectors: list[str] = []

    def list(self, path: str, labels: str) -> tuple[list[dict[str, Any]], datetime]:
        found, time = super().list(path, labels)
        if path == "/api/v1/namespaces/shop/pods":
            self.selectors.append(labels)
            return [{"metadata": {"name": name}} for name in self.defective], time
        for pod in found if path.endswith("pods") else ():
            pod["status"]["podIP"] = self.address
        return found, time

    def delete(self, path: str) -> None:
        self.defective = [name for name in self.defective if path != f"/api/v1/namespaces/shop/pods/{name}"]
        super().delete(path)


def look(api: Api) -> str:
    log: list[str] = []
    Janitor(api, "holdfast", log=log.append, name="one").poll()
    return "\n".join(log)


@pytest.fixture
def unreaching(tmp_path: Path) -> Iterator[HttpApi]:
    """The real client of an API server that cannot pass a call on to a pod."""
    (tmp_path / "token").write_text("secret")
    Listener.tokens.clear()
    with running_http_server(Listener, None) as port:
        yield HttpApi(f"http://127.0.0.1:{port}", tmp_path)


class Listener(BaseHTTPRequestHandler):
    """Notes the token of each call; whatever is meant for the pod proxy fails."""

    tokens: dict[str, str | None] = {}  # noqa: RUF012 (each request has an instance of its own)

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.tokens[self.path] = self.headers["Authorization"]
        self.send_response(503 if "/proxy/" in self.path else 200)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        """Quiet."""


def dead_run(address: str, real: HttpApi) -> Api:
    api = Api(address)
    api.add(RESUME, run="b")
    api.post = real.post  # type: ignore[method-assign]
    return api


@pytest.mark.parametrize("host", LOOPBACKS)
def test_an_observer_is_stopped_at_its_own_address(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, unreaching: HttpApi, host: str
) -> None:
    with real_agent(tmp_path, host) as port:
        monkeypatch.setattr(polling, "OBSERVER_PORT", port)
        assert "stopped its probes in observer-1" in look(dead_run(host, unreaching))


def test_the_token_goes_to_the_api_server_alone(monkeypatch: pytest.MonkeyPatch, unreaching: HttpApi) -> None:
    with running_http_server(Listener, None) as port:
        monkeypatch.setattr(polling, "OBSERVER_PORT", port)
        look(dead_run("127.0.0.1", unreaching))
    proxied = f"/api/v1/namespaces/holdfast/pods/observer-1:{port}/proxy/stop"
    assert Listener.tokens == {proxied: "Bearer secret", "/stop": None}


def test_an_unreachable_observer_is_not_counted_as_notified(
    monkeypatch: pytest.MonkeyPatch, unreaching: HttpApi
) -> None:
    monkeypatch.setattr(polling, "OBSERVER_PORT", CLOSED_PORT)
    log = look(dead_run("127.0.0.1", unreaching))
    assert f"observer-1 could not be stopped: http://{with_port('127.0.0.1', CLOSED_PORT)}/stop" in log


def test_no_pod_is_called_directly_while_the_api_server_reaches_it() -> None:
    api = Api("10.1.0.5")
    api.add(RESUME, run="b")
    look(api)
    assert [path.rpartition(":")[2] for path, _ in api.posts] == ["8088/proxy/stop"]


def test_defective_pods_are_deleted_until_none_comes_back() -> None:
    api = Api()
    api.add(BACK, STUCK, run="b")
    assert "waiting for the deletion of db-2" in look(api)
    assert (len(api.patches), api.defective, len(api.intents)) == (1, [], 1)
    api.defective = ["db-2"]  # made anew from the defective template
    look(api)
    assert (api.defective, len(api.intents)) == ([], 1)
    assert "reverted" in look(api)
    assert api.intents == {}
    assert set(api.selectors) == {STUCK.labels}


def test_the_pods_of_a_living_run_are_left_alone() -> None:
    api = Api()
    api.leases["run-a"] = 0
    api.add(BACK, STUCK)
    look(api)
    assert (api.patches, api.defective) == ([], ["db-2"])
