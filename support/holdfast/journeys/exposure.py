"""Until when a scenario's faults may have lost a write that the website had confirmed."""

from __future__ import annotations

from collections.abc import Collection
from math import inf

from holdfast.faults.calls import ProxyFault
from holdfast.faults.load import Rush
from holdfast.faults.releases import Released
from holdfast.profiles import Profile
from holdfast.scenario.injection.injector import Injected, find_injector
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.world import World

_DEMOTED_S = 30.0  # after a fault, for which a former primary may still confirm writes


def exposed_until(system: Installation) -> float:
    """Return the last moment, on the suite's clock, at which a fault may have lost a confirmed write.

    That is -inf if no fault could lose one, and inf while a fault lasts or if its end is not known.
    """
    world = system.left_data.world
    if not isinstance(world, World):
        return inf
    injector = find_injector(world)
    if injector is None or not injector.injected:
        had_fault = guard_of(world).struck or (injector is not None and injector.struck)
        return inf if had_fault else -inf
    stateless = _stateless_workloads(world.suite.profile)
    ends = [injected.over for injected in injector.injected if not _spares_data(injected, stateless)]
    return max(ends, default=-inf) + _DEMOTED_S


def _stateless_workloads(profile: Profile) -> set[str]:
    """Return the Kubernetes names of the workloads that serve a website or do its jobs, and are not stores."""
    names: set[str] = set()
    for site in profile.web.values():
        workers = site.background.workers if site.background else ()
        for workload in (*site.workloads, *workers):
            if workload not in profile.stores:
                names.update(profile.entry(workload).names)
    return names


def _spares_data(one: Injected, stateless: Collection[str]) -> bool:
    """Whether it hits only calls, or Deployments of these names."""
    if isinstance(one.fault, ProxyFault | Rush):
        return True
    if isinstance(one.fault, Released):
        return one.fault.workload == "deployments" and one.fault.deployment in stateless
    owners = [pod.name.rsplit("-", 2)[0] if "pod-template-hash" in pod.labels else "" for pod in one.hit]
    return bool(one.fault.namespace and owners) and all(name in stateless for name in owners)
