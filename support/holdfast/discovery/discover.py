"""`holdfast discover`: lists what runs in a namespace and its risky settings, and generates a first profile."""

from __future__ import annotations

import difflib
import re
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.discovery import web
from holdfast.discovery.applications import assess_applications, pod_data_of
from holdfast.discovery.auxiliary import auxiliary_workloads
from holdfast.discovery.changes import with_fixes
from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.kinds import KINDS
from holdfast.discovery.namespace import Namespace, read_namespace
from holdfast.discovery.uses import with_uses
from holdfast.discovery.web_workloads import describe_store_proxy
from holdfast.discovery.workers import with_workers
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent, program_of, workloads
from holdfast.findings.printing import finding_report_lines
from holdfast.kube import Cluster, Forbidden, NotFound
from holdfast.profiles import Profile

_SECTIONS = ("workloads", *KINDS, "web")  # of a profile, in its order
_HEADER = "# Written by `holdfast discover`. Review it before a run. `holdfast docs profile-keys` lists all keys."

_UNKNOWN = ExitCode.UNKNOWN_SYSTEM
_MAX_NAMES = 500  # names in one line
_WIDTH = 120  # columns up to which an entry stands on one line


@dataclass(frozen=True, slots=True)
class Discovery:
    """The result of `holdfast discover` for one namespace."""

    namespace: str
    context: str  # the kubeconfig context; empty when holdfast runs in a pod
    components: Sequence[DiscoveredComponent]
    unread: Sequence[str]
    unrecognised: Sequence[str] = ()  # names of workloads

    def lines(self) -> Iterator[str]:
        """Yield the printed summary: the components, their risks, and what could not be determined."""
        blocked: list[str] = []
        undetermined: list[str] = []
        for component in self.components:
            yield f"  {component.name}: {component.what}"
            blocked.extend(f"  {component.name}: {warning}" for warning in component.shut_out)
            undetermined.extend(f"  {component.name}: {item}" for item in component.unseen)
        undetermined.extend(f"  {item}" for item in self.unread)
        risks = list(finding_report_lines({component.name: component.findings for component in self.components}))
        if self.unrecognised:
            yield f"Not recognised, so not in the profile and not checked: {_join_names(self.unrecognised)}."
        if risks:
            yield "Risks in the configuration, each with the promises that it endangers:"
            yield from risks
            yield "Once you have a profile, `holdfast profile check` shows how to verify a fix, if a scenario can."
        elif self.unrecognised or undetermined or any(not component.section for component in self.components):
            yield "No risks were found in the parts that could be checked."
        else:
            yield "No risks were found."
        if blocked:
            yield "Warning: if NetworkPolicies are enforced, tests of these will be inconclusive:"
            yield from blocked
        if undetermined:
            yield "What could not be determined:"
            yield from undetermined

    def profile(self) -> str:
        """Return a profile for the discovered components, as YAML with comments."""
        cluster = {"namespace": self.namespace}
        if self.context:
            cluster["context"] = self.context
        comment = "faults are injected only in this context" if self.context else ""
        return render_profile(self.components, _HEADER, "cluster", cluster, comment)


def render_profile(
    components: Sequence[DiscoveredComponent], header: str, platform: str, place: Mapping[str, Any], comment: str = ""
) -> str:
    """Return a profile as YAML. `platform` is the key that says where it runs, with the value `place`."""
    by_section: dict[str, list[DiscoveredComponent]] = {}
    for section in _SECTIONS:
        by_section[section] = [component for component in components if component.section == section]
    folders = [kind.promises or kind.section.noun for key, kind in KINDS.items() if by_section[key]]
    if by_section["web"]:
        folders.append("web")
    promises = list(dict.fromkeys(folders))
    lines = [
        header,
        _yaml_line(
            "promises", promises, "" if promises else "no shipped features apply, so only your own features run"
        ),
        _yaml_line(platform, place, comment),
    ]
    for section, entries in by_section.items():
        if entries:
            lines.append(f"{section}:")
        for component in entries:
            lines += _entry_lines(component)
    return "\n".join([*lines, ""])


def discover(cluster: Cluster, namespace: str, context: str, profile: Profile | None = None) -> Discovery:
    """Find the stores, websites and workloads in a namespace, and their risks. This changes nothing.

    `profile` is one that was drafted from this namespace. Its journeys may show that pods hold data.

    Raises Refusal if the namespace does not exist, cannot be read, or contains nothing that holdfast recognises.
    """
    if not namespace.strip("."):
        raise Refusal(f'"{namespace}" is not a valid namespace name.', "Name one with -n.", ExitCode.USAGE)
    snapshot = read_namespace(cluster, namespace)
    all_workloads = workloads(snapshot)
    components = classify_workloads(snapshot, all_workloads)
    applications = {entry.name: entry for entry in components if entry.section == "workloads"}
    assess_applications(
        snapshot, applications, profile if profile and applications.keys() <= profile.workloads.keys() else None
    )
    components = [with_pod_data(entry) for entry in components]
    known = _covered_workloads(components)
    named = {entry.name for entry in components if not entry.covers}  # by a plugin that does not say what it covers
    unrecognised = [
        workload.name
        for workload in all_workloads
        if (workload.kind, workload.name) not in known and workload.name not in named
    ]
    if not any(component.section for component in components):
        raise _nothing_found_error(cluster, snapshot, components, unrecognised)
    undetermined: list[str] = []
    if any(workload.asleep for workload in all_workloads):
        undetermined.append("which nodes the pods run on, because holdfast has scaled them to zero")
    if idle := _scaled_to_zero(snapshot):
        undetermined.append(f"workloads that are scaled to 0, and so not in the profile: {_join_names(idle)}")
    undetermined += [*web.unresolved_route_notes(snapshot, components), *snapshot.unread]
    return Discovery(namespace, context, components, undetermined, unrecognised)


def _covered_workloads(components: Iterable[DiscoveredComponent]) -> set[tuple[str, str]]:
    """Return the kind and name of every workload that belongs to one of these components."""
    covered: set[tuple[str, str]] = set()
    for component in components:
        for workload in component.covers:
            covered.update((workload.kind, name) for name in workload.names)
    return covered


def save(text: str, file: Path) -> None:
    """Write the text to a new file. Raises Refusal if the file exists or cannot be written."""
    try:
        with file.open("x", encoding="utf-8") as stream:
            stream.write(text)
    except OSError as error:
        message = f"{file} cannot be written ({error.strerror})."
        raise Refusal(message, "Name another file with --output.", ExitCode.USAGE) from error


def classify_workloads(snapshot: Namespace, all_workloads: Sequence[DeclaredWorkload]) -> list[DiscoveredComponent]:
    """Classify the workloads, and return the stores, followed by the websites and other workloads.

    Names in a profile must be unique, so a duplicate gets a suffix such as "database".
    """
    stores: list[tuple[str, DiscoveredComponent]] = []  # each with its suffix
    for kind in KINDS.values():
        stores.extend((kind.section.noun, store) for store in kind.discover(snapshot, all_workloads))
    covered = _covered_workloads(store for _, store in stores)
    programs: list[DeclaredWorkload] = []
    for workload in all_workloads:
        if any(kind.runs(workload) for kind in KINDS.values()) or (workload.kind, workload.name) in covered:
            continue
        if description := _describe_unsupported_store(workload):
            stores.append(("store", DiscoveredComponent("", workload.name, description, {}, covers=[workload])))
        else:
            programs.append(workload)
    auxiliary = auxiliary_workloads(programs, [store for _, store in stores])
    stores += [("auxiliary", component) for component in auxiliary.values()]
    programs = [program for program in programs if program not in auxiliary]
    sites = [("program", component) for component in web.websites(snapshot, programs)]
    proxies: dict[DeclaredWorkload, DiscoveredComponent] = {}
    for _, store in stores:
        proxies |= {proxy: describe_store_proxy(proxy, store.name) for proxy in store.proxies}
    by_name: dict[str, DiscoveredComponent] = {}
    for suffix, component in (*sites, *stores, *(("proxy", proxy) for proxy in proxies.values())):
        name = component.name
        while name in by_name:
            name = f"{name} {suffix}"
        by_name[name] = replace(component, name=name, risks=with_fixes(component, component.findings))
    components = list(by_name.values())
    backends = components[len(sites) :]
    frontends = with_uses(
        components[: len(sites)], [store for store in backends if store.section in KINDS], all_workloads
    )
    return with_workers([*backends, *frontends], programs)


def with_pod_data(application: DiscoveredComponent) -> DiscoveredComponent:
    """Add the findings about data inside an application's pods, and rebuild its fixes so that they keep that data."""
    data = pod_data_of(application.covers[0]) if application.covers else None
    if data is None or not (data.findings or data.has_persistent_volume):
        return application
    return replace(application, risks=[*data.findings, *with_fixes(application, application.findings)])


def _describe_unsupported_store(workload: DeclaredWorkload) -> str:
    """Return a description if the workload is a store or broker for which no plugin is installed, and otherwise ""."""
    container = workload.containers[0]
    image, is_admin_port = program_of(container).split()[0], pattern("web.no_pages").search
    ports = {port["containerPort"] for port in container.get("ports", []) if not is_admin_port(port.get("name", ""))}
    for title, signature in hint("other_stores").items():
        by_port = ports.intersection(signature.get("ports", ())) and not pattern("any.helpers").search(image)
        if by_port or re.fullmatch(signature["image"], image):
            return f"a store or broker that holdfast does not support ({title}), so it is not tested"
    return ""


def _join_names(names: Sequence[str]) -> str:
    """Join names with commas. A very long list ends in "and N more"."""
    return ", ".join(names[:_MAX_NAMES]) + (f" and {len(names) - _MAX_NAMES} more" if names[_MAX_NAMES:] else "")


def _nothing_found_error(
    cluster: Cluster, snapshot: Namespace, components: Sequence[DiscoveredComponent], unrecognised: Sequence[str]
) -> Refusal:
    """Return the error for a namespace from which no profile can be generated, with the most likely reason."""
    name, idle = snapshot.name, _scaled_to_zero(snapshot)
    scale_up = (
        f"Scaled to 0, and so left out: {_join_names(idle)}. Scale up the workloads that you want to test."
        if idle
        else ""
    )
    if components or unrecognised:
        details = [f"{component.name} is {component.what}" for component in components]
        details += [f"could not read {problem}" for problem in snapshot.unread]
        if unrecognised:
            details.append(f"not recognised: {_join_names(unrecognised)}")
        message = f"The namespace {name} contains nothing that a profile can describe: {'; '.join(details)}."
        return Refusal(message, scale_up, _UNKNOWN)
    if snapshot.unread:
        message = f"The namespace {name} could not be read ({'; '.join(snapshot.unread)})."
        return Refusal(message, "Use an account that may read it.", ExitCode.MISSING_RIGHT)
    try:
        cluster.get("namespaces", name)
    except NotFound:
        close = difflib.get_close_matches(name, _list_namespaces(cluster), n=1)
        remedy = f'Did you mean "{close[0]}"?' if close else "List them with `holdfast kubectl get namespaces`."
        return Refusal(f'There is no namespace "{name}" in the context {cluster.context}.', remedy, ExitCode.USAGE)
    except Forbidden:  # an account that may not read namespaces may still know its own
        pass
    known = ", ".join(f"no {title}" for title in (*(kind.title for kind in KINDS.values()), "website"))
    message = f"The namespace {name} contains nothing that holdfast recognises: {known}."
    return Refusal(message, scale_up, _UNKNOWN)


def _scaled_to_zero(snapshot: Namespace) -> list[str]:
    """Return the names of the Deployments and StatefulSets that have zero replicas."""
    bodies = (*snapshot.all("deployments"), *snapshot.all("statefulsets"))
    return [
        workload.name for workload in (DeclaredWorkload(snapshot, "", body) for body in bodies) if not workload.size
    ]


def _list_namespaces(cluster: Cluster) -> Iterable[str]:
    """Return the names of all namespaces, or an empty list if they cannot be listed."""
    try:
        return [str(body["metadata"]["name"]) for body in cluster.list("namespaces")]
    except Forbidden:
        return []


def _entry_lines(component: DiscoveredComponent) -> Iterator[str]:
    """Yield the YAML lines of a component's profile entry. A short entry without comments takes one line."""
    short = f"  {_yaml_line(component.name, dict(component.entry))}"
    if not any(component.comments.values()) and not component.guesses and len(short) <= _WIDTH:
        yield short
        return
    yield f"  {_flow_yaml(component.name)}:"
    for key, value in component.entry.items():
        comment = component.comments.get(key, "")
        line = f"    {_yaml_line(key, value, comment)}"
        if len(line) <= _WIDTH or not comment:
            yield line
        else:
            yield f"    # {comment}"
            yield f"    {_yaml_line(key, value)}"
    for key, (value, comment) in component.guesses.items():
        yield f"    # {comment}"
        yield f"    # {_yaml_line(key, value)}"


def _yaml_line(key: str, value: Any, comment: str = "") -> str:
    """Return `key: value` as one line of YAML, with an optional comment."""
    return f"{_flow_yaml(key)}: {_flow_yaml(value)}" + (f"  # {' '.join(comment.split())}" if comment else "")


def _flow_yaml(value: Any) -> str:
    """Return a value as single-line YAML."""
    # Dump it as a list item: as a key, a long name would get a line of its own.
    return yaml.safe_dump([value], default_flow_style=True, width=sys.maxsize, sort_keys=False).strip()[1:-1]
