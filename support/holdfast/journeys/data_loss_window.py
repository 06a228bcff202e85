"""Determines the period in which a scenario's faults may have lost writes that the website had confirmed."""

from __future__ import annotations

from collections.abc import Collection
from math import inf

from holdfast.faults.calls import ProxyFault
from holdfast.faults.load import LoadSpikeFault
from holdfast.faults.releases import RolloutFault
from holdfast.profiles import Profile
from holdfast.scenario.injection.injector import InjectedFault, find_injector
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.world import World

_STALE_PRIMARY_S = 30.0  # how long after a fault a former primary may still confirm writes


class UnknownChange:
    """Marks a scenario in which the team has changed something. That may have been anything, even a restore."""


def has_team_change(system: Installation) -> bool:
    """Return whether the team's command, or a watched period, has begun in this scenario."""
    world = system.left_data.world
    return isinstance(world, World) and world.things.find(UnknownChange) is not None


def data_at_risk_until(system: Installation) -> float:
    """Return the last moment, on holdfast's clock, at which a fault may have lost a confirmed write.

    That is -inf if no fault could lose one, and inf while a fault lasts or if its end is not known.
    """
    world = system.left_data.world
    if not isinstance(world, World) or has_team_change(system):
        return inf
    injector = find_injector(world)
    if injector is None or not injector.injected:
        had_fault = guard_of(world).has_injected or (injector is not None and injector.has_injected)
        return inf if had_fault else -inf
    stateless = _stateless_workloads(world.suite.profile)
    ends = [injected.ended_at for injected in injector.injected if not _cannot_lose_data(injected, stateless)]
    return max(ends, default=-inf) + _STALE_PRIMARY_S


def _stateless_workloads(profile: Profile) -> set[str]:
    """Return the Kubernetes names of the workloads that serve a website or do its jobs, and are not stores."""
    names: set[str] = set()
    for site in profile.web.values():
        workers = site.background.workers if site.background else ()
        for workload in (*site.workloads, *workers):
            if workload not in profile.stores:
                names.update(profile.entry(workload).names)
    return names


def _cannot_lose_data(injected: InjectedFault, stateless: Collection[str]) -> bool:
    """Return whether a fault cannot lose data, because it affects only requests or the `stateless` Deployments."""
    fault = injected.fault
    if isinstance(fault, ProxyFault | LoadSpikeFault):
        return True
    if isinstance(fault, RolloutFault):
        return fault.workload == "deployments" and fault.deployment in stateless
    deployments = [pod.name.rsplit("-", 2)[0] if "pod-template-hash" in pod.labels else "" for pod in injected.hit]
    return bool(fault.namespace and deployments) and all(name in stateless for name in deployments)
