"""Waits for a website to be ready before the records of a journey are removed through it."""

from __future__ import annotations

import contextlib

from holdfast.base import interrupts
from holdfast.base.errors import Broken
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import eventually
from holdfast.kube import ApiError
from holdfast.scenario.injection.injector import recovery_tracker_of
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

_ROUTING_DELAY_S = 2.0  # until the proxies send requests to a pod that has become ready


def await_website(system: Installation) -> None:
    """Wait until each workload of the website has a ready pod, unless the run is being interrupted.

    A timeout raises nothing: the removal is tried anyway, and reports the records that it leaves.
    """
    world = system.left_data.world
    ready: ComplaintMatcher[list[str]] = without_complaints("a ready pod of each workload", list)
    with contextlib.suppress(ApiError, Broken):
        if isinstance(world, World) and _unready_workloads(system):
            timeout_s = recovery_tracker_of(world).shorten_timeout(world.suite.limits.rejoin)
            eventually(
                lambda _: _unready_workloads(system),
                ready,
                timeout_s,
                "The website is not ready",
                lasting=_ROUTING_DELAY_S,
            )


def _unready_workloads(system: Installation) -> list[str]:
    """Return the website's workloads that have pods but no ready pod. Return [] after Ctrl-C, to end the wait."""
    if interrupts.is_stopping():
        return []
    parts = system.parts
    return [name for name in system.profile.site.workloads if parts.pods(name) and not parts.ready_pods(name)]
