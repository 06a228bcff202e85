"""The janitor reverts expired and abandoned faults, and nothing else."""

from __future__ import annotations

import json
import socket
import threading
from collections.abc import Iterator, Sequence
from datetime import UTC, datetime, timedelta
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.error import HTTPError

import pytest

from holdfast.faults.intents import ByItself, ByPatch, ByPlatform, InContainer, Intent, Remedy
from holdfast.faults.janitor_agent.api import HttpApi
from holdfast.faults.janitor_agent.polling import Janitor

START = datetime(2026, 1, 1, tzinfo=UTC)
BACK = ByPatch("shop", "deployments", "till", "uid-1", [{"op": "replace", "path": "/spec/template", "value": {"a": 1}}])
RESUME = InContainer("shop", "db-0", "uid-1", "postgres", ["sh", "-c", "resume"])


class FakeApi:
    """The API server with a clock of its own."""

    def __init__(self) -> None:
        self.seconds = 0.0
        self.intents: dict[str, dict[str, Any]] = {}
        self.leases: dict[str, int] = {}
        self.uid = "uid-1"
        self.machine_ready: bool | None = False  # None: nobody may look
        self.failure = ""
        self.commands: list[Sequence[str]] = []
        self.patches: list[tuple[str, Sequence[dict[str, Any]]]] = []
        self.observers = {"observer-1": True, "observer-2": False}  # whether they are ready
        self.jobs = {"load-a-1": "a", "load-b-1": "b"}  # the runs that they belong to
        self.posts: list[tuple[str, dict[str, Any]]] = []

    def add(self, *remedies: Remedy, run: str = "a", seconds: float = 60.0) -> None:
        name = f"intent-{run}-{len(self.intents)}"
        body = Intent(name, run, "processes-frozen", "db-0", "running", seconds, remedies).body()
        body["metadata"]["creationTimestamp"] = (START + timedelta(seconds=self.seconds)).isoformat()
        self.intents[name] = body

    def list(self, path: str, labels: str) -> tuple[list[dict[str, Any]], datetime]:
        time = START + timedelta(seconds=self.seconds)
        if path.endswith("configmaps"):
            return list(self.intents.values()), time
        if "role=janitor" in labels:
            return [], time
        if path.endswith("pods"):
            ready = {name: [{"type": "Ready", "status": str(told)}] for name, told in self.observers.items()}
            metadata = {name: {"name": name, "uid": f"uid-of-{name}"} for name in ready}
            return [{"metadata": metadata[name], "status": {"conditions": told}} for name, told in ready.items()], time
        if path.endswith("jobs"):
            labels_of = {name: {"holdfast.dev/run": run} for name, run in self.jobs.items()}
            return [{"metadata": {"name": name, "labels": told}} for name, told in labels_of.items()], time
        return [{"metadata": {"name": name, "resourceVersion": str(at)}} for name, at in self.leases.items()], time

    def get(self, path: str) -> dict[str, Any] | None:
        if "/nodes/" in path:
            if self.machine_ready is None:
                raise HTTPError(path, 403, "forbidden", Message(), None)
            return {"status": {"conditions": [{"type": "Ready", "status": str(self.machine_ready)}]}}
        return {"metadata": {"uid": self.uid}} if self.uid else None

    def delete(self, path: str) -> None:
        name = path.rpartition("/")[2].partition("?")[0]
        self.jobs.pop(name, None)
        self.intents.pop(name, None)
        self.leases.pop(name, None)

    def patch(self, path: str, patch: Sequence[dict[str, Any]]) -> str:
        self.patches.append((path, patch))
        return self.failure

    def post(self, path: str, body: dict[str, Any]) -> str:
        self.posts.append((path, body))
        return self.failure

    def command(self, namespace: str, pod: str, container: str, command: Sequence[str]) -> str:
        self.commands.append(command)
        return self.failure


class World:
    """Time that passes in looks of two seconds, with a run that renews as long as it lives."""

    def __init__(self) -> None:
        self.api = FakeApi()
        self.log: list[str] = []
        self.alive = True
        self.api.leases["run-a"] = 0
        self.janitor = Janitor(self.api, "holdfast", now=lambda: self.api.seconds, log=self.log.append, name="one")

    def let_pass(self, seconds: float) -> None:
        for _ in range(int(seconds / 2)):
            self.api.seconds += 2
            if self.alive:
                self.api.leases["run-a"] += 1
            self.janitor.poll()


@pytest.fixture
def world() -> World:
    return World()


def test_a_fault_within_its_time_and_of_a_living_run_is_left_alone(world: World) -> None:
    world.api.add(RESUME)
    world.let_pass(58)
    assert world.api.commands == []
    assert len(world.api.intents) == 1


def test_an_expired_fault_is_reverted(world: World) -> None:
    world.api.add(RESUME)
    world.let_pass(62)
    assert world.api.commands == [["sh", "-c", "resume"]]
    assert world.api.intents == {}
    assert "it has expired: reverted" in world.log[0]


def test_a_dead_runs_faults_are_reverted_30_seconds_after_its_last_renewal(world: World) -> None:
    world.api.add(RESUME, seconds=600)
    world.let_pass(10)
    world.alive = False
    world.let_pass(29)
    assert world.api.commands == []
    world.let_pass(4)
    assert world.api.commands == [["sh", "-c", "resume"]]
    world.let_pass(2)
    assert world.api.leases == {}
    assert "nothing left to revert" in world.log[-1]


def test_the_probes_and_the_load_of_a_dead_run_are_ended_and_nobody_elses(world: World) -> None:
    world.api.add(RESUME, seconds=600)
    world.let_pass(10)
    assert world.api.posts == []
    world.alive = False
    world.let_pass(31)
    asked = ("/api/v1/namespaces/holdfast/pods/observer-1:8088/proxy/stop", {"of": "a"})
    assert world.api.posts == [asked]  # once; the other one is not ready
    assert world.api.jobs == {"load-b-1": "b"}
    assert any("stopped its probes in observer-1" in line for line in world.log)


def test_the_load_of_a_dead_run_is_deleted_in_time_for_its_pods_to_stop_within_30_seconds(world: World) -> None:
    world.let_pass(10)
    world.alive = False
    world.let_pass(20)
    assert "load-a-1" in world.api.jobs
    world.let_pass(6)
    assert world.api.jobs == {"load-b-1": "b"}


def test_a_failed_stop_request_to_an_observer_is_retried(world: World) -> None:
    world.api.add(RESUME, run="b")
    world.api.failure = "not reachable"
    world.let_pass(4)
    assert len(world.api.posts) == 2
    world.api.failure = ""
    world.let_pass(6)
    assert len(world.api.posts) == 3


def test_a_dead_runs_lease_stays_until_its_observers_are_notified(world: World) -> None:
    world.alive, world.api.failure = False, "not reachable"
    world.let_pass(45)
    assert world.api.leases
    world.api.failure = ""
    world.let_pass(2)
    assert world.api.leases == {}
    assert "stopped its probes in observer-1" in world.log[-2]


def test_an_observer_that_never_answers_does_not_keep_a_dead_run_for_ever(world: World) -> None:
    world.alive, world.api.failure = False, "not reachable"
    world.let_pass(85)
    assert world.api.leases
    world.let_pass(10)
    assert world.api.leases == {}


def test_a_fault_without_a_lease_is_reverted_at_once(world: World) -> None:
    world.api.add(RESUME, run="b")
    world.let_pass(2)
    assert world.api.commands == [["sh", "-c", "resume"]]


def test_a_failed_revert_is_retried_at_the_next_poll(world: World) -> None:
    world.api.add(RESUME, run="b")
    world.api.failure = "db-0: not reachable"
    world.let_pass(4)
    assert len(world.api.commands) == 2
    assert len(world.api.intents) == 1
    assert "not reverted" in world.log[0]


def test_a_replaced_pod_needs_no_revert(world: World) -> None:
    world.api.add(RESUME, run="b")
    world.api.uid = "uid-2"
    world.let_pass(2)
    assert world.api.commands == []
    assert world.api.intents == {}


def test_a_fault_that_outlives_its_pod_is_reverted_in_the_replacement(world: World) -> None:
    world.api.add(InContainer("shop", "db-0", "", "postgres", ["sh", "-c", "give back"]), run="b")
    world.api.uid = ""
    world.let_pass(4)
    assert world.api.commands == []
    assert len(world.api.intents) == 1
    assert "db-0 is missing" in world.log[0]
    world.api.uid = "uid-2"
    world.let_pass(2)
    assert world.api.commands == [["sh", "-c", "give back"]]
    assert world.api.intents == {}


def test_a_dead_runs_release_is_rolled_back(world: World) -> None:
    world.api.add(BACK, run="b", seconds=600)
    world.let_pass(2)
    path = "/apis/apps/v1/namespaces/shop/deployments/till"
    path = "/apis/apps/v1/namespaces/shop/deployments/till?fieldManager=holdfast"
    assert world.api.patches == [(path, [{"op": "add", "path": "/spec/template", "value": {"a": 1}}])]
    assert world.api.intents == {}


def test_another_object_of_that_name_is_left_alone(world: World) -> None:
    world.api.add(BACK, run="b")
    world.api.uid = "uid-2"
    world.let_pass(2)
    assert world.api.patches == []
    assert world.api.intents == {}


def test_a_failed_rollback_is_retried(world: World) -> None:
    world.api.add(BACK, run="b")
    world.api.failure = "forbidden"
    world.let_pass(4)
    assert len(world.api.patches) == 2
    assert len(world.api.intents) == 1


def test_a_self_healing_fault_only_has_its_record_deleted(world: World) -> None:
    world.api.add(ByItself("made anew"), run="b")
    world.let_pass(2)
    assert world.api.intents == {}


def test_the_record_of_an_unreadable_node_stays_for_another_minute(world: World) -> None:
    world.api.machine_ready = None
    world.api.add(ByPlatform("power_on", "two"), run="b", seconds=30)
    world.let_pass(80)
    assert len(world.api.intents) == 1
    world.let_pass(14)
    assert world.api.intents == {}


def test_the_record_stays_as_long_as_the_node_is_down(world: World) -> None:
    world.api.add(ByPlatform("power_on", "two"), run="b", seconds=30)
    world.let_pass(600)
    assert len(world.api.intents) == 1
    world.api.machine_ready = True
    world.let_pass(2)
    assert world.api.intents == {}


def test_a_ready_node_is_not_trusted_before_kubernetes_could_notice_its_failure(world: World) -> None:
    world.api.machine_ready = True
    world.api.add(ByPlatform("power_on", "two"), seconds=300)
    world.let_pass(10)
    world.alive = False
    world.let_pass(49)
    assert len(world.api.intents) == 1
    world.let_pass(6)
    assert world.api.intents == {}


def test_the_record_is_deleted_when_the_node_is_back(world: World) -> None:
    world.api.add(ByPlatform("power_on", "two"), run="b", seconds=300)
    world.let_pass(20)
    assert len(world.api.intents) == 1
    world.api.machine_ready = True
    world.let_pass(2)
    assert world.api.intents == {}


class Handler(BaseHTTPRequestHandler):
    """An API server that knows one ConfigMap."""

    def do_GET(self) -> None:
        assert self.headers["Authorization"] == "Bearer secret"
        self.answer(200 if "configmaps?" in self.path else 404, {"items": [{"metadata": {"name": "one"}}]})

    def do_DELETE(self) -> None:
        self.answer(404 if self.path.endswith("gone") else 200, {})

    def do_PATCH(self) -> None:
        assert self.headers["Content-Type"] == "application/json-patch+json"
        sent = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.answer(403 if self.path.endswith("locked") else 200, {"sent": sent})

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(404 if self.path.endswith("none") else 200, {})

    def answer(self, status: int, body: dict[str, Any]) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_: object) -> None:
        """Quiet."""


@pytest.fixture
def server() -> Iterator[str]:
    listening = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=listening.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{listening.server_address[1]}"
    listening.shutdown()


def test_the_client_sends_its_token_and_reads_the_server_time(server: str, tmp_path: Path) -> None:
    (tmp_path / "token").write_text("secret\n")
    api = HttpApi(server, tmp_path)
    items, time = api.list("/api/v1/namespaces/holdfast/configmaps", "holdfast.dev/intent=true")
    assert [item["metadata"]["name"] for item in items] == ["one"]
    assert abs((time - datetime.now(UTC)).total_seconds()) < 5
    assert api.get("/api/v1/namespaces/shop/pods/none") is None
    api.delete("/api/v1/namespaces/holdfast/configmaps/one")
    api.delete("/api/v1/namespaces/holdfast/configmaps/gone")


def test_the_client_sends_a_patch_and_returns_its_error(server: str, tmp_path: Path) -> None:
    (tmp_path / "token").write_text("secret\n")
    api = HttpApi(server, tmp_path)
    assert api.patch("/apis/apps/v1/namespaces/shop/deployments/till", BACK.patch) == ""
    assert "403" in api.patch("/apis/apps/v1/namespaces/shop/deployments/locked", BACK.patch)


def test_an_observer_is_contacted_through_the_api_server(server: str, tmp_path: Path) -> None:
    (tmp_path / "token").write_text("secret\n")
    api = HttpApi(server, tmp_path)
    assert api.post("/api/v1/namespaces/holdfast/pods/observer-1:8088/proxy/stop", {"of": "a"}) == ""
    assert "404" in api.post("/none", {})
    with socket.socket() as deaf:
        deaf.bind(("127.0.0.1", 0))
        assert "refused" in HttpApi(f"http://127.0.0.1:{deaf.getsockname()[1]}", tmp_path).post("/none", {})


def test_the_last_fault_of_a_run_is_reverted_first(world: World) -> None:
    for number in range(11):
        world.api.add(InContainer("shop", "db-0", "uid-1", "postgres", [str(number)]))
    world.alive = False
    world.let_pass(40)
    assert [int(command[0]) for command in world.api.commands] == list(range(10, -1, -1))


def test_a_run_gets_time_to_renew_its_lease_after_an_outage_of_the_api_server(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object) -> None:
        raise ConnectionRefusedError

    api = FakeApi()
    api.leases["run-a"] = 1
    janitor = Janitor(api, "holdfast", lambda: api.seconds, lambda _: None, name="one")
    janitor.poll()
    api.seconds = 60.0
    with monkeypatch.context() as outage:
        outage.setattr(api, "list", refuse)
        with pytest.raises(ConnectionRefusedError):
            janitor.poll()
    for api.seconds, is_stopped in ((62.0, False), (76.0, True)):
        janitor.poll()
        assert bool(api.posts) == is_stopped
