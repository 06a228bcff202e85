"""Instability that exists before a fault is reported as such, and no fault is injected on top of it."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import partial
from threading import Timer
from typing import Any, cast
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Broken, ExitCode, Refusal
from holdfast.base.limits import Limits
from holdfast.base.waiting import Deadline, eventually
from holdfast.faults import history, means
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.scenario.injection import injector as fault_injection
from holdfast.scenario.injection.hits import DeclaredHits, Hit, Whom, set_declared_hits
from holdfast.scenario.platform.workloads import WorkloadReader
from holdfast.scenario.world import Things, World
from holdfast.stores.common import health_checks
from holdfast.stores.common.failover import prepare_failover
from holdfast.stores.redis.kind import RedisStore
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.fakes.faults_fakes import PARTS, FakeCluster, shop
from support.tests.fakes.platforms import on_cluster

BLIND = "redis-sentinel-2 knows 1 replicas instead of 2"


@dataclass
class Store:
    """A fake store that reports the next list of problems at each poll, and then repeats the last."""

    name: str
    problems_by_poll: list[list[str]] = field(default_factory=lambda: [[]])
    polls: int = 0

    def problems(self, deadline: Deadline) -> list[str]:
        raise AssertionError("how it is set up forbids no fault")

    def unsettled(self, deadline: Deadline) -> list[str]:
        self.polls += 1
        return self.problems_by_poll.pop(0) if len(self.problems_by_poll) > 1 else self.problems_by_poll[0]


def world_of(cluster: FakeCluster, *stores: Store) -> World:
    profile = fake(cluster=fake(namespace="shop"), entries=PARTS, entry=PARTS.get, namespace_of=lambda _: "shop")
    profile.why_no_faults_on = lambda _: ""
    profile.main_entry_of = lambda name: name.removesuffix(" sentinel")
    parts = WorkloadReader(cluster.as_cluster(), profile)
    parts.pod_objects = lambda _: cluster.list("pods", "shop")
    parts.states = list
    system = fake(cluster=cluster, platform=on_cluster(cluster), namespace="shop", parts=parts, profile=profile)
    runner = FaultRunner(cluster.as_cluster(), Guards(cluster.as_cluster(), "run", parts=PARTS), "run")
    suite = fake(limits=Limits(at_rest=0.3), run="run", faults=lambda: fake(runner=runner))
    return cast(
        World,
        fake(installation=system, components=stores, eventually=eventually, suite=suite, things=Things(), tags=None),
    )


@pytest.fixture(autouse=True)
def _skip_baseline_snapshots(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("count_restarts", "read_autoscaled_replicas", "snapshot_config"):
        monkeypatch.setattr(fault_injection, name, lambda _: {})


def test_an_unstable_store_is_refused_with_its_cause_before_any_fault() -> None:
    cluster = shop()
    with pytest.raises(Refusal, match=f'^"cache" is not stable, even before any fault: {BLIND}') as refused:
        fault_injection.injector(world_of(cluster, Store("database"), Store("cache", [[BLIND]])))
    assert refused.value.exit_code == ExitCode.UNSAFE_TARGET
    assert cluster.mutations == []


@pytest.mark.parametrize(
    ("overrides", "expected_error"),
    [
        ({"replica_count": 0}, Refusal),
        ({"replica_count": 0, "unresolved_hosts": ["redis-1"]}, Broken),
        ({"quorum": 4}, Broken),
    ],
)
def test_a_cache_whose_configuration_never_stabilises_breaks_the_promise(
    overrides: dict[str, Any], expected_error: type[Exception]
) -> None:
    sentinel = fake(**{"error": "", "replica_count": 2, "quorum": 2, "unresolved_hosts": [], **overrides})
    cache = MagicMock(RedisStore, unsettled=lambda _: [BLIND], view=lambda: fake(sentinels=[sentinel] * 3))
    cache.name, cache.never_settles = "cache", partial(RedisStore.never_settles, cache)
    with pytest.raises(expected_error, match=BLIND):
        fault_injection.injector(world_of(shop(), cache))


@pytest.mark.parametrize(
    ("target", "expected_error"), [("cache", Broken), ("cache sentinel", Broken), ("database", Refusal)]
)
def test_a_cache_that_never_stabilises_breaks_no_promise_of_the_database(
    target: str, expected_error: type[Exception]
) -> None:
    cache = MagicMock(RedisStore, unsettled=lambda _: [BLIND], never_settles=lambda: True)
    cache.name = "cache"
    world = world_of(shop(), cache)
    set_declared_hits(world, DeclaredHits("a step", [Hit(means.KILL, Whom.PRIMARY, entries=(target,))]))
    with pytest.raises(expected_error, match=BLIND):
        fault_injection.injector(world)


def test_brief_instability_is_waited_out_only_before_the_first_fault() -> None:
    cache = Store("cache", [[BLIND], []])
    world = world_of(shop(), cache)
    assert fault_injection.injector(world) is fault_injection.injector(world)
    assert cache.polls == 2


def test_an_unsafe_fault_is_refused_before_any_store_is_queried() -> None:
    cluster, cache = shop(), Store("cache", [[BLIND]])
    cluster.objects["pods", "shop", "db-1"]["status"]["conditions"] = []
    with pytest.raises(Refusal, match="db-1 in shop is not ready"):
        fault_injection.injector(world_of(cluster, cache))
    assert cache.polls == 0


def test_a_terminating_pod_is_awaited_for_its_grace_period() -> None:
    cluster, until = shop(), (datetime.now(UTC) + timedelta(seconds=30)).isoformat()
    cluster.put("pods", {"metadata": {"name": "old", "deletionTimestamp": until}}, "shop")
    Timer(0.3, cluster.objects.pop, [("pods", "shop", "old")]).start()
    fault_injection.injector(world_of(cluster))
    assert ("pods", "shop", "old") not in cluster.objects


def test_a_pod_stuck_in_terminating_is_refused_at_once() -> None:
    cluster = shop()
    cluster.objects["pods", "shop", "db-1"]["metadata"]["deletionTimestamp"] = "2020-01-01T00:00:00Z"
    cluster.objects["pods", "shop", "db-1"]["status"]["conditions"] = []
    with pytest.raises(Refusal, match="db-1 in shop is still terminating"):
        fault_injection.injector(world_of(cluster))


class Clock:
    """Time that passes only in pauses."""

    time = 0.0

    def now(self) -> float:
        return self.time

    def sleep(self, seconds: float) -> None:
        self.time += seconds


def scaling(cluster, clock, *, ready_after):
    """A world with an autoscaled workload, and a function that lets db-1 be a pod of it that is so many seconds old."""
    world, pod = world_of(cluster), cluster.objects["pods", "shop", "db-1"]
    ready = pod["status"]["conditions"]

    def pod_objects(_):
        if clock.time >= ready_after:
            pod["status"]["conditions"] = ready
        return [pod]

    def add(age):
        pod["status"]["conditions"] = []
        pod["metadata"]["creationTimestamp"] = (datetime.now(UTC) - timedelta(seconds=age)).isoformat()

    world.installation.profile.entries = {"database": fake(autoscaler="hpa")}
    world.installation.parts.pod_objects, world.eventually = pod_objects, partial(eventually, clock=clock)
    return world, add


def test_a_pod_that_an_autoscaler_has_just_added_is_waited_for():
    world, add = scaling(shop(), clock := Clock(), ready_after=10)
    add(age=2)
    fault_injection.injector(world)
    assert 10 <= clock.time < 15


@pytest.mark.parametrize(("age", "waited"), [(2, 120), (600, 0)])
def test_an_autoscaled_pod_that_stays_unready_is_refused(age, waited):
    world, add = scaling(shop(), clock := Clock(), ready_after=1000)
    add(age)
    with pytest.raises(Refusal, match="db-1 in shop is not ready"):
        fault_injection.injector(world)
    assert clock.time == pytest.approx(waited, abs=2)


@pytest.mark.parametrize(("has_injected", "size"), [(False, 4), (True, 3)])
def test_a_pod_that_is_added_during_the_warm_up_counts_as_there_before_the_fault(monkeypatch, has_injected, size):
    world, add = scaling(shop(), clock := Clock(), ready_after=10)
    injector = fault_injection.injector(world)
    injector.replicas_before, injector.has_injected = {"database": 3}, has_injected
    monkeypatch.setattr(fault_injection, "guard_of", lambda _: fake(warm_up=lambda: add(age=0)))
    monkeypatch.setattr(fault_injection, "read_autoscaled_replicas", lambda _: {"database": 4})
    fault_injection.warm_up(world)
    assert (injector.replicas_before, clock.time >= 10) == ({"database": size}, not has_injected)


def restarted(cluster: FakeCluster, clock: Clock) -> World:
    """db-1 is ready just now, after its fifth run, which lasted 15 s."""
    now = datetime.now(UTC)
    ended = {"startedAt": (now - timedelta(seconds=15)).isoformat(), "finishedAt": now.isoformat()}
    (container,) = cluster.objects["pods", "shop", "db-1"]["status"]["containerStatuses"]
    container |= {"restartCount": 5, "state": {"running": {"startedAt": now.isoformat()}}}
    container["lastState"] = {"terminated": ended}
    world: Any = world_of(cluster)
    world.eventually = partial(eventually, clock=clock)
    return cast(World, world)


def test_a_crash_looping_pod_is_refused_even_while_it_is_ready() -> None:
    with pytest.raises(Refusal, match="db-1 keeps restarting"):
        fault_injection.injector(restarted(shop(), Clock()))  # for the cluster no time passes: it has always just ended


def test_restarts_by_an_earlier_fault_cost_no_time() -> None:
    cluster, clock = shop(), Clock()
    history.log_fault(cluster.as_cluster(), "db-1", 0)
    fault_injection.injector(restarted(cluster, clock))
    assert clock.time == 0


def test_restarts_that_are_over_are_waited_out(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster, clock = shop(), Clock()
    monkeypatch.setattr(cluster, "now", lambda: datetime.now(UTC) + timedelta(seconds=clock.time))
    assert fault_injection.injector(restarted(cluster, clock))


def flapping(monkeypatch: pytest.MonkeyPatch) -> Any:
    """A scenario whose database has two members labelled as leader in every other second."""
    clock = Clock()
    monkeypatch.setattr(health_checks, "SYSTEM_CLOCK", clock, raising=False)
    world: Any = world_of(shop())
    world.eventually, world.suite.limits = partial(eventually, clock=clock), Limits()
    world.installation.clients, world.installation.profile.may_lose_data = list, lambda _: True
    world.find_traffic = lambda: None
    world.installation.database = fake(
        has_primary_label=True,
        leadership=lambda _: health_checks.Leadership("", [] if int(clock.time) % 2 else ["2 are labelled"], 2, []),
        findings=lambda *_: [],
        entry=PARTS["database"],
        name="database",
        system=world.installation,
    )
    return world


def test_polls_do_not_synchronise_with_a_flapping_label(monkeypatch: pytest.MonkeyPatch) -> None:
    world = flapping(monkeypatch)
    with raises_explained(Broken, headline="agree on a single primary"):
        health_checks.require_one_primary(world, world.installation.database)


def test_no_database_is_failed_over_while_its_label_flaps(monkeypatch: pytest.MonkeyPatch) -> None:
    world = flapping(monkeypatch)
    monkeypatch.setattr("holdfast.stores.common.failover.Store", type(world.installation.database))
    with raises_explained(Broken, headline="agree on a single primary"):
        prepare_failover(world, "database")
