"""Traffic stops when its run dies, and goes on while the observer is cut off from the API server."""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Unknown
from holdfast.observer import heartbeat
from holdfast.observer.agent import probes, runs, watchdog
from holdfast.observer.agent.server import AgentServer
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.plan import HttpProbe, ProbePlan, StoreProbe
from holdfast.plugin.probe import LedgerProbe, Result
from holdfast.stores.common import ledger
from holdfast.verdicts.attempts import Journal
from support.tests.fakes.certificates import issue, running_http_server
from support.tests.fakes.kubelet_fake import forwarding_api_server, real_agent
from support.tests.observer.test_blocking import until
from support.tests.patience import HUNG_S

DROP = {"kind": "drop"}


class Pod:
    """An agent with one writer and its watchdog. `pass_time` puts their clock forward in steps of one second."""

    def __init__(self, folder, monkeypatch, environment=()):
        self.now, self.sent, self.queries = 0.0, 0, []

        async def attempt(*_):
            self.sent += 1
            return Result("ok")

        async def run_query(query):
            self.queries.append(query)
            return {"error": "the store is failing over" if len(self.queries) == 1 else ""}

        writer = type("Writer", (LedgerProbe,), {"attempt": attempt})
        monkeypatch.setitem(probes._KINDS, "toy", lambda spec: writer(spec, 10))
        monkeypatch.setattr(runs, "now", lambda: self.now)
        monkeypatch.setattr(runs, "_IDLE_S", 0.0001)
        monkeypatch.setattr(watchdog, "now", lambda: self.now)
        monkeypatch.setattr(watchdog, "run_query", run_query)
        monkeypatch.setattr(watchdog, "_CLEAN_UP_RETRY_S", 0.0)
        self.runs = runs.AgentRuns(folder)
        self.server = AgentServer(self.runs, "node", "token")
        self.watchdog = watchdog.Watchdog(self.runs, dict(environment))
        self.run = self.runs.start(ProbePlan([StoreProbe("toy", "w", 1, "l", {})], 900, [DROP]).body("run-1"))

    async def pass_time(self, seconds, step=1):
        """Return the number of requests that were sent meanwhile."""
        before = self.sent
        for _ in range(seconds // step):
            self.now += step
            await self.watchdog.check()
            await asyncio.sleep(0.002)
        return self.sent - before

    async def heartbeat(self):
        *_, body = await self.server.handle_request("POST /heartbeat", b'{"run": "run-1"}')
        return json.loads(body)["running"]

    async def journal(self):
        self.run.stop()
        await until(lambda: not self.run.running)
        journal = Journal()
        journal.feed(self.runs.read_journal("run-1", 0))
        return journal


def test_traffic_stops_within_30_seconds_of_the_last_heartbeat_and_its_data_is_removed(tmp_path, monkeypatch):
    async def story():
        pod = Pod(tmp_path, monkeypatch)
        assert await pod.pass_time(29)
        assert not await pod.pass_time(25)
        assert not pod.queries
        assert not await pod.pass_time(10)
        await until(lambda: len(pod.queries) == 2)
        assert pod.queries == [DROP, DROP]
        assert (await pod.journal()).end_reason == runs.ABANDONED_MESSAGE
        assert not await pod.heartbeat()

    asyncio.run(story())


def test_a_run_on_a_busy_host_keeps_its_whole_measurement(tmp_path, monkeypatch):
    async def story():
        pod = Pod(tmp_path, monkeypatch)
        for _ in range(4):
            await pod.pass_time(20)
            assert await pod.heartbeat()
        journal = await pod.journal()
        assert (journal.unobserved, journal.interrupted, pod.queries) == ([], False, [])

    asyncio.run(story())


def test_a_run_that_comes_back_gets_its_traffic_and_the_length_of_the_gap(tmp_path, monkeypatch):
    async def story():
        pod = Pod(tmp_path, monkeypatch)
        await pod.pass_time(40)
        await pod.heartbeat()
        assert 0 < await pod.pass_time(5) < 10  # the skipped requests are not made up for
        journal = await pod.journal()
        assert [(gap.start, gap.end) for gap in journal.unobserved] == [(25, 40)]
        assert not journal.interrupted

    asyncio.run(story())


def test_a_frozen_observer_does_not_take_its_run_for_dead(tmp_path, monkeypatch):
    async def story():
        pod = Pod(tmp_path, monkeypatch)
        await pod.pass_time(2)
        await pod.pass_time(120, step=120)
        await pod.pass_time(10)
        assert not pod.run.is_paused
        assert not pod.queries

    asyncio.run(story())


@pytest.mark.parametrize("is_api_down", [True, False])
def test_missing_heartbeats_count_only_while_the_api_server_can_be_reached(tmp_path, monkeypatch, is_api_down):
    async def story():
        with running_http_server(BaseHTTPRequestHandler, issue("api", names=["api"]).context()) as port:
            address = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(port)}
            pod = Pod(tmp_path, monkeypatch, address)
            await pod.pass_time(2 if is_api_down else 62)
        await pod.pass_time(100)
        assert bool(await pod.pass_time(10)) is is_api_down
        assert bool(pod.queries) is not is_api_down

    monkeypatch.setattr(watchdog, "_CONNECT_S", HUNG_S)
    asyncio.run(story())


def wait_until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + HUNG_S
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def test_a_run_sends_heartbeats_shows_its_traffic_and_stops_it_on_request(tmp_path, monkeypatch):
    heard = []
    record = runs.AgentRuns.record_heartbeat
    monkeypatch.setattr(runs.AgentRuns, "record_heartbeat", lambda self, name: heard.append(name) or record(self, name))
    monkeypatch.setattr(heartbeat, "_INTERVAL_S", 0.01)
    monkeypatch.setattr(heartbeat, "_stop_requests", set())
    with (
        running_http_server(BaseHTTPRequestHandler, None) as site,
        real_agent(tmp_path) as port,
        forwarding_api_server(port, tmp_path) as routes,
    ):
        observer = ClusterObserver(routes.cluster)
        plan = ProbePlan([HttpProbe("page", 2, [f"http://127.0.0.1:{site}/"])], HUNG_S)
        run = observer.start(plan)
        wait_until(lambda: heard.count(run.name) > 2)
        assert observer.traffic() == {run.name: 2}

        heartbeat.stop_all_traffic()
        wait_until(lambda: not observer.traffic())
        wait_until(lambda: not heartbeat._stop_requests)


@pytest.mark.parametrize(
    "event", [{"event": "end", "at": 60}, {"event": "unobserved", "name": "relayed", "start": 25, "end": 90}]
)
def test_test_data_that_the_observer_has_removed_is_not_lost(event: dict[str, object], monkeypatch) -> None:
    incident = MagicMock()
    incident.traffic.run.journal = Journal()
    incident.traffic.run.journal.feed(json.dumps({**event, "reason": runs.ABANDONED_MESSAGE}).encode())
    for name in ("find_any_store", "recovery_tracker_of", "_stop_writers"):
        monkeypatch.setattr(ledger, name, MagicMock())
    with pytest.raises(Unknown, match="removed the test data"):
        ledger.read_everywhere(incident)
