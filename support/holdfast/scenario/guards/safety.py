"""Blocks test writes and faults where a finding shows that they could lose the team's data."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import the
from holdfast.base.errors import Broken, ExitCode, Refusal, Skipped, Unknown, unsafe_target
from holdfast.base.explanation import Advice, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.faults.base import Fault, blast_radius_of
from holdfast.faults.means import effects_of
from holdfast.findings.finding import Finding, Stops
from holdfast.kube import ApiError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.platforms.faults import DropsPackets
from holdfast.platforms.instances import InstanceReader
from holdfast.profiles import Profile
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.guards.decisions import blocking_categories_for_store
from holdfast.scenario.guards.outage_recovery import require_manager_recovery, require_recovery
from holdfast.scenario.guards.replacements import require_admitted_replacements
from holdfast.scenario.judging.blame import suggested_fixes
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.store_abilities import GuardsEviction
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.world import World
lazy from holdfast.observer import presence
lazy from holdfast.scenario.guards.pod_data.guard import data_locator, erased_from_application

MEMBER_QUERY_TIMEOUT_S = 10.0  # seconds to query all members
_POLL_INTERVAL_S = 0.5
_PREDICTIONS = {
    Stops.FAULTS: "The {store} would not recover automatically",
    Stops.PRIMARY: "Confirmed data could be lost if {member} of the {store} failed",
    Stops.PARTITION: "Confirmed data would be lost if {member} of the {store} were cut off from the others",
    Stops.OUTAGE: "The {store} would lose its data if all its members were stopped",
}


@dataclass(slots=True)
class PassedSafetyChecks:
    """The checks that stores have passed in this scenario. After a fault, a store may be unable to respond again."""

    stops: set[tuple[str, str, Stops]] = field(default_factory=set)  # with the store's `namespace` and workload


def _passed_checks(world: World) -> PassedSafetyChecks:
    """Return the record of the safety checks that stores have passed in this scenario, creating it on first use."""
    if world.things.find(PassedSafetyChecks) is None:
        world.things.put(PassedSafetyChecks())
    return world.things.get(PassedSafetyChecks)


def blocking_findings(world: World, store: Workload, stop: Stops) -> list[Finding]:
    """Return the store's risky settings that forbid an action. `stop` is the kind of action, such as a partition.

    Wait briefly for transient findings to clear. If `allow.data_loss` names the store, the result is empty unless
    `stop` is `Stops.FAULTS`.
    """
    if stop is not Stops.FAULTS and store.system.profile.may_lose_data(store.name):
        return []
    if stop is Stops.OUTAGE and (findings := data_locator(world).volatile_store_data(store)):
        return findings
    deadline = Deadline(world.suite.limits.at_rest)
    while findings := store.findings(Deadline(MEMBER_QUERY_TIMEOUT_S), stop):
        if deadline.over or any(finding.is_lasting for finding in findings):
            return findings
        SYSTEM_CLOCK.sleep(deadline.left(at_most=_POLL_INTERVAL_S))  # a manager may be naming a synchronous replica
    _passed_checks(world).stops.add((store.entry.kubernetes_namespace, store.entry.name, stop))
    return []


def blocked_fault_error(world: World, store: Workload, findings: Sequence[Finding], consequence: str) -> Exception:
    """Return the exception to raise when a store's risky settings forbid a fault.

    It is Broken (a failed test) if the findings predict that a partition or outage breaks the promise, and Refusal
    otherwise. `consequence` is a clause for the message, such as "no fault was injected".
    """
    stop = findings[0].rule.stops
    is_leaderless = isinstance(store.entry, StoreSection) and not store.entry.has_leader
    prediction = _PREDICTIONS[stop].format(store=store.name, member="a member" if is_leaderless else "the primary")
    opt_in = _fix_or_opt_in(store.system.profile, store.name)
    tags = set(world.tags or ())
    breaks_own_promise = any(tags.intersection(finding.promises) for finding in findings)
    if breaks_own_promise and stop in (Stops.PARTITION, Stops.OUTAGE):
        advice = Advice(suggested_fixes(findings))
        return Broken(
            Explanation(f"{prediction}, so {consequence}.", observations=findings, remedies=[opt_in], advice=advice)
        )
    remedy = f"{consequence.capitalize()}."
    if stop is not Stops.FAULTS:
        remedy += f" {opt_in}"
    return _unsafe_action_error(prediction, findings, remedy)


def _fix_or_opt_in(profile: Profile, name: str) -> str:
    """Return the remedy for a risk to the data of this store or workload, with the opt-in that names it."""
    return (
        "Make the change below. Or, if its data is expendable, name it in the profile: "
        f'allow: {{data_loss: {{{profile.name_in_file(name)}: "<reason>"}}}}'
    )


def _unsafe_action_error(reason: str, findings: Sequence[Finding], remedy: str) -> Refusal:
    """Build the error that rejects an unsafe action, with the findings behind it and their fixes."""
    evidence = "; ".join(finding.text for finding in findings)
    explanation = Explanation(f"{reason}: {evidence}.", findings=findings, advice=Advice(suggested_fixes(findings)))
    return unsafe_target(explanation, remedy)


def require_test_data_allowed(store: Workload) -> None:
    """Check that holdfast may write directly to a store, if that is in another namespace.

    Raise Skipped without the opt-in, and Refusal while another run tests that namespace: both may use one test table.
    """
    system = store.system
    if not (store.entry.kubernetes_namespace and system.profile.shared_name(store.name)):
        return
    if missing_opt_in := system.profile.why_no_test_data_in(store.name):
        raise Skipped(missing_opt_in)
    for other in presence.runs_testing(system.cluster, system.namespace):
        if other != system.run:
            message = f"Another run ({other}) is testing the namespace {system.namespace}."
            raise Refusal(message, "Nothing was written. Wait until it finishes.", ExitCode.CONFLICT)


def require_free_space(store: Workload) -> None:
    """Raise Refusal if holdfast's writes would fill a disk or evict keys, unless `allow.data_loss` names the store."""
    if store.system.profile.may_lose_data(store.name):
        return
    if findings := store.findings(Deadline(MEMBER_QUERY_TIMEOUT_S), Stops.WRITES):
        reason = f"{the(store.name, 'The')} has too little free space for holdfast's test data"
        remedy = f"Nothing was written. {_fix_or_opt_in(store.system.profile, store.name)}"
        raise _unsafe_action_error(reason, findings, remedy)


def require_free_space_in_stores(site: Installation) -> None:
    """Raise Refusal if a store behind the website lacks space for test data. Ignore stores that cannot be queried."""
    for name in site.profile.stores_used_by(site.profile.site):
        with contextlib.suppress(ApiError, ObserverError, RespError, Unknown):
            require_free_space(site.the(Workload, name))


def require_safe_fault(world: World, fault: Fault, hit: Sequence[Pod], consequence: str) -> None:
    """Raise Refusal or Broken if this fault could lose the data of any store or application, or keep a store down.

    The fault need not be aimed at that store: a website's node may also run the store's primary.
    Raise Skipped if a pod that it removes could not be replaced.
    """
    blast_radius = blast_radius_of(fault)
    profile = world.suite.profile
    pods = [(pod.namespace or profile.cluster.namespace, pod.name) for pod in hit]
    if blast_radius.pods or blast_radius.nodes:
        _reject_namesakes(blast_radius.pods, hit)
        pods = list(blast_radius.pods)
    hits_whole_nodes = getattr(fault, "everybody", False) or not blast_radius.pods
    nodes = blast_radius.nodes if hits_whole_nodes else ()
    for name in profile.workloads:
        pod_names = _names_in(profile.namespace_of(name), pods)
        if findings := erased_from_application(world, fault, name, pod_names, nodes):
            remedy = f"{consequence.capitalize()}. {_fix_or_opt_in(profile, name)}"
            raise _unsafe_action_error(f'This fault could erase the data of "{name}"', findings, remedy)
    effects = effects_of(fault)
    if effects.harms_pod:
        _protect_stores(world, fault, pods, nodes, consequence)
    if effects.replaces_pod:
        _require_replaceable(world, pods, nodes)


def _require_replaceable(world: World, hit: Collection[tuple[str, str]], nodes: Collection[str]) -> None:
    """Raise Skipped unless admission control would admit new pods for those that are hit, or run on these nodes."""
    cluster = world.installation.cluster
    for namespace in world.suite.profile.fault_namespaces:
        names = _names_in(namespace, hit)
        pods = cluster.list("pods", namespace) if names or nodes else []
        lost = [pod for pod in pods if pod["metadata"]["name"] in names or pod["spec"].get("nodeName") in nodes]
        require_admitted_replacements(cluster, namespace, lost)


def _reject_namesakes(targets: Sequence[tuple[str, str]], intended: Sequence[Pod]) -> None:
    """Raise Refusal if a step has chosen a pod in one namespace, but its fault names that pod in another."""
    for namespace, name in targets:
        chosen_in = {pod.namespace for pod in intended if pod.name == name and pod.namespace}
        if chosen_in and namespace not in chosen_in:
            raise unsafe_target(
                f"The step has chosen the pod {min(chosen_in)}/{name}, but its fault would hit {namespace}/{name}.",
                "Build the fault with `pod.namespace`, not with the namespace of the installation.",
            )


def _names_in(namespace: str, pods: Iterable[tuple[str, str]]) -> set[str]:
    """Return the names of those (namespace, name) pairs that are in this namespace."""
    return {name for pod_namespace, name in pods if pod_namespace == namespace}


def _protect_stores(
    world: World, fault: Fault, hit: Collection[tuple[str, str]], nodes: Collection[str], consequence: str
) -> None:
    """Raise an error if a store's settings make a fault on these pods and nodes unsafe."""
    profile = world.suite.profile
    effects = effects_of(fault)
    reader = world.installation.platform.instances(profile)

    def hit_among(pods: Iterable[Pod]) -> list[Pod]:
        return [pod for pod in pods if (pod.namespace, pod.name) in hit or pod.node in nodes]

    for name, entry in profile.stores.items():
        members = [] if _hits_sidecar(fault, entry.container) else reader.ready_pods(name)
        hit_members = hit_among(members)
        require_manager_recovery(reader, name, entry, effects, _names_in(profile.namespace_of(name), hit))
        companions = list(_companions_with_data(reader, name, entry))
        hit_companions = hit_among(companions)
        if effects.deletes_pod and 1 < len(hit_companions) == len(companions):
            hit_members = members  # no member can use its data without theirs
        if not hit_members and not hit_companions:
            continue
        store = _store(world, name)
        hits_all = 0 < len(hit_members) == len(members)
        if isinstance(store, StoreWorkload):
            require_recovery(store, effects, hit_members)
        for stop in _relevant_stops(world, fault, name, store, hits_all=hits_all):
            if (entry.kubernetes_namespace, entry.name, stop) in _passed_checks(world).stops:
                continue
            findings = blocking_findings(world, store, stop)
            applies_to_any_member = stop is Stops.FAULTS or hits_all or hit_companions
            if findings and (applies_to_any_member or store.has_primary_among(hit_members)):
                raise blocked_fault_error(world, store, findings, consequence)
        evicts_gracefully = effects.sends_sigterm and not getattr(fault, "by_force", False)
        if evicts_gracefully and isinstance(store, GuardsEviction):
            store.demand_evictable(hit_members)


def _companions_with_data(reader: InstanceReader, name: str, entry: StoreSection) -> Iterator[Pod]:
    """Yield the store's ready supporting pods that hold data of their own, such as Kafka's controllers."""
    for companion_name, companion in entry.companions(name).items():
        if getattr(companion, "keeps_data", False):
            yield from reader.ready_pods(companion_name)


def _companion_addresses(reader: InstanceReader, name: str, entry: StoreSection) -> Iterator[str]:
    """Yield the IP addresses of a store's supporting pods, such as Sentinels."""
    for companion_name in entry.companions(name):
        for pod in reader.ready_pods(companion_name):
            yield pod.ip


def _hits_sidecar(fault: Fault, server_container: str) -> bool:
    """Return whether the fault kills or freezes only processes of another container, such as a Sentinel."""
    # A fault names several containers in `places`, one in `place`, or has a `container` field itself.
    targets = getattr(fault, "places", None)
    if not targets:
        targets = [getattr(fault, "place", fault)]
    containers = {getattr(target, "container", "") for target in targets}
    return effects_of(fault).spares_other_containers and containers.isdisjoint(("", server_container))


def _relevant_stops(world: World, fault: Fault, name: str, store: Workload, *, hits_all: bool) -> Iterator[Stops]:
    """Yield the categories of unsafe setting to check before this fault may hit the store's primary."""
    profile, locator = world.suite.profile, data_locator(world)
    entry = profile.stores[name]
    reader = world.installation.platform.instances(profile)
    return blocking_categories_for_store(
        effects_of(fault),
        entry,
        hits_all_members=hits_all,
        partitions_members=_is_partition(fault, _companion_addresses(reader, name, entry)),
        restarts_container=locator.may_restart_store(fault, name),
        restart_erases_data=lambda: locator.restart_erases_store(fault, name, store),
    )


def _is_partition(fault: Fault, companion_addresses: Iterable[str]) -> bool:
    """Return whether the fault cuts pods off from their peers or failover manager while clients still reach them."""
    if not isinstance(fault, DropsPackets):
        return False
    drop_rules = [rule for rule in fault.rules if rule["share"] == 1]
    drops_everything = any(rule.keys() == {"way", "share"} for rule in drop_rules)
    if drops_everything:
        return any(_exempts_some_traffic(rule) for rule in fault.rules)
    dropped_addresses: set[str] = set()
    for rule in drop_rules:
        dropped_addresses.update(rule.get("addresses", ()))
    return not dropped_addresses.isdisjoint(companion_addresses)


def _exempts_some_traffic(rule: Mapping[str, object]) -> bool:
    """Return whether this packet rule lets specific addresses or ports through."""
    has_matches = any(isinstance(value, list) and value for value in rule.values())
    return has_matches and not rule["share"]


def _store(world: World, name: str) -> Workload:
    """Return the `Workload` for the named store. Create one if the store is not among the scenario's components."""
    entry = world.suite.profile.stores[name]
    for workload in world.installation.workloads:
        if workload.entry == entry:
            return workload
    return Installation(World(world.suite, world.scenario, name)).store(entry.noun)
