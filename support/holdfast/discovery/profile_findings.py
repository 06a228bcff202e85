"""Matches discovered workloads and their findings to the entries of an existing profile."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from holdfast.discovery.applications import assess_applications
from holdfast.discovery.changes import with_fixes, with_health_page
from holdfast.discovery.discover import classify_workloads, with_pod_data
from holdfast.discovery.endpoints import unmeasured_endpoint_findings
from holdfast.discovery.kinds import KINDS
from holdfast.discovery.namespace import Namespace, read_namespace
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent, workloads
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.profiles import Profile
from holdfast.profiles.stores import StoreSection
from holdfast.scenario.guards.failover_managers import detect_unsafe_manager


def findings_by_entry(namespace: Namespace, profile: Profile) -> dict[str, list[Finding]]:
    """Return the findings in the manifests of each workload, store and website of the profile, by entry name.

    `namespace` has the objects of `cluster.namespace`. Those of the profile's other namespaces are read as needed.
    """
    findings = _findings_in(namespace, profile)
    for other in profile.namespaces[1:]:
        if namespace.cluster:
            findings |= _findings_in(read_namespace(namespace.cluster, other), profile.seen_from(other))
    return findings


def _findings_in(namespace: Namespace, profile: Profile) -> dict[str, list[Finding]]:
    """Return the findings of the entries in the profile's `cluster.namespace`, by entry name."""
    components = classify_workloads(namespace, workloads(namespace))
    by_entry = components_by_entry(namespace, profile, components)
    by_url: dict[tuple[str, str], list[Finding]] = {}
    for component in components:
        if component.section == "web":
            by_url[component.entry["url"], component.entry.get("page", "/")] = component.findings
    local = profile.entries_in(profile.cluster.namespace)
    findings = {name: _findings_for_entry(by_entry.get(name), entry) for name, entry in local.items()}
    if profile.cluster.namespace == profile.home_namespace:
        for name, site in profile.web.items():
            findings.setdefault(name, []).extend(by_url.get((site.url, site.page), []))
    for name, component in by_entry.items():
        if hosts := _hosts_used_by(profile, name):
            findings[name].extend(_probe_findings(component, hosts))
    for name, store in profile.stores.items():
        for companion in store.companions(name):  # its findings are reported for its store
            findings.pop(companion, None)
    return findings


def _hosts_used_by(profile: Profile, workload: str) -> list[str]:
    """Return the host names of the workloads and addresses in `uses` of each website that this workload serves."""
    hosts: list[str] = []
    for site in profile.web.values():
        if workload not in site.workloads:
            continue
        hosts.extend(address.host for address in profile.addresses_used_by(site))
        for name in site.uses:
            if name in profile.workloads and name != workload:
                hosts.extend(profile.entry(name).services or profile.entry(name).names)
    return hosts


def _probe_findings(component: DiscoveredComponent, hosts: Sequence[str]) -> list[Finding]:
    """Return a finding, with its fix, for each probe of the application's main container that names such a host."""
    containers = component.covers[0].containers
    by_name = {container["name"]: container for container in containers}
    container = by_name.get(component.entry.get("container"), containers[0])
    return with_fixes(component, rules.detect_probes_of_dependencies(container, hosts))


def components_by_entry(
    namespace: Namespace, profile: Profile, components: Sequence[DiscoveredComponent]
) -> dict[str, DiscoveredComponent]:
    """Return the discovered component for each entry in the profile's `cluster.namespace`, by entry name.

    This adds the profile's workloads that discovery has missed, or has not taken for a website's.
    """
    by_workload = _index_by_workload(components)
    local = profile.entries_in(profile.cluster.namespace)
    served: set[str] = set()
    for component in components:
        if component.section == "web":
            served.update(component.entry["workloads"])
    unrouted_containers: dict[tuple[str, str], str] = {}
    for site in profile.web.values():
        for server in filter(None, map(local.get, site.workloads)):
            if server.name not in by_workload or by_workload[server.name].name not in served:
                unrouted_containers[server.kind, server.name] = server.container
    if unrouted_containers:
        for workload in workloads(namespace):
            key = (workload.kind, workload.name)
            if key in unrouted_containers:
                by_workload[workload.name] = _describe_application(workload, unrouted_containers[key])
    local_workloads = [entry for name, entry in local.items() if name in profile.workloads]
    unrecognised = {(entry.kind, entry.name) for entry in local_workloads if entry.name not in by_workload}
    if unrecognised:
        for workload in workloads(namespace):
            if (workload.kind, workload.name) in unrecognised:
                by_workload[workload.name] = DiscoveredComponent("", workload.name, "", {}, covers=[workload])
    entries = {name: by_workload[entry.name] for name, entry in local.items() if entry.name in by_workload}
    applications = {
        name: with_health_page(entry, profile.workloads[name])
        for name, entry in entries.items()
        if name in profile.workloads
    }
    assess_applications(namespace, applications, profile)
    return entries | {name: with_pod_data(entry) for name, entry in applications.items()}


def store_findings(namespace: Namespace, kind: str, store: StoreSection) -> list[Finding]:
    """Return the findings in one store's manifests, with their fixes."""
    component = discover_store(namespace, kind, store)
    return with_fixes(component, _findings_for_entry(component, store))


def discover_store(namespace: Namespace, kind: str, store: StoreSection) -> DiscoveredComponent | None:
    """Return what discovery finds about a profile's store, or None. The results are cached for each kind of store."""
    if kind not in namespace.discovered:
        namespace.discovered[kind] = _index_by_workload(KINDS[kind].discover(namespace, workloads(namespace)))
    return namespace.discovered[kind].get(store.name)


def _index_by_workload(components: Iterable[DiscoveredComponent]) -> dict[str, DiscoveredComponent]:
    """Return the components, keyed by the Kubernetes names of their main workloads."""
    by_name: dict[str, DiscoveredComponent] = {}
    for component in components:
        if component.covers:
            by_name.update(dict.fromkeys(component.covers[0].names, component))
    return by_name


def _describe_application(workload: DeclaredWorkload, container_name: str) -> DiscoveredComponent:
    """Describe a workload as an application, with the findings of the named container or else of its first."""
    matching = (container for container in workload.containers if container["name"] == container_name)
    container = next(matching, workload.containers[0])
    application = DiscoveredComponent(
        "workloads", workload.name, "", {"container": container["name"]}, covers=[workload]
    )
    return replace(application, risks=with_fixes(application, rules.check_application(workload, container)))


def _findings_for_entry(component: DiscoveredComponent | None, entry: object) -> list[Finding]:
    """Return a discovered component's findings, adjusted to its entry in the profile.

    The entry may name a failover manager that discovery does not recognise, which cancels the no-failover finding.
    It may also omit an endpoint, which adds a finding.
    """
    unsafe_manager = _unsafe_manager_findings(component, entry) if isinstance(entry, StoreSection) else []
    if component is None:
        return unsafe_manager
    findings = [
        finding
        for finding in component.findings
        if not (finding.rule is rules.NO_FAILOVER and getattr(entry, "failover", None))
    ]
    return [*findings, *unsafe_manager, *unmeasured_endpoint_findings(component, entry)]


def _unsafe_manager_findings(component: DiscoveredComponent | None, store: StoreSection) -> list[Finding]:
    """Return a finding if the profile or the manifests show a failover manager that is known to lose data."""
    if store.min_pods < 2:
        return []
    clues = [str(getattr(store, "failover_by", ""))]
    if component and component.covers:
        clues += [str(component.entry.get("failover_by", "")), component.covers[0].owner]
    return detect_unsafe_manager(clues)
