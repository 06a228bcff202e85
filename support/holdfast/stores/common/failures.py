"""The faults that apply to every store: first the phrases that features use, then the functions behind them.

Most functions take three steps. `prepare_failover` checks the store, warms up the traffic and records which member is
the primary. The store builds the fault, for example in `Workload.lost`. Then `Incident.inject` injects it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from enum import StrEnum

from holdfast.base.errors import Skipped, Unknown
from holdfast.faults import means
from holdfast.faults.base import AwaitsMoment, Fault
from holdfast.faults.means import Means
from holdfast.faults.nodes import NodeFailure
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.platforms.faults import DropsPackets
from holdfast.profiles.stores import CACHE, DATABASE, StoreSection, member_of
from holdfast.scenario.incident import Incident, inject
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.lost_nodes import node_loss_fault
from holdfast.scenario.injection.victim import (
    HANGS,
    POD_LOSSES,
    RESTARTED,
    SHUT_DOWN,
    STOPPED,
    Victim,
    VictimAction,
    incident_action,
    run,
    stored_action,
)
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, PodLoss, simultaneous_loss
from holdfast.scenario.traffic import Writers
from holdfast.scenario.traffic.watch import FULL_RECOVERY_S
from holdfast.scenario.world import World
from holdfast.stores.common.failover import Failover, SecondFailure, prepare_failover, prepare_store_incident
from holdfast.verdicts import recovery_budget
from holdfast.verdicts.downtime import Moment
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.scenario.injection.injector import affected_by_loss_of, injector
lazy from holdfast.scenario.platform.store_abilities import AwaitsWorstMoment
lazy from holdfast.stores.common.base_store import BaseStore, find_any_store
lazy from holdfast.stores.common.health_checks import require_one_primary
lazy from holdfast.stores.common.store import store_of, switchover_fault, synchronous_replicas

NODE_BACK_S = 300.0  # the node is powered on again by then, even if holdfast has died
_MISSING_AFTER_NETWORK_FAULT = "missing after the network was restored"


class ReplicaRole(StrEnum):
    """Which replica a fault hits."""

    SYNCHRONOUS = "synchronous"
    OTHER = "other"


# The words of the features. Each entry names the function to call, its arguments, and what it may hit.


def victims(noun: str) -> list[Victim]:
    """Return the fault targets that Gherkin steps can name for a kind of store, such as "the primary database"."""
    targets = [
        _primary_victim(noun),
        _primary_disk_victim(noun),
        _primary_node_victim(noun),
        _one_replica_victim(noun),
        _all_replicas_victim(noun),
        _all_members_victim(noun),
        _any_member_victim(noun),
        _single_member_victim(noun),
    ]
    if noun != CACHE:
        targets += [_new_primary_victim(noun), *_single_replica_victims(noun)]
    return [replace(target, store_noun=noun) for target in targets]


def _members_victim(name: str, noun: str, whom: Whom, lose: VictimAction, hang: VictimAction) -> Victim:
    """Return a fault target that can crash, be killed, be restarted and hang.

    `lose` is given the `PodLoss` as its last argument.
    """
    one_off_faults = {}
    for text, loss in POD_LOSSES.items():
        action = replace(lose, arguments=(*lose.arguments, loss))
        one_off_faults[text] = action.hitting(_declare_store_fault(noun, loss.means, whom))
    timed_faults = {HANGS: hang.hitting(_declare_store_fault(noun, means.FREEZE, whom))}
    return Victim(name, one_off_faults, timed_faults)


def _primary_victim(noun: str) -> Victim:
    """Return the fault target "the primary database", with the faults that it supports."""

    def action(mechanism: Means, start: Callable[..., Incident], *arguments: object) -> VictimAction:
        return incident_action(start, noun, *arguments).hitting(_declare_store_fault(noun, mechanism, Whom.PRIMARY))

    one_off_faults = {
        "crashes": action(means.CRASH, lose_primary, PodLoss.CRASH),
        "is killed without warning": action(means.KILL, lose_primary, PodLoss.KILL),
        "is restarted": action(means.DELETE, lose_primary, PodLoss.SHUTDOWN),
        "is shut down": action(means.DELETE, lose_primary, PodLoss.SHUTDOWN),
    }
    if noun != CACHE:
        one_off_faults["hands over to a replica"] = action(means.SWITCHOVER, request_switchover)
    timed_faults = {HANGS: action(means.FREEZE, freeze, Whom.PRIMARY), STOPPED: action(means.HOLD_DOWN, stop_primary)}
    return Victim(
        f"the primary {member_of(noun)}", one_off_faults, timed_faults, aim=action(means.DROP, disturb_primary)
    )


def _primary_disk_victim(noun: str) -> Victim:
    """Return the fault target "the disk of the primary database". Its only fault fills the primary's volume."""
    filled = incident_action(fill_volume, noun).hitting(_declare_store_fault(noun, means.FILL, Whom.PRIMARY))
    return Victim(f"the disk of the primary {member_of(noun)}", timed_faults={"is full": filled})


def _primary_node_victim(noun: str) -> Victim:
    """Return the fault target "the node of the primary database": the primary's node, to power off or isolate."""
    powered_off = incident_action(power_off_primary_node, noun).hitting(
        _declare_store_fault(noun, means.POWER, Whom.NODE_OF_PRIMARY, NODE_BACK_S)
    )
    partitioned = incident_action(partition_primary_node, noun).hitting(
        _declare_store_fault(noun, means.CUT_NODE, Whom.NODE_OF_PRIMARY)
    )
    return Victim(
        f"the node of the primary {member_of(noun)}",
        one_off_faults={"loses its power": powered_off},
        timed_faults={"is cut off from the network": partitioned},
    )


def _one_replica_victim(noun: str) -> Victim:
    """Return the fault target "a replica of the database": the synchronous replica, or else the first by name."""
    victim = _members_victim(
        f"a replica of the {noun}",
        noun,
        Whom.REPLICA,
        lose=incident_action(lose_replicas, noun, Whom.REPLICA),
        hang=incident_action(freeze_replica, noun, ReplicaRole.SYNCHRONOUS),
    )
    return replace(victim, why_not_in_store=_why_no_replica)


def _all_replicas_victim(noun: str) -> Victim:
    """Return the fault target "every replica of the database", whose faults affect all replicas at once."""
    return _members_victim(
        f"every replica of the {noun}",
        noun,
        Whom.REPLICAS,
        lose=incident_action(lose_replicas, noun, Whom.REPLICAS),
        hang=incident_action(freeze, noun, Whom.REPLICAS),
    )


def _all_members_victim(noun: str) -> Victim:
    """Return the fault target "every database", whose faults affect all members of the store at once."""
    victim = _members_victim(
        f"every {member_of(noun)}",
        noun,
        Whom.ALL,
        lose=incident_action(lose_all_members, noun),
        hang=incident_action(freeze_members, noun, Whom.ALL),
    )
    restart = run(restart_all_members, noun).hitting(_declare_store_fault(noun, means.DELETE, Whom.ALL))
    return replace(victim, one_off_faults={**victim.one_off_faults, RESTARTED: restart, SHUT_DOWN: restart})


def _any_member_victim(noun: str) -> Victim:
    """Return the fault target "one database", whose faults affect a single member, primary or not."""
    victim = _members_victim(
        f"one {member_of(noun)}",
        noun,
        Whom.ONE,
        lose=incident_action(lose_member, noun),
        hang=incident_action(freeze_members, noun, Whom.ONE),
    )
    aim = incident_action(disturb_member, noun).hitting(_declare_store_fault(noun, means.DROP, Whom.ONE))
    return replace(victim, aim=aim)


def _single_member_victim(noun: str) -> Victim:
    """Return the fault target "the database", which is a store's only pod."""
    victim = _members_victim(
        f"the {noun}",
        noun,
        Whom.ONE,
        lose=run(lose_only_member, noun),
        hang=run(freeze_only_member, noun),
    )
    stop = run(stop_only_member, noun).hitting(_declare_store_fault(noun, means.HOLD_DOWN, Whom.ONE))
    return replace(victim, timed_faults={**victim.timed_faults, STOPPED: stop}, why_not_in_store=_why_not_single)


def _why_no_replica(name: str, entry: StoreSection, fault_text: str) -> str:
    """Return a message if the profile says that the store is a single server."""
    if not entry.has_pods or entry.replicas != 1:
        return ""
    return f'"{name}" is a single server, with no replica. Write "the {entry.noun} {fault_text}"'


def _why_not_single(name: str, entry: StoreSection, fault_text: str) -> str:
    """Return a message with the possible readings if the profile says that the store has several members."""
    if not entry.has_pods or entry.min_pods <= 1:
        return ""
    member = member_of(entry.noun)
    targets = [f"the primary {member}", f"a replica of the {entry.noun}"] if entry.has_leader else [f"one {member}"]
    readings = " or ".join(f'"{target} {fault_text}"' for target in [*targets, f"every {member}"])
    return f'"{name}" has {entry.min_pods} members, so the step is ambiguous. Write {readings}'


def _new_primary_victim(noun: str) -> Victim:
    """Return the fault target "the new primary database": the primary that took over after a first fault."""

    def lose(loss: PodLoss) -> VictimAction:
        return stored_action(lose_successor, loss).hitting(_declare_store_fault(noun, loss.means, Whom.SUCCESSOR))

    return Victim(
        f"the new primary {member_of(noun)}",
        one_off_faults={"crashes": lose(PodLoss.CRASH), "is killed without warning": lose(PodLoss.KILL)},
    )


def _single_replica_victims(noun: str) -> list[Victim]:
    """Return the Gherkin fault targets for freezing one replica.

    The synchronous replica is "the first replica of the database", and another is "the second replica of the database".
    """

    def frozen(role: ReplicaRole) -> VictimAction:
        return incident_action(freeze_replica, noun, role).hitting(
            _declare_store_fault(noun, means.FREEZE, Whom.REPLICA)
        )

    return [
        Victim(f"the first replica of the {noun}", timed_faults={HANGS: frozen(ReplicaRole.SYNCHRONOUS)}),
        Victim(f"the second replica of the {noun}", timed_faults={HANGS: frozen(ReplicaRole.OTHER)}),
    ]


def _declare_store_fault(noun: str, fault_means: Means, whom: Whom, seconds: float = 0.0) -> Hit:
    """Return a description of a planned fault in a store, which the safety checks read before anything is injected.

    `noun` selects the store ("database"), `fault_means` is the type of fault (kill, freeze), `whom` says which members
    it affects, and `seconds` is its duration.
    """

    def select_store(system: Installation) -> Sequence[str]:
        store = system.store(noun)
        # A store without a primary has no roles, so a fault that is aimed by role is neither listed nor allowed.
        if whom not in (Whom.ONE, Whom.ALL) and not store.entry.has_leader:
            raise Unknown(f"the {noun} has no primary")
        return [store.name]

    return Hit(fault_means, whom, select_store, seconds)


# Lost members


def lose_primary(world: World, noun: str, loss: PodLoss) -> Failover:
    """Crash, kill or restart the primary under traffic."""
    incident = prepare_failover(world, noun)
    return _inject_primary_loss(incident, incident.store.lost(incident.primary, loss), loss)


def _inject_primary_loss(incident: Failover, fault: Fault, loss: PodLoss) -> Failover:
    """Inject a fault that ends the primary as `loss` does. Raise Skipped if clients could not reach its replacement."""
    store = incident.store
    incident.expects_one_successor = True
    if loss != PodLoss.CRASH and not (store.entry.failover or store.entry.client_service):
        raise Skipped(
            f"the profile names no Service for the {incident.noun}, so a replacement pod would be unreachable"
        )
    budget = recovery_budget.NOT_DERIVED if loss == PodLoss.SHUTDOWN else incident.budget("restart")
    return incident.inject(fault, budget)


def crash(world: World, noun: str) -> None:
    """Crash the only member, which then restarts in its pod. Raise Unknown unless exactly one member is ready."""
    lose_only_member(world, noun, PodLoss.CRASH)


def lose_only_member(world: World, noun: str, loss: PodLoss) -> None:
    """Take down a single server. Raise Unknown unless exactly one member is ready."""
    store = find_any_store(world.installation, noun)
    member = _only_member(store)
    if isinstance(world.find_traffic(), Writers):  # the store's own incident knows which losses its settings allow
        world.incident = lose_member(world, noun, loss)
    else:
        inject(world, store.lost(member, loss), [member])


def _only_member(store: BaseStore) -> Pod:
    """Return the store's pod. Raise Unknown unless exactly one is ready."""
    members = store.ready_pods()
    if len(members) != 1:
        raise Unknown(
            f"{len(members)} members of the {store.entry.noun} are ready, but this step needs exactly one: "
            "use a step that says which member it means"
        )
    return members[0]


def lose_replicas(world: World, noun: str, whom: Whom, loss: PodLoss) -> Failover:
    """Take down all replicas, or the one whose loss matters most: the synchronous one, if there is one."""
    incident = prepare_failover(world, noun)
    replicas = _replicas_synchronous_first(incident)
    if not replicas:
        raise Unknown(f"the {noun} has no replica: {incident.before}")
    incident.missing = "missing after the failure"
    if whom is Whom.REPLICAS:
        return incident.inject(simultaneous_loss({incident.store: replicas}, loss), hit=replicas)
    target, *others = replicas
    incident.remaining = others[0] if others else None
    return incident.inject(incident.store.lost(target, loss), hit=[target])


def _replicas_synchronous_first(incident: Failover) -> list[Pod]:
    synchronous = synchronous_replicas(incident.store)
    return sorted(incident.store.followers(), key=lambda pod: (pod.name not in synchronous, pod.name))


def lose_member(world: World, noun: str, loss: PodLoss) -> Incident:
    """Crash, kill or restart one member, whatever its role."""
    incident = prepare_store_incident(world, noun)
    store = find_any_store(world.installation, noun)
    pod = store.member_to_lose()
    if isinstance(incident, Failover) and pod.name == incident.primary.name:
        return _inject_primary_loss(incident, incident.store.lost(incident.primary, loss), loss)
    return incident.inject(store.lost(pod, loss), hit=[pod])


def lose_successor(world: World, loss: PodLoss) -> SecondFailure:
    """Crash or kill the new primary as soon as it has confirmed a write. Raise Broken if no member takes over."""
    incident = Failover.of(world)
    name = incident.await_successor()
    successor = next((pod for pod in incident.store.pods() if pod.name == name), None)
    if successor is None:
        raise Unknown(f"the new primary {name} confirmed a write, but no pod has that name")
    probe_run = incident.traffic.run
    fault = incident.store.lost(successor, loss)
    injection = injector(world).inject(fault, [probe_run, *incident.traffic.running_probes.extra_runs], [successor])
    before = probe_run.marks[injection.before]
    after = probe_run.marks.get(injection.after, before)
    return SecondFailure(successor, injection, Moment(before, after))


def lose_all_members(world: World, noun: str, loss: PodLoss) -> Incident:
    """Take down every member at the same moment."""
    incident = prepare_store_incident(world, noun)
    store = find_any_store(world.installation, noun)
    members = store.ready_pods()
    fault = simultaneous_loss({store: members}, loss)
    return incident.inject(fault, recovery_budget.startup_budget(), members)


def restart_all_members(world: World, noun: str) -> None:
    """Delete every member at once with its grace period, and wait until all are back. Their volumes stay."""
    store = find_any_store(world.installation, noun)
    fault_injector = injector(world)
    members = store.ready_pods()
    fault = store.system.platform.faults.lose_all([store.fault_target(members)], PodLoss.SHUTDOWN)
    traffic = world.find_traffic()
    if traffic and not traffic.running_probes.stopped and not fault_injector.has_injected:
        inject(world, fault, members, alongside=True)
    else:  # later steps keep judging from the earlier fault
        fault_injector.inject(fault, [], members, alongside=True)
    fault_injector.end_all()
    store.await_rejoin(world, FULL_RECOVERY_S)


# Stopped members. They shut down in good order, and stay down for a time.


def stop_primary(world: World, noun: str, seconds: float) -> Failover:
    """Keep the primary down, so that a replica must take over. After a crash it may simply come back."""
    incident = prepare_failover(world, noun)
    incident.shows_late = bool(incident.store.entry.failover)  # so it does not end early without a takeover
    return incident.inject(_hold_down(incident.store, incident.primary, seconds), incident.budget("takeover"))


def stop_only_member(world: World, noun: str, seconds: float) -> None:
    """Keep a single server down. Raise Unknown unless exactly one member is ready."""
    store = find_any_store(world.installation, noun)
    member = _only_member(store)
    inject(world, _hold_down(store, member, seconds), [member])


def _hold_down(store: BaseStore, member: Pod, seconds: float) -> Fault:
    return store.system.platform.faults.hold_down(store.fault_target([member]), seconds)


# Frozen members. Their processes stop, and later resume as if nothing had happened.


def freeze(world: World, noun: str, whom: Whom, seconds: float) -> Failover:
    """Freeze the primary or all replicas. To freeze every member, use `freeze_members`."""
    _require_supported(whom, supported=(Whom.PRIMARY, Whom.REPLICAS))
    incident = prepare_failover(world, noun)
    store = incident.store
    pods = [incident.primary] if whom is Whom.PRIMARY else store.followers()
    if not pods:
        raise Unknown(f"the {noun} has no replica: {incident.before}")
    fault = store.freeze_fault(pods, seconds)
    if whom is Whom.PRIMARY and isinstance(fault, AwaitsMoment) and isinstance(store, AwaitsWorstMoment):
        fault.timing = store.await_worst_moment
    return incident.inject(fault, incident.budget("takeover"), pods)


def freeze_members(world: World, noun: str, whom: Whom, seconds: float) -> Incident:
    """Freeze one member or all members, whatever their role."""
    _require_supported(whom, supported=(Whom.ONE, Whom.ALL))
    incident = prepare_store_incident(world, noun)
    store = find_any_store(world.installation, noun)
    pods = store.ready_pods() if whom is Whom.ALL else [store.member_to_lose()]
    budget = incident.budget("takeover") if isinstance(incident, Failover) else recovery_budget.NOT_DERIVED
    return incident.inject(store.freeze_fault(pods, seconds), budget, pods)


def freeze_only_member(world: World, noun: str, seconds: float) -> None:
    """Freeze a single server. Raise Unknown unless exactly one member is ready."""
    store = find_any_store(world.installation, noun)
    members = [_only_member(store)]
    inject(world, store.freeze_fault(members, seconds), members)


def freeze_replica(world: World, noun: str, role: ReplicaRole, seconds: float) -> Failover:
    """Freeze one replica for `seconds`: the synchronous one or another one, depending on `role`.

    If the store has no synchronous replica, the first replica by name stands in for it.
    """
    incident = prepare_failover(world, noun)
    replicas = _replicas_synchronous_first(incident)
    # The first replica is the synchronous one, so it never counts as the other one.
    candidates = replicas[:1] if role == ReplicaRole.SYNCHRONOUS else replicas[1:]
    if not candidates:
        names = ", ".join(pod.name for pod in replicas) or "none"
        raise Unknown(f"there is no {role} replica; replicas: {names}")
    target = candidates[-1]
    incident.remaining = next((pod for pod in replicas if pod is not target), None)
    fault = incident.store.freeze_fault([target], seconds)
    return incident.inject(fault, incident.budget("lost replica"), [target])


# Disks, networks and nodes


def fill_volume(world: World, noun: str, seconds: float) -> Failover:
    """Fill the primary's volume. Raise Unknown if it is not clear which volume that is."""
    incident = prepare_failover(world, noun)
    incident.shows_late = True
    make_fault = disturbances.full_volume(seconds)
    fault = make_fault(incident.store, [incident.primary])
    return incident.inject(fault, incident.budget("restart"))


def disturb_primary(world: World, noun: str, make: disturbances.FaultFactory) -> Failover:
    """Drop or delay packets of the primary's pod, with the fault that `make` builds."""
    incident = prepare_failover(world, noun)
    incident.missing = _MISSING_AFTER_NETWORK_FAULT
    fault = make(incident.store, [incident.primary])
    is_isolated = isinstance(fault, DropsPackets) and fault.isolating
    budget = incident.budget("takeover") if is_isolated else recovery_budget.NOT_DERIVED
    return incident.inject(fault, budget)


def disturb_member(world: World, noun: str, make: disturbances.FaultFactory) -> Incident:
    """Drop or delay packets of one member in any role, with the fault that `make` builds."""
    incident = prepare_store_incident(world, noun)
    store = find_any_store(world.installation, noun)
    incident.missing = _MISSING_AFTER_NETWORK_FAULT
    pods = [store.member_to_lose()]
    return incident.inject(make(store, pods), hit=pods)


def power_off_primary_node(world: World, noun: str) -> Failover:
    """Power off the primary's node."""
    incident = prepare_failover(world, noun)
    fault = node_loss_fault(world, incident.primary.node, NODE_BACK_S, NodeFailure.POWER_OFF)
    return _inject_node_fault(incident, fault)


def partition_primary_node(world: World, noun: str, seconds: float) -> Failover:
    """Cut the primary's node off from the other nodes, in both directions."""
    incident = prepare_failover(world, noun)
    incident.missing = "missing after the network partition ended"
    fault = node_loss_fault(world, incident.primary.node, seconds, NodeFailure.CUT_OFF)
    return _inject_node_fault(incident, fault)


def _inject_node_fault(incident: Failover, fault: Fault) -> Failover:
    """Inject a fault into the primary's node, and record which pods it may restart."""
    node = incident.primary.node
    affected_pods = affected_by_loss_of(incident.system, node)
    incident.causes = [*incident.causes, *incident.node_loss_risks(node)]
    return incident.inject(fault, incident.budget("lost node"), affected_pods)


# Switchovers


def request_switchover(world: World, noun: str) -> Failover:
    """Ask the store for a planned change of primary while traffic runs.

    If there is exactly one synchronous replica and it is ready, it is promoted. Otherwise the store chooses.
    """
    incident = prepare_failover(world, noun)
    incident.planned = True
    synchronous = synchronous_replicas(incident.store)
    successor = ""
    for pod in incident.store.ready_pods():
        if synchronous == [pod.name]:
            successor = pod.name
    fault = switchover_fault(incident.store, incident.primary, successor, awaited=False)
    return incident.inject(fault, incident.budget("switchover"))


def move_primary_off_control_plane(world: World) -> None:
    """Move the database primary to a worker node by a switchover, if it runs on a control plane node.

    This prepares for a node fault, which holdfast never injects into the control plane.
    """
    system = world.installation
    if world.suite.platform.node_faults is None:
        return  # only the node's pods will be cut off, which spares the control plane
    control_plane = {node["metadata"]["name"] for node in system.cluster.list("nodes", labels=CONTROL_PLANE)}
    if system.database.leading_pod().node not in control_plane:
        return
    require_switchover_off_control_plane(system.database.entry)
    switch_over_avoiding(world, control_plane)


def require_switchover_off_control_plane(entry: StoreSection) -> None:
    """Raise Skipped unless holdfast can move this store's primary, which is on a control plane node."""
    if not entry.switchover:
        raise Skipped("the database's primary is on a control plane node, and holdfast cannot request a switchover")


def switch_over_avoiding(world: World, avoided: set[str]) -> None:
    """Switch the database over to a member on none of the `avoided` nodes, and wait until it has settled.

    Raise Unknown if no such member may take over.
    """
    database = store_of(world.installation, DATABASE)
    if not injector(world).has_injected:  # the same check as before a failover
        require_one_primary(world, database)
    primary = database.leading_pod()
    synchronous = synchronous_replicas(database)
    candidates = [pod for pod in database.followers() if pod.node not in avoided]
    if synchronous:
        candidates = [pod for pod in candidates if pod.name in synchronous]
    if not candidates:
        raise Unknown(
            f"the primary {primary.name} is on {primary.node}, and no member on a suitable node can take over"
        )

    fault = switchover_fault(database, primary, candidates[0].name, awaited=True)
    injector(world).inject_once(fault, [primary])

    database.await_rejoin(world, FULL_RECOVERY_S)
    all_respond: ComplaintMatcher[list[str]] = without_complaints("a response from every pod", list)
    reason = "The application does not respond after the database switchover"
    world.eventually(lambda _: world.installation.client_errors(), all_respond, FULL_RECOVERY_S, reason)


def _require_supported(whom: Whom, supported: Sequence[Whom]) -> None:
    if whom not in supported:
        raise Unknown(f"this freeze does not support {whom}: pass {' or '.join(map(str, supported))}")
