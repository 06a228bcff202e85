"""When a system counts as fully recovered after a fault."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from unittest.mock import MagicMock

import pytest

from holdfast.base.explanation import CAUSE, labelled
from holdfast.base.waiting import Deadline
from holdfast.faults.base import Injection
from holdfast.platforms.kubernetes.workloads import WorkloadReader
from holdfast.runner import lifecycle
from holdfast.scenario.cleanup import recovery
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.platform.workloads import Workload, WorkloadState, read_pod
from holdfast.scenario.world import Things
from support.tests.checks.test_views import POD
from support.tests.fakes.platforms import on_cluster
from support.tests.fakes.shop_profile import SHOP

# As a machine tells it.
FAILED = "Liveness probe failed: HTTP probe failed: 503"
SILENT = "Liveness probe failed: context deadline exceeded"
KILLED = "Container django failed liveness probe, will be restarted"
APPLICATION = WorkloadState("application", "django", True, 3, 3, False, "r1", [POD] * 3, None)


def problems(state: WorkloadState, before: int = 3, **others: Sequence[str]) -> Sequence[str]:
    """Of a system whose application is as `state`; `others` have these problems."""
    system = MagicMock(profile=SHOP)
    system.parts.state.return_value = state
    beside = [MagicMock(problems=lambda _, found=found: list(found)) for found in others.values()]
    system.components = [Workload(system, "application"), *beside]
    seen = recovery.read_system_health(system, Deadline(1), {"application": before})
    return recovery.is_fully_recovered().complaints(seen)


def test_a_system_with_all_pods_ready_has_recovered() -> None:
    assert problems(APPLICATION, customers=[]) == []


@pytest.mark.parametrize(
    ("application", "why"),
    [
        (replace(APPLICATION, pods=[POD, POD, POD, replace(POD, name="d", leaving=True)]), "d is still terminating"),
        (replace(APPLICATION, desired=5, pods=[POD] * 5), "django is set to 5 replicas, but had 3 before the fault"),
    ],
    ids=["an instance leaves", "it has grown"],
)
def test_a_system_that_is_still_changing_has_not_recovered(application: WorkloadState, why: str) -> None:
    assert problems(application) == [why]


def test_an_autoscaled_workload_may_scale_down() -> None:
    assert problems(APPLICATION, before=5) == []


def test_every_component_is_asked_for_its_problems() -> None:
    mute, apart = "the entrance does not serve: 503", "db-2 does not stream from db-0"
    assert problems(APPLICATION, database=[apart], customers=[mute]) == [apart, mute]


def test_an_unexplained_restart_says_how_the_container_ended() -> None:
    killed = replace(POD, restarts=2, last_end="OOMKilled, exit code 137")
    parts = MagicMock(pods=lambda word: [killed] if word == "background worker" else [])
    system = MagicMock(platform=on_cluster(None), profile=SHOP, parts=parts)
    restarts = recovery.Restarts({POD.uid: ("background worker", POD.name, 1)})
    assert restarts.unexpected(system) == [f"{POD.name} has restarted once (OOMKilled, exit code 137)"]
    restarts.hit_pods.add(POD.name)
    assert restarts.unexpected(system) == []


@pytest.mark.parametrize(
    ("events", "why"),
    [
        ([KILLED, FAILED], f"its liveness probe failed after the database was hit: {FAILED}"),
        (
            [KILLED, SILENT],
            f"its liveness probe failed after the database was hit: {SILENT}",
        ),
        ([FAILED], "Error, exit code 137"),  # once: nobody restarts it for that
        ([], "Error, exit code 137"),
    ],
)
def test_a_restart_by_the_liveness_probe_is_reported_with_that_cause(events: list[str], why: str) -> None:
    restarted = replace(POD, name="django-1", uid="u1", restarts=1, last_end="Error, exit code 137")
    parts = MagicMock(pods=lambda word: [restarted] if word == "application" else [])
    system = MagicMock(platform=on_cluster(None), profile=SHOP, parts=parts)
    system.parts.liveness_failures = WorkloadReader(system.cluster, SHOP).liveness_failures
    system.cluster.list.return_value = [
        {"message": message, "lastTimestamp": "2026-01-01T10:00:05Z"} for message in events
    ]
    before = {"u0": ("database", "db-0", 0), "u1": ("application", "django-1", 0)}
    seen = recovery.Restarts(before, {"db-0"}, since="2026-01-01T10:00:00").unexpected(system)
    assert seen == [f"django-1 has restarted once ({why})"]
    later = recovery.Restarts(before, {"db-0"}, since="2026-01-01T10:00:06").unexpected(system)
    assert later == ["django-1 has restarted once (Error, exit code 137)"], "what failed before the fault is no cause"


def test_a_proper_name_that_was_hit_has_no_article() -> None:
    restarted = replace(POD, name="django-1", uid="u1", restarts=2)
    system = MagicMock(
        platform=on_cluster(None),
        profile=SHOP,
        parts=MagicMock(pods=lambda word: [restarted] if word == "application" else []),
    )
    system.parts.liveness_failures = WorkloadReader(system.cluster, SHOP).liveness_failures
    system.cluster.list.return_value = [{"message": message, "lastTimestamp": "2026"} for message in (FAILED, KILLED)]
    (told,) = recovery.Restarts({"u0": ("dash", "dash-0", 0)}, {"dash-0"}).unexpected(system)
    assert told.startswith("django-1 has restarted 2 times (its liveness probe failed after dash was hit")


@pytest.mark.parametrize("lasting", [[], [MagicMock()]], ids=["after the fault", "while it lasts"])
def test_a_restart_that_no_fault_explains_is_the_cause_of_a_red_scenario(
    monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str], lasting: list[Injection]
) -> None:
    for name in ("describe_faults_of_other_runs", "known_causes", "logged_errors"):
        monkeypatch.setattr(lifecycle, name, lambda *_: [])
    restarted = replace(POD, name="django-1", uid="u1", restarts=1)
    system = MagicMock(
        platform=on_cluster(None),
        profile=SHOP,
        parts=MagicMock(pods=lambda word: [restarted] if word == "application" else []),
    )
    system.parts.liveness_failures = WorkloadReader(system.cluster, SHOP).liveness_failures
    system.cluster.list.return_value = [{"message": message, "lastTimestamp": "2026"} for message in (FAILED, KILLED)]
    world = MagicMock(things=Things(), installation=system, contradiction="")
    restarts = recovery.Restarts({"u0": ("database", "db-0", 0)}, {"db-0"})
    world.things.put(Injector(world, MagicMock(), restarts, {}, {}, lasting))
    lifecycle.finish_scenario(world, failed=True, abort=str)
    why = f"django-1 has restarted once (its liveness probe failed after the database was hit: {FAILED})"
    assert capfd.readouterr().out.split() == labelled(CAUSE, why).split()


def test_sidecar_restarts_count_but_init_container_restarts_do_not() -> None:
    ended = {"terminated": {"reason": "OOMKilled", "exitCode": 137}}
    early = [{"name": "migrate", "restartCount": 5}, {"name": "proxy", "restartCount": 2, "lastState": ended}]
    spec = {"initContainers": [{"name": "migrate"}, {"name": "proxy", "restartPolicy": "Always"}]}
    status = {"initContainerStatuses": early, "containerStatuses": [{"name": "web", "restartCount": 1}]}
    seen = read_pod({"metadata": {"name": "web-1", "uid": "1"}, "spec": spec, "status": status})
    assert (seen.restarts, seen.last_end) == (3, "OOMKilled, exit code 137")
