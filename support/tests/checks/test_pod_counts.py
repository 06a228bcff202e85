"""Only pods that are really back count as ready, and only if they were back in time."""

from __future__ import annotations

from contextlib import nullcontext
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any
from unittest import mock

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.checks import full_recovery, lost_pods, pod_counts
from holdfast.checks.workloads import replacement
from holdfast.faults.crashes.sigkill import PodsCrashed, ProcessesKilled
from holdfast.faults.nodes import NodeFault
from holdfast.faults.processes import ContainerRef
from holdfast.scenario.injection.injector import InjectedFault, Injector
from holdfast.scenario.platform.workloads import Pod
from support.tests.controls.control import fake
from support.tests.controls.world import ControlWorld

NOW = 1000.0
CLUSTER_NOW = datetime(2025, 1, 1, tzinfo=UTC)
POD = Pod("web-0", "uid-0", "", "one", ready=True, revision="", labels={}, restarts=0, leaving=False, problem="")
CRASH = PodsCrashed([ProcessesKilled(ContainerRef("shop", POD.name, "web", 80), [])])


@pytest.fixture(autouse=True)
def _stopped_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    for module in (full_recovery, lost_pods, pod_counts):
        monkeypatch.setattr(module, "SYSTEM_CLOCK", fake(now=lambda: NOW))


def world_after(record: InjectedFault, pod: Pod) -> Any:
    world = ControlWorld()
    world.things.get(Injector).injected = [record]
    world.things.put(full_recovery.PodsLostAtOnce())
    world.installation.parts = fake(ready_pods=lambda _: [pod], state=lambda _: fake(ready=[pod], complaints=list))
    world.installation.platform.now.return_value = CLUSTER_NOW
    return world


@pytest.mark.parametrize(
    ("checked_after", "ready_after", "restarts", "error"),
    [
        (1, -500, 0, Broken),  # the status is from before the crash
        (4, 3, 1, None),
        (10, -500, 0, None),  # a supervisor has restarted the process
        (60, 20, 1, None),
        (60, 30, 1, Unknown),
        (60, 45, 1, Broken),
    ],
)
def test_a_crashed_pod_must_be_back_in_time(checked_after: int, ready_after: int, restarts: int, error: Any) -> None:
    crashed_at = NOW - checked_after
    ready_since = CLUSTER_NOW - timedelta(seconds=checked_after - ready_after)
    pod = replace(POD, restarts=restarts, ready_since=ready_since.isoformat())
    world = world_after(InjectedFault(CRASH, [POD], started_at=crashed_at, ended_at=crashed_at), pod)
    with pytest.raises(error) if error else nullcontext():
        pod_counts.assert_ready_pods(world, "website", pod_counts.PodCount(1), 30)
    with pytest.raises(error) if error else nullcontext():
        full_recovery.assert_fully_recovered(world, "website", 30)


def test_a_pod_on_a_lost_node_does_not_count() -> None:
    world = world_after(InjectedFault(mock.Mock(NodeFault, node_name=POD.node), []), POD)
    assert lost_pods.lost_pods(world, [POD, replace(POD, node="two")]) == [POD]


def test_a_replacement_that_came_late_fails_although_it_is_ready_by_now(monkeypatch: pytest.MonkeyPatch) -> None:
    for wait in ("assert_replaced", "assert_all_replicas"):
        monkeypatch.setattr(replacement, wait, lambda *_: None)
    new_pod = replace(POD, uid="new", ready_since=(CLUSTER_NOW - timedelta(seconds=15)).isoformat())
    world = world_after(fake(), new_pod)
    world.things.put(replacement.Deletion("web", POD, frozenset([POD.uid]), NOW - 60, ""))
    full_recovery._assert_pods_recovered(world, "web", 50)
    with pytest.raises(Broken, match="ready 45 s after the fault"):
        full_recovery._assert_pods_recovered(world, "web", 30)
