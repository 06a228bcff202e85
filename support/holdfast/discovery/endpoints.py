"""Finds the endpoints through which applications can write to a store, and those that a profile omits."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from holdfast.discovery.hints import is_role_label, pattern
from holdfast.discovery.proxies import pooler_ports
from holdfast.discovery.upstreams import is_for_reads
from holdfast.discovery.uses import referenced_names
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent
from holdfast.findings.finding import Finding, Rule
from holdfast.kube import Json
from holdfast.kube.workloads import is_finished
from holdfast.profiles.endpoints import MAX_ENDPOINTS, EndpointsSection

_POD_NAME, _POD_INDEX = "statefulset.kubernetes.io/pod-name", "apps.kubernetes.io/pod-index"
_WRITES_TO_COMMENT = "each endpoint is measured, and the slowest decides; remove those that no application uses"


class Mentions:
    """An index of which workloads refer to which Services in their configuration."""

    def __init__(self, everything: Sequence[DeclaredWorkload]) -> None:
        """Index `everything`, the workloads of one namespace, on first use."""
        self._workloads = everything

    @cached_property
    def _clients_by_service(self) -> dict[str, set[str]]:
        """The names of the workloads that refer to each Service."""
        clients: dict[str, set[str]] = {}
        for workload in self._workloads:
            for name in referenced_names(workload):
                clients.setdefault(name, set()).add(workload.name)
        return clients

    def of(self, services: Iterable[str], store: DiscoveredComponent) -> bool:
        """Return whether any workload that is not part of the store refers to one of these Services."""
        store_workloads: set[str] = set()
        for workload in store.covers:
            store_workloads.update(workload.names)
        return any(self._clients_by_service.get(name, set()) - store_workloads for name in services)


def services_for_writes(one: DeclaredWorkload, port: int, *, fails_over: bool, poolers: str = "") -> list[str]:
    """Return the Services that lead only to the primary of the store `one`, in the notation of `writes_to`.

    `poolers` is the key in hints.yaml that lists pooler programs. The ports of such sidecars count too.
    """
    store = one
    writable = replace(store, others=()) if store.others and not fails_over else store
    if writable.size == 1:
        shared: list[Json] = []
        for other in store.others:
            shared.extend(other.services)
        services = [service for service in writable.cluster_ip_services if service not in shared]
        services += _single_pod_services(writable, fails_over=False)
    else:
        services = [*store.services_for("primary"), *_single_pod_services(writable, fails_over=fails_over)]
    targets = {port, *pooler_ports(store, poolers)}
    endpoints: list[str] = []
    for service in services:
        if is_for_reads(service) or _is_shared(service, store):
            continue
        for service_port in service["spec"].get("ports", []):
            if store.target(service_port) in targets:
                endpoints.append(_endpoint_name(service, service_port, store, port))
    return list(dict.fromkeys(endpoints))


def follows_a_label(one: DeclaredWorkload) -> bool:
    """Return whether a Service selects a single pod of the workload `one` by a label that is set at run time."""
    return one.size > 1 and not one.others and not all(map(_is_pinned, _single_pod_services(one, fails_over=True)))


def as_name_list(value: str | Sequence[str] | None) -> list[str]:
    """Return a profile value that may be one name, several names or None as a list."""
    return [value] if isinstance(value, str) else list(value or ())


def with_endpoints(
    found: DiscoveredComponent,
    write_endpoints: Iterable[str],
    usual: str,
    mentions: Mentions,
    asked: Collection[str] = (),
) -> DiscoveredComponent:
    """Return the discovered store `found` with `writes_to` set to `write_endpoints`, those in use first.

    The key is omitted if the only endpoint is the default, `usual`. `asked` are the Services that clients query to find
    the primary, such as the Sentinels'.
    """

    def is_mentioned(endpoint: str) -> bool:
        """Return whether an application's configuration refers to the endpoint's Service."""
        if endpoint[0].isupper():  # a keyword such as Sentinels
            return mentions.of(asked, found)
        return mentions.of([endpoint.partition(":")[0].rpartition(".")[2]], found)

    endpoints = list(dict.fromkeys(filter(None, write_endpoints)))
    has_several = len(endpoints) > 1
    if has_several:
        endpoints = sorted(endpoints, key=lambda endpoint: not is_mentioned(endpoint))[:MAX_ENDPOINTS]
    if endpoints in ([], [usual]):
        return replace(found, write_endpoints=endpoints)
    entry = {**found.entry, "writes_to": endpoints if has_several else endpoints[0]}
    comments = {**found.comments, "writes_to": _WRITES_TO_COMMENT if has_several else ""}
    return replace(found, entry=entry, write_endpoints=endpoints, comments=comments)


ENDPOINT_NOT_MEASURED = Rule(
    "way-not-measured",
    summary="a store has an endpoint that `writes_to` does not name",
    fix="If applications use that endpoint, add it to `writes_to` in the profile.",
    explains=(),
)


def unmeasured_endpoint_findings(store: DiscoveredComponent, entry: object) -> list[Finding]:
    """Return a finding for each endpoint of a store that its entry in the profile does not name."""
    if not isinstance(entry, EndpointsSection):
        return []
    findings = []
    for endpoint in map(entry.parse_endpoint, store.write_endpoints):
        if endpoint in entry.write_endpoints:
            continue
        # A pod's DNS name matters only if there is no Service, because measuring a Service shows more.
        if "." in endpoint.name and entry.write_endpoints:
            continue
        route = endpoint.title if endpoint.port else f"by {endpoint.title}"
        findings.append(ENDPOINT_NOT_MEASURED.found(f"applications can also write {route}, which is not measured"))
    return findings


def _endpoint_name(service: Json, port: Json, workload: DeclaredWorkload, default_port: int) -> str:
    """Return `service:port` for `writes_to`, or only the Service's name if the port is the default."""
    # A headless Service does not translate ports.
    number = workload.target(port) if service["spec"].get("clusterIP") == "None" else port["port"]
    name: str = service["metadata"]["name"]
    return name if number == default_port else f"{name}:{number}"


def _is_shared(service: Json, workload: DeclaredWorkload) -> bool:
    """Return whether the Service also selects pods of another workload that listen on the same port."""
    pod_names = {pod["metadata"]["name"] for pod in workload.pods}
    targets = set(map(workload.target, service["spec"].get("ports", [])))
    for pod in workload.around.index("pods").selected({"matchLabels": service["spec"]["selector"]}):
        if pod["metadata"]["name"] in pod_names or is_finished(pod) or "deletionTimestamp" in pod["metadata"]:
            continue
        for container in pod["spec"]["containers"]:
            if any(port["containerPort"] in targets for port in container.get("ports", [])):
                return True
    return False


def _single_pod_services(workload: DeclaredWorkload, *, fails_over: bool) -> list[Json]:
    """Return the Services that select only the store's primary pod, by its name or by a label set at run time.

    Without failover, pod 0 is taken to be the primary. With failover, the result is empty if several pods have a
    Service of their own, because such Services do not follow the primary.
    """
    pods = {pod["metadata"]["name"]: pod["metadata"].get("labels") or {} for pod in workload.pods}
    if not pods and workload.kind == "StatefulSet":
        pods = {f"{workload.name}-{number}": workload.labels for number in range(workload.size)}
    pod_labels = {
        name: {**labels, _POD_NAME: name, _POD_INDEX: name.rpartition("-")[2]} for name, labels in pods.items()
    }
    by_pod: dict[str, list[Json]] = {}
    for service in workload.around.all("services"):
        selector = (service["spec"].get("selector") or {}).items()
        selected = [name for name, labels in pod_labels.items() if selector <= labels.items()] if selector else []
        if len(selected) == 1 and not selector <= workload.labels.items() and not is_for_reads(service):
            by_pod.setdefault(selected[0], []).append(service)
    if not fails_over:
        return by_pod.get(f"{workload.name}-0", [])
    if len(by_pod) != 1:
        return []
    pod_name, services = by_pod.popitem()
    return [service for service in services if not _is_per_member_service(service, pod_name, pod_labels)]


def _is_per_member_service(service: Json, pod: str, labels: Mapping[str, Mapping[str, str]]) -> bool:
    """Return whether a single-pod Service addresses a fixed member rather than following the primary.

    It does if it is named after its pod, or if another pod is labelled as the primary. `labels` is keyed by pod name.
    """
    is_primary = pattern("any.primary").fullmatch
    primaries: list[str] = []
    for name, pod_labels in labels.items():
        if any(is_role_label(key) and is_primary(value) for key, value in pod_labels.items()):
            primaries.append(name)
    named_after_pod = _is_pinned(service) and pod.rpartition("-")[2] in service["metadata"]["name"].split("-")
    return named_after_pod or (bool(primaries) and pod not in primaries)


def _is_pinned(service: Json) -> bool:
    """Return whether a Service selects a StatefulSet's pod by its name or ordinal."""
    return not {_POD_NAME, _POD_INDEX}.isdisjoint(service["spec"]["selector"])
