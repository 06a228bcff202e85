"""Decides which faults may run in parallel: those of independent profiles, if the cluster has enough CPU cores."""

from __future__ import annotations

import os
from collections import Counter, deque
from collections.abc import Callable, Collection, Mapping, Sequence
from itertools import chain

from holdfast.clusters.choice import ClusterChoice
from holdfast.clusters.existing import EXISTING
from holdfast.kube import ApiError
from holdfast.kube.quantities import amount
from holdfast.kube.workloads import is_schedulable
from holdfast.profiles import Profile
from holdfast.runner.order import WorkUnit

_FREE_SHARE = 0.5  # of an existing cluster's cores: it has other work, too


class Lanes:
    """One queue of scenarios (a "lane") for each profile. Lanes run in parallel, each one scenario at a time."""

    def __init__(self, units: Mapping[str, Sequence[WorkUnit]] | None = None, width: int = 1) -> None:
        self.concurrency = width  # profiles at a time
        self._waiting = {name: deque(queue) for name, queue in (units or {}).items()}
        self._profile_by_unit = {unit: name for name, queue in self._waiting.items() for unit in queue}

    @property
    def profiles(self) -> list[str]:
        """The names of the profiles that have a queue."""
        return list(self._waiting)

    def __len__(self) -> int:
        """Return the number of scenarios that have not started."""
        return sum(map(len, self._waiting.values()))

    def __contains__(self, unit: object) -> bool:
        return unit in self._profile_by_unit

    def pop_next(self, running: Collection[WorkUnit]) -> WorkUnit | None:
        """Pop the next scenario from the longest queue that has none running. Return None if none may start now."""
        busy = {self._profile_by_unit[unit] for unit in running if unit in self}
        free = [queue for name, queue in self._waiting.items() if queue and name not in busy]
        return max(free, key=len).popleft() if free and len(busy) < self.concurrency else None

    def clear(self) -> None:
        """Drop all scenarios that have not started."""
        for queue in self._waiting.values():
            queue.clear()


def plan_lanes(units: Mapping[WorkUnit, str], profiles: Mapping[str, Profile], width: Callable[[], int]) -> Lanes:
    """Queue by profile the scenarios that may run in parallel. The result is empty unless two can run at once.

    `units` maps each scenario to its profile's name. `width` returns how many may run at once.
    """
    namespace_counts = Counter(chain.from_iterable(profile.namespaces for profile in profiles.values()))
    hosts = {name: {store.name for store in profile.external_stores.values()} for name, profile in profiles.items()}
    independent: set[str] = set()
    for name, profile in profiles.items():
        shares_host = any(hosts[name] & hosts[other] for other in hosts if other != name)
        shares_namespace = any(namespace_counts[namespace] > 1 for namespace in profile.namespaces)
        if _shares_nothing(profile) and not (shares_namespace or shares_host):
            independent.add(name)
    queues: dict[str, list[WorkUnit]] = {}
    for unit, name in units.items():
        if name in independent and unit.local:
            queues.setdefault(name, []).append(unit)
    concurrency = min(len(queues), width()) if len(queues) > 1 else 1
    return Lanes(queues, concurrency) if concurrency > 1 else Lanes()


def _shares_nothing(profile: Profile) -> bool:
    """Return whether a profile's system is independent of all others.

    By default that holds only without applications: one may use a store that its profile does not name.
    """
    if profile.shares_nothing is not None:
        return profile.shares_nothing
    return not (profile.workloads or profile.web)


def parallel_capacity(cluster_choice: ClusterChoice | None) -> int:
    """Return how many targets can be tested at once, at one CPU core each. A lab cluster has this machine's cores."""
    if cluster_choice is None or cluster_choice.platform.name != EXISTING:
        return os.cpu_count() or 1
    try:
        nodes = [node for node in cluster_choice.connect().list("nodes") if is_schedulable(node)]
    except ApiError:
        return 1
    # Nodes that are containers of one machine each report all its cores.
    status_by_host = {
        node["status"].get("nodeInfo", {}).get("bootID") or node["metadata"]["name"]: node["status"] for node in nodes
    }
    cores = [amount(status["allocatable"]["cpu"]) for status in status_by_host.values()]
    return int(_FREE_SHARE * float(sum(cores)))
