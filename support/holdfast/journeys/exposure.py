"""Until when a scenario's faults may have lost a write that the website had confirmed."""

from __future__ import annotations

from collections.abc import Collection
from math import inf

from holdfast.faults.calls import ProxyFault
from holdfast.faults.load import Rush
from holdfast.faults.releases import Released
from holdfast.scenario.injection.injector import Injected, Injector
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic.guard import guard_of
from holdfast.scenario.world import World

_DEMOTED_S = 30.0  # after a fault, for which a former primary may still confirm writes


def exposed_until(system: Installation) -> float:
    """On the suite's clock; -inf if no fault could lose one, and inf while one lasts or its end is not known."""
    if not isinstance(world := system.left_data.world, World):
        return inf
    made = world.things.find(Injector)
    if not (made and made.injected):
        return inf if guard_of(world).struck or (made and made.struck) else -inf
    profile = world.suite.profile
    parts = [*(name for site in profile.web.values() for name in site.workloads)]
    parts += [name for site in profile.web.values() if site.background for name in site.background.workers]
    stateless = {name for part in parts if part not in profile.stores for name in profile.entry(part).names}
    return max((one.over + _DEMOTED_S for one in made.injected if not _spares_data(one, stateless)), default=-inf)


def _spares_data(one: Injected, stateless: Collection[str]) -> bool:
    """Whether it hits only calls, or Deployments of these names."""
    if isinstance(one.fault, ProxyFault | Rush):
        return True
    if isinstance(one.fault, Released):
        return one.fault.workload == "deployments" and one.fault.deployment in stateless
    owners = [pod.name.rsplit("-", 2)[0] if "pod-template-hash" in pod.labels else "" for pod in one.hit]
    return bool(one.fault.namespace and owners) and all(name in stateless for name in owners)
