"""Builds network faults and full disks for any pods of the profile.

`cut_off`, `packet_loss`, `packet_delay` and `full_volume` each return a `FaultFactory`, because a step knows the fault
before the target pods are chosen. The platform carries the faults out. A "witness" is an address that it
tries to reach, to verify that a network partition is in effect.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from enum import StrEnum
from typing import cast

from holdfast.base.english import the
from holdfast.base.errors import Skipped, Unknown
from holdfast.facts.caveats import attach_caveat
from holdfast.faults.base import Fault
from holdfast.faults.guards import MAX_FAULT_DURATION_S
from holdfast.faults.node_agent.effects import (
    VolumesFilled,
    Witness,
    bidirectional_rules,
)
from holdfast.faults.node_agent.fault import JobSettings, why_no_agent
from holdfast.faults.node_agent.program.network import API, DNS
from holdfast.faults.volumes import VolumeFull
from holdfast.kube import Json
from holdfast.kube.workloads import claims_of, is_ready
from holdfast.platforms.faults import Endpoint, NetworkFaults, PacketDrop
from holdfast.profiles.external import External
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import InstallationView, Pod, Workload, WorkloadReader, read_pod
from holdfast.scenario.world import World

FaultFactory = Callable[[Workload, Sequence[Pod]], Fault]  # builds the fault for these pods of this workload
# Chooses the pods, and injects the fault under the scenario's traffic.
type NetworkFaultInjector = Callable[[World, FaultFactory], None]

CUT_OFF = "is cut off from the "  # followed by a `CutFrom`, or by the name of a workload or store
_DNS_PORT = 53
_MAX_WITNESSES = 3
_DNS_LOOKUPS = 4  # each lookup may return a different subset of a name's addresses
_MAX_LISTED_PODS = 5
_MAX_DELAY_S = 5.0  # proving a longer delay would keep the agent from ending it in time


class CutFrom(StrEnum):
    """What pods are cut off from, unless the step names a workload or store. The values are the features' words."""

    OTHERS = "others"  # the other pods of their own workload
    NETWORK = "network"
    DNS = "DNS"


def cut_off_phrases(parts: Collection[str]) -> list[str]:
    """Return the valid step phrases for a network partition, such as "is cut off from the network".

    `parts` are the names of the profile's workloads and stores. Each adds one phrase.
    """
    return [f"{CUT_OFF}{peer}" for peer in dict.fromkeys((*CutFrom, *parts))]


def cut_off(whom: CutFrom | str, seconds: float) -> FaultFactory:
    """Return a factory for the fault that cuts pods off from their peers, the network, DNS, or a named workload.

    The factory raises Unknown if the profile has no workload or store with that name.
    """
    peer = CutFrom(whom) if whom in list(CutFrom) else whom

    def make(workload: Workload, pods: Sequence[Pod]) -> Fault:
        system = workload.system
        if peer is CutFrom.NETWORK:
            return isolation_fault(system, pods, seconds)
        rules, witnesses = _plan_cut(workload, pods, peer)
        drop = PacketDrop(f"cut off from the {peer}", rules, witnesses, isolating=peer is CutFrom.OTHERS)
        return network_of(system).drop(system.profile, _pod_names(pods), seconds, system.run, drop)

    return make


def isolation_fault(
    system: InstallationView, pods: Sequence[Pod], seconds: float, spared: Collection[str] = ()
) -> Fault:
    """Build the fault that cuts pods off from all but the `spared` addresses, even from the kubelet's probes."""
    rules = [*bidirectional_rules(0, addresses=sorted(spared)), *bidirectional_rules(1)]
    drop = PacketDrop(f"cut off from the {CutFrom.NETWORK}", rules, probed=False, isolating=True)
    names = [pod.name_from(system.namespace) for pod in pods]
    return network_of(system).drop(system.profile, names, seconds, system.run, drop)


def packet_loss(percent: float, seconds: float) -> FaultFactory:
    """Return a factory for the fault that drops a percentage of the pods' incoming packets."""
    if reason := why_out_of_range(percent=percent):
        raise Unknown(reason)

    def make(workload: Workload, pods: Sequence[Pod]) -> Fault:
        system = workload.system
        # Only incoming packets, because a sender notices at once when its own host drops a packet.
        drop = PacketDrop(f"{percent:g} % lost", [{"way": "in", "share": percent / 100}])
        return network_of(system).drop(system.profile, _pod_names(pods), seconds, system.run, drop)

    return make


def packet_delay(late: float, seconds: float) -> FaultFactory:
    """Return a factory for the fault that delays the pods' outgoing packets by `late` seconds each."""
    if reason := why_out_of_range(late=late):
        raise Unknown(reason)

    def make(workload: Workload, pods: Sequence[Pod]) -> Fault:
        system = workload.system
        return network_of(system).delay(system.profile, _pod_names(pods), seconds, system.run, late)

    return make


def full_volume(seconds: float) -> FaultFactory:
    """Return a factory for the fault that fills the first pod's volume.

    It uses the node agent if that is allowed, or else a shell in the container.
    """

    def make(workload: Workload, pods: Sequence[Pod]) -> Fault:
        system = workload.system
        if not system.platform.is_kubernetes:  # a volume of Docker has no size of its own
            raise Skipped(system.platform.why_not_kubernetes)
        target = workload.place(pods[0])
        folder = _volume_path(workload, pods[0])
        if why_no_agent(system.profile):
            return VolumeFull(target, folder, seconds)
        return VolumesFilled(job_settings(system), system.namespace, [target.pod], seconds, target.container, folder)

    return make


def why_out_of_range(percent: float = 100.0, late: float = 0.0, seconds: float = 0.0) -> str:
    """Return an error message if a fault's packet loss is 0 %, or its delay or duration is too long.

    `late` is the delay of each packet, in seconds. The result is an empty string if none of this applies.
    """
    if not percent:
        return "a packet loss of 0 % has no effect: use a higher percentage"
    if late > _MAX_DELAY_S:
        return (
            f'packets can be delayed by at most {_MAX_DELAY_S:g} seconds: for more, use "is cut off from the network"'
        )
    if seconds > MAX_FAULT_DURATION_S:
        return f"a fault can last at most {MAX_FAULT_DURATION_S / 60:g} minutes"
    return ""


def network_of(system: InstallationView) -> NetworkFaults:
    """Return the platform's builder of network faults. Raise Skipped if this profile can have none."""
    network = system.platform.faults.network
    if reason := network.why_unavailable(system.profile):
        raise Skipped(reason)
    return network


def job_settings(system: InstallationView) -> JobSettings:
    """Return the settings for the node agent's Jobs. Raise Skipped if the agent may not run."""
    if not system.platform.is_kubernetes:
        raise Skipped(system.platform.why_not_kubernetes)
    if reason := why_no_agent(system.profile):
        raise Skipped(reason)
    return JobSettings(system.run, system.profile.observer)


def _volume_path(workload: Workload, pod: Pod) -> str:
    """Return the volume's path from the profile, or else where the container mounts its only claim."""
    if workload.entry.volume:
        return workload.entry.volume.path
    body = workload.system.cluster.get("pods", pod.name, workload.system.namespace)
    mounts: list[Json] = []
    for container in body["spec"]["containers"]:
        if container["name"] == workload.entry.container:
            mounts += [mount for mount in container.get("volumeMounts", []) if mount["name"] in claims_of(body)]
    if len({mount["name"] for mount in mounts}) != 1:
        raise Unknown(f"holdfast cannot determine the data volume of {the(workload.name)}: set `volume` in the profile")
    return str(mounts[0]["mountPath"])


# The pods on a node


def pods_on(parts: WorkloadReader, names: Collection[str], nodes: Collection[str]) -> list[Pod]:
    """Return the running pods of these workloads on these nodes, sorted by name."""
    pods_by_name = {}  # two workloads can share a pod, as a Sentinel and its server may
    for name in names:
        for body in parts.pod_objects(name):
            if body["status"].get("phase") != "Running":
                continue
            pod = read_pod(body)
            if pod.node in nodes and not pod.leaving:
                pods_by_name[pod.name, pod.namespace] = pod
    return [pods_by_name[name] for name in sorted(pods_by_name)]


def system_pods_on(world: World, nodes: Collection[str]) -> list[Pod]:
    """Return the running pods of the whole profile on these nodes, whichever entry the scenario is about."""
    profile = world.suite.profile
    return pods_on(WorkloadReader(world.installation.cluster, profile), profile.entries, nodes)


def report_spared_pods(system: Installation, nodes: Collection[str], hit: Sequence[Pod]) -> None:
    """Note in the report which ready pods on these nodes the fault left alone, that is, those not in `hit`.

    One of them may be a proxy whose loss in a real node failure would cause an outage.
    """
    ready_names = set()
    for pod in system.cluster.list("pods", system.namespace):
        if pod["spec"].get("nodeName") in nodes and is_ready(pod):
            ready_names.add(pod["metadata"]["name"])
    spared = sorted(ready_names.difference(pod.name_from(system.namespace) for pod in hit))
    if not spared:
        return
    listed = ", ".join(spared[:_MAX_LISTED_PODS])
    if len(spared) > _MAX_LISTED_PODS:
        listed += f" and {len(spared) - _MAX_LISTED_PODS} more"
    attach_caveat(f"The fault spared pods on {', '.join(sorted(nodes))} that the profile does not name: {listed}.")


def observers_on(system: InstallationView, nodes: Collection[str]) -> list[str]:
    """Return the addresses of the observers on these nodes."""
    return system.platform.faults.network.observer_addresses(nodes)


# The addresses behind "is cut off from the ...".
# `bidirectional_rules(1)` drops the packets that match, and `bidirectional_rules(0)` lets them through.


def _plan_cut(workload: Workload, pods: Sequence[Pod], peer: CutFrom | str) -> tuple[list[Json], list[Witness]]:
    """Return the packet rules that cut these pods off from a peer, and the addresses to probe to verify the cut."""
    system = workload.system
    if peer is CutFrom.DNS:
        # Only responses, because a query that is dropped on its way out fails at once.
        return [{"way": "in", "share": 1, "other_ports": [_DNS_PORT]}], [DNS]

    if external_store := system.profile.external_stores.get(peer):
        assert external_store.external
        endpoints = _external_endpoints(system, external_store.external)
        rules: list[Json] = []
        for address, port in endpoints:
            rules.extend(bidirectional_rules(1, addresses=[address], other_ports=[port]))
        return rules, [*endpoints[:_MAX_WITNESSES]]

    if peer is CutFrom.OTHERS and workload.name in system.profile.stores:
        return _drop_all_but_clients(workload, pods), [*_verification_addresses(workload, excluded=pods), API]

    peer_workload = workload if peer is CutFrom.OTHERS else cast(Installation, system).the(Workload, peer)
    addresses = _workload_addresses(peer_workload, excluded=pods)
    return bidirectional_rules(1, addresses=addresses), _verification_addresses(peer_workload, excluded=pods)


def _drop_all_but_clients(store: Workload, pods: Sequence[Pod]) -> list[Json]:
    """Return packet rules that drop everything except the traffic of a store's clients and DNS.

    Blocking only known peers would miss a failover manager that is not in the profile.
    """
    system = store.system
    store_entries = _with_companions(store)
    client_entries = [name for name in system.profile.entries if name not in store_entries]
    store_addresses = _pod_addresses(system, store_entries)
    spared = _pod_addresses(system, client_entries) - store_addresses
    spared.update(observers_on(system, {pod.node for pod in pods}))
    return [
        *bidirectional_rules(0, addresses=sorted(spared)),
        *bidirectional_rules(0, other_ports=[_DNS_PORT]),
        *bidirectional_rules(1),
    ]


def _workload_addresses(workload: Workload, excluded: Sequence[Pod]) -> list[str]:
    """Return the IP addresses to block to make a workload unreachable, except for those of the `excluded` pods."""
    system, entries = workload.system, _with_companions(workload)
    own = _pod_addresses(system, entries)
    services = system.platform.faults.network.service_addresses(system.profile, workload.name, own)
    kept = _pod_addresses(system, entries, {pod.name_from(system.namespace) for pod in excluded})
    return sorted((own | services) - kept)


def _external_endpoints(system: InstallationView, store: External) -> list[Endpoint]:
    """Resolve a store outside the cluster to (IP address, port) pairs. Raise Unknown if its name does not resolve.

    If a Service without a selector points to the store, include both its cluster IP and its backends. The port matters
    because other services may share an address.
    """
    resolved: set[Endpoint] = set()
    for _ in range(_DNS_LOOKUPS):
        resolved.update((address, store.port) for address in system.observer.ask_dns(store.host))
    if not resolved:
        raise Unknown(f"the name {store.host} does not resolve for the observer, so nothing can be cut off from it")

    aliases = system.platform.faults.network.aliases(system.profile, resolved)
    return [*sorted(resolved), *sorted(aliases - resolved)]


def _verification_addresses(workload: Workload, excluded: Sequence[Pod]) -> list[Witness]:
    """Return addresses of the workload's other ready pods, to verify a partition. Raise Unknown if there are none."""
    excluded_names = [pod.name_from(workload.system.namespace) for pod in excluded]
    others = [pod for pod in workload.ready_pods() if pod.name not in excluded_names]
    if not others:
        raise Unknown(
            f"{the(workload.name)} has no other ready pod from which {', '.join(excluded_names)} could be cut off"
        )
    port = workload.entry.port or 1  # a closed port will do, because a refused connection is a response too
    return [(pod.ip, port) for pod in others[:_MAX_WITNESSES]]


def _with_companions(workload: Workload) -> list[str]:
    """Return the workload's name. For a store, add the names of its supporting workloads, such as Redis Sentinel."""
    store = workload.system.profile.stores.get(workload.name)
    companions = store.companions(workload.name) if store else ()
    return [workload.name, *companions]


def _pod_addresses(system: InstallationView, entries: Iterable[str], only: Collection[str] | None = None) -> set[str]:
    """Return all IP addresses of the pods of these workloads, or of those among them whose names are in `only`."""
    addresses: set[str] = set()
    for name in entries:
        for pod_name, own in system.platform.faults.network.addresses(system.profile, name).items():
            if only is None or pod_name in only:
                addresses.update(own)
    return addresses


def _pod_names(pods: Sequence[Pod]) -> list[str]:
    return [pod.name for pod in pods]
