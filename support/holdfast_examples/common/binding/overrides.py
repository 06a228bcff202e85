"""Overrides a workload's environment variables until the scenario ends.

Uses holdfast's internal modules to amend a rollout fault that is already injected.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeVar

from holdfast import ComplaintMatcher, Deadline, ScenarioFaults, World, without_complaints
from holdfast.checks.workloads.rollout import look_at
from holdfast.faults.releases import Released, rolled_out
from holdfast.plugin.faults import Hit, Whom, means
from holdfast.scenario.injection.hits import Select, describes
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.traffic.watch import FULL_STRENGTH_S

# Seconds until the janitor reverts the change, even if holdfast has died: the longest that any fault may last.
_REVERT_S = 600.0
_CALM_S = 1.0  # of steady state required afterwards; short, because every pod shut down gracefully
_ASKED = "holdfast.dev/settings"  # annotation that forces new pods even if no value changes

_Hook = TypeVar("_Hook", bound=Callable[..., Any])


def change_of(part: str | Select, only: str = "") -> Hit:
    """The record of `change`."""
    return Hit(means.RELEASE, Whom.WORKLOAD, part, _REVERT_S, only)


def changes_settings(part: str) -> Callable[[_Hook], _Hook]:
    """Declare that a hook of an installation calls `change` for this workload."""
    return describes([change_of(part)])


def change(world: World, part: str, settings: Mapping[str, str], what: str, *, at_once: bool = False) -> None:
    """Rolls the workload out with these variables; returns when the system serves again.

    They override values from ConfigMaps. A second change replaces the first.
    `at_once`: do not wait for the old pods to go, for callers that address the new pods directly.
    """
    system, ready = world.installation, injector(world)
    entry = system.profile.entry(part)
    env = [{"name": name, "value": value} for name, value in settings.items()]
    body = {
        "metadata": {"annotations": {_ASKED: secrets.token_hex(4)}},
        "spec": {"containers": [{"name": entry.container, "env": env}]},
    }
    if earlier := _active_change(world, entry.name):
        earlier.change, earlier.what = body, what
        earlier.inject(system.cluster)
    else:
        ready.inject(Released(system.namespace, entry.name, body, what, _REVERT_S), [], [], calm=_CALM_S)

    def look(_: Deadline) -> Sequence[str]:
        seen = look_at(system, part)
        whole = rolled_out(seen.body) and (at_once or not any(pod.leaving for pod in seen.pods))
        return system.unserved() if whole else [str(seen)]

    working: ComplaintMatcher[Sequence[str]] = without_complaints("working with the new settings", lambda wrong: wrong)
    reason = f"The {part} does not work with other settings ({what})"
    world.eventually(look, working, FULL_STRENGTH_S, reason, must_take_it=True)


def _active_change(world: World, deployment: str) -> Released | None:
    """Return the change that this Deployment already has, if any."""
    for injection in ScenarioFaults(world).active():
        if isinstance(injection.fault, Released) and injection.fault.deployment == deployment:
            return injection.fault
    return None
