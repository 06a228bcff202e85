"""What is done to a PostgreSQL on purpose, while customers write to it."""

from __future__ import annotations

import secrets
from collections.abc import Sequence

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, Unknown
from holdfast.checks.cold_start import not_persistent
from holdfast.clients.reachability import Way
from holdfast.faults.base import Fault
from holdfast.faults.crashes import PodsKilled
from holdfast.faults.divergence import DatabaseDiverged
from holdfast.faults.nodes import NodeCutOff, NodePowerOff
from holdfast.faults.policies import ConnectionKill, PartsCutOff
from holdfast.faults.processes import ProcessesFrozen
from holdfast.faults.scripts import Processes
from holdfast.faults.volumes import VolumeFull
from holdfast.observer import recovery_budget
from holdfast.observer.downtime import Moment
from holdfast.scenario.fault_injection import FULL_STRENGTH_S, injector, node_faults, shaken_by_loss_of
from holdfast.scenario.incident import let_happen
from holdfast.scenario.installation import Installation
from holdfast.scenario.workloads import Pod, Workload
from holdfast.scenario.world import World
from holdfast.stores.leaders import demand_one_leader, refuse_loss
from holdfast.stores.postgres.failover import Failover, SecondFailure
from holdfast.stores.postgres.rejoin import Divergence, await_rejoin

_CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
_NODE_BACK_S = 300.0  # a machine gets its power back then at the latest, also when the suite has died
_TAKEOVER_S = 30.0  # until another member leads: what the business was promised for one failure (JS-503)
_NEXT_LOOK_S = 0.25  # what comes next must come before redundancy is back
_SECONDS = "SELECT setting::float / 1000 AS seconds FROM pg_settings WHERE name = '{}'"
_TIMEOUT, _RETRY = _SECONDS.format("wal_sender_timeout"), _SECONDS.format("wal_retrieve_retry_interval")
_NEVER = float("inf")
_OWN_ROWS = 10  # that only a former leader has: more than one, so that none can be taken for a chance


def lose_leader(world: World, loss: str) -> Failover:
    """The leading member is killed: restarted in its pod, or replaced."""
    incident = Failover.begin(world)
    incident.once = True
    fault, bar = world.installation.database.lost(incident.leader, loss), incident.settings.restart()
    incident.traffic.thicken(world.suite.limits.warm_up)
    incident.strike(fault, bar)
    incident.traffic.thin_out()
    return incident


def crash(world: World) -> None:
    """The only member crashes and is started again in its place. Raises Unknown when there are several."""
    database = world.installation.database
    members = database.ready_pods()
    if len(members) != 1:
        raise Unknown(f"{len(members)} members of the database are ready: a step must say which of them crashes")
    let_happen(world, database.lost(members[0], "killed"), members)


def freeze_leader(world: World, seconds: float) -> Failover:
    """The leading member with its supervisor stops for longer than its lease."""
    incident = Failover.begin(world)
    fault = world.installation.database.frozen([incident.leader], seconds)
    return incident.strike(fault, incident.settings.takeover())


def freeze_supervisor(world: World, seconds: float) -> Failover:
    """Only the supervisor of the leading member stops: customers notice it when its lease has run out, or later."""
    incident = Failover.begin(world)
    incident.shows_late, incident.missing = True, "lost after the supervisor froze"
    place = world.installation.database.place(incident.leader)
    fault = ProcessesFrozen([place], [Processes.SUPERVISOR], seconds)
    return incident.strike(fault, incident.settings.frozen_supervisor())


def fill_volume(world: World, seconds: float) -> Failover:
    """The leading member has no space left to write to. Raises Unknown when the profile names no volume."""
    incident, database = Failover.begin(world), world.installation.database
    incident.shows_late = True
    if database.entry.volume is None:
        raise Unknown("the profile does not say where a database member has its volume")
    fault = VolumeFull(database.place(incident.leader), database.entry.volume.path, seconds)
    return incident.strike(fault, incident.settings.restart())


def freeze_all(world: World, seconds: float) -> Failover:
    """Every database member with its supervisor stands still."""
    incident, database = Failover.begin(world), world.installation.database
    members = database.ready_pods()
    return incident.strike(database.frozen(members, seconds), incident.settings.takeover(), members)


def freeze_follower(world: World, role: str, seconds: float) -> Failover:
    """The follower with this role, "synchronous" or "other", stands still with its supervisor."""
    incident, system = Failover.begin(world), world.installation
    lost, incident.remaining = _chosen(system, role)
    timeout = drop_after(system)
    if timeout == _NEVER:
        incident.causes = ["a silent follower is never dropped: wal_sender_timeout is 0"]
    bar = recovery_budget.lost_follower(timeout, incident.settings.loop_wait)
    return incident.strike(system.database.frozen([lost], seconds), bar, [lost])


def drop_after(system: Installation) -> float:
    """Seconds of silence after which the leader drops a follower, as it has them now; infinite when it never does."""
    seconds = float(system.sql.value(system.database.leader_address, _TIMEOUT))
    return seconds or _NEVER  # 0 switches it off


def _chosen(system: Installation, role: str) -> tuple[Pod, Pod | None]:
    """The follower to freeze, and another one that is left, if there is any. Raises Unknown when there is no such one.

    Where nobody waits for a copy, any of them may be the synchronous one.
    """
    named = system.database.sync_follower().split(",")
    pods = sorted(system.database.followers(), key=lambda pod: (pod.name not in named, pod.name))
    if len(pods) < (1 if role == "synchronous" else 2):
        raise Unknown(f"there is no {role} follower: {', '.join(pod.name for pod in pods) or 'nobody'} follows")
    lost = pods[0] if role == "synchronous" else pods[-1]
    return lost, next((pod for pod in pods if pod is not lost), None)


def cut_power(world: World) -> Failover:
    """The leader's machine loses its power."""
    incident = Failover.begin(world)
    return _lose_node(incident, NodePowerOff(node_faults(world), incident.leader.node, _NODE_BACK_S))


def cut_off(world: World, seconds: float) -> Failover:
    """The leader's machine is cut off from the others in both directions."""
    incident = Failover.begin(world)
    incident.missing = "missing after the cut was healed"
    return _lose_node(incident, NodeCutOff(node_faults(world), incident.leader.node, seconds))


def _lose_node(incident: Failover, fault: Fault) -> Failover:
    shaken = shaken_by_loss_of(incident.system, incident.leader.node)
    incident.causes = [*incident.causes, *incident.before.lost_with(incident.leader.node)]
    return incident.strike(fault, incident.settings.lost_node(), shaken)


def cut_application_off(world: World, seconds: float) -> Failover:
    """No instance of the application reaches any database member; the members go on among themselves."""
    incident, system = Failover.begin(world), world.installation
    application, database = system.the(Workload, system.application), system.database
    pods, members = application.ready_pods(), database.ready_pods()
    addresses = ", ".join(f"'{pod.ip}'" for pod in pods)
    query = f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE host(client_addr) IN ({addresses})"  # noqa: S608 (addresses from the cluster)
    psql = ["psql", "--no-psqlrc", "--host=/run/postgresql", "--username=postgres", f"--command={query}"]
    fault = PartsCutOff(
        places=[application.place(pod) for pod in pods],
        who=_labels(application),
        ways=[Way(pod.name, pod.ip, database.entry.port, "sql") for pod in members],
        to_whom=_labels(database),
        severing=[ConnectionKill(database.place(pod), psql) for pod in members],
        seconds=seconds,
    )
    return incident.strike(fault, incident.settings.takeover())  # it explains no restart of the application


def _labels(workload: Workload) -> dict[str, str]:
    """By which labels a workload knows its instances; a policy can cut off who has them all."""
    system, entry = workload.system, workload.entry
    selector = system.cluster.get(f"{entry.kind.lower()}s", entry.name, system.namespace)["spec"]["selector"]
    if selector.get("matchExpressions"):
        raise Unknown(f"{entry.name} knows its instances by more than equal labels: no policy can cut off just them")
    return dict(selector["matchLabels"])


def ask_for_handover(world: World) -> Failover:
    """The leader is asked, while customers buy, to hand over to the synchronous follower, or to whom it chooses."""
    incident, database = Failover.begin(world), world.installation.database
    incident.planned = True
    synchronous = database.sync_follower()
    named = synchronous in {pod.name for pod in database.ready_pods()}
    fault = database.manager.handover(incident.leader, synchronous if named else "", awaited=False)
    # Patroni tells the copies of the new leader. Under an operator they find it by asking again.
    retry = float(database.sql.value(incident.leader.ip, _RETRY)) if synchronous and database.entry.cnpg else 0.0
    return incident.strike(fault, recovery_budget.planned_handover(retry))


def lose_successor(world: World, loss: str) -> SecondFailure:
    """Waits until another member has confirmed, and strikes it down at once. Raises Broken when nobody takes over."""
    incident, database = Failover.of(world), world.installation.database
    name = await_successor(incident)
    pod = next((one for one in database.pods() if one.name == name), None)
    if pod is None:
        raise Unknown(f"{name} has confirmed a write and cannot be found")
    run = incident.traffic.run
    injection = injector(world).inject(database.lost(pod, loss), [run, *incident.traffic.others], [pod])
    before = run.marks[injection.before]
    return SecondFailure(pod, injection, Moment(before, run.marks.get(injection.after, before)))


def await_successor(incident: Failover) -> str:
    """Waits until another member has confirmed a write; its name. Raises Broken with the cause when nobody does."""
    former = incident.leader.name

    def look(_: Deadline) -> list[str]:
        return [one.answered_by for one in incident.taken_over() if one.answered_by != former]

    def complaints(names: Sequence[str]) -> list[str]:
        return [] if names else [*incident.settings.blame(_TAKEOVER_S), f"nobody took over from {former}"]

    def pause(deadline: Deadline) -> None:
        SYSTEM_CLOCK.sleep(deadline.left(at_most=_NEXT_LOOK_S))

    matcher: ComplaintMatcher[list[str]] = without_complaints("another member that confirms", complaints)
    reason = "No other database member took over"
    return incident.world.eventually(look, matcher, _TAKEOVER_S, reason, pause=pause)[-1]


def go_own_way(world: World) -> Divergence:
    """When another member leads, the former leader gets rows of its own. Raises Broken when nobody takes over."""
    incident, database = Failover.of(world), world.installation.database
    await_successor(incident)
    ledger = f"hf:{world.installation.run}:own-way-{secrets.token_hex(3)}"  # six digits: no two scenarios meet
    where = (database.place(incident.leader), database.entry.account.database, database.table)
    fault = DatabaseDiverged(*where, ledger, _OWN_ROWS)
    injector(world).once(fault, [incident.leader], [incident.traffic.run], alongside=True)
    return Divergence(incident.leader.name, ledger, _OWN_ROWS)


def lose_all(world: World) -> Failover:
    """Every database member is killed and deleted at the same moment; they come back with their data."""
    database = world.installation.database
    refuse_loss(world, database, lambda: not_persistent(world.installation))
    incident, members = Failover.begin(world), database.ready_pods()
    fault = PodsKilled(database.system.namespace, [pod.name for pod in members])
    return incident.strike(fault, recovery_budget.delivered(), members)


def restart_all_members(world: World) -> None:
    """Every database member is deleted in good order, all at once; they come back with their data."""
    database, ready = world.installation.database, injector(world)
    refuse_loss(world, database, lambda: not_persistent(world.installation))
    for pod in database.ready_pods():
        ready.inject(database.lost(pod), [], [pod], alongside=True)
    ready.end_all()
    await_rejoin(world, FULL_STRENGTH_S)


def leader_off_control_plane(world: World) -> None:
    """Hands the leader role over, as planned, when the leader is on a machine that no fault may hit.

    Raises Unknown when no synchronous follower is on another machine: nobody else may take over.
    """
    system = world.installation
    carrying = {body["metadata"]["name"] for body in system.cluster.list("nodes", labels=_CONTROL_PLANE)}
    if system.database.leading_pod().node in carrying:
        hand_over(world, carrying)


def hand_over(world: World, avoided: set[str]) -> None:
    """Hands the leader role over, as planned, to a member on none of these machines, and waits until all is well again.

    Raises Unknown when nobody there may take over.
    """
    database = world.installation.database
    if not injector(world).struck:  # as before a failover
        demand_one_leader(world, database)
    leader, synchronous = database.leading_pod(), database.sync_follower()
    others = [pod for pod in database.followers() if pod.node not in avoided]
    candidates = [pod for pod in others if pod.name in synchronous.split(",") or not synchronous]  # else: anybody
    if not candidates:
        raise Unknown(f"{leader.name} leads on {leader.node}, and no member may take over on a machine that suits")
    injector(world).once(database.manager.handover(leader, candidates[0].name, awaited=True), [leader])
    await_rejoin(world, FULL_STRENGTH_S)
    serving: ComplaintMatcher[list[str]] = without_complaints("an answer from every instance", lambda silent: silent)
    reason = "The application does not serve after the leader role was handed over"
    world.eventually(lambda _: world.installation.unserved(), serving, FULL_STRENGTH_S, reason)
