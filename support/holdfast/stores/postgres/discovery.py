"""Finds the PostgreSQL databases in a namespace, and drafts their profile entries."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast.plugin.discovery import (
    NO_LOGIN,
    Address,
    Complaint,
    DeclaredWorkload,
    DiscoveredComponent,
    Finding,
    Json,
    Mentions,
    Namespace,
    Proxy,
    as_guess,
    as_name_list,
    find_proxies,
    follows_a_label,
    merge_workloads,
    most_related,
    port_of,
    services_for_writes,
    stores_outside,
    with_endpoints,
)
from holdfast.plugin.store import mark_inferred
from holdfast.stores.postgres import auto_failover, changes, hints, host_lists, rules
from holdfast.stores.postgres.manager import MANAGERS

_PORT = 5432
NO_PUBLICATION_NOTE = "its database must have no publication that includes new tables"


def find_server_container(workload: DeclaredWorkload) -> Json | None:
    """Return the workload's PostgreSQL container, or None if it has none."""
    return workload.server(_PORT, hints.SERVERS)


def resources() -> Mapping[str, str]:
    """Return the custom resource kinds that the failover managers use, each with the label of its pods."""
    labels: dict[str, str] = {}
    for manager in MANAGERS.values():
        labels.update(manager.resources)
    return labels


def discover_databases(namespace: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield a draft profile entry for each PostgreSQL database, including its connection poolers.

    Databases with a supported failover manager come first, and external ones last.
    """
    servers = {workload: server for workload in workloads if (server := find_server_container(workload))}
    drafts: list[DiscoveredComponent] = []
    for manager in MANAGERS.values():
        drafts.extend(manager.discover(namespace, servers))
    claimed: set[tuple[str, str]] = set()
    for draft in drafts:
        for covered in draft.covers:
            claimed.update((covered.kind, name) for name in covered.names)
    drafts += _draft_unmanaged(
        {workload: server for workload, server in servers.items() if (workload.kind, workload.name) not in claimed}
    )

    other_workloads = [workload for workload in workloads if workload not in servers]
    ports = {_PORT, *(draft.entry.get("port", _PORT) for draft in drafts)}
    mentions = Mentions(workloads)
    databases = [draft.covers[0] for draft in drafts if draft.section and draft.covers]
    proxies_by_database = find_proxies(other_workloads, databases, ports, "postgres")
    for draft in drafts:
        if draft.section and draft.covers:
            yield _with_endpoints(draft, proxies_by_database[draft.covers[0]], mentions)
        else:
            yield draft
    yield from stores_outside(namespace, other_workloads, "postgres", _with_application_account)


def _with_application_account(draft: DiscoveredComponent, address: Address) -> DiscoveredComponent:
    """Return an external database's draft entry with the credentials of the application that connects to it."""
    user = {"user_from": address.user_from} if address.user_from else {"user": address.user or "postgres"}
    account = {"secret": address.password, **user, "database": address.database or "postgres"}
    entry = {**draft.entry, "account": account}
    if address.tls:
        entry["tls"] = True
    detected = {"secret": address.password, "user": address.user or address.user_from, "database": address.database}
    if missing := ", ".join(key for key, value in detected.items() if not value):
        comment = f"fill in what could not be detected: {missing}"
    else:
        comment = "the application's account; you can give holdfast a separate one"
    undetected = list(draft.unseen)
    if not address.password:
        undetected.append(NO_LOGIN)
    return replace(draft, entry=entry, unseen=undetected, comments={**draft.comments, "account": comment})


def _draft_unmanaged(servers: Mapping[DeclaredWorkload, Json]) -> Iterator[DiscoveredComponent]:
    """Yield draft profile entries for the PostgreSQL workloads that no supported failover manager runs.

    Workloads with the same owner form one database, and a replica belongs to the primary that it refers to.
    """
    witnesses = [workload for workload, server in servers.items() if hints.WITNESS.search(workload.text(server))]
    for witness in witnesses:
        yield DiscoveredComponent("", witness.name, "a witness, which votes and keeps no data", {}, covers=[witness])
    monitors = [workload for workload, server in servers.items() if auto_failover.is_monitor(workload, server)]
    for monitor in monitors:
        yield DiscoveredComponent("", monitor.name, auto_failover.MONITOR, {}, covers=[monitor])
    servers = {workload: server for workload, server in servers.items() if workload not in (*witnesses, *monitors)}
    replicas = [workload for workload, server in servers.items() if workload.is_replica_only(server)]
    by_owner: dict[object, list[DeclaredWorkload]] = {}
    for workload in servers:
        if workload not in replicas:
            by_owner.setdefault(workload.owner or workload, []).append(workload)
    members = {group[0]: group for group in by_owner.values()}
    for replica in replicas:
        primary = most_related(replica, [first for first in members if first.kind == replica.kind])
        if primary:
            members[primary].append(replica)
        else:
            yield DiscoveredComponent(
                "", replica.name, "a PostgreSQL that is only a replica of another one", {}, covers=[replica]
            )
    for first, group in members.items():
        fixed_primary = any(workload in replicas for workload in group)
        yield _draft_generic(merge_workloads(group), servers[first], fixed_primary=fixed_primary)


def _draft_generic(workload: DeclaredWorkload, server: Json, *, fixed_primary: bool) -> DiscoveredComponent:
    """Draft the profile entry of a database that has no failover manager, or one without a supported API.

    `fixed_primary` means that the primary and the replicas are separate workloads, so their roles never change.
    """
    text = f"{workload.owner}\n{server.get('image')}\n{workload.text(server)}"
    port = port_of(server, _PORT)
    manager = ""
    if workload.size > 1:
        manager = hints.manager_in(text)
        primary_can_move = not fixed_primary and (workload.services_for("primary") or follows_a_label(workload))
        if primary_can_move and not manager:
            manager = "an operator"
    first_workload_services = replace(workload, others=()).services_to_port(port)
    write_services = workload.services_for("primary") or first_workload_services
    other_services = [service for service in workload.services_to_port(port) if service not in first_workload_services]
    entry = entry_of(workload, server, write_services) | draft_replica_service(workload, other_services, port)
    primary_services = services_for_writes(workload, port, fails_over=bool(manager))
    if primary_services and entry.get("service") not in primary_services:
        entry["service"] = primary_services[0]

    if manager:
        risks = [
            *workload.risks(server, rules.WITH_FAILOVER),
            *rules.detect_unsafe_manifests(workload, server, ("PG-104",)),
        ]
        if not _seems_synchronous(manager, text):
            risks.append(as_guess(rules.ASYNCHRONOUS_FINDING))
        if not workload.services_for("primary") and not primary_services:
            risks.append(rules.writes_reach_replicas(entry))
        undetected = [f"how long a failover by {manager} takes", "whether a replica is synchronous"]
        entry = entry | {"failover_by": manager}
        return build_draft(workload, server, f"with failover by {manager}", entry, risks, undetected)

    no_failover = as_guess(rules.NO_FAILOVER_FINDING, unless=workload.size == 1 or fixed_primary)
    risks = [
        *workload.risks(server, rules.WITHOUT_FAILOVER),
        *rules.detect_unsafe_manifests(workload, server, ("PG-111",)),
        no_failover,
    ]
    if workload.size == 1:
        return build_draft(workload, server, "without failover", entry, risks)
    if fixed_primary:
        mode = "synchronous" if hints.SYNCHRONOUS.search(text) else "asynchronous"
        noun = "replicas" if workload.size > 2 else "replica"
        topology = mark_inferred(f"a primary with {workload.size - 1} {mode} {noun} and no failover", "the manifests")
        return build_draft(workload, server, topology, entry, risks)
    undetected = ["how its members replicate; if it has a failover manager, add `failover_by: <name>`"]
    return build_draft(
        workload, server, "without a failover manager that holdfast recognises", entry, risks, undetected
    )


def _seems_synchronous(manager: str, manifest_text: str) -> bool:
    """Return whether the manifests suggest that replication is synchronous."""
    if manager == auto_failover.NAME:
        return auto_failover.seems_synchronous(manifest_text)
    return bool(hints.SYNCHRONOUS.search(manifest_text))


def _writes_reach_replicas(database: DiscoveredComponent) -> bool:
    """Return whether discovery found that the database's write Service also selects replicas."""
    return any(finding.rule is rules.WRITES_REACH_REPLICAS for finding in database.findings)


def _without_service_finding(database: DiscoveredComponent) -> list[Finding]:
    """Return the database's findings, except the one that its write Service also selects replicas."""
    return [finding for finding in database.findings if finding.rule is not rules.WRITES_REACH_REPLICAS]


def _with_endpoints(draft: DiscoveredComponent, proxies: Sequence[Proxy], mentions: Mentions) -> DiscoveredComponent:
    """Return the draft entry with its write endpoints: poolers, proxies and Services that select only the primary."""
    port = draft.entry.get("port", _PORT)
    write_proxies = [proxy for proxy in proxies if not proxy.is_for_reads]
    has_manager = not MANAGERS.keys().isdisjoint(draft.entry)
    primary_services = services_for_writes(draft.covers[0], port, fails_over=has_manager, poolers="postgres.poolers")
    # A failover manager may maintain the Endpoints of a Service that has no selector.
    managed_services = (
        as_name_list(draft.entry.get("service")) if has_manager and not _writes_reach_replicas(draft) else []
    )
    proxy_workloads = list(dict.fromkeys(proxy.workload for proxy in proxies))
    draft = replace(draft, covers=[*draft.covers, *proxy_workloads], proxies=proxy_workloads)
    if write_proxies:
        draft = _with_proxies(draft, write_proxies)
    endpoints = [proxy.address(port) for proxy in write_proxies]
    endpoints.extend(service.partition(",")[0] for service in managed_services)
    endpoints.extend(primary_services)
    if not endpoints and _writes_reach_replicas(draft):
        return _with_host_list(draft, mentions)
    first_service = next(iter(as_name_list(draft.entry.get("service"))), "")
    return with_endpoints(draft, endpoints, first_service, mentions)


def _with_host_list(draft: DiscoveredComponent, mentions: Mentions) -> DiscoveredComponent:
    """Return the draft entry with a multi-host connection list, for a database without a Service for its primary.

    A Service that balances over all members stays a finding if an application names it, or if the manager has a role
    label that the Service could select.
    """
    members = draft.covers[0]
    service = str(draft.entry.get("service", "")).partition(":")[0]
    is_meant_for_writes = "failover_by" not in draft.entry or mentions.of([service], draft)
    host_list = host_lists.draft(members)
    if not host_list or (service and is_meant_for_writes and not host_lists.is_headless(members, service)):
        return draft
    return replace(
        draft,
        entry={**draft.entry, "writes_to": host_list},
        write_endpoints=[host_list],
        risks=_without_service_finding(draft),
        comments={**draft.comments, "writes_to": host_lists.DRAFT_COMMENT},
    )


def _with_proxies(draft: DiscoveredComponent, proxies: Sequence[Proxy]) -> DiscoveredComponent:
    """Return the draft entry with the first proxy as its first `service`, and with the findings of all proxies."""
    first_proxy = proxies[0]
    direct_service = draft.entry.get("service")
    distinct_proxies = {proxy.workload: proxy for proxy in proxies}.values()
    draft = _with_pooler_account(draft, first_proxy)
    endpoint = first_proxy.address(draft.entry.get("port", _PORT))
    keep_direct_service = direct_service and not _writes_reach_replicas(draft)
    risks: list[Complaint] = list(_without_service_finding(draft))
    for proxy in distinct_proxies:
        risks.extend(proxy.risks(rules.PROXY_PROMISES))
    blocked = list(draft.shut_out)
    for proxy in proxies:
        blocked.extend(proxy.workload.policy_warnings(proxy.target))
    return replace(
        draft,
        what="; ".join([draft.what, *(proxy.summary for proxy in distinct_proxies)]),
        entry={**draft.entry, "service": [endpoint, direct_service] if keep_direct_service else endpoint},
        risks=risks,
        comments={**draft.comments, "service": f"{first_proxy.program} must accept the account"},
        shut_out=blocked,
    )


def _with_pooler_account(draft: DiscoveredComponent, proxy: Proxy) -> DiscoveredComponent:
    """Return the draft entry with the application's account if the pooler accepts that but not the superuser."""
    workload = draft.covers[0]
    settings = proxy.workload.settings(proxy.workload.containers[0])
    users = [settings[name] for name in filter(hints.POOLER_USER_VARIABLES.fullmatch, settings)]
    if not users or draft.entry["account"].get("user") in users or not (server := find_server_container(workload)):
        return draft
    account = _draft_account(workload, server, hints.PASSWORD_VARIABLES[1:])
    if not account["secret"] or account.get("user") not in users:
        return draft
    comment = (
        f"the only user that {proxy.program} accepts; it needs GRANT pg_monitor TO {account['user']}; "
        f"{NO_PUBLICATION_NOTE}"
    )
    return replace(draft, entry={**draft.entry, "account": account}, comments={**draft.comments, "account": comment})


def build_draft(
    workload: DeclaredWorkload,
    server: Json,
    topology: str,
    entry: Mapping[str, Any],
    risks: Sequence[Complaint],
    unseen: Sequence[str] = (),
    account: str = f"an account with fewer privileges will do; {NO_PUBLICATION_NOTE}",
    ports: Sequence[int] = (),
) -> DiscoveredComponent:
    """Build the discovery result for a database from its draft profile entry and its findings.

    `topology` ends its description, as in "without failover". `unseen` lists what could not be detected, `account` is
    the comment on that key in the profile, and `ports` are the failover manager's ports.
    """
    size = f"a PostgreSQL of {workload.size} members" if workload.size > 1 else "a single PostgreSQL"
    if entry["account"]["secret"] is None:
        sources = [source["secretRef"]["name"] for source in server.get("envFrom", []) if "secretRef" in source]
        # The profile is invalid without a value, so guess the key that the official image requires.
        guess = f"{sources[0]}/POSTGRES_PASSWORD" if sources and not workload.around.secret_keys else ""
        entry = {**entry, "account": {**entry["account"], "secret": guess}}
        unseen = [*unseen, "the Secret with an account's password"]
        account = "fill in the Secret with the account's password, which could not be detected"
    blocked = workload.policy_warnings(entry.get("port", _PORT), *ports)
    draft = DiscoveredComponent(
        "postgres",
        workload.name,
        f"{size}, {topology}",
        entry,
        risks,
        unseen,
        {"account": account},
        [workload],
        blocked,
    )
    if not server:
        return draft
    return replace(
        draft, changes=rules.fixes_for(workload, server), data=changes.data_migration_commands(workload, server)
    )


def draft_replica_service(
    workload: DeclaredWorkload, fallbacks: Sequence[Json] = (), port: int = _PORT
) -> dict[str, str]:
    """Return the profile key `followers` with the Service that selects the replicas, or an empty dict.

    The Service must expose `port`, because a profile cannot give it a different one.
    """
    for service in (*workload.services_for("replica"), *fallbacks):
        if any(service_port["port"] == port for service_port in service["spec"].get("ports", [])):
            return {"followers": service["metadata"]["name"]}
    return {}


def entry_of(one: DeclaredWorkload, server: Json, services: Sequence[Json]) -> dict[str, Any]:
    """Return the profile keys that every PostgreSQL has, for the workload `one` and its container `server`.

    The first of `services` is used for writes. `account.secret` is None if it could not be detected.
    """
    service_keys = one.service_entry(port_of(server, _PORT), services[:1])
    account = _draft_account(one, server, hints.PASSWORD_VARIABLES)
    return {**one.entry(server, _PORT), **service_keys, "account": account, **one.volume(server)}


def _draft_account(workload: DeclaredWorkload, server: Json, password_variables: Sequence[str]) -> dict[str, Any]:
    """Return the profile's `account` from the container's environment. Its `secret` is None if none was found."""
    secret, variable = workload.password(server, password_variables)
    sources = workload.sources(server)
    if not secret and (operator_account := _find_operator_account(workload)):
        return operator_account
    settings, secrets = sources.settings, sources.secrets
    is_passwordless = any(settings.get(name) == value for name, value in hints.WITHOUT_PASSWORD.items())

    def key_from_environment(key: str, names: Sequence[str]) -> dict[str, str]:
        """Return a profile key with the value, or the Secret, of the first of these variables that is set."""
        name = next((name for name in names if name in secrets or settings.get(name)), "")
        return {f"{key}_from": secrets[name]} if name in secrets else {key: settings.get(name, "postgres")}

    user_variables = [(variable or "POSTGRES_PASSWORD").replace("PASSWORD", word) for word in ("USERNAME", "USER")]
    user = key_from_environment("user", user_variables)
    is_bitnami = any("BITNAMI" in name for name in settings) or "bitnami" in str(server.get("image"))
    is_superuser = (
        ("POSTGRES_USER" in settings | secrets and not is_bitnami)  # only the official image makes it a superuser
        or user == {"user": "postgres"}
        or hints.SUPERUSER_VARIABLES.fullmatch(variable)
    )
    # The application's database may have a publication. A superuser can use the database `postgres` instead.
    database_variables = [] if is_superuser else list(filter(hints.DATABASE_VARIABLES.fullmatch, settings | secrets))
    fallback_secret = "" if is_passwordless else None
    return {"secret": secret or fallback_secret, **user, **key_from_environment("database", database_variables)}


def _find_operator_account(workload: DeclaredWorkload) -> dict[str, str]:
    """Return the profile's `account` from a Secret that an operator created for applications, or an empty dict.

    The server's pod does not refer to that Secret, so it is found by its name, which starts with the cluster's.
    """
    prefixes = tuple(f"{name}-" for name in workload.release_names)
    for name_pattern in hints.OPERATOR_SECRETS:
        for name, keys in workload.around.secret_keys.items():
            if "password" in keys and re.fullmatch(name_pattern, name) and name.startswith(prefixes):
                user_key = next((key for key in ("user", "username") if key in keys), None)
                user = {"user_from": f"{name}/{user_key}"} if user_key else {"user": "postgres"}
                database = {"database_from": f"{name}/dbname"} if "dbname" in keys else {"database": "postgres"}
                return {"secret": f"{name}/password", **user, **database}
    return {}
