"""The guards that read findings: no write and no fault where a finding says that it would cost data."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import the
from holdfast.base.errors import unsafe_target
from holdfast.base.matchers import Final
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline, Unknown
from holdfast.faults.base import Fault, reach_of
from holdfast.faults.node_agent.effects import PodsCutOff
from holdfast.findings.finding import Finding, Stops
from holdfast.kube import ApiError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.guards.outage_recovery import require_recovery
from holdfast.scenario.guards.pod_data.effects import EVICTING, FREEZING, GENTLE, REPLACING, SILENCING, may_restart
from holdfast.scenario.guards.pod_data.guard import erased_from_application, restart_erases_store
from holdfast.scenario.judging.blame import with_changes
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Parts, Pod, Workload
from holdfast.scenario.world import World

LOOK_S = 10.0  # seconds to query all members
_NEXT_LOOK_S = 0.5
_CONSENT = (
    'Make the change below. Or, where the data is for tests only, say so in the profile: allow: {data_loss: "..."}'
)
_FORETOLD = {
    Stops.FAULTS: "The {} would not come back by itself",
    Stops.PRIMARY: "Confirmed data could be lost with {1} of the {0}",
    Stops.PARTITION: "Confirmed data would be lost if {1} of the {0} were cut off from the others",
    Stops.OUTAGE: "The {} would lose its data if all of it were stopped",
}


@dataclass(slots=True)
class Cleared:
    """For what each store was assessed in this scenario. After a fault it may rightly be unable to tell."""

    stops: set[tuple[str, Stops]] = field(default_factory=set)  # by the name of the store's workload


def stopping(world: World, store: Workload, stop: Stops) -> list[Finding]:
    """The store's findings that stop this, under this profile. Those that may pass are given a moment to."""
    cleared = world.things.find(Cleared) or Cleared()
    world.things.put(cleared)
    if stop is not Stops.FAULTS and world.installation.profile.allow.data_loss:
        return []
    deadline = Deadline(world.suite.limits.at_rest)
    while found := store.findings(Deadline(LOOK_S), stop):
        if deadline.over or any(isinstance(one, Final) for one in found):
            return found
        SYSTEM_CLOCK.sleep(deadline.left(at_most=_NEXT_LOOK_S))  # a manager may be naming a synchronous replica
    cleared.stops.add((store.entry.name, stop))
    return []


def refusal(world: World, store: Workload, found: Sequence[Finding], spared: str) -> Exception:
    """Broken where the scenario's own promise is the one that this fault alone would break; else a Refusal.

    `spared`: what was left undone, such as "nothing was stopped".
    """
    stop, seen = found[0].rule.stops, "; ".join(found)
    consent = "" if stop is Stops.FAULTS else _CONSENT
    leaderless = isinstance(store.entry, StoreSection) and not store.entry.has_leader
    foretold = _FORETOLD[stop].format(store.name, "a member" if leaderless else "the leader")
    own = any(promise in (world.tags or ()) for one in found for promise in one.promises)
    if own and stop in (Stops.PARTITION, Stops.OUTAGE):
        return Broken(with_changes(f"{foretold}, so {spared}.\nSeen:      {seen}\nRemedy:    {consent}", found))
    return unsafe_target(f"{foretold}: {seen}.", with_changes(f"{spared.capitalize()}. {consent}".strip(), found))


def demand_room(store: Workload) -> None:
    """Raises Refusal when holdfast's writes would evict or fill anything, unless the loss of data is allowed."""
    if not store.system.profile.allow.data_loss and (found := store.findings(Deadline(LOOK_S), Stops.WRITES)):
        raise unsafe_target(
            f"{the(store.name, 'The')} has too little room for holdfast's test data: {'; '.join(found)}.",
            with_changes(f"Nothing was written. {_CONSENT}", found),
        )


def demand_room_behind(site: Installation) -> None:
    """The same for the stores that a website uses. One that cannot be asked does not hold up its journeys."""
    for name in site.profile.site.uses:
        with contextlib.suppress(ApiError, ObserverError, RespError, Unknown):
            demand_room(site.the(Workload, name))


def demand_harmless(world: World, fault: Fault, hit: Sequence[Pod], spared: str) -> None:
    """Raises as `refusal` says when a finding speaks against what this fault does to any store or application.

    The fault need not be aimed at that store: a website's node may carry its primary.
    """
    reach, profile = reach_of(fault), world.suite.profile
    named = {name for _, name in reach.pods} if reach.pods or reach.machines else {pod.name for pod in hit}
    nodes = reach.machines if getattr(fault, "everybody", False) or not reach.pods else ()
    for name in profile.workloads:
        if found := erased_from_application(world, fault, name, named, nodes):
            raise unsafe_target(
                f'This fault could erase the data of "{name}": {"; ".join(found)}.',
                with_changes(f"{spared.capitalize()}. {_CONSENT}", found),
            )
    if fault.kind not in GENTLE:
        _protect_stores(world, fault, named, nodes, spared)


def _protect_stores(world: World, fault: Fault, named: Collection[str], nodes: Collection[str], spared: str) -> None:
    """Raise if a finding of a store stops a fault on the named pods and on these nodes."""
    profile = world.suite.profile
    parts = Parts(world.installation.cluster, profile)

    def among(pods: Iterable[Pod]) -> list[Pod]:
        return [pod for pod in pods if pod.name in named or pod.node in nodes]

    for name, entry in profile.stores.items():
        pods = [] if _hits_sidecar(fault, entry.container) else parts.ready_pods(name)
        keepers = (word for word, one in entry.companions(name).items() if getattr(one, "keeps_data", False))
        struck, vital = among(pods), among(pod for word in keepers for pod in parts.ready_pods(word))
        if not (struck or vital):
            continue
        store, cleared = _store(world, name), (world.things.find(Cleared) or Cleared()).stops
        everybody = 0 < len(struck) == len(pods)
        if isinstance(store, StoreWorkload):
            require_recovery(store, fault.kind, struck)
        for stop in _exposure(fault, parts, name, entry, store, everybody=everybody):
            found = [] if (entry.name, stop) in cleared else stopping(world, store, stop)
            if found and (stop is Stops.FAULTS or everybody or vital or store.has_primary_among(struck)):
                raise refusal(world, store, found, spared)
        graceful = fault.kind in EVICTING and not getattr(fault, "by_force", False)
        if graceful and isinstance(store, StoreWorkload):
            store.demand_evictable(struck)


def _hits_sidecar(fault: Fault, server: str) -> bool:
    """Whether it ends or stops only processes of another container, such as a Sentinel beside the server."""
    places = getattr(fault, "places", None) or [getattr(fault, "place", fault)]
    containers = {getattr(one, "container", "") for one in places}
    return fault.kind in (*FREEZING, "processes-killed") and containers.isdisjoint(("", server))


def _exposure(
    fault: Fault, parts: Parts, name: str, entry: StoreSection, store: Workload, *, everybody: bool
) -> Iterator[Stops]:
    """The findings that matter if the fault hits the primary."""
    if entry.failover:
        yield from (Stops.FAULTS, Stops.PRIMARY)
        watchers = (pod.ip for one in entry.companions(name) for pod in parts.ready_pods(one))
        if not everybody and _splits(fault, watchers):
            yield Stops.PARTITION
    elif fault.kind not in SILENCING or any(may_restart(fault, pod, entry.container) for pod in parts.bodies(name)):
        yield Stops.PRIMARY
    if entry.failover and not everybody:  # the other members have a copy
        return
    if fault.kind in REPLACING or any(restart_erases_store(fault, store, pod) for pod in parts.bodies(name)):
        yield Stops.OUTAGE


def _splits(fault: Fault, watchers: Iterable[str]) -> bool:
    """Whether what it hits keeps some clients, and loses everybody else or those who would replace it."""
    if not isinstance(fault, PodsCutOff):
        return fault.kind == "machine-cut-off"
    dropping = [rule for rule in fault.rules if rule["share"] == 1]
    if any(rule.keys() == {"way", "share"} for rule in dropping):
        return any(not rule["share"] and _matches_some(rule.values()) for rule in fault.rules)
    return not {one for rule in dropping for one in rule.get("addresses", ())}.isdisjoint(watchers)


def _matches_some(values: Collection[object]) -> bool:
    return any(isinstance(one, list) and one for one in values)


def _store(world: World, name: str) -> Workload:
    """The scenario's own view of it, unless the scenario is about another store."""
    entry = world.suite.profile.stores[name]
    own = (one for one in world.installation.workloads if one.entry == entry)
    return next(own, None) or Installation(World(world.suite, world.scenario, name)).store(entry.noun)
