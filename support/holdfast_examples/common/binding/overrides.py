"""Overrides a workload's environment variables until the scenario ends.

Uses holdfast's internal modules to amend a rollout fault that is already injected.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeVar, cast

from holdfast import ComplaintMatcher, Deadline, ScenarioFaults, World, without_complaints
from holdfast.checks.workloads.rollout import read_rollout
from holdfast.faults.base import Fault
from holdfast.faults.releases import RolloutFault, is_rolled_out
from holdfast.platforms.compose.faults.variables import VariablesChanged
from holdfast.plugin.faults import Hit, Whom, means
from holdfast.scenario.injection.hits import WorkloadSelector, declares_hits
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.traffic.watch import FULL_RECOVERY_S

# Seconds until the janitor reverts the change, even if holdfast has died: the longest that any fault may last.
_REVERT_S = 600.0
_STEADY_S = 1.0  # how long the system must be stable afterwards; short, because every pod shut down gracefully
_ROLLOUT_ANNOTATION = "holdfast.dev/settings"  # forces new pods even if no value changes

_Hook = TypeVar("_Hook", bound=Callable[..., Any])


def override_hit(workload: str | WorkloadSelector, only: str = "") -> Hit:
    """Return the declaration that a step rolls out this workload with `change`, for the guards and the fault plan.

    `only` describes the condition under which the step does so. It is empty if the step always does.
    """
    return Hit(means.RELEASE, Whom.WORKLOAD, workload, _REVERT_S, only)


def changes_settings(workload: str) -> Callable[[_Hook], _Hook]:
    """Return a decorator that declares that an installation's method overrides this workload's environment."""
    return declares_hits([override_hit(workload)])


def override_environment(
    world: World, workload: str, settings: Mapping[str, str], description: str, *, ignore_old_pods: bool = False
) -> None:
    """Roll out the workload with these environment variables, and wait until the system serves requests again.

    The variables override values from ConfigMaps. A second call replaces the first change. With `ignore_old_pods`, do
    not wait for the old pods to terminate, which suits callers that address the new pods directly.
    """
    system = world.installation
    on_compose = not system.platform.is_kubernetes
    (_recreate_containers if on_compose else _roll_out_pods)(world, workload, settings, description)

    def poll_problems(_: Deadline) -> Sequence[str]:
        """Describe the unfinished rollout, or else whatever does not serve requests yet."""
        if on_compose:
            return [str(pod) for pod in system.parts.pods(workload) if not pod.ready] or system.client_errors()
        rollout = read_rollout(system, workload)
        is_finished = is_rolled_out(rollout.body) and (ignore_old_pods or not any(pod.leaving for pod in rollout.pods))
        return system.client_errors() if is_finished else [str(rollout)]

    is_serving: ComplaintMatcher[Sequence[str]] = without_complaints(
        "a workload that serves requests with the new settings", lambda problems: problems
    )
    reason = f"The {workload} does not work after its settings were changed ({description})"
    world.eventually(poll_problems, is_serving, FULL_RECOVERY_S, reason, must_take_it=True)


def _roll_out_pods(world: World, workload: str, settings: Mapping[str, str], description: str) -> None:
    system = world.installation
    entry = system.profile.entry(workload)
    env = [{"name": name, "value": value} for name, value in settings.items()]
    patch = {
        "metadata": {"annotations": {_ROLLOUT_ANNOTATION: secrets.token_hex(4)}},
        "spec": {"containers": [{"name": entry.container, "env": env}]},
    }
    for injection in ScenarioFaults(world).active():
        if isinstance(active := injection.fault, RolloutFault) and active.deployment == entry.name:
            active.change, active.description = patch, description
            active.inject(system.cluster)
            return
    fault = RolloutFault(system.namespace, entry.name, patch, description, _REVERT_S)
    injector(world).inject(fault, [], [], calm=_STEADY_S)


def _recreate_containers(world: World, workload: str, settings: Mapping[str, str], description: str) -> None:
    system = world.installation
    pods = system.parts.pods(workload)
    names = [pod.name for pod in pods]
    for injection in ScenarioFaults(world).active():
        active: object = injection.fault
        if isinstance(active, VariablesChanged) and active.pods == names:
            active.change_to(dict(settings), description)
            return
    fault = VariablesChanged(system.namespace, names, _REVERT_S, dict(settings), description)
    injector(world).inject(cast(Fault, fault), [], pods, calm=_STEADY_S)
