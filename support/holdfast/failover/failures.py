"""The faults of any store, each written once and aimed by role."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from holdfast.base.errors import Skipped
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, Unknown
from holdfast.failover.base import any_store_of
from holdfast.failover.failover import Failover, SecondFailure, begin, begin_any
from holdfast.failover.leaders import demand_one_leader
from holdfast.failover.store import store_of
from holdfast.faults.base import Fault
from holdfast.faults.crashes import PodsKilled
from holdfast.faults.node_agent.effects import ContainersFrozen, PodsCutOff
from holdfast.faults.pods import PodsDeleted
from holdfast.faults.processes import ProcessesFrozen
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.profiles.stores import DATABASE, member_of
from holdfast.scenario.incident import Incident, let_happen
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.hits import Whom
from holdfast.scenario.injection.injector import FULL_STRENGTH_S, affected_by_loss_of, injector
from holdfast.scenario.injection.lost_nodes import node_lost
from holdfast.scenario.world import World
from holdfast.verdicts import recovery_budget
from holdfast.verdicts.downtime import Moment

NODE_BACK_S = 300.0  # the node is powered on again by then, even if holdfast has died
_TAKEOVER_S = 30.0  # until another member leads: what the general features promise for one failure
_NEXT_LOOK_S = 0.25  # what comes next must come before redundancy is back


def lose_leader(world: World, noun: str, loss: str) -> Failover:
    """The primary is killed: restarted in its pod, or replaced."""
    return _lose_leader(begin(world, noun), loss)


def _lose_leader(incident: Failover, loss: str) -> Failover:
    incident.once = True
    if loss == "deleted" and not (incident.store.entry.failover or incident.store.entry.way_in):
        raise Skipped(f"the profile names no Service of the {incident.noun}, so its new pod could not be found")
    fault, budget = incident.store.lost(incident.leader, loss), incident.budget("restart")
    return incident.strike(fault, budget)


def crash(world: World, noun: str) -> None:
    """The only member crashes and is restarted in its pod. Raises Unknown when there are several."""
    store = any_store_of(world.installation, noun)
    members = store.ready_pods()
    if len(members) != 1:
        raise Unknown(f"{len(members)} members of the {noun} are ready: a step must say which of them crashes")
    let_happen(world, store.lost(members[0], "killed"), members)


def lose_member(world: World, noun: str, loss: str) -> Incident:
    """One member is killed, whatever its role: restarted in its pod, or replaced."""
    incident, store = begin_any(world, noun), any_store_of(world.installation, noun)
    pod = store.member_to_lose()
    if isinstance(incident, Failover) and pod.name == incident.leader.name:
        return _lose_leader(incident, loss)
    return incident.strike(store.lost(pod, loss), hit=[pod])


def freeze_members(world: World, noun: str, whom: Whom, seconds: float) -> Incident:
    """One member or all are stopped, whatever their role, and go on later as if nothing had happened."""
    incident, store = begin_any(world, noun), any_store_of(world.installation, noun)
    pods = store.ready_pods() if whom is Whom.ALL else [store.member_to_lose()]
    budget = incident.budget("takeover") if isinstance(incident, Failover) else recovery_budget.NOT_DERIVED
    return incident.strike(store.frozen(pods, seconds), budget, pods)


def freeze(world: World, noun: str, whom: Whom, seconds: float) -> Failover:
    """The primary or all replicas are stopped, and go on later as if nothing had happened."""
    incident = begin(world, noun)
    store = incident.store
    pods = [incident.leader] if whom is Whom.PRIMARY else store.followers()
    if not pods:
        raise Unknown(f"the {noun} has no replica: {incident.before}")
    fault = store.frozen(pods, seconds)
    if whom is Whom.PRIMARY and isinstance(fault, ProcessesFrozen | ContainersFrozen):
        fault.timing = store.await_worst_moment
    return incident.strike(fault, incident.budget("takeover"), pods)


def freeze_follower(world: World, noun: str, role: Literal["synchronous", "other"], seconds: float) -> Failover:
    """One replica is stopped. Where the primary waits for none by name, any of them counts as the synchronous one."""
    incident = begin(world, noun)
    named = incident.store.synchronous()
    pods = sorted(incident.store.followers(), key=lambda pod: (pod.name not in named, pod.name))
    if len(pods) < (1 if role == "synchronous" else 2):
        raise Unknown(f"there is no {role} replica; replicas: {', '.join(pod.name for pod in pods) or 'none'}")
    lost = pods[0] if role == "synchronous" else pods[-1]
    incident.remaining = next((pod for pod in pods if pod is not lost), None)
    return incident.strike(incident.store.frozen([lost], seconds), incident.budget("lost replica"), [lost])


def fill_volume(world: World, noun: str, seconds: float) -> Failover:
    """The primary's volume has no space left. Raises Unknown when it is not known which that is."""
    incident = begin(world, noun)
    incident.shows_late = True
    return incident.strike(disturbances.full(seconds)(incident.store, [incident.leader]), incident.budget("restart"))


def disturb_leader(world: World, noun: str, make: disturbances.Maker) -> Failover:
    """Packets of the primary's pod are dropped or delayed."""
    incident = begin(world, noun)
    incident.missing = "missing after the network was whole again"
    fault = make(incident.store, [incident.leader])
    alone = isinstance(fault, PodsCutOff) and fault.isolating
    return incident.strike(fault, incident.budget("takeover") if alone else recovery_budget.NOT_DERIVED)


def disturb_member(world: World, noun: str, make: disturbances.Maker) -> Incident:
    """The same for one member, whatever its role."""
    incident, store = begin_any(world, noun), any_store_of(world.installation, noun)
    incident.missing, pods = "missing after the network was whole again", [store.member_to_lose()]
    return incident.strike(make(store, pods), hit=pods)


def cut_power(world: World, noun: str) -> Failover:
    incident = begin(world, noun)
    return _lose_node(incident, node_lost(world, incident.leader.node, NODE_BACK_S, "power-off"))


def cut_off(world: World, noun: str, seconds: float) -> Failover:
    """The primary's node is cut off from the others in both directions."""
    incident = begin(world, noun)
    incident.missing = "missing after the cut was healed"
    return _lose_node(incident, node_lost(world, incident.leader.node, seconds, "cut-off"))


def _lose_node(incident: Failover, fault: Fault) -> Failover:
    shaken = affected_by_loss_of(incident.system, incident.leader.node)
    incident.causes = [*incident.causes, *incident.lost_with(incident.leader.node)]
    return incident.strike(fault, incident.budget("lost node"), shaken)


def ask_for_handover(world: World, noun: str) -> Failover:
    """A switchover under traffic: to the synchronous replica, or to the one that the store chooses."""
    incident = begin(world, noun)
    incident.planned, named = True, incident.store.synchronous()
    ready = [pod.name for pod in incident.store.ready_pods() if [pod.name] == named]
    fault = incident.store.switchover(incident.leader, next(iter(ready), ""), awaited=False)
    return incident.strike(fault, incident.budget("switchover"))


def lose_successor(world: World, loss: str) -> SecondFailure:
    """Kills the new primary as soon as it has confirmed a write. Raises Broken when no member takes over."""
    incident = Failover.of(world)
    name = await_successor(incident)
    pod = next((one for one in incident.store.pods() if one.name == name), None)
    if pod is None:
        raise Unknown(f"{name} has confirmed a write and cannot be found")
    run = incident.traffic.run
    injection = injector(world).inject(incident.store.lost(pod, loss), [run, *incident.traffic.others], [pod])
    before = run.marks[injection.before]
    return SecondFailure(pod, injection, Moment(before, run.marks.get(injection.after, before)))


def await_successor(incident: Failover) -> str:
    """Waits for another member to confirm a write; returns its name. Raises Broken with the cause if none does."""
    former = incident.leader.name

    def look(_: Deadline) -> list[str]:
        return [one.answered_by for one in incident.taken_over() if one.answered_by != former]

    def complaints(names: Sequence[str]) -> list[str]:
        return [] if names else [*incident.blame(_TAKEOVER_S), f"no member took over from {former}"]

    def pause(deadline: Deadline) -> None:
        SYSTEM_CLOCK.sleep(deadline.left(at_most=_NEXT_LOOK_S))

    matcher: ComplaintMatcher[list[str]] = without_complaints("another member that confirms", complaints)
    reason = f"No other {member_of(incident.noun)} took over"
    return incident.world.eventually(look, matcher, _TAKEOVER_S, reason, pause=pause)[-1]


def lose_all(world: World, noun: str) -> Incident:
    """Every member is killed and deleted at the same moment; they come back with their data."""
    incident, store = begin_any(world, noun), any_store_of(world.installation, noun)
    members = store.ready_pods()
    fault = PodsKilled(store.system.namespace, [pod.name for pod in members])
    return incident.strike(fault, recovery_budget.delivered(), members)


def restart_all_members(world: World, noun: str) -> None:
    """Every member is deleted with its grace period, all at once; they come back with their data."""
    store, ready = any_store_of(world.installation, noun), injector(world)
    members = store.ready_pods()
    ready.inject(PodsDeleted(store.system.namespace, [pod.name for pod in members]), [], members, alongside=True)
    ready.end_all()
    store.await_rejoin(world, FULL_STRENGTH_S)


def leader_off_control_plane(world: World) -> None:
    """Switches the database over if its primary is on a control plane node, which no node fault may hit."""
    system = world.installation
    if world.suite.platform.node_faults is None:  # only its pods will be cut off
        return
    carrying = {body["metadata"]["name"] for body in system.cluster.list("nodes", labels=CONTROL_PLANE)}
    if system.database.leading_pod().node in carrying:
        if not system.database.entry.switchover:
            raise Skipped("its primary is on a control plane node, and holdfast cannot ask it for a switchover")
        hand_over(world, carrying)


def hand_over(world: World, avoided: set[str]) -> None:
    """Switches the database over to a member on none of these nodes, and waits until it has settled.

    Raises Unknown when no member there may take over.
    """
    database = store_of(world.installation, DATABASE)
    if not injector(world).struck:  # as before a failover
        demand_one_leader(world, database)
    leader, named = database.leading_pod(), database.synchronous()
    candidates = [pod for pod in database.followers() if pod.node not in avoided and (pod.name in named or not named)]
    if not candidates:
        raise Unknown(f"{leader.name} leads on {leader.node}, and no member on a suitable node may take over")
    injector(world).once(database.switchover(leader, candidates[0].name, awaited=True), [leader])
    database.await_rejoin(world, FULL_STRENGTH_S)
    serving: ComplaintMatcher[list[str]] = without_complaints("an answer from every pod", lambda silent: silent)
    reason = "The application does not serve after the leader role was handed over"
    world.eventually(lambda _: world.installation.unserved(), serving, FULL_STRENGTH_S, reason)
