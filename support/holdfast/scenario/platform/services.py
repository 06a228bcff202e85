"""Checks that each Service's endpoints are the ready pods of its workload, and that those pods listen."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from holdfast.base.english import format_value
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.kube import Cluster, Json
from holdfast.kube.endpoints import routed_slices
from holdfast.kube.lookups import find
from holdfast.kube.references import reference_to
from holdfast.observer.observer import Observer
from holdfast.platforms.instances import InstanceReader, Pod
from holdfast.profiles import Profile
from holdfast.profiles.stores import Server


@dataclass(frozen=True, slots=True)
class ServiceEndpoint:
    """One endpoint of one port of a Service."""

    service: str
    port: int  # the Service's port
    ip: str
    target: int  # the pod's port


@dataclass(frozen=True, slots=True)
class ServiceState:
    """The live state of one Service, beside what the profile expects of it."""

    name: str
    exists: bool
    ports: frozenset[int]
    expected_ports: frozenset[int]  # the ports in the profile
    endpoint_ips: frozenset[str]  # the IP addresses of its ready endpoints
    expected_ips: frozenset[str]
    workload: str = ""  # the profile's name for its workload
    endpoints: Sequence[ServiceEndpoint] = ()  # the endpoints of the ports in the profile
    foreign_pods: Mapping[str, str] = field(default_factory=dict)  # the names of foreign pods behind it, by IP address
    owner: str = ""  # the workload that the pods belong to, such as "Deployment orders"

    def complaints(self) -> list[str]:
        """Return what is wrong, or an empty list if the endpoints are exactly the workload's ready pods."""
        if not self.exists:
            return [f"the Service {self.name} does not exist"]
        missing_ports = self.expected_ports - self.ports
        ports_without_target = (self.expected_ports & self.ports) - {endpoint.port for endpoint in self.endpoints}
        stale_ips = self.endpoint_ips - self.expected_ips - self.foreign_pods.keys()
        missing_ips = self.expected_ips - self.endpoint_ips

        problems = []
        if missing_ports:
            missing = format_value(sorted(missing_ports))
            present = format_value(sorted(self.ports)) if self.ports else "none"
            problems.append(f"the Service {self.name} lacks the ports {missing} (it has {present})")
        if not self.endpoint_ips:
            problems.append(f"{self.name} has no ready endpoints")
        elif ports_without_target:
            problems.append(
                f"{self.name} maps {format_value(sorted(ports_without_target))} to a targetPort that no pod has"
            )
        problems += self.describe_foreign_pods()
        if stale_ips:
            problems.append(
                f"{self.name} has endpoints that are not ready pods of its workload: {', '.join(sorted(stale_ips))}"
            )
        if missing_ips:
            problems.append(f"{self.name} does not route to the ready pods at {', '.join(sorted(missing_ips))}")
        return problems

    def describe_foreign_pods(self) -> list[str]:
        """Return a message for each pod that matches the Service's selector but belongs to another workload
        or a Job.
        """
        return [
            f"the Service {self.name} also leads to pod {pod}, which does not belong to the {self.owner}"
            for pod in self.foreign_pods.values()
        ]

    def __str__(self) -> str:
        return f"{self.name} -> {', '.join(sorted(self.endpoint_ips)) or 'no endpoints'}"


class ServiceReader:
    """Reads the Services of the profile with their endpoints."""

    def __init__(self, cluster: Cluster, profile: Profile, parts: InstanceReader) -> None:
        self._cluster = cluster
        self._profile = profile
        self._parts = parts
        self._namespace = profile.cluster.namespace

    def read(self) -> list[ServiceState]:
        """Read the state of every Service in the profile."""
        states = []
        for workload, entry in self._profile.entries.items():
            namespace = self._profile.namespace_of(workload)
            reader = ServiceReader(self._cluster, self._profile.seen_from(namespace), self._parts)
            for service, ports in entry.services.items():
                state = reader._read_service(workload, service, ports)
                states.append(replace(state, name=reference_to(namespace, service, self._namespace)))
        return states

    def endpoints_of(self, service: str) -> list[ServiceEndpoint]:
        """Return the endpoints of each port of a Service. Raise NotFound if it does not exist."""
        body = self._cluster.get("services", service, self._namespace)
        return _endpoints(body, self._slices(service))

    def pods_behind(self, service: str) -> set[str]:
        """Return the names of the pods that are ready endpoints of a Service."""
        backends = _ready_backends(self._slices(service))
        return {pod for pod in backends.values() if pod}

    def services_of(self, part: str) -> list[str]:
        """Return a workload's Services: those in the profile, or else all that select one of its pods."""
        if in_profile := self._profile.entry(part).services:
            return list(in_profile)
        pods = self._parts.pods(part)
        names = []
        for service in self._cluster.list("services", self._profile.namespace_of(part)):
            selector = service["spec"].get("selector")
            if selector and any(_has_labels(pod, selector) for pod in pods):
                names.append(service["metadata"]["name"])
        return names

    def _read_service(self, workload: str, name: str, expected_ports: frozenset[int]) -> ServiceState:
        """Read a Service's ports and endpoints, and work out which pods should be behind it."""
        entry = self._profile.entry(workload)
        pods = self._parts.pods(workload)
        ready_pods = [pod for pod in pods if pod.ready and not pod.leaving]
        # A store's Service may be meant only for the pods in one role.
        role_labels = entry.labels_behind(name) if isinstance(entry, Server) else {}
        expected_ips = frozenset(pod.ip for pod in ready_pods if _has_labels(pod, role_labels))

        service = find(self._cluster, "services", name, self._namespace)
        if not service:
            return ServiceState(
                name,
                exists=False,
                ports=frozenset(),
                expected_ports=expected_ports,
                endpoint_ips=frozenset(),
                expected_ips=expected_ips,
            )

        slices = self._slices(name)
        backends = _ready_backends(slices)
        state = ServiceState(
            name,
            exists=True,
            ports=frozenset(int(port["port"]) for port in service["spec"].get("ports", [])),
            expected_ports=expected_ports,
            endpoint_ips=frozenset(backends),
            expected_ips=expected_ips,
            workload=workload,
            endpoints=[endpoint for endpoint in _endpoints(service, slices) if endpoint.port in expected_ports],
        )
        if isinstance(entry, Server) and entry.client_service == name and is_proxy(service, backends, pods):
            # Only a client can find out whether the proxies lead to the primary.
            return replace(state, expected_ips=state.endpoint_ips)

        pods_have_roles = any(role_labels.keys() & pod.labels.keys() for pod in pods)
        may_select_subset = isinstance(entry, Server) or entry.owner or len(entry.names) > 1
        if may_select_subset and not pods_have_roles:
            expected_ips = _selected_ips(service, backends, ready_pods)

        foreign_pods = {}
        # A Service that has none of its own pods is not shared with foreign ones. It is wrong altogether.
        if backends.keys() & expected_ips:
            pod_names = {pod.name for pod in pods}
            foreign_pods = {ip: pod for ip, pod in backends.items() if pod and pod not in pod_names}
        owner = f"{entry.kind} {' + '.join(entry.names)}"
        return replace(state, expected_ips=expected_ips, foreign_pods=foreign_pods, owner=owner)

    def _slices(self, service: str) -> list[Json]:
        """Return a Service's EndpointSlices of one address family, since a dual-stack Service lists each pod twice."""
        slices = routed_slices(self._cluster, self._namespace, service)
        if len({body.get("addressType") for body in slices}) < 2:
            return slices
        family = self._address_family_of_pods()
        return [body for body in slices if body["addressType"] == family]

    def _address_family_of_pods(self) -> str:
        """Return "IPv4" or "IPv6", going by the platform's first pod that has an address. The default is "IPv4"."""
        for workload in self._profile.entries:
            for pod in self._parts.pods(workload):
                if pod.ip:
                    return "IPv6" if ":" in pod.ip else "IPv4"
        return "IPv4"


class NamedServices:
    """The services of a platform without Service objects: a name resolves to every running instance, ready or not."""

    def __init__(self, profile: Profile, parts: InstanceReader) -> None:
        self._profile = profile
        self._parts = parts

    def read(self) -> list[ServiceState]:
        """Read the state of every service that has a port in the profile."""
        states = []
        for workload, entry in self._profile.entries.items():
            for name, ports in entry.services.items():
                if ports == {0}:
                    continue
                pods = self._instances(name)
                ips, ready_ips = frozenset(pod.ip for pod in pods), frozenset(pod.ip for pod in pods if pod.ready)
                states.append(ServiceState(name, True, ports, ports, ips, ready_ips, workload, self.endpoints_of(name)))
        return states

    def endpoints_of(self, service: str) -> list[ServiceEndpoint]:
        """Return each port of each running instance of a service."""
        ports = {port for entry in self._profile.entries.values() for port in entry.services.get(service, ()) if port}
        return [ServiceEndpoint(service, port, pod.ip, port) for pod in self._instances(service) for port in ports]

    def pods_behind(self, service: str) -> set[str]:
        """Return the names of a service's running instances."""
        return {pod.name for pod in self._instances(service)}

    def services_of(self, part: str) -> list[str]:
        """Return a workload's services."""
        return list(self._profile.entry(part).services)

    def _instances(self, service: str) -> list[Pod]:
        workloads = [name for name, entry in self._profile.entries.items() if service in entry.services]
        pods = self._parts.pods(workloads[0]) if workloads else []
        return [pod for pod in pods if pod.ip and service in pod.other_hosts]


def is_proxy(service: Json, backends: Mapping[str, str], members: Sequence[Pod]) -> bool:
    """Return whether a Service routes to a proxy and not to these pods. `backends` maps its addresses to pod names."""
    if not backends:
        return False
    endpoints = {*backends, *backends.values()} - {""}
    if any(pod.ip in endpoints or pod.name in endpoints for pod in members):
        return False
    has_selector = bool(service["spec"].get("selector"))
    names_pods = any(backends.values())
    return has_selector or not names_pods


def _has_labels(pod: Pod, labels: Mapping[str, str]) -> bool:
    """Return whether the pod has all these labels with these values."""
    return labels.items() <= pod.labels.items()


def _selected_ips(service: Json, backends: Mapping[str, str], ready_pods: Sequence[Pod]) -> frozenset[str]:
    """Return the IP addresses of those `ready_pods` that the Service selects. If it selects none, return them all.

    A subset is normal, because a controller may give a Service only the pods of one role or version.
    """
    if selector := service["spec"].get("selector"):
        selected = [pod for pod in ready_pods if _has_labels(pod, selector)]
    else:
        selected = [pod for pod in ready_pods if pod.ip in backends]
    return frozenset(pod.ip for pod in selected or ready_pods)


def _ready_backends(slices: Iterable[Json]) -> dict[str, str]:
    """Map the address of each ready endpoint to its pod's name, which is empty if it has no targetRef."""
    backends = {}
    for endpoint_slice in slices:
        for endpoint in endpoint_slice.get("endpoints") or []:
            if endpoint.get("conditions", {}).get("ready") is False:  # a missing condition means ready
                continue
            for ip in endpoint["addresses"]:
                backends[ip] = endpoint.get("targetRef", {}).get("name", "")
    return backends


def _endpoints(service: Json, slices: Sequence[Json]) -> list[ServiceEndpoint]:
    """Return an entry for each combination of a Service's port and a ready backend."""
    endpoints = []
    for endpoint_slice in slices:
        for port, target_port in _target_ports(service["spec"], endpoint_slice).items():
            for ip in _ready_backends([endpoint_slice]):
                endpoints.append(ServiceEndpoint(service["metadata"]["name"], port, ip, target_port))
    return endpoints


def _target_ports(service_spec: Json, endpoint_slice: Json) -> dict[int, int]:
    """Map each port of a Service to its target port in one EndpointSlice. Leave out ports that no pod has."""
    service_ports = {port.get("name") or "": int(port["port"]) for port in service_spec.get("ports") or []}
    if service_spec.get("clusterIP") == "None":  # headless: the name resolves to the pods, and the port stays the same
        return {number: number for number in service_ports.values()}
    pod_ports = {port.get("name") or "": port.get("port") for port in endpoint_slice.get("ports") or []}
    return {number: int(pod_ports[name]) for name, number in service_ports.items() if pod_ports.get(name)}


def have_ready_endpoints() -> ComplaintMatcher[Sequence[ServiceState]]:
    """Match if every Service's endpoints are exactly its workload's ready pods. An empty list never matches."""

    def complaints(services: Sequence[ServiceState]) -> list[str]:
        if not services:
            return ["no Service was checked"]
        problems: list[str] = []
        for service in services:
            problems.extend(service.complaints())
        return problems

    return without_complaints("every Service routes to exactly the ready pods of its workload", complaints)


def endpoints_without_listener(observer: Observer, arrivals: Iterable[ServiceEndpoint]) -> list[str]:
    """Describe the Services that have endpoints at which no process listens."""
    endpoints = list(arrivals)
    refused = observer.refusing({(endpoint.ip, endpoint.target) for endpoint in endpoints})
    refusing_ips: dict[tuple[str, int], set[str]] = {}
    for endpoint in endpoints:
        if (endpoint.ip, endpoint.target) in refused:
            refusing_ips.setdefault((endpoint.service, endpoint.target), set()).add(endpoint.ip)
    return [
        f"{service} routes to port {port}, where no process listens: {', '.join(sorted(ips))}"
        for (service, port), ips in refusing_ips.items()
    ]
