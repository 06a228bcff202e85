"""Loses a node with pods of everything but the database's primary; checks the downtime and the rescheduling."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks import places
from holdfast.checks.web.reach.proof import has_website_traffic, nodes_with_traffic
from holdfast.checks.workloads.replacement import await_full_number
from holdfast.failover import failures
from holdfast.failover.store import Store
from holdfast.faults import means
from holdfast.faults.nodes import NodeFailure
from holdfast.findings import rules
from holdfast.kube import Json, control_plane
from holdfast.kube.workloads import claims_of
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.profiles.stores import DATABASE, Server
from holdfast.report.attach import attach_figures
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.hits import Hit, Hits, Select, Whom, everything, store, website
from holdfast.scenario.injection.injector import affected_by_loss_of, injector, warm_up
from holdfast.scenario.injection.lost_nodes import node_lost
from holdfast.scenario.injection.victim import VictimAction
from holdfast.scenario.judging.blame import blamed
from holdfast.scenario.judging.judgement import MeasuredEndpoint
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import PartState, Pod, Workload
from holdfast.scenario.traffic import THROUGH, Traffic
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.scenario.world import World
from holdfast.verdicts import recovery_budget
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.verdict import Measurement, measure

_UNREACHABLE = "node.kubernetes.io/unreachable"
_MOVES = 4  # pods that are replaced until one is scheduled on the node
_LOOKED = 50  # requests through each ingress node that a verdict needs before the fault: five seconds at ten a second
NODE_BACK_S = 400.0  # the node is powered on again by then, even if holdfast has died


@dataclass(frozen=True, slots=True)
class DoomedNode:
    """The node that is to be lost."""

    name: str
    pods: Mapping[str, Sequence[Pod]]  # its pods of everything that it should carry, by the profile's names

    @property
    def lacking(self) -> list[str]:
        """What it should carry and does not."""
        return [name for name, pods in self.pods.items() if not pods]

    def __str__(self) -> str:
        return f"{self.name} with {', '.join(pod.name for pods in self.pods.values() for pod in pods)}"


@dataclass(slots=True)
class LostNode(Incident):
    """What is known of the loss; the primary is that of the database, if there is one, on another node."""

    node: DoomedNode
    entrances: Sequence[str] = field(kw_only=True)  # the remaining ingress nodes

    def settle(self, limit: float = 0.0, since: Moment | None = None) -> None:
        """Also for the slower probes through each ingress node, which need a sample of their own."""
        watch = Deadline(limit + self.world.suite.limits.settle)
        Incident.settle(self, limit, since)
        if self.entrances and not self.traffic.running_probes.stopped and not self.traffic.fault_watch.given_up:
            run, (first, *beside) = (
                self.traffic.running_probes.extra_runs[-1],
                (f"{THROUGH}-{name}" for name in self.entrances),
            )
            looks = Traffic(run, "", first, specification=TrafficSpec(peer_probes=beside, min_successes=_LOOKED))
            looks.settle(run.marks[self.injection.before], watch.left())

    def other_ways(self, ways: Sequence[MeasuredEndpoint], limit: float) -> Sequence[MeasuredEndpoint]:
        """The downtime through each remaining ingress node."""
        del ways
        if not self.entrances:  # clients use a Service
            return ()
        self.traffic.stop_all()
        run, found = self.traffic.running_probes.extra_runs[-1], []
        for name in self.entrances:
            probe, fault = f"{THROUGH}-{name}", run.marks[self.injection.before]
            seen, attempts = measure(run.journal, probe, fault), run.journal.attempts(probe)
            found.append(MeasuredEndpoint(f"looks through {name}", seen, seen.judge(limit, _LOOKED), attempts, fault))
        return found

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        """The website's workloads that ran only on this node."""
        del seen, limit
        before = {name: self.instances.get(name, ()) for name in self.system.serving}
        alone = [name for name, pods in before.items() if pods and {pod.node for pod in pods} == {self.node.name}]
        crowded = [rules.ONE_NODE.found(f"every pod was on the lost node: {name}").of(name) for name in alone]
        return blamed(self.world, [*crowded, *self.causes])


def node_to_lose(world: World) -> DoomedNode:
    """A node without control plane and database primary that has a pod of everything else.

    Where there is none, the database is switched over, or pods are replaced until one is scheduled there. Raises
    Unknown when that does not help.
    """
    wanted = spread(world.installation)
    found = sorted(_nodes(world.installation, wanted), key=lambda one: len(one.lacking))
    if not found:
        raise Unknown("there is no node that may fail")
    leader = world.installation.database.leading_pod()
    whole = [one for one in found if not one.lacking]
    free = [one for one in found if one.name != leader.node]
    chosen = next((one for one in whole if one.name != leader.node), None) or next(iter(whole or free), found[0])
    if chosen.name == leader.node:
        failures.hand_over(world, {leader.node})
    return _filled(world, chosen)


def _filled(world: World, chosen: DoomedNode) -> DoomedNode:
    """The node with a pod of everything that it should carry."""
    for name in chosen.lacking:
        _bring(world, name, chosen.name)
    return next(one for one in _nodes(world.installation, list(chosen.pods)) if one.name == chosen.name)


def _carry_every_part(world: World) -> None:
    world.things.put(node_to_lose(world))


def _carry_website(world: World) -> None:
    """Whatever else is on the node is lost with it; one without the primary of a database is taken first."""
    system = world.installation
    databases = {system.the(Workload, name) for name in system.profile.section(DATABASE)}
    leading_nodes = {one.leading_pod().node for one in databases if isinstance(one, Store)}
    if world.suite.platform.node_faults is None:  # any node will do, and no pod is moved for it
        name, _ = places.node_with_website(system)
        there = {part: [pod for pod in system.parts.ready_pods(part) if pod.node == name] for part in system.serving}
        world.things.put(DoomedNode(name, {part: pods for part, pods in there.items() if pods}))
        return
    found = sorted(_nodes(system, system.serving), key=lambda one: (one.name in leading_nodes, len(one.lacking)))
    if not found:
        raise Unknown("there is no node that may fail")
    world.things.put(_filled(world, found[0]))


@dataclass(frozen=True, slots=True)
class _Choice:
    """The node that an earlier step has made "this machine", as far as that is known before it runs."""

    whom: Whom = Whom.NODE
    of: Select = everything


def _switchover(only: str) -> Hit:
    return Hit(means.SWITCHOVER, Whom.PRIMARY, store(DATABASE), only=only)


def _moves(of: Select) -> Hit:
    return Hit(means.DELETE, Whom.IN_TURN, of, only="the chosen node has none")


def _hits_of_primary(world: World) -> Hits:
    """Nothing is moved for a node whose pods are only cut off."""
    return [_switchover("it is on a control plane node")] if world.suite.platform.node_faults else []


def _hits_of_every_part(world: World) -> Hits:
    world.things.put(_Choice())
    return [_switchover("it is on the chosen node"), _moves(spread)]


def _hits_of_website(world: World) -> Hits:
    """Nothing is moved for a node whose pods are only cut off: one is chosen that has a pod of the website."""
    can_fail = world.suite.platform.node_faults
    world.things.put(_Choice() if can_fail else _Choice(Whom.NODE_OF_WEBSITE, website))
    return [_moves(website)] if can_fail else []


def hits_of_power_cut(world: World) -> Hits:
    """The record of `cut_power`."""
    choice = world.things.find(_Choice) or _Choice()
    return [Hit(means.POWER, choice.whom, choice.of, NODE_BACK_S)]


# What a node that may fail can be made to carry, by the words of the features.
LOADS: Mapping[str, Callable[[World], None]] = {
    "the leading database": VictimAction(failures.leader_off_control_plane, hits=_hits_of_primary),
    "an instance of every part": VictimAction(_carry_every_part, hits=_hits_of_every_part),
    "an instance of the website": VictimAction(_carry_website, hits=_hits_of_website),
}


def spread(system: Installation) -> list[str]:
    """Every workload with several pods.

    Most members of stores are spread over all nodes anyway.
    """
    entries = system.profile.entries.items()
    return [name for name, one in entries if one.least > 1 and not (isinstance(one, Server) and one.spread)]


def _nodes(system: Installation, wanted: Sequence[str]) -> list[DoomedNode]:
    """Nodes that may fail, with what they carry of this."""
    bodies = system.cluster.list("nodes")
    names = [body["metadata"]["name"] for body in bodies if CONTROL_PLANE not in body["metadata"].get("labels", {})]
    ready = {name: system.parts.ready_pods(name) for name in wanted}
    return [
        DoomedNode(node, {name: [pod for pod in pods if pod.node == node] for name, pods in ready.items()})
        for node in sorted(names)
    ]


def _bring(world: World, name: str, node: str) -> None:
    """Replaces pods on other nodes, one by one, until one runs on this node."""
    workload = world.the(Workload, name)
    for _ in range(_MOVES):
        pods = workload.ready_pods()
        if any(pod.node == node for pod in pods):
            return
        injector(world).once(workload.lost(pods[0]), [pods[0]])
        await_full_number(world, name)
    if all(pod.node != node for pod in workload.ready_pods()):
        raise Unknown(f"no instance of {name} has come to {node}: nothing would be lost with it")


def _node_with_traffic(world: World) -> DoomedNode:
    """Return the chosen node, or another one if the traffic, which started after that choice, avoids it."""
    system, chosen = world.installation, world.things.get(DoomedNode)
    if not has_website_traffic(world):
        return chosen
    reached = nodes_with_traffic(world)
    if chosen.name in reached:
        return chosen
    if world.suite.platform.node_faults:  # the observer would go down with its node
        reached.discard(world.traffic.run.node)
    for node in _nodes(system, list(chosen.pods)):
        if node.name in reached and not node.lacking:
            world.things.put(node)
            return node
    raise Unknown(
        Explanation(
            f"the test requests reach no pod on {chosen.name}, nor on another node that may fail",
            remedies=["Test the loss of a node without session affinity and topology-aware routing."],
        )
    )


def cut_power(world: World) -> LostNode:
    """Powers the node off, with traffic through every remaining ingress node."""
    system, traffic, node = world.installation, world.traffic, _node_with_traffic(world)
    entrances = {name: address for name, address in system.entrances.items() if name != node.name}
    left = {re.sub(r"[^a-z0-9-]", "-", name): address for name, address in entrances.items()}  # as probes are called
    warm_up(world)
    traffic.look_through(left)
    for name in left:
        traffic.running_probes.extra_runs[-1].wait_confirmed(_LOOKED, f"{THROUGH}-{name}", world.suite.limits.warm_up)
    inside = any(one.has_pods for one in system.profile.section(DATABASE).values()) and system.database.entry.has_pods
    leader = system.database.leading_pod() if inside else None
    with_leader = leader is not None and leader.node == node.name
    if node.lacking or (with_leader and not system.is_website):
        raise Unknown(f"{node.name} carries the leader {leader}, or lacks {', '.join(node.lacking)}")
    bar = recovery_budget.parts_replaced(
        control_plane.not_ready_after(system.cluster), control_plane.evicted_after(system.cluster)
    )
    incident = LostNode(world, traffic, leader, node, entrances=list(left))
    incident.causes = ["the primary of the database was on the lost node"] if with_leader else []
    fault = node_lost(world, node.name, NODE_BACK_S, NodeFailure.POWER_OFF)
    return incident.strike(fault, bar, affected_by_loss_of(system, node.name))


@dataclass(frozen=True, slots=True)
class Rescheduling:
    """Where the workloads without volumes run now, and which pods wait for the lost node."""

    states: Sequence[PartState]
    node: str
    staying: Sequence[str]  # pods that Kubernetes leaves on the lost node, and why
    waiting: Sequence[str]  # pods bound to it by their volumes

    def __str__(self) -> str:
        counts = [f"{one.name} {len(_elsewhere(one, self.node))}/{one.wanted}" for one in self.states]
        return f"{', '.join(counts)}; waiting for the node: {', '.join(self.waiting) or 'none'}"


def _elsewhere(state: PartState, node: str) -> list[Pod]:
    return [pod for pod in state.ready if pod.node != node]


def demand_moved(world: World) -> None:
    """Raises Broken unless every workload without volumes has its pods elsewhere, as soon as the settings allow."""
    incident = LostNode.of(world)
    allowed = incident.bar
    reason = f"Parts of a lost machine were not replaced elsewhere within {allowed.seconds:g} s ({allowed})"
    seen = world.eventually(lambda _: _look(incident), are_elsewhere(), incident.left(allowed.seconds), reason)
    took = SYSTEM_CLOCK.now() - incident.at
    waiting = ", ".join(seen.waiting) or "none"
    carried = f"power of {incident.node} cut"
    attach_figures([("replaced after", f"{took:.0f} s", str(allowed)), ("waiting for the node", waiting, carried)])


def _look(incident: LostNode) -> Rescheduling:
    system, name = incident.system, incident.node.name
    bodies = {word: system.parts.bodies(word) for word in system.profile.entries}
    bound = {word for word, found in bodies.items() if any(map(claims_of, found))}
    free = [word for word in bodies if word not in bound]
    here = {word: [one for one in found if one["spec"].get("nodeName") == name] for word, found in bodies.items()}
    waiting = [str(one["metadata"]["name"]) for word in bound for one in here[word]]
    staying = [_why_it_stays(one) for word in free for one in here[word] if "deletionTimestamp" not in one["metadata"]]
    return Rescheduling([system.parts.state(word) for word in free], name, staying, sorted(waiting))


def _why_it_stays(body: Json) -> str:
    name = body["metadata"]["name"]
    for toleration in body["spec"].get("tolerations", []):
        key, effect = toleration.get("key") or _UNREACHABLE, toleration.get("effect") or "NoExecute"  # none means all
        if (key, effect) == (_UNREACHABLE, "NoExecute"):
            span = toleration.get("tolerationSeconds")
            return f"{name} tolerates the loss {'for ever' if span is None else f'for {span} s'}"
    return str(name)


def are_elsewhere() -> ComplaintMatcher[Rescheduling]:
    def complaints(seen: Rescheduling) -> list[str]:
        if not seen.states:
            return ["no part was found that could move"]
        counts = [(one, len(_elsewhere(one, seen.node))) for one in seen.states]
        found = [
            f"{one.title} has {count} of {one.wanted} replicas on other nodes"
            for one, count in counts
            if count < one.wanted
        ]
        staying = [f"pods stay assigned to the lost node: {'; '.join(seen.staying)}"] if seen.staying else []
        return [*staying, *found] if found else []

    return without_complaints("the full number of every movable part on other nodes", complaints)
