"""Cuts an application off from a store, whose members still reach each other."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from holdfast.base.errors import Skipped, Unknown
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.policies import ConnectionKill, PolicyPartition
from holdfast.observer.clients.reachability import ConnectionTarget, TargetProtocol
from holdfast.scenario.injection import disturbances
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.world import World
from holdfast.stores.common.failover import Failover, prepare_failover


def cut_off_application(
    world: World,
    noun: str,
    seconds: float,
    disconnect_command: Callable[[Sequence[Pod]], Sequence[str]],
    protocol: TargetProtocol,
) -> Failover:
    """Partition every application pod from every member of the store. The members can still reach each other.

    Without the node agent, change the NetworkPolicies that admit the application, and terminate its connections.
    `disconnect_command` builds the command that does so in a member, given the application's pods. `protocol` is
    what the members speak.
    """
    incident, system = prepare_failover(world, noun), world.installation
    application, store = system.the(Workload, system.application), system.store(noun)
    pods, members = application.ready_pods(), store.ready_pods()
    if not system.platform.faults.network.why_unavailable(system.profile):
        partition = disturbances.cut_off(store.name, seconds)(application, pods)
        return incident.inject(partition, incident.budget("takeover"))
    if store.system.namespace != system.namespace:  # the NetworkPolicies there are another team's
        raise Skipped(f"the {noun} is in another namespace, so {why_no_agent(system.profile)}")
    fault = PolicyPartition(
        places=[application.place(pod) for pod in pods],
        source_labels=_selector_labels(application),
        destinations=[ConnectionTarget(pod.name, pod.ip, store.entry.port, protocol) for pod in members],
        destination_labels=_selector_labels(store),
        connection_kills=[ConnectionKill(store.place(pod), disconnect_command(pods)) for pod in members],
        seconds=seconds,
    )
    return incident.inject(fault, incident.budget("takeover"))  # this fault does not excuse an application restart


def _selector_labels(workload: Workload) -> dict[str, str]:
    """Return the workload's `matchLabels`, for a NetworkPolicy. Raise Unknown if it uses `matchExpressions`."""
    system, entry = workload.system, workload.entry
    selector = system.cluster.get(f"{entry.kind.lower()}s", entry.name, system.namespace)["spec"]["selector"]
    if selector.get("matchExpressions"):
        raise Unknown(f"holdfast cannot isolate {entry.name} with a NetworkPolicy: its selector uses matchExpressions")
    return dict(selector["matchLabels"])
