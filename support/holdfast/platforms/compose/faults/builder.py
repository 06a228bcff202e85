"""Chooses the Compose fault for each thing that can happen to an instance."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence, Set
from dataclasses import dataclass, replace
from itertools import product
from typing import cast

from holdfast.base.english import the
from holdfast.base.errors import Unknown
from holdfast.faults.base import Fault
from holdfast.faults.calls import ProxyFault
from holdfast.faults.node_agent.dependency import Destination
from holdfast.faults.node_agent.effects import bidirectional_rules
from holdfast.faults.node_agent.program.network import DNS
from holdfast.kube import Json
from holdfast.observer.load import LoadPlan
from holdfast.platforms.compose.faults import healing
from holdfast.platforms.compose.faults.attached import OBSERVER_ROLE, own_filter
from holdfast.platforms.compose.faults.base import ContainerFault
from holdfast.platforms.compose.faults.disturbances import (
    CallsDisturbed,
    ContainersCutOff,
    ContainersDelayed,
    ContainersHung,
)
from holdfast.platforms.compose.faults.lifecycle import ContainersCrashed, ContainersRestarted, ContainersStopped
from holdfast.platforms.compose.faults.load import ContainerLoad, build_vegeta
from holdfast.platforms.compose.faults.proxy import ContainerProxyFault
from holdfast.platforms.compose.project import Container, Project
from holdfast.platforms.faults import Endpoint, FaultTarget, PacketDrop, PodLoss
from holdfast.platforms.instances import Pod
from holdfast.profiles import Profile
from holdfast.profiles.addresses import parse_address

_DOCKER_DNS = ("127.0.0.11", 53)
_CLOSED_PORT = 1  # a refused connection is a response too
_MAX_WITNESSES = 3


@dataclass(frozen=True, slots=True)
class ComposeFaults:
    """The `FaultBuilder` of a Compose project."""

    project: Project

    def lose(self, target: FaultTarget, loss: PodLoss) -> Fault:
        return self.lose_all([target], loss)

    def lose_all(self, targets: Sequence[FaultTarget], loss: PodLoss) -> Fault:
        """Restart the containers, or crash them. A kill is a crash too, because nothing replaces a container."""
        names = list(dict.fromkeys(name for target in targets for name in _names(target)))
        if loss is PodLoss.SHUTDOWN:
            return _as_fault(ContainersRestarted(self.project.name, names, 0.0))
        risks = []
        for target in targets:
            for container in containers_of(self.project, target.profile, target.name):
                if container.name in names:
                    risks += [finding.of(target.name) for finding in healing.detect_no_restart(container)]
        return _as_fault(ContainersCrashed(self.project.name, names, 0.0, risks))

    def freeze(self, target: FaultTarget, seconds: float, run: str) -> Fault:
        del run
        return _as_fault(ContainersHung(self.project.name, _names(target), seconds))

    def stop(self, target: FaultTarget, seconds: float, left: int) -> Fault:
        del left
        return self.hold_down(target, seconds)

    def stop_one(self, target: FaultTarget, seconds: float) -> tuple[Fault, Pod]:
        if not target.pods:
            raise Unknown(f"{the(target.name)} has no ready container to stop")
        return self.hold_down(replace(target, pods=target.pods[:1]), seconds), target.pods[0]

    def hold_down(self, target: FaultTarget, seconds: float) -> Fault:
        return _as_fault(ContainersStopped(self.project.name, _names(target), seconds))

    def generate_load(self, profile: Profile, plan: LoadPlan, run: str) -> tuple[Fault, ContainerLoad]:
        del profile, run
        load = ContainerLoad(self.project.name, [], float(plan.seconds), plan, build_vegeta(self.project))
        return _as_fault(load), load

    @property
    def network(self) -> ProjectNetwork:
        return ProjectNetwork(self.project)

    @property
    def proxy_fault(self) -> type[ProxyFault]:
        return ContainerProxyFault

    def log_fault(self, fault: Fault, run: str) -> None:
        """Do nothing: no later run reads a container's earlier restarts."""


@dataclass(frozen=True, slots=True)
class ProjectNetwork:
    """The `NetworkFaults` of a Compose project."""

    project: Project

    def why_unavailable(self, profile: Profile) -> str:
        del profile
        return ""

    def addresses(self, profile: Profile, name: str) -> Mapping[str, Set[str]]:
        containers = containers_of(self.project, profile, name)
        return {each.name: set(_addresses(self.project.network_owner(each).networks)) for each in containers}

    def service_addresses(self, profile: Profile, name: str, own: Set[str]) -> Set[str]:
        """Return the addresses of the services that the profile names as a store's endpoints, such as a pooler."""
        del own
        services: set[str] = set()
        for endpoint in getattr(profile.entry(name), "write_endpoints", ()):
            services.update(host.name for host in endpoint.hosts)
        addresses: set[str] = set()
        for container in self.project.containers():
            if container.service in services:
                addresses.update(_addresses(container.networks))
        return addresses

    def aliases(self, profile: Profile, external: Set[Endpoint]) -> Set[Endpoint]:
        del profile, external
        return set()

    def observer_addresses(self, nodes: Collection[str]) -> list[str]:
        del nodes
        addresses: list[str] = []
        for networks in self._observer_networks():
            addresses += _addresses(networks)
        return addresses

    def destination(self, profile: Profile, name: str) -> Destination:
        if name not in profile.workloads:
            address = parse_address(name)
            return Destination(name, (), address.host, address.port)
        entry = profile.entry(name)
        endpoints: set[Endpoint] = set()
        for container in containers_of(self.project, profile, name):
            exposed = container.details["Config"].get("ExposedPorts") or ()
            ports = {entry.port, entry.grpc, *(int(port.partition("/")[0]) for port in exposed)} - {0}
            endpoints.update(product(_addresses(self.project.network_owner(container).networks), ports))
        if not endpoints:
            raise Unknown(f"{the(name)} has no running container with a known port: start it, or set its `port`")
        return Destination(name, sorted(endpoints))

    def drop(self, profile: Profile, pods: Sequence[str], seconds: float, run: str, drop: PacketDrop) -> Fault:
        del run
        rules = [*drop.rules, *self._rules_for_published_ports(profile, pods, drop.rules)]
        if list(drop.witnesses) == [DNS]:
            rules, witnesses = [{**rule, "loopback": True} for rule in rules], [_DOCKER_DNS]
        else:  # the cluster's DNS and API server stand for whatever is outside the targets
            witnesses = [witness for witness in drop.witnesses if isinstance(witness, tuple)] or self._neighbours(pods)
        fault = ContainersCutOff(self.project.name, pods, seconds, drop.description, rules, witnesses, drop.isolating)
        return _as_fault(fault)

    def delay(self, profile: Profile, pods: Sequence[str], seconds: float, run: str, delay_s: float) -> Fault:
        del profile, run
        return _as_fault(ContainersDelayed(self.project.name, pods, seconds, delay_s, self._neighbours(pods)))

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
        del profile, run
        return _as_fault(CallsDisturbed(self.project.name, pods, seconds, destination, delay_s, cuts_one))

    def _rules_for_published_ports(self, profile: Profile, names: Sequence[str], rules: Sequence[Json]) -> list[Json]:
        """Return the rules that extend a cut from some containers' addresses to the route through Docker's host."""
        blocked: set[str] = set()
        for rule in rules:
            if rule["share"] == 1:
                blocked.update(rule.get("addresses", ()))
        containers = self.project.containers()
        peers = [each for each in containers if blocked.intersection(_addresses(each.networks))]
        store_services: set[str] = set()
        for store in profile.stores.values():
            store_services.update(store.names)

        further_rules: list[Json] = []
        if any(peer.service not in store_services for peer in peers):
            for store_container in containers:
                if store_container.name in names and store_container.service in store_services:
                    further_rules += _drop_calls_from_host(store_container)
        host_ports: set[int] = set()
        for peer in peers:
            host_ports.update(*peer.published_ports.values())
        if host_ports:
            # Docker does not list its host's addresses. So any address counts that is not one of the project's own.
            spared = self.observer_addresses(())
            for container in containers:
                spared += _addresses(container.networks)
            further_rules += bidirectional_rules(0, addresses=spared)
            further_rules += bidirectional_rules(1, other_ports=sorted(host_ports))
        return further_rules

    def _neighbours(self, names: Sequence[str]) -> list[Endpoint]:
        """Return endpoints of the observer and of the project's other containers, on the networks of these ones."""
        own_networks: set[str] = set()
        others = self._observer_networks()
        for container in self.project.containers():
            if container.name in names:
                own_networks.update(container.networks)
            else:
                others.append(container.networks)
        endpoints = []
        for networks in others:
            shared = {name: endpoint for name, endpoint in networks.items() if name in own_networks}
            endpoints += [(address, _CLOSED_PORT) for address in _addresses(shared)[:1]]
        return endpoints[:_MAX_WITNESSES]

    def _observer_networks(self) -> list[Mapping[str, Mapping[str, object]]]:
        observers = self.project.docker.get("containers/json", filters=own_filter(self.project, OBSERVER_ROLE))
        return [observer["NetworkSettings"]["Networks"] for observer in observers]


def containers_of(project: Project, profile: Profile, name: str) -> list[Container]:
    """Return the containers of one entry of the profile."""
    containers: list[Container] = []
    for service in profile.entry(name).names:
        containers += project.containers(service)
    return containers


def _drop_calls_from_host(container: Container) -> list[Json]:
    """Return the rules that drop what other containers send to its published ports: that comes from a gateway."""
    if not container.published_ports:
        return []
    gateways = _addresses(container.networks, ("Gateway", "IPv6Gateway"))
    return bidirectional_rules(1, addresses=gateways, own_ports=sorted(container.published_ports))


def _addresses(
    networks: Mapping[str, Mapping[str, object]], keys: Sequence[str] = ("IPAddress", "GlobalIPv6Address")
) -> list[str]:
    """Return a container's IPv4 and IPv6 addresses on these networks."""
    addresses: list[str] = []
    for endpoint in networks.values():
        addresses += [str(endpoint[key]) for key in keys if endpoint.get(key)]
    return addresses


def _names(target: FaultTarget) -> list[str]:
    return [pod.name for pod in target.pods]


def _as_fault(fault: ContainerFault) -> Fault:
    """`Fault` names the Kubernetes client in its signatures, where this platform's runner passes an `Owner`."""
    return cast(Fault, fault)
