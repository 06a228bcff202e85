"""The guards that read findings: no write and no fault where a finding says that it would cost data."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field

from holdfast.base.errors import unsafe_target
from holdfast.base.matchers import Final
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline
from holdfast.faults.base import Fault, reach_of
from holdfast.faults.guards import RUSH
from holdfast.faults.node_agent.effects import PodsCutOff
from holdfast.findings.finding import Finding, Stops, fixes
from holdfast.scenario.installation import Installation
from holdfast.scenario.workloads import Parts, Pod, Workload
from holdfast.scenario.world import World

LOOK_S = 10.0  # seconds to query all members
_NEXT_LOOK_S = 0.5
_CONSENT = 'Or, where the data is for tests only, say so in the profile: allow: {data_loss: "..."}'
# Kinds of fault. Any other counts as one that ends a process but keeps its pod.
_GENTLE = {RUSH, "calls-disturbed", "database-switchover"}
_SILENCING = {
    *("processes-frozen", "containers-frozen", "clients-held"),
    *("packets-dropped", "packets-delayed", "parts-cut-off", "machine-cut-off"),
}
_DELETING = {"pods-killed", "pod-deleted", "pods-deleted", "pods-evicted", "node-drained", "instances-stopped"}
_FORETOLD = {
    Stops.FAULTS: "The {} would not come back by itself",
    Stops.PRIMARY: "Confirmed data could be lost with the leader of the {}",
    Stops.PARTITION: "Confirmed data would be lost if the leader of the {} were cut off from the others",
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
    remedy = " ".join([*fixes(found), *([] if stop is Stops.FAULTS else [_CONSENT])])
    foretold = _FORETOLD[stop].format(store.name)
    own = any(promise in (world.tags or ()) for one in found for promise in one.promises)
    if own and stop in (Stops.PARTITION, Stops.OUTAGE):
        return Broken(f"{foretold}, so {spared}.\nSeen:      {seen}\nRemedy:    {remedy}")
    return unsafe_target(f"{foretold}: {seen}.", f"{spared.capitalize()}. {remedy}")


def demand_room(store: Workload) -> None:
    """Raises Refusal when holdfast's writes would evict or fill anything, unless the loss of data is allowed."""
    if not store.system.profile.allow.data_loss and (found := store.findings(Deadline(LOOK_S), Stops.WRITES)):
        raise unsafe_target(
            f"The {store.name} has too little room for holdfast's test data: {'; '.join(found)}.",
            f"Nothing was written. {' '.join(fixes(found))} {_CONSENT}",
        )


def demand_harmless(world: World, fault: Fault, hit: Sequence[Pod], spared: str) -> None:
    """Raises as `refusal` says when a finding speaks against what this fault does to any store of the profile.

    The fault need not be aimed at that store: a website's node may carry its primary.
    """
    if fault.kind in _GENTLE:
        return
    reach, profile = reach_of(fault), world.suite.profile
    named = {name for _, name in reach.pods} if reach.pods or reach.machines else {pod.name for pod in hit}
    nodes = () if reach.pods else reach.machines
    for name, entry in profile.stores.items():
        pods = Parts(world.installation.cluster, profile).ready_pods(name)
        if not (struck := {pod.name for pod in pods if pod.name in named or pod.node in nodes}):
            continue
        store, cleared = _store(world, name), (world.things.find(Cleared) or Cleared()).stops
        everybody = len(struck) == len(pods)
        for stop in _exposure(fault, fails_over=bool(entry.failover), everybody=everybody):
            found = [] if (entry.name, stop) in cleared else stopping(world, store, stop)
            if found and (everybody or store.leading() in struck):
                raise refusal(world, store, found, spared)


def _exposure(fault: Fault, *, fails_over: bool, everybody: bool) -> Iterator[Stops]:
    """The findings that matter if the fault hits the primary."""
    if fails_over or fault.kind not in _SILENCING:
        yield from (Stops.FAULTS, Stops.PRIMARY) if fails_over else (Stops.PRIMARY,)
    if fails_over and not everybody and _splits(fault):
        yield Stops.PARTITION
    if fault.kind in _DELETING and (everybody or not fails_over):
        yield Stops.OUTAGE


def _splits(fault: Fault) -> bool:
    """Whether what it hits loses everybody but some clients."""
    if not isinstance(fault, PodsCutOff):
        return fault.kind == "machine-cut-off"
    drops_all = any(rule["share"] == 1 and rule.keys() == {"way", "share"} for rule in fault.rules)
    return drops_all and any(not rule["share"] and _matches_some(rule.values()) for rule in fault.rules)


def _matches_some(values: Collection[object]) -> bool:
    return any(isinstance(one, list) and one for one in values)


def _store(world: World, name: str) -> Workload:
    """The scenario's own view of it, unless the scenario is about another store."""
    entry = world.suite.profile.stores[name]
    own = (one for one in world.installation.workloads if one.entry == entry)
    return next(own, None) or Installation(World(world.suite, world.scenario, name)).store(entry.noun)
