"""A violated stop condition ends every fault, in any phase, and no further fault is injected."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from unittest.mock import MagicMock

import pytest
from hamcrest import equal_to

from holdfast.base.errors import Skipped
from holdfast.base.stops import StopMarker, TrippedCondition
from holdfast.base.waiting import eventually, fixed_interval
from holdfast.faults import intents, stop
from holdfast.faults.base import FaultRunner
from holdfast.faults.nodes import ClusterPowerOff
from holdfast.faults.pods import PodDeleted, PodsEvicted
from holdfast.faults.processes import ContainerRef
from holdfast.faults.proof import wait_for_evidence
from holdfast.faults.stop import StopMonitor, Stopped
from holdfast.kube import ApiError, Cluster
from holdfast.observer.observer import Observer
from holdfast.scenario.guards.stop_conditions import StopConditions
from holdfast.stores.redis.faults import ClientsPaused
from support.tests.fakes.faults_fakes import FakeCluster, Sweep, shop
from support.tests.fakes.platforms import on_cluster
from support.tests.scenario.stop_conditions.prometheus import Prometheus
from support.tests.scenario.stop_conditions.test_stop_readings import PATIENT_S, profile_of

LONG_S = 60.0


@dataclass
class Lasting(Sweep):
    """On until it is reverted."""

    namespace: str = "shop"
    seconds: float = LONG_S
    on: bool = False
    first: Callable[[], object] = tuple  # at the beginning of `inject`
    then: Callable[[Cluster], object] = id  # as its proof
    errors: list[Exception] = field(default_factory=list)  # of its next reverts

    def inject(self, cluster: Cluster) -> None:
        self.first()
        self.on = True

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        return str(self.then(cluster))

    def revert(self, cluster: Cluster) -> None:
        if self.errors:
            raise self.errors.pop()
        self.on = False


@dataclass
class Run:
    """A worker whose one condition is a switch."""

    folder: Path
    cluster: FakeCluster = field(default_factory=shop)
    bad: bool = False
    ended: threading.Event = field(default_factory=threading.Event)

    def __post_init__(self) -> None:
        self.watch = StopMonitor(StopMarker(self.folder), self, lambda _: self.ended.set())
        self.runner = FaultRunner(self.cluster.as_cluster(), MagicMock(), "run", stop=self.watch)

    def prepare(self) -> None:
        return None

    def read(self) -> TrippedCondition | None:
        return (
            TrippedCondition('"errors" was 2, above its limit of 1', "errors is 2", time.monotonic())
            if self.bad
            else None
        )

    def trip(self) -> None:
        """Returns when the watch has reverted what it holds."""
        self.bad = True
        assert self.ended.wait(LONG_S)


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Run]:
    monkeypatch.setattr(stop, "EVERY_S", 0.02)
    yield (made := Run(tmp_path))
    made.watch.close()


def test_a_real_prometheus_ends_a_fault_in_the_background(
    metrics: Prometheus, observer: Observer, tmp_path: Path
) -> None:
    metrics.set("waiting", 1)
    profile = profile_of(waiting={"url": metrics.url, "query": "last_over_time(waiting[1h])", "above": 5})
    cluster, fault = shop().as_cluster(), Lasting()
    watch = StopMonitor(StopMarker(tmp_path), StopConditions(profile, on_cluster(cluster), lambda: observer, PATIENT_S))
    FaultRunner(cluster, MagicMock(), "run", stop=watch).inject(fault)
    assert fault.on
    metrics.set("waiting", 9)
    eventually(lambda _: fault.on, equal_to(False), LONG_S, "The fault must end", pause=fixed_interval(0.05))
    assert '"waiting" was 9, above its limit of 5. Every fault was ended within' in str(watch.close())


def test_nothing_is_touched_while_a_condition_is_true_already(run: Run) -> None:
    run.bad = True
    with pytest.raises(Stopped, match="before the scenario's first fault"):
        run.runner.inject(PodDeleted("shop", "db-0"))
    assert run.cluster.mutations == []


def test_all_faults_end_and_none_follows_even_after_the_condition_clears(run: Run) -> None:
    faults = [Lasting(), Lasting(), Lasting()]
    for fault in faults[:2]:
        run.runner.inject(fault)
    run.trip()
    run.bad = False
    with pytest.raises(Stopped, match=r"Every fault was ended within \d+\.\d seconds"):
        run.runner.inject(faults[2])
    run.runner.end_all()
    assert run.watch.close()
    with pytest.raises(Stopped):
        run.runner.inject(faults[2])
    assert not any(fault.on for fault in faults)
    assert intents.read_all(run.cluster.as_cluster()) == []


def test_an_injection_that_overtakes_its_revert_is_reverted_again(run: Run) -> None:
    with pytest.raises(Stopped) as raised:
        run.runner.inject(fault := Lasting(first=run.trip))
    assert raised.value.explanation.stop is not None
    assert raised.value.explanation.stop.faults_ended
    assert raised.value.explanation.remedies, "it must be the full explanation, which waits for the revert"
    assert not fault.on
    assert intents.read_all(run.cluster.as_cluster()) == []


def test_the_wait_for_a_proof_is_cut_short(run: Run) -> None:
    def never(cluster: Cluster) -> None:
        run.bad = True
        wait_for_evidence(lambda _: cluster.list("pods", "shop"), equal_to([]), 100 * LONG_S, "Never")

    with pytest.raises(Stopped) as raised:
        run.runner.inject(fault := Lasting(then=never))
    assert raised.value.explanation.stop is not None
    assert raised.value.explanation.stop.faults_ended
    assert raised.value.explanation.remedies, "it must be the full explanation, which waits for the revert"
    assert not fault.on


def test_no_further_pod_is_evicted(run: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    evict = run.cluster.evict

    def evict_and_trip(pod: str, namespace: str) -> None:
        evict(pod, namespace)
        run.trip()

    monkeypatch.setattr(run.cluster, "evict", evict_and_trip)
    with pytest.raises(Stopped):
        run.runner.inject(PodsEvicted("shop", ["db-0", "db-1", "db-2"]))
    assert [mutation for mutation in run.cluster.mutations if mutation.startswith("evict")] == ["evict db-0"]


def test_the_recovery_after_an_instantaneous_fault_is_watched_but_not_the_time_between_scenarios(run: Run) -> None:
    run.runner.end(run.runner.inject(PodDeleted("shop", "db-0")))
    assert run.watch.close() is None
    run.bad = True
    assert not run.ended.wait(0.2)
    run.bad = False
    run.runner.end(run.runner.inject(PodDeleted("shop", "db-1")))
    run.trip()
    with pytest.raises(Stopped, match="No active fault had to be reverted"):
        run.watch.raise_if_stopped()
    run.watch.begin_clean_up()
    run.watch.raise_if_stopped()


def test_a_revert_is_retried_and_a_failed_one_is_not_reported_as_ended(
    run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(stop, "_REVERT_S", 2.0)
    monkeypatch.setattr(stop, "_RETRY_S", 0.01)
    busy: Exception = ApiError(503, "ServiceUnavailable", "busy")
    run.runner.inject(once := Lasting(errors=[busy]))
    run.runner.inject(Lasting(errors=[busy] * 10_000, target="the stubborn one"))
    run.trip()
    assert not once.on
    with pytest.raises(Stopped) as raised:
        run.watch.raise_if_stopped()
    explanation = raised.value.explanation
    assert explanation.stop is not None
    assert not explanation.stop.faults_ended
    _condition, failed_revert = explanation.causes
    assert "the stubborn one" in failed_revert
    assert "busy" in failed_revert
    assert "holdfast halt" in explanation.remedies[0]


def test_a_fault_that_cannot_be_ended_early_is_skipped(run: Run) -> None:
    paused = ClientsPaused([ContainerRef("shop", "db-0", "postgres")], 30, tell := MagicMock())
    for fault in (paused, ClusterPowerOff(tell, 30)):
        with pytest.raises(Skipped, match="`stop_when` could not end this fault early"):
            run.runner.inject(fault)
        StopMonitor().check_before_fault(fault)
    assert (tell.mock_calls, run.cluster.mutations) == ([], [])
