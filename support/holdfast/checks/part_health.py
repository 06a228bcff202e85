"""Checks "is healthy" for a website, a workload, a store or the whole system, and the Given steps about pods."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial

from holdfast.base.english import the
from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.checks.full_recovery import WEBSITE, WHOLE_SYSTEM, assert_fully_recovered
from holdfast.checks.lost_pods import lost_pods
from holdfast.checks.pod_counts import PodCount, assert_ready_pods, latest_fault, usual_wait
from holdfast.checks.web.observer_blocked import require_observer_not_blocked
from holdfast.checks.web.pages import open_page, page_problem
from holdfast.checks.web.site import SiteInstallation
from holdfast.checks.workloads.hung_pod import HungPod
from holdfast.checks.workloads.liveness import HungProcess
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import recovery_tracker_of
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World
from holdfast.stores.common.base_store import BaseStore


def require_healthy(world: World, part: str) -> None:
    """Raise Unknown unless the part is healthy."""
    with _as_precondition():
        assert_healthy(world, part)


def require_ready_pods(world: World, part: str, expected: PodCount) -> None:
    """Raise Unknown unless the part has these ready pods."""
    with _as_precondition():
        assert_ready_pods(world, part, expected)


@contextmanager
def _as_precondition() -> Iterator[None]:
    """Make a failed check inconclusive, because a scenario whose Given does not hold has tested nothing."""
    try:
        yield
    except Broken as unmet:
        headline = f"The scenario cannot start. {unmet.explanation.headline}"
        raise Unknown(replace(unmet.explanation, headline=headline)) from unmet


def assert_healthy(world: World, part: str) -> None:
    """Raise Broken unless the part is healthy. After a fault, wait for its end and for the recovery."""
    system, timeout = world.installation, usual_wait(world)
    incident = world.find_incident(Incident)
    if world.things.find(HungPod) or world.things.find(HungProcess):  # Kubernetes must end these faults
        assert_fully_recovered(world, part, timeout)
    elif incident and incident.is_ongoing:
        incident.await_end()
    if part == WEBSITE and isinstance(system, SiteInstallation) and not latest_fault(world):
        require_observer_not_blocked(system, [open_page(system.website, system.profile.site)])
    is_healthy: ComplaintMatcher[list[Complaint]] = without_complaints("no health problems", list)
    headline = f"{the(part, 'The')} is not healthy"
    with recovery_tracker_of(world).recording_timeout(timeout):
        world.eventually(partial(_find_problems, world, part), is_healthy, timeout, headline)


def _find_problems(world: World, part: str, deadline: Deadline) -> list[Complaint]:
    """Describe what is wrong with the part now."""
    system = world.installation
    if part == WHOLE_SYSTEM:
        names = [workload.name for workload in system.workloads]
        problems: list[Complaint] = list(system.client_errors())
    elif part == WEBSITE and system.profile.web:
        site = system.profile.site
        names = list(site.workloads)
        problem = page_problem(open_page(system.website, site), site)
        problems = [problem] if problem else []
    else:
        names, problems = [part], []
    for name in names:
        workload = world.the(Workload, name)
        if isinstance(workload, BaseStore):
            problems.extend(workload.problems(deadline))
        else:
            state = system.parts.state(workload.name)
            problems.extend(state.complaints())
            problems.extend(f"{pod.name} has not come back" for pod in lost_pods(world, state.ready))
    return problems
