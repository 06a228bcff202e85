"""The guards that read findings: no write and no fault where a finding says that it would cost data."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import the
from holdfast.base.errors import Broken, Refusal, Unknown, unsafe_target
from holdfast.base.explanation import Advice, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults.base import Fault, reach_of
from holdfast.faults.node_agent.effects import PodsCutOff
from holdfast.findings.finding import Finding, Stops
from holdfast.kube import ApiError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.guards.outage_recovery import require_recovery
from holdfast.scenario.guards.pod_data.effects import EVICTING, FREEZING, GENTLE, REPLACING, SILENCING, may_restart
from holdfast.scenario.guards.pod_data.guard import erased_from_application, restart_erases_store
from holdfast.scenario.judging.blame import changes_of
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import GuardsEviction
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Parts, Pod, Workload
from holdfast.scenario.world import World

LOOK_S = 10.0  # seconds to query all members
_POLL_INTERVAL_S = 0.5
_OPT_IN = (
    'Make the change below. Or, where the data is for tests only, say so in the profile: allow: {data_loss: "..."}'
)
_PREDICTIONS = {
    Stops.FAULTS: "The {store} would not come back by itself",
    Stops.PRIMARY: "Confirmed data could be lost with {member} of the {store}",
    Stops.PARTITION: "Confirmed data would be lost if {member} of the {store} were cut off from the others",
    Stops.OUTAGE: "The {store} would lose its data if all of it were stopped",
}


@dataclass(slots=True)
class Cleared:
    """The checks that stores have passed in this scenario. After a fault, a store may be unable to answer again."""

    stops: set[tuple[str, Stops]] = field(default_factory=set)  # with the name of the store's workload


def _cleared(world: World) -> Cleared:
    if world.things.find(Cleared) is None:
        world.things.put(Cleared())
    return world.things.get(Cleared)


def stopping(world: World, store: Workload, stop: Stops) -> list[Finding]:
    """Return the store's findings that stop this under the profile. Wait briefly for those that may end."""
    if stop is not Stops.FAULTS and world.installation.profile.allow.data_loss:
        return []
    deadline = Deadline(world.suite.limits.at_rest)
    while findings := store.findings(Deadline(LOOK_S), stop):
        if deadline.over or any(finding.is_lasting for finding in findings):
            return findings
        SYSTEM_CLOCK.sleep(deadline.left(at_most=_POLL_INTERVAL_S))  # a manager may be naming a synchronous replica
    _cleared(world).stops.add((store.entry.name, stop))
    return []


def refusal(world: World, store: Workload, found: Sequence[Finding], spared: str) -> Exception:
    """Return the error for a fault that findings stop. `spared` is what was not done, such as "nothing was stopped".

    It is a Refusal, unless the findings predict that this very fault breaks the scenario's promise. Then it is Broken.
    """
    stop = found[0].rule.stops
    is_leaderless = isinstance(store.entry, StoreSection) and not store.entry.has_leader
    prediction = _PREDICTIONS[stop].format(store=store.name, member="a member" if is_leaderless else "the leader")
    tags = set(world.tags or ())
    breaks_own_promise = any(tags.intersection(finding.promises) for finding in found)
    if breaks_own_promise and stop in (Stops.PARTITION, Stops.OUTAGE):
        advice = Advice(changes_of(found))
        return Broken(Explanation(f"{prediction}, so {spared}.", observations=found, remedies=[_OPT_IN], advice=advice))
    remedy = f"{spared.capitalize()}."
    if stop is not Stops.FAULTS:
        remedy += f" {_OPT_IN}"
    return _unsafe(prediction, found, remedy)


def _unsafe(reason: str, findings: Sequence[Finding], remedy: str) -> Refusal:
    evidence = "; ".join(finding.text for finding in findings)
    explanation = Explanation(f"{reason}: {evidence}.", findings=findings, advice=Advice(changes_of(findings)))
    return unsafe_target(explanation, remedy)


def demand_room(store: Workload) -> None:
    """Raise Refusal if holdfast's writes would evict or fill anything, unless the profile allows the loss of data."""
    if store.system.profile.allow.data_loss:
        return
    if findings := store.findings(Deadline(LOOK_S), Stops.WRITES):
        reason = f"{the(store.name, 'The')} has too little room for holdfast's test data"
        raise _unsafe(reason, findings, f"Nothing was written. {_OPT_IN}")


def demand_room_behind(site: Installation) -> None:
    """Check the room in the stores that a website uses. One that cannot be queried does not hold up its journeys."""
    for name in site.profile.site.uses:
        with contextlib.suppress(ApiError, ObserverError, RespError, Unknown):
            demand_room(site.the(Workload, name))


def demand_harmless(world: World, fault: Fault, hit: Sequence[Pod], spared: str) -> None:
    """Raise, as `refusal` describes, if a finding stops what this fault does to any store or application.

    The fault need not be aimed at that store: a website's node may also run the store's primary.
    """
    reach = reach_of(fault)
    pod_names = {pod.name for pod in hit}
    if reach.pods or reach.machines:
        pod_names = {name for _, name in reach.pods}
    hits_whole_nodes = getattr(fault, "everybody", False) or not reach.pods
    nodes = reach.machines if hits_whole_nodes else ()
    for name in world.suite.profile.workloads:
        if findings := erased_from_application(world, fault, name, pod_names, nodes):
            raise _unsafe(f'This fault could erase the data of "{name}"', findings, f"{spared.capitalize()}. {_OPT_IN}")
    if fault.kind not in GENTLE:
        _protect_stores(world, fault, pod_names, nodes, spared)


def _protect_stores(
    world: World, fault: Fault, pod_names: Collection[str], nodes: Collection[str], spared: str
) -> None:
    """Raise if a finding of a store stops a fault on these pods and nodes."""
    profile = world.suite.profile
    parts = Parts(world.installation.cluster, profile)

    def hit_among(pods: Iterable[Pod]) -> list[Pod]:
        return [pod for pod in pods if pod.name in pod_names or pod.node in nodes]

    for name, entry in profile.stores.items():
        members = [] if _hits_sidecar(fault, entry.container) else parts.ready_pods(name)
        hit_members = hit_among(members)
        hit_companions = hit_among(_companions_with_data(parts, name, entry))
        if not hit_members and not hit_companions:
            continue
        store = _store(world, name)
        hits_all = 0 < len(hit_members) == len(members)
        if isinstance(store, StoreWorkload):
            require_recovery(store, fault.kind, hit_members)
        for stop in _relevant_stops(fault, parts, name, entry, store, hits_all=hits_all):
            if (entry.name, stop) in _cleared(world).stops:
                continue
            findings = stopping(world, store, stop)
            applies_to_any_member = stop is Stops.FAULTS or hits_all or hit_companions
            if findings and (applies_to_any_member or store.has_primary_among(hit_members)):
                raise refusal(world, store, findings, spared)
        evicts_gracefully = fault.kind in EVICTING and not getattr(fault, "by_force", False)
        if evicts_gracefully and isinstance(store, GuardsEviction):
            store.demand_evictable(hit_members)


def _companions_with_data(parts: Parts, name: str, entry: StoreSection) -> Iterator[Pod]:
    """Yield the ready pods beside a store's members that hold data too, such as Kafka's controllers."""
    for companion_name, companion in entry.companions(name).items():
        if getattr(companion, "keeps_data", False):
            yield from parts.ready_pods(companion_name)


def _companion_addresses(parts: Parts, name: str, entry: StoreSection) -> Iterator[str]:
    for companion_name in entry.companions(name):
        for pod in parts.ready_pods(companion_name):
            yield pod.ip


def _hits_sidecar(fault: Fault, server_container: str) -> bool:
    """Return whether the fault kills or freezes only processes of another container, such as a Sentinel."""
    places = getattr(fault, "places", None) or [getattr(fault, "place", fault)]
    containers = {getattr(place, "container", "") for place in places}
    return fault.kind in (*FREEZING, "processes-killed") and containers.isdisjoint(("", server_container))


def _relevant_stops(
    fault: Fault, parts: Parts, name: str, entry: StoreSection, store: Workload, *, hits_all: bool
) -> Iterator[Stops]:
    """Yield the kinds of finding that matter if the fault hits the primary."""
    if entry.failover:
        yield Stops.FAULTS
        yield Stops.PRIMARY
        if not hits_all:
            if _is_partition(fault, _companion_addresses(parts, name, entry)):
                yield Stops.PARTITION
            return  # the other members have a copy of the data
    elif fault.kind not in SILENCING or any(may_restart(fault, pod, entry.container) for pod in parts.bodies(name)):
        yield Stops.PRIMARY
    if fault.kind in REPLACING or any(restart_erases_store(fault, store, pod) for pod in parts.bodies(name)):
        yield Stops.OUTAGE


def _is_partition(fault: Fault, companion_addresses: Iterable[str]) -> bool:
    """Return whether the target keeps some clients, but loses everybody else or those who would replace it."""
    if not isinstance(fault, PodsCutOff):
        return fault.kind == "machine-cut-off"
    drop_rules = [rule for rule in fault.rules if rule["share"] == 1]
    drops_everything = any(rule.keys() == {"way", "share"} for rule in drop_rules)
    if drops_everything:
        return any(_exempts_some_traffic(rule) for rule in fault.rules)
    dropped_addresses: set[str] = set()
    for rule in drop_rules:
        dropped_addresses.update(rule.get("addresses", ()))
    return not dropped_addresses.isdisjoint(companion_addresses)


def _exempts_some_traffic(rule: Mapping[str, object]) -> bool:
    has_matches = any(isinstance(value, list) and value for value in rule.values())
    return has_matches and not rule["share"]


def _store(world: World, name: str) -> Workload:
    """Return the scenario's own object for a store, or a new one if the scenario is about something else."""
    entry = world.suite.profile.stores[name]
    for workload in world.installation.workloads:
        if workload.entry == entry:
            return workload
    return Installation(World(world.suite, world.scenario, name)).store(entry.noun)
