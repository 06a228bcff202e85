"""The addresses of pods and Services, and the network faults that the node agent injects."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence, Set
from dataclasses import dataclass

from holdfast.faults.base import Fault
from holdfast.faults.node_agent.dependency import DependencyDisturbed, Destination
from holdfast.faults.node_agent.effects import PacketsDelayed, PodsCutOff, addresses_of
from holdfast.faults.node_agent.fault import JobSettings, why_no_agent
from holdfast.kube import Cluster, Json
from holdfast.observer.install import NAMESPACE
from holdfast.platforms.faults import Endpoint, PacketDrop
from holdfast.platforms.kubernetes.destinations import destination_of
from holdfast.platforms.kubernetes.workloads import WorkloadReader
from holdfast.profiles import Profile
from holdfast.profiles.workload import WorkloadSection


@dataclass(frozen=True, slots=True)
class ClusterNetwork:
    """The `NetworkFaults` of a cluster."""

    cluster: Cluster

    def why_unavailable(self, profile: Profile) -> str:
        return why_no_agent(profile)

    def addresses(self, profile: Profile, name: str) -> Mapping[str, Set[str]]:
        bodies = WorkloadReader(self.cluster, profile).pod_objects(name)
        return {body["metadata"]["name"]: set(addresses_of(body)) for body in bodies}

    def service_addresses(self, profile: Profile, name: str, own: Set[str]) -> Set[str]:
        """Return the addresses of the entry's Services and of their endpoints, including a connection pooler's.

        Both are needed, because some CNIs translate a Service's address inside the pod.
        """
        namespace = profile.namespace_of(name)
        named_services = _services_in_profile(profile.entry(name))
        addresses: set[str] = set()
        services = set(named_services)
        for endpoint_slice in self.cluster.list("endpointslices", namespace):
            service_name = _service_of(endpoint_slice)
            backends = _slice_addresses(endpoint_slice)
            if service_name in named_services:
                addresses.update(backends)
            elif not own.isdisjoint(backends):
                services.add(service_name)
        for service in self.cluster.list("services", namespace):
            if service["metadata"]["name"] in services:
                addresses.update(_cluster_ips(service))
        return addresses

    def aliases(self, profile: Profile, external: Set[Endpoint]) -> Set[Endpoint]:
        """Return the cluster IP and the backends of each Service without a selector that points there."""
        namespace = profile.cluster.namespace
        aliases: set[Endpoint] = set()
        all_slices = self.cluster.list("endpointslices", namespace)
        for service in self.cluster.list("services", namespace):
            slices = [body for body in all_slices if _service_of(body) == service["metadata"]["name"]]
            for port in service["spec"].get("ports") or []:
                endpoints = {(address, port["port"]) for address in _cluster_ips(service)}
                for endpoint_slice in slices:
                    endpoints.update(_slice_endpoints(endpoint_slice, port.get("name", "")))
                if endpoints & external:
                    aliases.update(endpoints)
        return aliases

    def observer_addresses(self, nodes: Collection[str]) -> list[str]:
        addresses: list[str] = []
        for pod in self.cluster.list("pods", NAMESPACE, "holdfast.dev/role=observer"):
            if pod["spec"].get("nodeName") in nodes:
                addresses.extend(addresses_of(pod))
        return addresses

    def destination(self, profile: Profile, name: str) -> Destination:
        return destination_of(self.cluster, profile, name)

    def drop(self, profile: Profile, pods: Sequence[str], seconds: float, run: str, drop: PacketDrop) -> Fault:
        return PodsCutOff(
            JobSettings(run, profile.observer),
            profile.cluster.namespace,
            pods,
            seconds,
            drop.description,
            drop.rules,
            drop.witnesses,
            probed=drop.probed,
            isolating=drop.isolating,
        )

    def delay(self, profile: Profile, pods: Sequence[str], seconds: float, run: str, delay_s: float) -> Fault:
        return PacketsDelayed(JobSettings(run, profile.observer), profile.cluster.namespace, pods, seconds, delay_s)

    def disturb_calls(
        self,
        profile: Profile,
        pods: Sequence[str],
        seconds: float,
        run: str,
        destination: Destination,
        delay_s: float,
        *,
        cuts_one: bool = False,
    ) -> Fault:
        settings = JobSettings(run, profile.observer)
        return DependencyDisturbed(settings, profile.cluster.namespace, pods, seconds, destination, delay_s, cuts_one)


def _services_in_profile(entry: WorkloadSection) -> set[str]:
    """Return the names of all Services that the profile lists for a workload, including a store's client endpoints."""
    names = {*entry.services, getattr(entry, "client_service", "")}
    names.update(endpoint.name for endpoint in getattr(entry, "write_endpoints", ()))
    return names - {""}


def _cluster_ips(service: Json) -> list[str]:
    """Return a Service's cluster IPs. A headless Service has none."""
    addresses = service["spec"].get("clusterIPs") or [service["spec"].get("clusterIP")]
    return [address for address in addresses if address and address != "None"]


def _service_of(endpoint_slice: Json) -> str:
    """Return the name of the Service that owns an EndpointSlice, or an empty string."""
    labels = endpoint_slice["metadata"].get("labels") or {}
    return str(labels.get("kubernetes.io/service-name", ""))


def _slice_addresses(endpoint_slice: Json) -> list[str]:
    """Return the addresses of all endpoints in an EndpointSlice, ready or not."""
    addresses: list[str] = []
    for endpoint in endpoint_slice.get("endpoints") or []:
        addresses.extend(endpoint["addresses"])
    return addresses


def _slice_endpoints(endpoint_slice: Json, port_name: str) -> list[Endpoint]:
    """Return the IP addresses in an EndpointSlice, each with the number of the named port."""
    if endpoint_slice.get("addressType") == "FQDN":
        return []
    endpoints: list[Endpoint] = []
    for port in endpoint_slice.get("ports") or []:
        if port.get("name", "") == port_name and port.get("port"):
            endpoints.extend((address, port["port"]) for address in _slice_addresses(endpoint_slice))
    return endpoints
