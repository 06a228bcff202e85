"""Containers that fail silently are reported, but not blamed for holdfast's own faults."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from holdfast.base.matchers.base import mismatch
from holdfast.base.ownership import MANAGED
from holdfast.checks.workloads import restarts
from holdfast.faults import history
from holdfast.kube import Json, NotFound
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.platform.workloads import WorkloadReader
from support.tests.controls.control import fake
from support.tests.explained import texts
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod

NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)
LIFE = restarts.ContainerRestarts("redis", "redis-0", "u0", "redis", 1, "", None)
KILLED = restarts.Termination("Error", 137, NOON + timedelta(minutes=5))


def lives(*found: restarts.ContainerRestarts, desired: int = 1, faults: Any = ()) -> restarts.ContainerSnapshot:
    return restarts.ContainerSnapshot(found, {"redis": desired}, {"redis": NOON}, faults)


@pytest.mark.parametrize(
    ("life", "words"),
    [
        (replace(LIFE, last_termination=KILLED), "redis of redis-0 ended with Error (137) at 2026-01-01 12:05"),
        (replace(LIFE, last_termination=restarts.Termination("OOMKilled", 0, KILLED.at)), "ended with OOMKilled"),
        (replace(LIFE, last_termination=restarts.Termination("Error", 1, None)), "at an unknown time"),
        (replace(LIFE, waiting="CrashLoopBackOff"), "is stuck waiting: CrashLoopBackOff"),
        (replace(LIFE, waiting="ImagePullBackOff"), "is stuck waiting: ImagePullBackOff"),
    ],
)
def test_a_crashed_container_is_reported(life: restarts.ContainerRestarts, words: str) -> None:
    assert words in mismatch(restarts.have_not_failed(), lives(life))


@pytest.mark.parametrize(
    "life",
    [
        LIFE,
        replace(LIFE, waiting="ContainerCreating"),
        replace(LIFE, last_termination=restarts.Termination("Completed", 0, KILLED.at)),
        replace(
            LIFE, last_termination=restarts.Termination("Error", 1, NOON - timedelta(seconds=1))
        ),  # before delivery
        replace(LIFE, last_termination=restarts.Termination("Unknown", 255, KILLED.at)),  # away with its machine
    ],
)
def test_a_harmless_termination_is_not_reported(life: restarts.ContainerRestarts) -> None:
    assert restarts.have_not_failed().matches(lives(life))


def test_only_a_restart_without_a_recorded_cause_gets_a_note(monkeypatch: pytest.MonkeyPatch) -> None:
    notes: list[str] = []
    monkeypatch.setattr(restarts, "attach_caveat", notes.append)
    status = {"name": "redis", "restartCount": 1, "state": {"running": {}}, "lastState": {}}
    without_cause = restarts.read_container("redis", {"name": "redis-1", "uid": "u1"}, status)
    never_restarted = replace(LIFE, restarts=0)
    crashed = replace(LIFE, last_termination=KILLED)

    restarts.note_restarts_of_unknown_cause(lives(never_restarted, crashed, without_cause))
    (note,) = notes
    assert "redis of redis-1 has restarted" in note


def test_a_termination_during_an_injected_fault_is_not_reported() -> None:
    span = history.FaultSpan(KILLED.at.timestamp() - 20, KILLED.at.timestamp() - 10) if KILLED.at else None
    assert span
    killed = replace(LIFE, last_termination=KILLED)
    assert restarts.have_not_failed().matches(lives(killed, faults=[span]))
    assert not restarts.have_not_failed().matches(lives(killed, faults=[replace(span, end=span.end - 600)]))


@pytest.mark.parametrize(
    ("now", "words"),
    [
        (
            lives(replace(LIFE, restarts=2, last_termination=KILLED)),
            "redis of redis-0 was restarted during the observation",
        ),
        (lives(LIFE, replace(LIFE, uid="u1", pod="redis-1", restarts=1)), "redis of redis-1 was restarted"),
        (lives(replace(LIFE, waiting="CrashLoopBackOff")), "is stuck waiting"),
        (lives(replace(LIFE, uid="u9", restarts=0)), "redis-0 is gone and was replaced"),
    ],
)
def test_a_container_that_does_not_keep_running_is_reported(now: restarts.ContainerSnapshot, words: str) -> None:
    matcher = restarts.kept_running_since(lives(LIFE))
    assert matcher.matches(lives(LIFE))
    assert words in mismatch(matcher, now)


def test_a_scale_down_is_not_a_failure() -> None:
    before = lives(LIFE, replace(LIFE, uid="u1", pod="redis-1"), desired=2)
    assert restarts.kept_running_since(before).matches(lives(LIFE, desired=1))
    assert not restarts.kept_running_since(before).matches(lives(LIFE, desired=2))


def test_a_container_is_read() -> None:
    ended = {"reason": "OOMKilled", "exitCode": 137, "finishedAt": "2026-01-01T12:05:00Z"}
    entry = {"name": "c", "restartCount": 2, "state": {"running": {}}, "lastState": {"terminated": ended}}
    life = restarts.read_container("redis", {"name": "p", "uid": "u"}, entry)
    assert (life.restarts, life.waiting) == (2, "")
    assert life.last_termination == restarts.Termination("OOMKilled", 137, KILLED.at)
    waiting = {"name": "c", "restartCount": 0, "state": {"waiting": {"reason": "ImagePullBackOff"}}}
    assert restarts.read_container("redis", {"name": "p", "uid": "u"}, waiting).waiting == "ImagePullBackOff"


class Clock(FakeCluster):
    """A cluster at noon."""

    def now(self) -> datetime:
        return NOON


def seen_at_noon(restarted: int, lasted: float, since: float, sidecar: str = "sidecar") -> list[str]:
    """What is wrong with a part whose sidecar has run for `since` seconds, and for `lasted` seconds the time before."""
    cluster, began = Clock(), NOON - timedelta(seconds=since)
    ended = {"reason": "Error", "exitCode": 1, "finishedAt": began.isoformat()}
    ended["startedAt"] = (began - timedelta(seconds=lasted)).isoformat()
    pod = ready_pod("db-0")
    pod["status"]["containerStatuses"].append(
        {
            "name": sidecar,
            "ready": True,
            "restartCount": restarted,
            "state": {"running": {"startedAt": began.isoformat()}},
            "lastState": {"terminated": ended},
        }
    )
    cluster.put("pods", pod, "shop")
    cluster.put("statefulsets", {"metadata": {"name": "db"}, "spec": {"replicas": 1}}, "shop")
    entry = WorkloadSection.model_validate({"statefulset": "db"})
    profile: Any = fake(
        cluster=fake(namespace="shop"), entries={"till": entry}, entry=lambda _: entry, namespace_of=lambda _: "shop"
    )
    return WorkloadReader(cluster.as_cluster(), profile).state("till").complaints()


@pytest.mark.parametrize("since", [0, 7, 14.9])
def test_a_crash_looping_pod_is_not_ready_between_crashes(since: float) -> None:
    expected = ["db-0 keeps restarting: sidecar (Error, exit code 1)"]
    assert texts(seen_at_noon(restarted=5, lasted=15, since=since)) == expected


@pytest.mark.parametrize(
    ("restarted", "lasted", "since"),
    [(1, 15, 5), (5, 15, 31), (5, 3 * 86_400, 5)],
    ids=["once", "it runs for longer than before", "after days"],
)
def test_a_restart_that_is_over_is_forgiven(restarted: int, lasted: float, since: float) -> None:
    assert seen_at_noon(restarted, lasted, since) == []


def test_restarts_caused_by_injected_faults_are_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        history, "recent_fault_spans", lambda _: [history.FaultSpan(NOON.timestamp() - 60, NOON.timestamp() - 50)]
    )
    assert seen_at_noon(restarted=5, lasted=15, since=5) == []


class Notes:
    """A cluster that keeps one object."""

    def __init__(self) -> None:
        self.data: dict[str, str] | None = None

    def get(self, kind: str, name: str, namespace: str | None = None) -> Json:
        if self.data is None:
            raise NotFound(404, "NotFound", name)
        return {"metadata": {"labels": MANAGED}, "data": dict(self.data)}

    def create(self, kind: str, body: Json, namespace: str | None = None) -> None:
        self.data = body["data"]

    def patch(self, kind: str, name: str, body: Json, namespace: str | None = None) -> None:
        merged = {**(self.data or {}), **body["data"]}
        self.data = {key: value for key, value in merged.items() if value is not None}


def test_faults_are_remembered_for_a_day() -> None:
    notes: Any = Notes()
    assert history.recent_fault_spans(notes) == []
    history.log_fault(notes, "a", 10, clock=lambda: 1000.0)
    history.log_fault(notes, "b", 0, clock=lambda: 2000.0)
    assert history.recent_fault_spans(notes) == [history.FaultSpan(1000.0, 1010.0), history.FaultSpan(2000.0, 2000.0)]
    history.log_fault(notes, "c", 5, clock=lambda: 88_000.0)
    assert [span.begin for span in history.recent_fault_spans(notes)] == [2000.0, 88_000.0]
