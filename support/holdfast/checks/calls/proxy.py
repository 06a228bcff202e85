"""The fault proxy between services: its routes and its access log."""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from holdfast.base.errors import Unknown
from holdfast.faults.calls import ProxyFault
from holdfast.faults.processes import ContainerRef
from holdfast.kube import Json
from holdfast.kube.meshes import containers_without_sidecars
from holdfast.kube.workloads import is_ready
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.platform.installation import Installation

_RECENT_S = 600  # seconds of log that are read: the longest scenario is shorter
# HTTP statuses of a plan as gRPC codes: INTERNAL, UNAVAILABLE, UNAVAILABLE.
_GRPC_CODES = {"arg=500": "arg=13", "arg=502": "arg=14", "arg=503": "arg=14"}
# Marks the log line of a connection that ended before its request. Such a line is not valid JSON.
_BAD_REQUEST_MARKER = '"method":"<BADREQ>"'
_HTTP_ONLY = ("kind=cut", "kind=malformed")


@dataclass(frozen=True, slots=True)
class CallProxy:
    """The running proxy through which services call each other, and which can inject faults into those calls."""

    system: Installation
    place: ContainerRef
    control_port: int
    routes: Mapping[str, str]  # profile entry -> route name
    grpc: Collection[str] = ()  # those of these routes that speak gRPC

    def route(self, service: str) -> str:
        """Return the name of the proxy's route to a service. Raise Unknown if it has none."""
        if service not in self.routes:
            raise Unknown(f"the proxy has no route to the {service}, only to the {' and the '.join(self.routes)}")
        return self.routes[service]

    def build_fault(self, service: str, plan: str, seconds: float) -> ProxyFault:
        """Return a fault that applies `plan`, such as "kind=status,arg=500", to the calls to a service.

        HTTP statuses are translated for a gRPC route. Raise Unknown if the plan has no gRPC equivalent.
        """
        route, (kind, *options) = self.route(service), plan.split(",")
        if route in self.grpc:
            if kind in _HTTP_ONLY:
                raise Unknown(f"the {service} is called over gRPC, where the proxy cannot do this: {plan}")
            plan = ",".join([kind, *(_GRPC_CODES.get(option, option) for option in options)])
        return self.system.platform.faults.proxy_fault(self.place, self.control_port, route, service, plan, seconds)

    def calls(self, service: str, since_s: int = _RECENT_S) -> list[Json]:
        """Return the proxy's log entries for the calls to a service that ended in the last `since_s` seconds."""
        route, place = self.route(service), self.place
        text = self.system.platform.logs(place.namespace, place.pod, place.container, since_s=since_s)
        lines = [
            json.loads(line) for line in text.splitlines() if line.startswith("{") and _BAD_REQUEST_MARKER not in line
        ]
        return [line for line in lines if line["route"] == route]


def _ready_instances(system: Installation, service: str) -> list[ContainerRef]:
    """Return the main container of each ready instance behind a service that is no entry of the profile."""
    if not system.platform.is_kubernetes:
        workloads = {service: WorkloadSection.model_construct(service=service)}
        pods = system.platform.instances(system.profile.model_copy(update={"workloads": workloads})).ready_pods(service)
        return [ContainerRef(system.namespace, pod.name, "") for pod in pods]
    selector = system.cluster.get("services", service, system.namespace)["spec"]["selector"]
    labels = ",".join(f"{name}={value}" for name, value in selector.items())
    return [
        ContainerRef(system.namespace, body["metadata"]["name"], containers_without_sidecars(body["spec"])[0]["name"])
        for body in system.cluster.list("pods", system.namespace, labels)
        if is_ready(body)
    ]


def find_proxy(system: Installation) -> CallProxy:
    """Find the profile's fault proxy. Raise Unknown unless there is one, with exactly one ready pod."""
    section = system.profile.fault_proxy
    if section is None:
        raise Unknown("the profile names no fault proxy")
    ready = _ready_instances(system, section.service)
    if len(ready) != 1:
        raise Unknown(f"{len(ready)} pods of {section.service} are ready, and exactly one is needed")
    (place,) = ready
    route_table = system.platform.exec(
        place.namespace, place.pod, ["printenv", "ROUTES"], container=place.container
    ).stdout
    lines = [line.split() for line in route_table.splitlines() if line.strip()]  # name, protocol, port, target
    ports = {int(port): name for name, _, port, _ in lines}
    routes = {entry: ports[port] for entry, port in section.routes.items() if port in ports}
    return CallProxy(
        system, place, section.control, routes, [name for name, protocol, *_ in lines if protocol == "grpc"]
    )
