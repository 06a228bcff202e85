"""Which networks the observer joins, and by which address and name it reaches a container there."""

from __future__ import annotations

import contextlib
import ipaddress
from collections.abc import Collection, Iterable

from holdfast.base.errors import unsafe_target
from holdfast.platforms.compose.docker import NoSuchObject
from holdfast.platforms.compose.project import PROJECT_LABEL, Container, Project

HOST, DEFAULT_BRIDGE = "host", "bridge"


def usable_networks(project: Project, container: Container) -> list[str]:
    """Return the networks on which to reach a container, in the order in which Docker's DNS searches them.

    An external network counts only if it has no other, because other projects may use the same names there.
    """
    names = [name for name in project.network_owner(container).networks if name != "none"]
    own = [name for name in names if (project.network(name).get("Labels") or {}).get(PROJECT_LABEL) == project.name]
    return sorted(own or names, key=lambda name: (project.network(name).get("Internal", False), name))


def address_of(project: Project, container: Container) -> str:
    """Return the IP address at which the observer reaches a container, or "" if it has none now."""
    if container.status not in ("running", "paused"):
        return ""
    for name in usable_networks(project, container):
        if name == HOST:
            return _host_address(project)
        endpoint = project.network_owner(container).networks[name]
        if address := endpoint.get("IPAddress") or endpoint.get("GlobalIPv6Address"):
            return str(address)
    return ""


def _host_address(project: Project) -> str:
    """Return the address of Docker's host on the default bridge, which is what `host-gateway` stands for."""
    pool = project.network(DEFAULT_BRIDGE)["IPAM"]["Config"][0]
    # A daemon that has just created the bridge, as on a fresh CI machine, may not list its gateway.
    return str(pool.get("Gateway") or ipaddress.ip_network(pool["Subnet"], strict=False)[1])


def host_name(project: Project, service: str) -> str:
    """Return the name by which the observer reaches a service. With `network_mode`, DNS does not know its own."""
    for container in project.containers(service)[:1]:
        owner = project.network_owner(container)
        if owner.network_mode in (HOST, DEFAULT_BRIDGE):
            return address_of(project, container) or service
        if owner is not container:
            return owner.service or owner.name
    return service


def leads_to_container(project: Project, host: str) -> bool:
    """Return whether a host is the address of a container of the project, or its name in Docker's DNS."""
    for container in project.containers():
        if host == address_of(project, container):
            return True
        for network in usable_networks(project, container):
            has_dns = network in container.networks and network not in (HOST, DEFAULT_BRIDGE)
            if has_dns and host in (container.name, *(container.networks[network].get("Aliases") or [])):
                return True
    return False


def networks_to_join(project: Project, services: Collection[str]) -> list[str]:
    """Return the networks of these services. Raises Refusal if a service's name leads to a stranger there."""
    names: dict[str, None] = {}
    for container in project.containers():
        if container.service in services:
            names.update(dict.fromkeys(usable_networks(project, container)))
    for name in names.keys() - {HOST, DEFAULT_BRIDGE}:
        _require_unambiguous(project, name, services)
    return list(dict.fromkeys(DEFAULT_BRIDGE if name == HOST else name for name in names))


def _require_unambiguous(project: Project, network: str, services: Iterable[str]) -> None:
    for listed in project.docker.get("containers/json", filters={"network": [network]}):
        if listed["Labels"].get(PROJECT_LABEL) == project.name:
            continue
        with contextlib.suppress(NoSuchObject):
            stranger = Container(project.docker.get(f"containers/{listed['Id']}/json"))
            aliases = {stranger.name, *(stranger.networks.get(network, {}).get("Aliases") or [])}
            for service in aliases.intersection(services):
                raise unsafe_target(
                    f"On the network {network}, the name {service} also leads to {stranger.name}, "
                    f"which is not in the project {project.name}.",
                    "Put the services under test on a network of the project itself.",
                )
