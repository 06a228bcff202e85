"""Checks Services: that their endpoints are the ready pods they should be, and that those listen."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import plainly
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.kube import Cluster, Json
from holdfast.kube.lookups import find
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile
from holdfast.profiles.stores import Server
from holdfast.scenario.platform.workloads import Parts, Pod


@dataclass(frozen=True, slots=True)
class Arrival:
    """One endpoint of one port of a Service."""

    service: str
    port: int  # that is called
    ip: str
    target: int  # the pod's port


@dataclass(frozen=True, slots=True)
class Address:
    """One Service beside the pods that should be its endpoints."""

    name: str
    exists: bool
    ports: frozenset[int]
    agreed_ports: frozenset[int]
    leads_to: frozenset[str]
    should_lead_to: frozenset[str]
    part: str = ""  # the profile's name for its workload
    arrivals: Sequence[Arrival] = ()  # of its agreed ports
    strangers: Mapping[str, str] = field(default_factory=dict)  # address -> pod that does not belong to that workload
    owner: str = ""  # the workload that the pods belong to, such as "Deployment orders"

    def complaints(self) -> list[str]:
        """Empty when its endpoints are all ready pods of its workload and no others."""
        if not self.exists:
            return [f"the address {self.name} does not exist"]
        found = []
        if not self.agreed_ports <= self.ports:
            found.append(f"{self.name} lacks the ports {plainly(sorted(self.agreed_ports - self.ports))}")
        if not self.leads_to:
            found.append(f"{self.name} leads nowhere")
        elif lost := self.agreed_ports & self.ports - {one.port for one in self.arrivals}:
            found.append(f"{self.name} leads from {plainly(sorted(lost))} to a port that no pod has")
        found += self.intrusions()
        if dead := self.leads_to - self.should_lead_to - self.strangers.keys():
            found.append(f"{self.name} leads to {', '.join(sorted(dead))}, where no ready part of it is")
        if left_out := self.should_lead_to - self.leads_to:
            found.append(f"{self.name} does not lead to the ready {', '.join(sorted(left_out))}")
        return found

    def intrusions(self) -> list[str]:
        """Foreign pods that get a share of its traffic because they carry its labels, such as those of a Job."""
        return [
            f"the Service {self.name} also leads to pod {pod}, which does not belong to the {self.owner}"
            for pod in self.strangers.values()
        ]

    def __str__(self) -> str:
        return f"{self.name} -> {', '.join(sorted(self.leads_to)) or 'nowhere'}"


@dataclass(frozen=True, slots=True)
class _Agreed:
    service: str
    ports: frozenset[int]
    part: str
    labels: Mapping[str, str]  # of the pods behind it, where that depends on their role


class Addresses:
    """Reads the Services of the profile with their endpoints."""

    def __init__(self, cluster: Cluster, profile: Profile, parts: Parts) -> None:
        self._cluster, self._profile, self._parts = cluster, profile, parts
        self._namespace = profile.cluster.namespace

    def read(self) -> list[Address]:
        return [self._read(agreed) for agreed in self._agreed()]

    def arrivals(self, service: str) -> list[Arrival]:
        """The endpoints of each port of a Service. Raises NotFound."""
        return _arrivals(self._cluster.get("services", service, self._namespace), self._slices(service))

    def pods_behind(self, service: str) -> set[str]:
        return set(_behind(self._slices(service)).values()) - {""}

    def in_front_of(self, part: str) -> list[str]:
        """The Services of a workload: those of the profile, else all that select one of its pods."""
        if named := self._profile.entry(part).services:
            return list(named)
        labels = [pod.labels.items() for pod in self._parts.pods(part)]
        selectors = {
            body["metadata"]["name"]: (body["spec"].get("selector") or {}).items()
            for body in self._cluster.list("services", self._namespace)
        }
        return [name for name, wanted in selectors.items() if wanted and any(wanted <= one for one in labels)]

    def _agreed(self) -> list[_Agreed]:
        return [
            _Agreed(service, ports, name, entry.labels_behind(service) if isinstance(entry, Server) else {})
            for name, entry in self._profile.entries.items()
            for service, ports in entry.services.items()
        ]

    def _read(self, agreed: _Agreed) -> Address:
        part, pods = self._profile.entry(agreed.part), self._parts.pods(agreed.part)
        ready = [pod for pod in pods if pod.ready and not pod.leaving]
        should = frozenset(pod.ip for pod in ready if agreed.labels.items() <= pod.labels.items())
        if not (service := find(self._cluster, "services", agreed.service, self._namespace)):
            return Address(agreed.service, False, frozenset(), agreed.ports, frozenset(), should)
        ports = frozenset(int(port["port"]) for port in service["spec"].get("ports", []))
        slices = self._slices(agreed.service)
        behind = _behind(slices)
        arrivals = [one for one in _arrivals(service, slices) if one.port in agreed.ports]
        if isinstance(part, Server) and part.way_in == agreed.service and is_proxy(service, behind, pods):
            proxies = frozenset(behind)  # whether they lead to the primary is for a client to find out
            return Address(agreed.service, True, ports, agreed.ports, proxies, proxies, agreed.part, arrivals)
        by_role = any(key in pod.labels for key in agreed.labels for pod in pods)
        if not by_role and (isinstance(part, Server) or part.owner or part.names[1:]):
            should = _chosen(service, behind, ready)
        # A Service with none of its own pods is not shared with foreign ones: it is wrong altogether.
        shared = behind.keys() & should
        own = {pod.name for pod in pods}
        strangers = {ip: pod for ip, pod in behind.items() if shared and pod and pod not in own}
        owner, leads_to = f"{part.kind} {' + '.join(part.names)}", frozenset(behind)
        return Address(
            agreed.service, True, ports, agreed.ports, leads_to, should, agreed.part, arrivals, strangers, owner
        )

    def _slices(self, service: str) -> list[Json]:
        """Of one address family: a dual-stack Service has each pod twice."""
        found = self._cluster.list("endpointslices", self._namespace, f"kubernetes.io/service-name={service}")
        if len({body.get("addressType") for body in found}) < 2:
            return found
        first = next((pod.ip for word in self._profile.entries for pod in self._parts.pods(word) if pod.ip), "")
        return [body for body in found if body["addressType"] == ("IPv6" if ":" in first else "IPv4")]


def is_proxy(service: Json, behind: Mapping[str, str], members: Sequence[Pod]) -> bool:
    """Whether a Service leads somewhere, and to none of these pods. `behind`: address -> pod, if it names one."""
    own = {word for pod in members for word in (pod.ip, pod.name) if word}
    elsewhere = bool(behind) and own.isdisjoint((*behind, *behind.values()))
    return elsewhere and (bool(service["spec"].get("selector")) or not any(behind.values()))


def _chosen(service: Json, behind: Mapping[str, str], ready: Sequence[Pod]) -> frozenset[str]:
    """A controller may give a Service only the pods of one role or version; all are meant if it has none of them."""
    selector = (service["spec"].get("selector") or {}).items()
    some = [pod for pod in ready if (selector <= pod.labels.items() if selector else pod.ip in behind)]
    return frozenset(pod.ip for pod in some or ready)


def _behind(slices: Iterable[Json]) -> dict[str, str]:
    """Address -> pod, of every ready endpoint; the pod is empty where there is no targetRef."""
    entries = [entry for body in slices for entry in body.get("endpoints") or [] if _serves(entry)]
    return {ip: entry.get("targetRef", {}).get("name", "") for entry in entries for ip in entry["addresses"]}


def _arrivals(service: Json, slices: Sequence[Json]) -> list[Arrival]:
    return [
        Arrival(service["metadata"]["name"], port, ip, target)
        for body in slices
        for port, target in _targets(service["spec"], body).items()
        for ip in _behind([body])
    ]


def _targets(spec: Json, body: Json) -> dict[int, int]:
    """Service port -> target port in one EndpointSlice; without those that no pod has."""
    called = {one.get("name") or "": int(one["port"]) for one in spec.get("ports") or []}
    if spec.get("clusterIP") == "None":  # headless: the name resolves to the pods, and the port stays the same
        return {port: port for port in called.values()}
    targets = {one.get("name") or "": one.get("port") for one in body.get("ports") or []}
    return {port: int(targets[name]) for name, port in called.items() if targets.get(name)}


def _serves(entry: Json) -> bool:
    return entry.get("conditions", {}).get("ready") is not False  # absent means ready


def lead_to_living_parts() -> ComplaintMatcher[Sequence[Address]]:
    def complaints(addresses: Sequence[Address]) -> list[str]:
        if not addresses:
            return ["no address was looked at"]
        return [text for address in addresses for text in address.complaints()]

    return without_complaints("every address leads to exactly the ready parts behind it", complaints)


def unheard(observer: Observer, arrivals: Iterable[Arrival]) -> list[str]:
    """The Services whose target port has no listener."""
    called = list(arrivals)
    refused = observer.refusing({(one.ip, one.target) for one in called})
    found: dict[str, set[str]] = {}
    for one in called:
        if (one.ip, one.target) in refused:
            found.setdefault(f"{one.service} leads to port {one.target}, where no process listens", set()).add(one.ip)
    return [f"{words}: {', '.join(sorted(ips))}" for words, ips in found.items()]
