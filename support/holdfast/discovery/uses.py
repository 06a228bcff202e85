"""Proposes `uses`: the stores that a website's pods name in their settings, directly or through other workloads."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cache

from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.sources import Sources
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent
from holdfast.kube import Cluster, Forbidden, NotFound

# A possible host name. The groups are its first label, the rest of its domain, and the start of a port.
# The lookahead rules out URL schemes, user names, and the keys of settings.
_NAME = re.compile(r"(?<![\w.-])([a-z0-9][a-z0-9-]*+)((?:\.[a-z0-9-]+)*+)(?!://|[^\s/,]*@|\w|\s*=|:\s)(:\d)?")
# What stands before a host: the beginning of a URL, or a word such as host= or --server.
_HOST_PREFIX = re.compile(r"""(//|@|((host|addr|server|endpoint)\w*|\s-h)["']?[\s=:,]+["'\[(]*)$""", re.IGNORECASE)
_PREFIX_WINDOW = 40  # characters before a name
_NON_HOST_VARIABLE = re.compile(
    r"(USER(NAME)?|(?<!HOST)NAME|DB|DATABASE|ENGINE|TYPE|DRIVER|BACKEND|CLIENT|PASSWORD|PREFIX)$"
)
_USES_COMMENT = "the website's pods refer to these stores' Services or Secrets; a scenario crashes each store"
_EXTERNAL_USES_COMMENT = "the website's pods refer to these stores; to test an external one, set its `fail_over`"
_UNREAD_ADDRESS = "the address in {}, which is in a Secret. If the store is outside the cluster, add it with `external`"
_GUESSED_STORES = "whether it uses {}, as the name of {} suggests; the address is in a Secret. If so, set `uses` to"
_UNUSED_STORES = "whether it uses {}: its settings do not say so, but some are in a Secret. If so, add that to `uses`"
_ELSEWHERE = (
    "the Service {1} in the namespace {0}, which its settings name. To test it, copy its entry from "
    "`holdfast discover --namespace {0}`, add `namespace: {0}`, and list it under `uses`"
)
# The groups are the Service, its namespace, and ".svc". A StatefulSet's pod may stand before them.
_SERVICE_HOST = re.compile(r"(?:[a-z0-9-]+-\d+\.)?([a-z][a-z0-9-]*)\.([a-z0-9-]+)(\.svc(?:\..+)?)?")


def with_uses(
    components: Sequence[DiscoveredComponent],
    stores: Sequence[DiscoveredComponent],
    all_workloads: Sequence[DeclaredWorkload],
) -> list[DiscoveredComponent]:
    """Return the components, with a `uses` key added to each website that appears to depend on a store."""
    by_service: dict[str, list[DeclaredWorkload]] = {}
    for workload in all_workloads:
        for service in workload.active_services:
            by_service.setdefault(service["metadata"]["name"], []).append(workload)
    store_by_identifier: dict[str, str] = {}
    for store in stores:
        store_by_identifier.update(dict.fromkeys(_store_identifiers(store), store.name))
    covers = {component.name: component.covers for component in components}
    references_of = cache(referenced_names)
    mentioned: set[str] = set()  # the stores that some website uses, or is guessed to use

    def follow_references(servers: Sequence[DeclaredWorkload]) -> tuple[set[str], list[DeclaredWorkload]]:
        """Return the stores that these workloads refer to, directly or not, and the workloads on the way to them."""
        queue: list[DeclaredWorkload] = []
        for server in servers:
            queue += server.parts
        visited = set(queue)
        names: set[str] = set()
        for workload in queue:  # it grows during the loop
            names.update(store.name for store in stores if workload in store.clients)
            for reference in sorted(references_of(workload)):
                if reference in store_by_identifier:
                    names.add(store_by_identifier[reference])
                else:
                    called = set(by_service.get(reference, ())) - visited
                    visited |= called
                    queue += called
        return names, queue

    def add_uses(site: DiscoveredComponent) -> DiscoveredComponent:
        """Return the website with its `uses` key, and with notes on what its settings do not show."""
        servers: list[DeclaredWorkload] = []
        for name in site.entry["workloads"]:
            servers.extend(covers.get(name, ()))
        notes = [_ELSEWHERE.format(*service) for service in sorted(set(_services_elsewhere(servers)))]
        used, callers = follow_references(servers) if stores else (set(), servers)
        guessed, unread = _guess_stores(callers, stores, used)
        if unread:
            notes.append(_UNREAD_ADDRESS.format(", ".join(unread)))
        guesses = {}
        if guessed:
            # Not in `uses`: a run cannot tell an unused store from one whose crash the website survives.
            note = _GUESSED_STORES.format(" and ".join(guessed), " and ".join(guessed.values()))
            with_guessed = sorted({*used, *guessed})
            guesses["uses"] = (with_guessed, f"check {note}:")
            notes.append(f"{note} [{', '.join(with_guessed)}]")
            mentioned.update(guessed)
        mentioned.update(used)
        has_external = any("external" in store.entry for store in stores if store.name in used)
        comments = {**site.comments, "uses": _EXTERNAL_USES_COMMENT if has_external else _USES_COMMENT}
        entry = {**site.entry, "uses": sorted(used)} if used else site.entry
        return replace(site, entry=entry, comments=comments, guesses=guesses, unseen=[*site.unseen, *notes])

    components = [add_uses(component) if component.section == "web" else component for component in components]
    unused = [store.name for store in stores if store.name not in mentioned]

    def add_unused(site: DiscoveredComponent) -> DiscoveredComponent:
        """Return the website with a note on the stores that no website names, if a Secret may hide its use of them."""
        if not any(_has_secret_settings(covers[name][0]) for name in site.entry["workloads"]):
            return site
        note = _UNUSED_STORES.format(" or ".join(unused))
        uses = site.entry.get("uses", [])
        comment = f"{site.comments['uses']}. Check {note}" if uses else f"check {note}"
        entry, comments = {**site.entry, "uses": uses}, {**site.comments, "uses": comment}
        return replace(site, entry=entry, comments=comments, unseen=[*site.unseen, note])

    return [add_unused(component) if unused and component.section == "web" else component for component in components]


def _guess_stores(
    workloads: Sequence[DeclaredWorkload], stores: Sequence[DiscoveredComponent], used: Collection[str]
) -> tuple[dict[str, str], list[str]]:
    """Match the variables that take an address from a Secret, such as REDIS_URL, with the only store of their kind.

    Return the variable for each guessed store, and the variables without a match. `used` needs no guess.
    """
    guessed: dict[str, str] = {}
    unread: list[str] = []
    for variable in sorted(set(_secret_variables(workloads))):
        if not pattern("outside.addresses").search(variable) or pattern("outside.others").search(variable):
            continue
        sections = _sections_for(variable)
        candidates = [store.name for store in stores if store.section in sections]
        if not sections or any(name in used for name in candidates):
            continue
        if len(candidates) == 1:
            guessed.setdefault(candidates[0], variable)
        else:
            unread.append(variable)
    return guessed, unread


def _store_identifiers(store: DiscoveredComponent) -> Iterator[str]:
    """Yield the names by which an application may refer to a store: its Services, and "secret <name>"."""
    for workload in store.covers:
        for part in workload.parts:
            yield from (service["metadata"]["name"] for service in part.services)
    yield from (endpoint.partition(":")[0] for endpoint in store.write_endpoints)
    if "external" in store.entry:  # its Secret belongs to an application
        return
    for value in store.entry.values():
        reference = value.get("secret") if isinstance(value, Mapping) else value
        if isinstance(reference, str) and re.fullmatch(r"[a-z0-9.-]+/[\w.-]+", reference):
            yield f"secret {reference.partition('/')[0]}"


def _sections_for(variable: str) -> Sequence[str]:
    """Return the sections of a profile that may have the store that a variable is named after."""
    table: Mapping[str, Sequence[str]] = hint("outside.address_words")
    return next((sections for words, sections in table.items() if re.search(words, variable)), ())


def _secret_variables(workloads: Sequence[DeclaredWorkload]) -> Iterator[str]:
    """Yield the names of the environment variables that come from a Secret."""
    for workload in workloads:
        for container in workload.containers:
            yield from workload.sources(container).secrets


def _has_secret_settings(workload: DeclaredWorkload) -> bool:
    """Return whether a Secret gives the workload more than passwords: other variables, or files."""
    if not all(map(pattern("outside.secrets").search, _secret_variables([workload]))):
        return True
    for container in workload.containers:
        if any("secretRef" in source for source in container.get("envFrom", [])):
            return True
    for volume in workload.template.get("volumes", []):
        if any("secret" in source for source in volume.get("projected", {}).get("sources") or [volume]):
            return True
    return False


def _services_elsewhere(workloads: Sequence[DeclaredWorkload]) -> Iterator[tuple[str, str]]:
    """Yield the namespace and name of each Service in another namespace that the workloads' settings point to."""
    for workload in workloads:
        for host in _configured_hosts(workload):
            match = _SERVICE_HOST.fullmatch(host)
            if not match or match[2] in (workload.around.name, "default", "kube-system"):
                continue
            if match[3] or _is_namespace(workload.around.cluster, match[2]):
                yield match[2], match[1]


def _configured_hosts(workload: DeclaredWorkload) -> set[str]:
    """Return the hosts in a workload's variables and command. An ExternalName Service is replaced by its target."""
    services = workload.around.index("services").by_name
    hosts = set()
    for container in workload.containers:
        sources = workload.sources(container)
        text = "\n".join([*(f"{name}={value}" for name, value in sources.settings.items()), sources.command])
        for match in _NAME.finditer(text):
            name, domain, port = match.groups()
            if port or _HOST_PREFIX.search(text[max(0, match.start() - _PREFIX_WINDOW) : match.start()]):
                target = services.get(name + domain, {}).get("spec", {}).get("externalName", "")
                hosts.add(target.rstrip(".") or name + domain)
    return hosts


def _is_namespace(cluster: Cluster | None, name: str) -> bool:
    """Return whether this namespace is known to exist, so that `orders.data` means a Service and not a domain."""
    try:
        return bool(cluster and cluster.get("namespaces", name))
    except Forbidden, NotFound:
        return False


def _local_hosts(text: str, variable_values: set[str], namespace: str) -> Iterator[str]:
    """Yield the names in the text that are used as host names of Services in this namespace.

    A bare name counts if it has a port, follows a prefix such as `host=`, or is one of the `variable_values`.
    """
    for match in _NAME.finditer(text):
        name, domain, port = match.groups()
        if re.search(r"-\d+$", name) and domain and not f"{domain}.".startswith(f".{namespace}."):  # <pod>.<service>
            name, dot, rest = domain[1:].partition(".")
            domain = dot + rest
        if domain:
            if re.fullmatch(rf"\.{re.escape(namespace)}(\.svc(\..+)?)?", domain):
                yield name
            continue
        preceding = text[max(0, match.start() - _PREFIX_WINDOW) : match.start()]
        if port or match[0] in variable_values or _HOST_PREFIX.search(preceding):
            yield name


def referenced_names(workload: DeclaredWorkload) -> set[str]:
    """Return what a workload's configuration refers to: hosts in its namespace, and Secrets as "secret <name>"."""
    names = set[str]()
    for container in workload.containers:
        sources = Sources(workload.around, workload.template, container)
        settings = sources.settings
        values: set[str] = set()
        for name, value in settings.items():
            if not _NON_HOST_VARIABLE.search(name.upper()):
                values.update(value.split(","))
        text = "\n".join([*settings.values(), sources.command, sources.files()])
        names.update(_local_hosts(text, values, workload.around.name))
        references = [source.get("valueFrom", {}).get("secretKeyRef") for source in container.get("env", [])]
        references += [source.get("secretRef") for source in container.get("envFrom", [])]
        names |= {f"secret {reference['name']}" for reference in references if reference}
    return names
