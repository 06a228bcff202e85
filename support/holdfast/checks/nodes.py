"""Powers off a node that runs a pod of every workload, and checks the downtime and the rescheduling."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.checks import failure_domains
from holdfast.checks.workloads.replacement import await_all_replicas
from holdfast.facts.attach import attach_measurements
from holdfast.faults import means
from holdfast.faults.nodes import NodeFailure
from holdfast.kube.workloads import claims_of
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.profiles.stores import DATABASE, Server
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.hits import Hit, Hits, Whom, WorkloadSelector, all_workloads, store, website
from holdfast.scenario.injection.lost_nodes import node_loss_fault
from holdfast.scenario.injection.victim import VictimAction
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, Workload, WorkloadState
from holdfast.scenario.traffic import THROUGH, Traffic
from holdfast.scenario.traffic.spec import TrafficSpec
from holdfast.scenario.world import World
from holdfast.stores.common import failures
from holdfast.verdicts import recovery_budget
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.verdict import Measurement, measure
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.checks.web.reach.proof import has_website_traffic, nodes_with_traffic
lazy from holdfast.findings import rules
lazy from holdfast.kube import Json, control_plane
lazy from holdfast.scenario.injection.injector import affected_by_loss_of, injector, warm_up
lazy from holdfast.scenario.judging.blame import record_causes
lazy from holdfast.scenario.judging.judgement import MeasuredEndpoint
lazy from holdfast.stores.common.store import Store

_MAX_POD_MOVES = 4  # pods that are replaced until one is scheduled on the node
# A verdict needs this many requests through each ingress node before the fault: five seconds at ten per second.
_MIN_INGRESS_REQUESTS = 50
NODE_BACK_S = 400.0  # the node is powered on again by then, even if holdfast has died


@dataclass(frozen=True, slots=True)
class TargetNode:
    """The node that the scenario will power off."""

    name: str
    pods: Mapping[str, Sequence[Pod]]  # its pods of each workload that should run on it, by name in the profile

    @property
    def missing_workloads(self) -> list[str]:
        """The workloads that should have a pod on this node, but have none."""
        return [name for name, pods in self.pods.items() if not pods]

    def __str__(self) -> str:
        names = ", ".join(pod.name for pod in chain.from_iterable(self.pods.values()))
        return f"{self.name} with {names}"


@dataclass(slots=True)
class LostNode(Incident):
    """The loss of a node under traffic. `primary` is the database's, if there is a database."""

    node: TargetNode
    ingress_nodes: Sequence[str] = field(kw_only=True)  # without the lost node

    def settle(self, limit: float = 0.0, since: Moment | None = None) -> None:
        """Wait until requests succeed steadily again, including those through each remaining ingress node."""
        deadline = Deadline(limit + self.world.suite.limits.settle)
        Incident.settle(self, limit, since)
        if self.ingress_nodes and not self.traffic.running_probes.stopped and not self.traffic.fault_watch.given_up:
            run = self.traffic.running_probes.extra_runs[-1]
            first, *others = (f"{THROUGH}-{name}" for name in self.ingress_nodes)
            traffic = Traffic(
                run, "", first, specification=TrafficSpec(peer_probes=others, min_successes=_MIN_INGRESS_REQUESTS)
            )
            traffic.settle(run.marks[self.injection.before], deadline.left())

    def extra_endpoints(self, measured: Sequence[MeasuredEndpoint], limit: float) -> Sequence[MeasuredEndpoint]:
        """Measure and judge the downtime through each remaining ingress node."""
        del measured
        if not self.ingress_nodes:  # clients use a Service
            return ()
        self.traffic.stop_all()
        run, endpoints = self.traffic.running_probes.extra_runs[-1], []
        for name in self.ingress_nodes:
            probe, fault = f"{THROUGH}-{name}", run.marks[self.injection.before]
            measurement, attempts = measure(run.journal, probe, fault), run.journal.attempts(probe)
            verdict = measurement.judge(limit, _MIN_INGRESS_REQUESTS)
            endpoints.append(MeasuredEndpoint(f"looks through {name}", measurement, verdict, attempts, fault))
        return endpoints

    def explain(self, measurement: Measurement, limit: float) -> Sequence[Complaint]:
        """Return the likely causes of the downtime, starting with workloads that ran only on the lost node."""
        del measurement, limit
        before = {name: self.ready_pods_before.get(name, ()) for name in self.system.website_workloads}
        alone = [name for name, pods in before.items() if pods and {pod.node for pod in pods} == {self.node.name}]
        crowded = [rules.ONE_NODE.found(f"every pod was on the lost node: {name}").of(name) for name in alone]
        return record_causes(self.world, [*crowded, *self.causes])


def prepare_target_node(world: World) -> TargetNode:
    """Choose a worker node, and arrange that it runs a pod of every replicated workload but not the database's primary.

    If necessary, switch the database over, or delete pods until a replacement is scheduled there. Raise Unknown if that
    does not work.
    """
    workloads = replicated_workloads(world.installation)
    candidates = sorted(_worker_nodes(world.installation, workloads), key=lambda node: len(node.missing_workloads))
    if not candidates:
        raise Unknown("the cluster has no worker node to power off")
    primary = world.installation.database.leading_pod()
    preferred = [node for node in candidates if not node.missing_workloads] or candidates
    chosen = next((node for node in preferred if node.name != primary.node), preferred[0])
    if chosen.name == primary.node:
        failures.switch_over_avoiding(world, {primary.node})
    return _move_missing_workloads(world, chosen)


def _move_missing_workloads(world: World, chosen: TargetNode) -> TargetNode:
    """Move a pod of each missing workload to the node, and return the node with its current pods."""
    for name in chosen.missing_workloads:
        _move_pod_to_node(world, name, chosen.name)
    return next(node for node in _worker_nodes(world.installation, list(chosen.pods)) if node.name == chosen.name)


def _prepare_node_with_every_workload(world: World) -> None:
    world.things.put(prepare_target_node(world))


def _prepare_node_with_website(world: World) -> None:
    """Choose a node with the website's pods for a later power cut, preferably one without a database's primary."""
    system = world.installation
    databases = {system.the(Workload, name) for name in system.profile.section(DATABASE)}
    primary_nodes = {
        database.leading_pod().node for database in databases if isinstance(database, Store) and database.entry.has_pods
    }
    if world.suite.platform.node_faults is None:  # any node will do, and no pod is moved for it
        name, _ = failure_domains.node_with_website(system)
        pods_on_node = {
            workload: [pod for pod in system.parts.ready_pods(workload) if pod.node == name]
            for workload in system.website_workloads
        }
        world.things.put(TargetNode(name, {workload: pods for workload, pods in pods_on_node.items() if pods}))
        return
    candidates = sorted(
        _worker_nodes(system, system.website_workloads),
        key=lambda node: (node.name in primary_nodes, len(node.missing_workloads)),
    )
    if not candidates:
        raise Unknown("the cluster has no worker node to power off")
    world.things.put(_move_missing_workloads(world, candidates[0]))


@dataclass(frozen=True, slots=True)
class _PlannedNode:
    """Which node "this node" will refer to, as far as that is known before the scenario runs."""

    whom: Whom = Whom.NODE
    of: WorkloadSelector = all_workloads


def _declare_switchover(condition: str) -> Hit:
    """Declare a database switchover that happens only under a condition, given as text for the fault plan."""
    return Hit(means.SWITCHOVER, Whom.PRIMARY, store(DATABASE), only=condition)


def _declare_pod_moves(select: WorkloadSelector) -> Hit:
    """Declare that pods of the selected workloads may be deleted to get one scheduled on the target node."""
    return Hit(means.DELETE, Whom.IN_TURN, select, only="the chosen node has none")


def _plan_primary_node(world: World) -> Hits:
    """Declare the switchover that moves the primary off the control plane. A simulated node loss needs none."""
    return [_declare_switchover("it is on a control plane node")] if world.suite.platform.node_faults else []


def _plan_node_with_every_workload(world: World) -> Hits:
    """Declare the switchover and the pod deletions that may be needed to prepare the target node."""
    world.things.put(_PlannedNode())
    return [_declare_switchover("it is on the chosen node"), _declare_pod_moves(replicated_workloads)]


def _plan_website_node(world: World) -> Hits:
    """Declare the pod deletions that may be needed to get the website onto the target node.

    A simulated node loss needs none, because it chooses a node that already runs the website.
    """
    can_fail = world.suite.platform.node_faults
    world.things.put(_PlannedNode() if can_fail else _PlannedNode(Whom.NODE_OF_WEBSITE, website))
    return [_declare_pod_moves(website)] if can_fail else []


def hits_of_power_cut(world: World) -> Hits:
    """Declare to the safety guards which node `cut_power` will hit."""
    choice = world.things.find(_PlannedNode) or _PlannedNode()
    return [Hit(means.POWER, choice.whom, choice.of, NODE_BACK_S)]


# Maps a step's phrase for what the target node must run to the action that arranges it.
NODE_PREPARATIONS: Mapping[str, Callable[[World], None]] = {
    "the primary database": VictimAction(failures.move_primary_off_control_plane, hits=_plan_primary_node),
    "a pod of every part": VictimAction(_prepare_node_with_every_workload, hits=_plan_node_with_every_workload),
    "a pod of the website": VictimAction(_prepare_node_with_website, hits=_plan_website_node),
}


def replicated_workloads(system: Installation) -> list[str]:
    """Return the names of the workloads with several replicas, except for stores that already span all nodes."""
    entries = system.profile.entries.items()
    return [name for name, entry in entries if entry.min_pods > 1 and not (isinstance(entry, Server) and entry.spread)]


def _worker_nodes(system: Installation, workloads: Sequence[str]) -> list[TargetNode]:
    """Return the nodes outside the control plane, each with its ready pods of the given workloads."""
    bodies = system.cluster.list("nodes")
    names = [body["metadata"]["name"] for body in bodies if CONTROL_PLANE not in body["metadata"].get("labels", {})]
    ready = {name: system.parts.ready_pods(name) for name in workloads}
    return [
        TargetNode(node, {name: [pod for pod in pods if pod.node == node] for name, pods in ready.items()})
        for node in sorted(names)
    ]


def _move_pod_to_node(world: World, name: str, node: str) -> None:
    """Delete a workload's pods one by one until a replacement runs on the node. Raise Unknown after a few tries."""
    workload = world.the(Workload, name)
    for _ in range(_MAX_POD_MOVES):
        pods = workload.ready_pods()
        if any(pod.node == node for pod in pods):
            return
        injector(world).inject_once(workload.lost(pods[0]), [pods[0]])
        await_all_replicas(world, name)
    if all(pod.node != node for pod in workload.ready_pods()):
        raise Unknown(f"no pod of {name} was scheduled on {node}, so losing that node would not test {name}")


def _node_with_traffic(world: World) -> TargetNode:
    """Return the chosen node, or another one if the traffic, which started after that choice, avoids it."""
    system, chosen = world.installation, world.things.get(TargetNode)
    if not has_website_traffic(world):
        return chosen
    reached = nodes_with_traffic(world)
    if chosen.name in reached:
        return chosen
    if world.suite.platform.node_faults:  # the observer would go down with its node
        reached.discard(world.traffic.run.node)
    for node in _worker_nodes(system, list(chosen.pods)):
        if node.name in reached and not node.missing_workloads:
            world.things.put(node)
            return node
    raise Unknown(
        Explanation(
            f"the test requests reach no pod on {chosen.name}, nor on another node that may fail",
            remedies=["Test the loss of a node without session affinity and topology-aware routing."],
        )
    )


def cut_power(world: World) -> LostNode:
    """Power off the chosen node, while sending requests through every remaining ingress node."""
    system, traffic, node = world.installation, world.traffic, _node_with_traffic(world)
    ingress_nodes = {name: address for name, address in system.ingress_by_node.items() if name != node.name}
    addresses = {re.sub(r"[^a-z0-9-]", "-", name): address for name, address in ingress_nodes.items()}  # by probe name
    warm_up(world)
    traffic.probe_ingress_nodes(addresses)
    for name in addresses:
        traffic.running_probes.extra_runs[-1].wait_confirmed(
            _MIN_INGRESS_REQUESTS, f"{THROUGH}-{name}", world.suite.limits.warm_up
        )
    has_database_pods = (
        any(entry.has_pods for entry in system.profile.section(DATABASE).values()) and system.database.entry.has_pods
    )
    primary = system.database.leading_pod() if has_database_pods else None
    with_primary = primary is not None and primary.node == node.name
    unsuitable = f"{node.name} is not suitable for this test"
    if node.missing_workloads:
        raise Unknown(f"{unsuitable}: it has no pod of {', '.join(node.missing_workloads)}")
    if with_primary and not system.is_website:
        raise Unknown(f"{unsuitable}: it runs the primary, {primary}")
    budget = recovery_budget.rescheduling_budget(
        control_plane.not_ready_after(system.cluster),
        control_plane.evicted_after(system.cluster, _movable_pods_on(system, node.name)),
    )
    incident = LostNode(world, traffic, primary, node, ingress_nodes=list(addresses))
    incident.causes = ["the primary of the database was on the lost node"] if with_primary else []
    fault = node_loss_fault(world, node.name, NODE_BACK_S, NodeFailure.POWER_OFF)
    return incident.inject(fault, budget, affected_by_loss_of(system, node.name))


def _movable_pods_on(system: Installation, node: str) -> list[Json]:
    """Return the profile's pods on a node that no volume binds to it."""
    pods = chain.from_iterable(system.parts.pod_objects(name) for name in system.profile.entries)
    return [pod for pod in pods if pod["spec"].get("nodeName") == node and not claims_of(pod)]


@dataclass(frozen=True, slots=True)
class Rescheduling:
    """Where the workloads without volumes run now, and which pods wait for the lost node."""

    states: Sequence[WorkloadState]
    node: str
    staying: Sequence[str]  # pods that Kubernetes leaves on the lost node, and why
    waiting: Sequence[str]  # pods bound to it by their volumes

    def __str__(self) -> str:
        counts = [
            f"{state.name} {len(_ready_pods_on_other_nodes(state, self.node))}/{state.wanted}" for state in self.states
        ]
        return f"{', '.join(counts)}; waiting for the node: {', '.join(self.waiting) or 'none'}"


def _ready_pods_on_other_nodes(state: WorkloadState, node: str) -> list[Pod]:
    return [pod for pod in state.ready if pod.node != node]


def assert_rescheduled(world: World) -> None:
    """Raise Broken unless all workloads without volumes are rescheduled off the lost node in time.

    The limit follows from the cluster's node monitoring and eviction settings.
    """
    incident = LostNode.of(world)
    allowed = incident.recovery_budget
    reason = f"The lost node's pods were not replaced elsewhere within {allowed.seconds:g} s ({allowed})"
    rescheduling = world.eventually(
        lambda _: _read_rescheduling(incident), are_rescheduled(), incident.seconds_left(allowed.seconds), reason
    )
    took = SYSTEM_CLOCK.now() - incident.at
    waiting = ", ".join(rescheduling.waiting) or "none"
    fault_note = f"power of {incident.node} cut"
    attach_measurements(
        [("replaced after", f"{took:.0f} s", str(allowed)), ("waiting for the node", waiting, fault_note)]
    )


def _read_rescheduling(incident: LostNode) -> Rescheduling:
    """Return the state of the workloads that can move, and the pods that are still assigned to the lost node."""
    system, node = incident.system, incident.node.name
    pods_by_workload = {name: system.parts.pod_objects(name) for name in system.profile.entries}
    movable = []
    waiting: list[str] = []
    staying: list[str] = []
    for name, pods in pods_by_workload.items():
        on_node = [pod for pod in pods if pod["spec"].get("nodeName") == node]
        if any(map(claims_of, pods)):
            waiting.extend(str(pod["metadata"]["name"]) for pod in on_node)
        else:
            movable.append(name)
            staying.extend(
                _describe_unevicted_pod(pod) for pod in on_node if "deletionTimestamp" not in pod["metadata"]
            )
    return Rescheduling([system.parts.state(name) for name in movable], node, staying, sorted(waiting))


def _describe_unevicted_pod(body: Json) -> str:
    """Return the pod's name and, if it has such a toleration, how long it tolerates an unreachable node."""
    name = body["metadata"]["name"]
    toleration = control_plane.unreachable_toleration(body)
    if toleration is None:
        return str(name)
    seconds = toleration.get("tolerationSeconds")
    duration = "for ever" if seconds is None else f"for {seconds} s"
    return f"{name} tolerates an unreachable node {duration}"


def are_rescheduled() -> ComplaintMatcher[Rescheduling]:
    """Match if every workload without volumes has all its replicas ready on nodes other than the lost one."""

    def complaints(rescheduling: Rescheduling) -> list[str]:
        if not rescheduling.states:
            return ["there is no workload without volumes that could be rescheduled"]
        counts = [(state, len(_ready_pods_on_other_nodes(state, rescheduling.node))) for state in rescheduling.states]
        problems = [
            f"{state.title} has {count} of {state.wanted} replicas on other nodes"
            for state, count in counts
            if count < state.wanted
        ]
        if problems and rescheduling.staying:
            problems.insert(0, f"pods stay assigned to the lost node: {'; '.join(rescheduling.staying)}")
        return problems

    return without_complaints("all replicas of every workload without volumes on other nodes", complaints)
