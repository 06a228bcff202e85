"""The fault targets that only Persys Cloud has, and the faults that steps can inject into each.

Uses holdfast's internal modules to aim holdfast's own kinds of fault at the cloud's servers.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import product

from hamcrest import equal_to, greater_than

from holdfast import Cluster, Pod, PodDeleted, ScenarioFaults, Unknown, Workload, World, inject
from holdfast.checks.workloads.replacement import await_all_replicas, stop_all
from holdfast.faults.base import Injection
from holdfast.faults.crashes import ProcessesKilled
from holdfast.faults.node_agent.effects import PodsCutOff
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.faults.proof import wait_for_evidence
from holdfast.faults.releases import RolloutFault
from holdfast.faults.scripts import Processes
from holdfast.platforms.compose.faults.lifecycle import ContainersCrashed
from holdfast.plugin.faults import Fault, Hit, Means, PodLoss, Victim, Whom, means, run
from holdfast.plugin.traffic import Incident
from holdfast.scenario.injection.disturbances import job_settings
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.injection.victim import VictimAction
from holdfast.scenario.traffic.watch import FULL_RECOVERY_S
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.overrides import override_environment, override_hit
from holdfast_examples.persys_cloud.binding.access import decoys
from holdfast_examples.persys_cloud.binding.checks import start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating import leader_election, service_discovery
from holdfast_examples.persys_cloud.binding.operating.component_health import OriginalPods
from holdfast_examples.persys_cloud.binding.operating.service_discovery import FrozenScheduler
from holdfast_examples.persys_cloud.binding.packet_drop import PacketsDropped
from holdfast_examples.persys_cloud.binding.scaled_up import ScaledUp
from holdfast_examples.persys_cloud.binding.settings import AGENT, DNS, GATEWAY, SCHEDULER

_MAX_FAULT_S = 150.0  # after this, the janitor reverts a fault that a later step should end, even if holdfast has died
_REPLACED, _CUT_OFF = "is replaced", "is cut off from the schedulers"


@dataclass(slots=True)
class _PodTerminating(PodDeleted):
    """Deletes a pod without waiting for it to exit, so that the scenario can check its graceful shutdown."""

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Wait until the pod is terminating or gone, and return that evidence."""

        def pod_is_undeleted() -> bool:
            pods = (pod["metadata"] for pod in cluster.list("pods", self.namespace))
            return any(metadata["name"] == self.pod and "deletionTimestamp" not in metadata for metadata in pods)

        wait_for_evidence(
            lambda _: pod_is_undeleted(), equal_to(False), within, f"The pod {self.pod} must start terminating"
        )
        return f"pod {self.pod} is terminating or gone"


def _inject_fault(world: World, fault: Fault, affected_pods: Sequence[Pod]) -> Injection:
    """Inject a fault, and measure later time limits from now.

    The first fault under traffic becomes the scenario's incident, from which the traffic is judged.
    """
    fault_injector = injector(world)
    if world.find_incident(Incident):
        injection = fault_injector.inject(fault, [], affected_pods, alongside=True)
    else:
        injection = inject(world, fault, affected_pods, alongside=fault_injector.has_injected)
    start_limit_timer(world)
    return injection


def _inject_pod_loss(world: World, fault: Fault, pod: Pod) -> None:
    """Crash or delete a pod, and wait until it has restarted or is gone. Later time limits are measured from then."""
    injection = _inject_fault(world, fault, [pod])
    traffic = world.find_traffic()
    injector(world).end(injection, [traffic.run] if traffic else [])
    start_limit_timer(world)


def _prepare_leader_fault(world: World) -> tuple[Workload, Pod]:
    """Run the checks that precede a fault, and return the scheduler workload and its leader's pod."""
    ScenarioFaults(world).prepare()  # first, because the leader may change during its checks
    return world.the(Workload, SCHEDULER), leader_election.find_leader_pod(cloud_of(world))


def _crash_leader(world: World) -> None:
    schedulers, pod = _prepare_leader_fault(world)
    _inject_pod_loss(world, schedulers.lost(pod, PodLoss.CRASH), pod)


def _shut_leader_down(world: World) -> None:
    _, pod = _prepare_leader_fault(world)
    _inject_fault(world, _PodTerminating(world.installation.namespace, pod.name), [pod])


def _freeze_leader(world: World, seconds: float) -> None:
    schedulers, pod = _prepare_leader_fault(world)
    world.things.put(FrozenScheduler(pod.name))
    _inject_fault(world, schedulers.freeze_fault([pod], seconds), [pod])


def _replace_one_scheduler(world: World) -> None:
    """Force-delete one scheduler pod. Record the existing pods first, so that later steps can find its replacement."""
    schedulers = world.the(Workload, SCHEDULER)
    pod = schedulers.ready_pods()[0]
    uids: set[str] = set()
    for workload in world.installation.workloads:
        uids.update(existing.uid for existing in workload.pods())
    world.things.put(OriginalPods(frozenset(uids)))
    _inject_pod_loss(world, PodDeleted(world.installation.namespace, pod.name, by_force=True), pod)


def _replace_in_turn(world: World, part: str) -> None:
    """Delete a component's pods one at a time, and wait for each replacement."""
    workload = world.the(Workload, part)
    for pod in workload.ready_pods():
        _inject_pod_loss(world, workload.lost(pod), pod)
        await_all_replicas(world, part)
    start_limit_timer(world)


def _replace_schedulers_at_once(world: World) -> None:
    """Force-delete all scheduler pods, or on Compose kill their containers, and wait for their replacements."""
    schedulers = world.the(Workload, SCHEDULER)
    for pod in schedulers.ready_pods():
        deletion = PodDeleted(world.installation.namespace, pod.name, by_force=True)
        fault = deletion if world.installation.platform.is_kubernetes else schedulers.lost(pod, PodLoss.KILL)
        _inject_pod_loss(world, fault, pod)
    await_all_replicas(world, SCHEDULER)
    start_limit_timer(world)


def _delete_leader_dns_entry(world: World) -> None:
    """Delete the leading scheduler's DNS entry from the database. The scheduler is expected to restore it."""
    cloud, (_, pod) = cloud_of(world), _prepare_leader_fault(world)
    if not cloud.records.delete(service_discovery.scheduler_dns_prefix(cloud) + pod.name):
        raise Unknown(f"{pod.name} has no DNS entry in the database to delete")
    start_limit_timer(world)


def _find_current_server(world: World) -> tuple[Cloud, Pod]:
    """Return the cloud, and the agent pod that steps call "this server". Raise Unknown if there is none."""
    cloud = cloud_of(world)
    pods = [pod for pod in cloud.parts.pods(AGENT) if pod.name == cloud.current_server]
    if not pods:
        raise Unknown('no earlier step has chosen "this server", or its pod no longer exists')
    return cloud, pods[0]


def _engine_container(cloud: Cloud, pod: Pod) -> ContainerRef:
    """Return the location of the container that runs the container engine in an agent's pod."""
    return ContainerRef(cloud.namespace, pod.name, cloud.own.engine)


def _disrupt_server(make_fault: Callable[[Cloud, Pod], Fault], world: World) -> None:
    """Inject a crash or deletion into the current server, and wait until all agents are ready again."""
    cloud, pod = _find_current_server(world)
    _inject_pod_loss(world, make_fault(cloud, pod), pod)
    await_all_replicas(world, AGENT)


def _crash_agent(world: World) -> None:
    """Crash the current server's agent, and wait until it has restarted and is ready.

    This waits for the restart count, because the pod keeps its old Ready status until the kubelet reports the crash.
    """
    before = _find_current_server(world)[1].restarts
    _disrupt_server(_agent_crash_fault, world)
    world.eventually(
        lambda _: _find_current_server(world)[1].restarts,
        greater_than(before),
        FULL_RECOVERY_S,
        "The agent has not restarted",
    )
    await_all_replicas(world, AGENT)


def _freeze_agent(world: World, seconds: float) -> None:
    _, pod = _find_current_server(world)
    _inject_fault(world, world.the(Workload, AGENT).freeze_fault([pod], seconds), [pod])


def _freeze_engine(world: World, seconds: float) -> None:
    """Freeze the container engine of the current server for `seconds`."""
    cloud, pod = _find_current_server(world)
    _inject_fault(world, ProcessesFrozen([_engine_container(cloud, pod)], [Processes.MAIN], seconds), [pod])


def _partition_server(world: World, seconds: float, *, both_directions: bool) -> None:
    """Drop the packets from the schedulers to the current server and, with `both_directions`, those to the schedulers.

    This uses the node agent if it is available, and otherwise iptables in the engine's container.
    """
    cloud, pod = _find_current_server(world)
    schedulers = [scheduler.ip for scheduler in cloud.parts.ready_pods(SCHEDULER)]
    port = cloud.profile.entry(AGENT).port
    outward = [cloud.profile.entry(SCHEDULER).port] if both_directions else []
    if why_no_agent(cloud.profile):
        inward = [(address, port) for address in schedulers]
        _inject_fault(world, PacketsDropped(_engine_container(cloud, pod), inward, outward, seconds), [])
        return
    rules = [
        {"way": "in", "share": 1, "addresses": schedulers, "own_ports": [port]},
        {"way": "out", "share": 1, "other_ports": outward},
    ]
    blocked_peers = list(product(schedulers, outward))
    description = "cut off from the schedulers"
    fault = PodsCutOff(job_settings(cloud), cloud.namespace, [pod.name], seconds, description, rules, blocked_peers)
    _inject_fault(world, fault, [])


def _add_server(world: World) -> None:
    """Scale the agents up by one replica, which becomes the one that steps call "this server"."""
    require_capabilities(world.installation.profile, "example_servers")
    cloud = cloud_of(world)
    fault = ScaledUp(cloud.namespace, cloud.profile.entry(AGENT).name, _MAX_FAULT_S)
    _inject_fault(world, fault, [])
    cloud.current_server = fault.added


def _empty_dns(world: World) -> None:
    """Restart the DNS server with arguments that make it return NXDOMAIN for every query."""
    cloud = cloud_of(world)
    entry = cloud.profile.entry(DNS)
    changed = {"spec": {"containers": [{"name": entry.container, "args": cloud.own.empty_dns}]}}
    _inject_fault(world, RolloutFault(cloud.namespace, entry.name, changed, "settings without names", _MAX_FAULT_S), [])


def _remove_fallback_address(world: World) -> None:
    """Clear the scheduler address that the gateways fall back to when service discovery fails."""
    override_environment(world, GATEWAY, {"PROW_SCHEDULER_ADDR": ""}, "no configured address")


def _announce_fake_scheduler(world: World, get_certificate: Callable[[Cloud], Mapping[str, str]]) -> None:
    """Add a fake scheduler to service discovery. It presents the certificate that `get_certificate` returns."""
    decoys.register_fake_scheduler(world, get_certificate(cloud_of(world)))


def _fake_scheduler_actions(get_certificate: Callable[[Cloud], Mapping[str, str]]) -> dict[str, VictimAction]:
    """Return the actions, by step text, for a fake scheduler with this kind of certificate."""
    hit = Hit(
        Means("store command (put)"), Whom.OTHER, seconds=decoys.DNS_ENTRY_TTL_S, target="one more scheduler entry"
    )
    return {"is announced": run(_announce_fake_scheduler, get_certificate).hitting(hit)}


def _agent_crash_fault(cloud: Cloud, pod: Pod) -> Fault:
    return cloud.the(Workload, AGENT).lost(pod, PodLoss.CRASH)


def _engine_crash_fault(cloud: Cloud, pod: Pod) -> Fault:
    return ProcessesKilled(_engine_container(cloud, pod), [Processes.APPLICATION])


def _forced_deletion_fault(cloud: Cloud, pod: Pod) -> Fault:
    return PodDeleted(cloud.namespace, pod.name, by_force=True)


_FORCED_DELETE = Means.of(PodDeleted.spec, mechanism="API (forced delete)")
_FORCED_REPLACEMENT = Means.of(PodDeleted.spec, ContainersCrashed.spec, mechanism="API (forced delete)")
_PACKET_DROP = Means.of(PodsCutOff.spec, PacketsDropped.spec)
_DNS_ENTRY_HIT = Hit(Means("store command (delete)"), Whom.OTHER, target="the entry of the leading scheduler")
_SCALE_UP_HIT = Hit(Means.of(ScaledUp.spec), Whom.WORKLOAD, AGENT, _MAX_FAULT_S)


def _scheduler_action(function: Callable[..., None], mechanism: Means, scope: Whom = Whom.ONE) -> VictimAction:
    """Wrap a function as a fault action, and declare to the safety guards which schedulers it affects."""
    return run(function).hitting(Hit(mechanism, scope, SCHEDULER))


def _server_action(function: Callable[..., None], mechanism: Means, seconds: float = 0.0) -> VictimAction:
    """Wrap a function as a fault action, and declare to the safety guards that it affects one agent pod."""
    return run(function).hitting(Hit(mechanism, Whom.ONE, AGENT, seconds))


OWN = [
    Victim(
        "the leading scheduler",
        {
            "crashes": _scheduler_action(_crash_leader, means.CRASH),
            "is shut down": _scheduler_action(_shut_leader_down, means.DELETE),
            "loses its entry in the database": run(_delete_leader_dns_entry).hitting(_DNS_ENTRY_HIT),
        },
        {"hangs": _scheduler_action(_freeze_leader, means.FREEZE)},
    ),
    Victim("one scheduler", {_REPLACED: _scheduler_action(_replace_one_scheduler, _FORCED_DELETE)}),
    Victim(
        "every scheduler",
        {
            f"{_REPLACED}, one after the other": _scheduler_action(
                partial(_replace_in_turn, part=SCHEDULER), means.DELETE, Whom.IN_TURN
            ),
            f"{_REPLACED} at once": _scheduler_action(_replace_schedulers_at_once, _FORCED_REPLACEMENT, Whom.ALL),
        },
    ),
    Victim(
        "every gateway",
        {
            f"{_REPLACED}, one after the other": run(_replace_in_turn, GATEWAY).hitting(
                Hit(means.DELETE, Whom.IN_TURN, GATEWAY)
            )
        },
    ),
    Victim(
        "a false scheduler with a certificate of another authority",
        _fake_scheduler_actions(decoys.untrusted_ca_certificate),
    ),
    Victim(
        "a false scheduler with a certificate for another name", _fake_scheduler_actions(decoys.wrong_name_certificate)
    ),
    Victim(
        "the gateway", {"loses its configured address": run(_remove_fallback_address).hitting(override_hit(GATEWAY))}
    ),
    Victim(
        "the agent of this server",
        {"crashes": _server_action(_crash_agent, means.CRASH)},
        {"hangs": _server_action(_freeze_agent, means.FREEZE)},
    ),
    Victim(
        "the container engine of this server",
        {"crashes": _server_action(partial(_disrupt_server, _engine_crash_fault), means.CRASH)},
        {"hangs": _server_action(_freeze_engine, means.FREEZE_PROCESS)},
    ),
    Victim(
        "this server", {_REPLACED: _server_action(partial(_disrupt_server, _forced_deletion_fault), _FORCED_DELETE)}
    ),
    Victim(
        "one of the servers",  # which is "this server" from then on
        {
            _CUT_OFF: _server_action(
                partial(_partition_server, seconds=_MAX_FAULT_S, both_directions=True), _PACKET_DROP, _MAX_FAULT_S
            )
        },
        {_CUT_OFF: _server_action(partial(_partition_server, both_directions=True), _PACKET_DROP)},
    ),
    Victim(
        "the connection to this server",
        timed_faults={"is cut": _server_action(partial(_partition_server, both_directions=False), _PACKET_DROP)},
    ),
    Victim("a new server", {"joins": run(_add_server).hitting(_SCALE_UP_HIT)}),
    Victim(
        "the DNS server",
        {
            "is stopped": run(stop_all, DNS, _MAX_FAULT_S).hitting(Hit(means.SCALE_DOWN, Whom.ALL, DNS, _MAX_FAULT_S)),
            "forgets every name": run(_empty_dns).hitting(Hit(means.RELEASE, Whom.WORKLOAD, DNS, _MAX_FAULT_S)),
            "works again": run(service_discovery.restore_dns).hitting(),
        },
    ),
]
