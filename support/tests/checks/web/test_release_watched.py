"""The real observer watches a real server through a release and its rollback; only the API server is a fake."""

from __future__ import annotations

import asyncio
import json
import re
import threading
import time
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.checks import sample, served
from holdfast.checks.web.causes import causes_of_errors
from holdfast.checks.workloads import fault_window, rollout
from holdfast.kube.rollouts import rollout_downtime_cause
from holdfast.observer.agent.runs import AgentRuns
from holdfast.observer.agent.server import AgentServer
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.scenario.traffic import traffic_guard
from holdfast.scenario.world import World
from holdfast.verdicts import own_load
from holdfast.verdicts.attempts import SlowPhase
from support.tests.checks.web.test_any_website import CUT, NOTHING, PROFILE, SPACE, Home, world_of
from support.tests.checks.web.test_any_workload import release_without_image
from support.tests.controls.customers import attempts, customers, journal, specified
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import running_http_server
from support.tests.fakes.faults_fakes import ready_pod

NEEDED = 20  # steady requests before the fault and after it: enough to see who is counted


class Site(BaseHTTPRequestHandler):
    """Answers 503 to whoever is `refused`, by the id of the request."""

    refused: Callable[[str], bool] = staticmethod(lambda _: False)

    def do_GET(self) -> None:
        self.send_response(503 if self.refused(self.headers.get("x-request-id", "")) else 200)
        self.send_header("Content-Length", "5")
        self.end_headers()
        self.wfile.write(b"Notes")

    def log_message(self, *_: object) -> None:
        """Nothing."""


class Watched(Home):
    """Its observer is the agent's own server, in a thread."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.folder = folder
        self.loop, self.runs, self.releases = asyncio.new_event_loop(), AgentRuns(folder), list[float]()
        self.thread = threading.Thread(target=self.loop.run_forever, daemon=True)
        self.thread.start()
        pod = ready_pod("observer-1") | {"spec": {"nodeName": "one"}}
        pod["metadata"]["labels"] = {"holdfast.dev/role": "observer"}
        self.put("pods", pod, "holdfast")

    def proxy(self, _: str, __: str, ___: int, method: str, path: str, body: Any, within: float) -> tuple[int, bytes]:
        asked = AgentServer(self.runs, "one", "").handle_request(f"{method} /{path}", json.dumps(body).encode())
        status, _, answer = asyncio.run_coroutine_threadsafe(asked, self.loop).result(within)
        return status, answer

    def patch(self, kind: str, name: str, body: Any, namespace: str | None = None, **more: Any) -> dict[str, Any]:
        if kind == "deployments":
            self.releases.append(time.monotonic())
            if isinstance(body, dict):  # as a strategic merge keeps the containers
                was = self.get(kind, name, namespace)["spec"]["template"]
                body = {
                    "spec": {"template": was | {"metadata": body["spec"]["template"].get("metadata", {}) | {"new": 1}}}
                }
        return super().patch(kind, name, body, namespace, **more)


@pytest.fixture
def world(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[World]:
    monkeypatch.setattr(fault_window, "_PROXY_UPDATE_S", 0.5)
    home = Watched(tmp_path)
    with running_http_server(Site, None) as port:
        text = PROFILE.replace("notes:8000", f"127.0.0.1:{port}").replace("[front, server]", "[server]")
        made = world_of(tmp_path, home, text)
        made.installation._observer = lambda: ClusterObserver(home.as_cluster())  # type: ignore[assignment]
        looking = made.installation.customers("looking at pages")
        traffic_guard.start_traffic(
            made,
            specified(
                looking, min_successes=5 * NEEDED, min_requests_in_release=NEEDED, min_requests_during_fault=NEEDED
            ),
        )
        monkeypatch.setattr(sample, "longest_pause", lambda _: 0.0)  # this machine may be busy
        yield made
        made.traffic.stop_all()
    home.loop.call_soon_threadsafe(home.loop.stop)


def complaints(world: World, percent: float = 0) -> str:
    return "; ".join(served.has_error_rate_at_most(percent).complaints(served.collect_statistics(world)))


def test_a_failure_between_two_steady_requests_is_found(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    home: Any = world.suite.cluster
    once = iter([True])

    def is_dense(asked: str) -> bool:
        """By the observer's own journal, which a thread writes."""
        (file,) = home.folder.glob("*.ndjson")
        while not (lines := re.findall(rf'"seq":{int(asked.rpartition("-")[2])},.*\n', file.read_text())):
            time.sleep(0.001)
        return "dense" in lines[0]

    def refused(asked: str) -> bool:
        return len(home.releases) == 1 and is_dense(asked) and next(once, False)

    monkeypatch.setattr(Site, "refused", staticmethod(refused))
    world.things.put(rollout.release(world))
    message = complaints(world)
    assert message.startswith("1 of "), "no pod was seen to terminate, so that is no cause"
    assert "holdfast itself" not in message
    assert served.collect_statistics(world).failed == 0, "a share is taken of the steady ones"


def test_an_outage_during_the_rollback_is_reported(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    home: Any = world.suite.cluster
    home.objects["deployments", SPACE, "notes"]["spec"]["strategy"] = {"rollingUpdate": {"maxUnavailable": "100%"}}
    monkeypatch.setattr(Site, "refused", staticmethod(lambda _: len(home.releases) == 2))
    world.things.put(rollout.release(world))
    message = complaints(world)
    assert message.startswith(
        "all old pods are terminated before a new one starts (maxUnavailable: 100% with replicas: 2)"
    )
    assert "while holdfast itself rolled the release back" in message
    assert rollout.open_releases(world) == []


@pytest.mark.parametrize("stuck", [False, True])
def test_a_release_that_has_failed_is_rolled_back_without_a_full_sample(
    world: World, monkeypatch: pytest.MonkeyPatch, stuck: bool
) -> None:
    home: Any = world.suite.cluster
    specified(world.traffic, min_requests_in_release=3000)
    monkeypatch.setattr(own_load, "_BACKOFF_DELAY_S", 0.2)
    monkeypatch.setattr(Site, "refused", staticmethod(lambda _: len(home.releases) == 1))
    world.things.put(release_without_image(world, home) if stuck else rollout.release(world))
    result = served.collect_statistics(world, only_none_failed=True)
    assert not served.has_error_rate_at_most(0).matches(result)
    assert result.needed == 0
    assert rollout.open_releases(world) == []


@pytest.mark.parametrize(("failing_s", "slowed_at", "certain"), [(0, 0, False), (13, 31, True), (0.4, 30.4, False)])
def test_failures_that_a_lower_rate_has_ended_are_not_yet_certain(
    failing_s: float, slowed_at: float, certain: bool
) -> None:
    recorded = journal(attempts("sales", failing_s))
    if slowed_at:
        recorded.slow_phases.append(SlowPhase(slowed_at, None))
    assert own_load.has_certain_failure(recorded, 25.0) is certain


def test_a_release_is_in_effect_until_its_last_old_pod_is_gone(world: World) -> None:
    home: Any = world.suite.cluster
    world.things.put(rollout.release(world))
    metadata = home.objects["pods", SPACE, "notes-0"]["metadata"]
    metadata["deletionTimestamp"] = "2026-01-01T00:00:00Z"
    threading.Timer(0.7, metadata.pop, ["deletionTimestamp"]).start()
    statistics = served.collect_statistics(world)
    assert statistics.effect
    assert statistics.effect.seconds >= 0.7 + 0.5
    assert NEEDED <= statistics.effect.requests < statistics.all_requests.requests
    assert statistics.all_requests.failed == 0


def test_slow_traffic_reaches_the_new_pods_before_the_rollback(world: World, monkeypatch: pytest.MonkeyPatch) -> None:
    world.things.put(rollout.release(world))
    monkeypatch.setattr(type(world.traffic.run.journal), "is_slow", True)
    specified(world.traffic, instances=4)
    ends, await_end = [], fault_window.await_end
    monkeypatch.setattr(fault_window, "await_end", lambda world: (ends.append(await_end(world)), ends[-1])[1])
    served.collect_statistics(world)
    journal = world.traffic.stop()
    assert sum(ends[0] <= attempt.start < journal.marks["rollback"] for attempt in journal.attempts()) >= 17


def test_a_defective_release_is_in_effect_until_its_rollback(world: World) -> None:
    world.things.put(release_without_image(world, world.suite.cluster))
    assert rollout.is_stuck(world)
    statistics = served.collect_statistics(world)
    assert statistics.effect
    assert statistics.effect.requests > NEEDED
    assert (statistics.all_requests.failed, rollout.is_stuck(world)) == (0, False)


def seen_with(until: float, *, pause: float = 0.0, failed: int = 0) -> served.RequestStatistics:
    """Ten requests a second, 3000 in all; the fault is in effect from 30 s on."""
    made = [attempt for attempt in attempts("sales") if not 31 < attempt.start < 31 + pause]
    looking = customers(made)
    looking.leading = "sales"
    return served.RequestStatistics(
        3000, failed, [], 0.1, 3000, effect=fault_window.measure_window(looking, made, 30.0, until)
    )


@pytest.mark.parametrize("matcher", [served.has_error_rate_at_most(0), served.has_no_gap_longer_than(1)])
def test_too_few_requests_while_the_fault_is_in_effect_are_never_green(matcher: Any) -> None:
    assert matcher.matches(seen_with(40.0))
    with raises_explained(Unknown, headline=r"21 of 30 requests.* 2\.0 s"):
        matcher.matches(seen_with(32.0))
    with raises_explained(Unknown, headline=r"no request for 0\.50 s"):
        matcher.matches(seen_with(40.0, pause=0.5))


def test_the_report_has_the_error_rate_of_the_faults_own_period(monkeypatch: pytest.MonkeyPatch) -> None:
    rows: dict[str, str] = {}
    monkeypatch.setattr(fault_window, "attach_table", lambda title, header, shown: rows.update(shown))
    made = attempts("sales")
    for attempt in made:
        attempt.outcome = "fail" if 31.05 < attempt.start < 31.55 else "ok"
    fault_window.measure_window(customers(made), made, 30.05, 40.05)
    assert rows["steady requests that failed meanwhile"] == "5 of 100, or 5.0 % (2.2 to 11.2 % with 95 % confidence)"


def test_a_failed_request_counts_however_small_the_sample() -> None:
    assert not served.has_error_rate_at_most(0).matches(seen_with(32.0, failed=1))


@pytest.mark.parametrize(
    ("replicas", "rolling", "told"),
    [
        (2, {}, ""),
        (1, {}, ""),
        (2, {"maxUnavailable": "99%"}, ""),
        (2, {"maxUnavailable": 1, "maxSurge": 0}, ""),
        (2, {"maxUnavailable": "100%"}, "maxUnavailable: 100% with replicas: 2"),
        (2, {"maxUnavailable": 3}, "maxUnavailable: 3 with replicas: 2"),
        (1, {"maxUnavailable": 1}, "maxUnavailable: 1 with replicas: 1"),
        (1, {"maxSurge": 0}, "maxSurge: 0 with replicas: 1"),
    ],
)
def test_which_strategies_leave_no_replica(replicas: int, rolling: dict[str, object], told: str) -> None:
    assert rollout_downtime_cause({"spec": {"replicas": replicas, "strategy": {"rollingUpdate": rolling}}}) == told


def test_the_strategy_of_every_workload_of_the_website_is_a_cause(tmp_path: Path) -> None:
    home = Home()
    home.objects["deployments", SPACE, "notes"]["spec"]["strategy"] = {"rollingUpdate": {"maxUnavailable": 2}}
    made = world_of(tmp_path, home, PROFILE)
    made.things.put(rollout.Release(made.installation, NOTHING, 0.0, [], 2, "", "front"))
    assert "maxUnavailable: 2" in str(causes_of_errors(made, CUT)[0])
