"""Finds stores outside the cluster, from Services that point there and from addresses in the pods' settings."""

from __future__ import annotations

import contextlib
import ipaddress
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from functools import cache, partial
from typing import Any

from holdfast.discovery.addresses import Address, addresses_in, is_other_store_port, matches_store_kind
from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent
from holdfast.kube import Forbidden, Json, NotFound

_SERVICE_LABEL = "kubernetes.io/service-name"
_IN_CLUSTER = re.compile(r"\.(svc|pod)(\.|$)|(^|\.)localhost$")
_NOT_CHECKED = (
    "its settings (`holdfast profile check` queries them) and how to fail it over (set `fail_over` to a command)"
)
NO_LOGIN = "the Secret with its password, because no setting refers to one"


@dataclass(frozen=True, slots=True)
class _ExternalService:
    """A Service that leads out of the cluster."""

    host: str  # under which the observer reaches the same place
    ports: Sequence[Json]


@dataclass(frozen=True, slots=True)
class _StoreReference:
    """One mention of an external store, by a Service or in the settings of a client workload."""

    address: Address
    service: str = ""
    client: DeclaredWorkload | None = None


def stores_outside(
    around: Namespace,
    clients: Sequence[DeclaredWorkload],
    kind: str,
    describe: Callable[[DiscoveredComponent, Address], DiscoveredComponent],
) -> Iterator[DiscoveredComponent]:
    """Yield each store outside the cluster that a namespace's Services or workloads refer to.

    `around` is the namespace's snapshot, `clients` are the workloads whose settings are searched, and `kind` is the
    technology, such as "postgres". `describe` is called with each testable store and its address, and returns the store
    with the credentials added to its profile entry.
    """
    is_outside = cache(partial(_is_outside, around))
    external_services = dict(_external_services(around, is_outside))
    stores: dict[tuple[str, int], list[_StoreReference]] = {}
    all_references = [
        *_references_in_workloads(around, clients, kind, external_services, is_outside),
        *_references_in_services(external_services, kind),
    ]
    for reference in all_references:
        host = reference.address.host
        # A reference without a port takes it from another reference to the same host.
        ports = (other.address.port for other in (reference, *all_references) if other.address.host == host)
        port = next(filter(None, ports), hint(f"{kind}.port"))
        stores.setdefault((host, port), []).append(reference)
    for (host, port), references in stores.items():
        store = _describe_store(kind, host, port, references)
        if store.section:
            store = describe(store, _merge_addresses([reference.address for reference in references]))
        yield store


def _describe_store(kind: str, host: str, port: int, references: Sequence[_StoreReference]) -> DiscoveredComponent:
    """Describe an external store. A read-only or sharded one gets no profile entry."""
    services = list(dict.fromkeys(reference.service for reference in references if reference.service))
    clients = list(dict.fromkeys(reference.client for reference in references if reference.client))
    labels = (
        [] if _parse_ip(host) else [label for label in host.split(".") if not pattern("outside.roles").fullmatch(label)]
    )
    name, title = next(iter([*services, *labels, kind])), hint(f"{kind}.title")
    referrers = [*(f"the Service {service}" for service in services), *(client.name for client in clients)]
    more = " and others" if len(referrers) > 3 else ""
    location = f"outside the cluster, at {host} (named by {', '.join(referrers[:3])}{more})"
    variables = [reference.address.variable for reference in references if reference.client] or services
    if pattern("outside.readers").search(host) or all(map(pattern("outside.for_reads").search, variables)):
        return DiscoveredComponent("", name, f"a {title} for reading only, {location}", {})
    if pattern("outside.sharded").search(host):
        return DiscoveredComponent("", name, f"a {title} in Cluster mode, which holdfast does not test, {location}", {})
    entry: dict[str, Any] = {"external": {"host": host, "port": port}}
    comments = {"external": "check that this is the store you want to test: holdfast will sign in to it"}
    return DiscoveredComponent(
        kind,
        name,
        f"a {title} {location}",
        entry,
        unseen=[_NOT_CHECKED],
        comments=comments,
        write_endpoints=services,
        clients=clients,
    )


def _merge_addresses(addresses: Sequence[Address]) -> Address:
    """Return the first address with a password, with its empty fields filled from those that name no other user."""
    best = next((address for address in addresses if address.password), addresses[0])
    for address in addresses:
        if not (address.user or address.user_from) or not (best.user or best.user_from) or address.user == best.user:
            best = Address(*(getattr(best, field.name) or getattr(address, field.name) for field in fields(Address)))
    return best


def _references_in_workloads(
    namespace: Namespace,
    clients: Sequence[DeclaredWorkload],
    kind: str,
    external_services: Mapping[str, _ExternalService],
    is_outside: Callable[[str], bool],
) -> Iterator[_StoreReference]:
    """Yield each reference to an external store of this kind in the settings of the `clients`."""
    store_services = {reference.service for reference in _references_in_services(external_services, kind)}
    local_host = re.compile(rf"([\w-]+)(\.{re.escape(namespace.name)}(\.svc(\..+)?)?)?")
    for client in clients:
        for container in client.containers:
            sources = client.sources(container)
            for address in addresses_in(sources, kind):
                match = local_host.fullmatch(address.host)
                service = match[1] if match and match[1] in external_services else ""
                known_by_settings = address.kind_is_known and not is_other_store_port(kind, address.port)
                known_by_service = service in store_services and not address.port
                if (known_by_settings or known_by_service) and (service or is_outside(address.host)):
                    credential = sources.credential(hint(f"{kind}.client_passwords"))[0]
                    password = address.password or (credential if "/" in credential else "")
                    host = external_services[service].host if service else address.host
                    yield _StoreReference(replace(address, host=host, password=password), service, client)


def _references_in_services(external_services: Mapping[str, _ExternalService], kind: str) -> Iterator[_StoreReference]:
    """Yield the external Services that look like a store of this kind, by their port, target domain or name."""
    for name, service in external_services.items():
        is_store_port = pattern(f"{kind}.port_names").fullmatch
        ports = [
            port["port"]
            for port in service.ports
            if matches_store_kind(kind, "", port["port"]) or is_store_port(port.get("name", ""))
        ]
        first_port = service.ports[0]["port"] if service.ports else 0
        by_name = pattern(f"{kind}.words").search(name) and not pattern("outside.others").search(name)
        if (
            ports
            or matches_store_kind(kind, service.host, first_port)
            or (by_name and not is_other_store_port(kind, first_port))
        ):
            yield _StoreReference(Address(service.host, ports[0] if ports else first_port), name)


def _external_services(
    namespace: Namespace, is_outside: Callable[[str], bool]
) -> Iterator[tuple[str, _ExternalService]]:
    """Yield each Service that points outside the cluster, by ExternalName or by manual endpoints, with its name."""
    slices = cache(partial(_endpoints_by_service, namespace))
    for service in namespace.all("services"):
        name, spec = service["metadata"]["name"], service["spec"]
        if target := spec.get("externalName", "").rstrip(".").lower():
            if is_outside(target):
                yield name, _ExternalService(target, spec.get("ports") or [])
        elif not spec.get("selector"):
            subsets = namespace.index("endpoints").by_name.get(name, {}).get("subsets") or []
            endpoints: list[Json] = []
            for subset in subsets:
                endpoints.extend({**address, "addresses": [address["ip"]]} for address in subset.get("addresses") or [])
            endpoints = endpoints or slices().get(name, [])
            if endpoints and all(
                "targetRef" not in endpoint and all(map(is_outside, endpoint["addresses"])) for endpoint in endpoints
            ):
                yield name, _ExternalService(f"{name}.{namespace.name}.svc", spec.get("ports") or [])


def _endpoints_by_service(namespace: Namespace) -> dict[str, list[Json]]:
    """Return the EndpointSlice endpoints of each Service. The result is empty if they cannot be read."""
    endpoints: dict[str, list[Json]] = {}
    if namespace.cluster:
        with contextlib.suppress(Forbidden, NotFound):
            for body in namespace.cluster.list("endpointslices", namespace.name):
                service = (body["metadata"].get("labels") or {}).get(_SERVICE_LABEL, "")
                endpoints.setdefault(service, []).extend(body.get("endpoints") or [])
    return endpoints


def _is_outside(namespace: Namespace, host: str) -> bool:
    """Return whether a host is outside the cluster.

    When in doubt, return False: `orders.data` may be a Service in the namespace `data`.
    """
    if address := _parse_ip(host):
        local_ips = [body["spec"].get("clusterIP") for body in namespace.all("services")]
        local_ips += [body.get("status", {}).get("podIP") for body in namespace.all("pods")]
        return not (address.is_loopback or address.is_link_local or address.is_unspecified or host in local_ips)
    labels = host.split(".")
    if len(labels) == 1 or not all(labels) or labels[-1].isdigit() or _IN_CLUSTER.search(host):
        return False
    if len(labels) > 3 or (len(labels) == 3 and not re.search(r"-\d+$", labels[0])):  # else <pod>.<Service>.<namespace>
        return True
    if labels[-1] == namespace.name or labels[-1] in namespace.index("services").by_name:
        return False
    try:
        if namespace.cluster:
            namespace.cluster.get("namespaces", labels[-1])
    except (Forbidden, NotFound) as error:
        return isinstance(error, NotFound) or len(labels) == 3
    return False


def _parse_ip(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Return the host as an IP address, or None if it is a name."""
    with contextlib.suppress(ValueError):
        return ipaddress.ip_address(host)
    return None
