"""Finds MySQL and MariaDB in a namespace: their members, their proxies, and the risks in their manifests."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast.plugin.discovery import (
    NO_LOGIN,
    Address,
    DeclaredWorkload,
    DiscoveredComponent,
    Json,
    Mentions,
    Namespace,
    follows_a_label,
    is_for_reads,
    merge_workloads,
    most_related,
    port_of,
    program_of,
    services_for_writes,
    stores_outside,
    with_endpoints,
)
from holdfast.stores.mysql import rules
from holdfast.stores.mysql.operators import recovery_switch

_PORT = 3306
_GALERA_PORT = 4567
SERVER_IMAGES = re.compile(r"^(mysql(-server)?|mariadb(-galera)?|percona(-server|-xtradb-cluster)?)\s")
_FAMILY = re.compile(r"^(?!.*(maxscale|router)).*(mysql|maria|percona|galera)")  # others speak its protocol, too
_PROXIES = re.compile(r"haproxy|proxysql|maxscale|(mysql|community)-router")
_GALERA = re.compile(r"(?im)^\s*wsrep[_-]on\s*=\s*(on|1)\b|--wsrep[_-]on\b(?!=(off|0))|gcomm://\w")
_GROUP_REPLICATION = re.compile(
    r"(?im)^[^#\n]*group[_-]replication[_-]group[_-]name\s*=|^CLUSTER_TYPE=group-replication$"
)
_PLACEHOLDER_ACCOUNT = {"secret": "holdfast-mysql/password"}
_ACCOUNT_NEEDED = "create an account and its Secret, because holdfast rejects root; see `holdfast docs stores`"


def find_mysql_container(workload: DeclaredWorkload) -> Json | None:
    """Return the spec of the workload's container that runs MySQL or MariaDB, or None if it has none."""
    server = workload.server(_PORT, SERVER_IMAGES)
    return server if server and _FAMILY.search(program_of(server)) else None


def discover_databases(namespace: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield each MySQL or MariaDB among the workloads, and each external one that they connect to.

    A workload of replicas or proxies belongs to the database that it refers to or shares an owner with.
    """
    servers = {workload: server for workload in workloads if (server := find_mysql_container(workload))}
    groups = {
        workload: [workload] for workload, container in servers.items() if not workload.is_replica_only(container)
    }
    for workload in servers:
        if workload in groups:
            continue
        if source := most_related(workload, [main for main in groups if main.kind == workload.kind]):
            groups[source].append(workload)
        else:
            yield DiscoveredComponent(
                "", workload.name, "a MySQL that is only a replica of another one", {}, covers=[workload]
            )
    others = [workload for workload in workloads if workload not in servers]
    mentions = Mentions(workloads)
    proxies = [workload for workload in others if groups and _PROXIES.search(program_of(workload.containers[0]))]
    for main, group in groups.items():
        database_proxies = [
            proxy for proxy in proxies if most_related(proxy, list(groups)) is main and proxy.relatedness(main)
        ]
        orchestrators = [workload for workload in others if _is_orchestrator_of(workload, main)]
        component = _describe_database(
            merge_workloads(group), servers[main], database_proxies, mentions, orchestrated=bool(orchestrators)
        )
        yield _with_recovery(component, main)
        for workload in orchestrators:
            if most_related(workload, list(groups)) is main:
                description = f"the Orchestrator of {main.name}, which holdfast never stops"
                yield DiscoveredComponent("", workload.name, description, {}, covers=[workload])
    yield from stores_outside(namespace, others, "mysql", _with_external_account)


def _is_orchestrator_of(workload: DeclaredWorkload, database: DeclaredWorkload) -> bool:
    """Return whether the workload is this database's Orchestrator, and not just an application of that name."""
    container = workload.containers[0]
    if "orchestrator" not in program_of(container):
        return False
    if workload.owner:
        return workload.owner == database.owner
    return bool(re.search("MySQLTopology|ORC_TOPOLOGY", workload.text(container)) and workload.relatedness(database))


def _with_recovery(component: DiscoveredComponent, database: DeclaredWorkload) -> DiscoveredComponent:
    """Add `recovered_by` to a Galera cluster whose operator is set to recover it."""
    if "galera" not in component.entry:
        return component
    switch = recovery_switch(database.around.cluster, database.around.name, database.body)
    if switch is None:
        return component
    if switch.enabled:
        return replace(component, entry={**component.entry, "recovered_by": switch.recovered_by})
    return replace(component, comments={**component.comments, "galera": switch.problem})


def _failover_manager(database: DeclaredWorkload, server: Json, *, orchestrated: bool) -> str:
    """Return the name of whatever promotes a replica, such as "Orchestrator", or an empty string if nothing does.

    Services are the last evidence to be considered, because operators make them optional.
    """
    owner_kind = database.owner.partition("/")[0]
    by_oracle = owner_kind == "InnoDBCluster" or "mysql.oracle.com/cluster" in database.labels
    if by_oracle or _GROUP_REPLICATION.search(database.text(server)):
        return "Group Replication"
    if owner_kind == "MariaDB" or "MARIADB_REPL_ENABLED" in database.settings(server):
        return "mariadb-operator"
    if orchestrated:
        return "Orchestrator"
    if owner_kind == "PerconaServerMySQL":  # asynchronous replication, with Orchestrator switched off
        return ""
    if owner_kind and not database.others:  # assuming a fixed primary would disable the guard against lost writes
        return "an operator"
    for service in database.services_for("primary"):
        if not service["spec"]["selector"].items() <= database.labels.items():
            return "an operator"
    return "an operator" if follows_a_label(database) else ""


def _with_external_account(component: DiscoveredComponent, address: Address) -> DiscoveredComponent:
    """Add the application's account and TLS setting to the proposed entry of an external database."""
    entry = dict(component.entry)
    undetermined = list(component.unseen)
    if address.password and address.user != "root":
        user = {"user_from": address.user_from} if address.user_from else {"user": address.user}
        account = {"secret": address.password, **user, "database": address.database}
        entry["account"] = {key: value for key, value in account.items() if value}
    else:
        entry["account"] = _PLACEHOLDER_ACCOUNT
        undetermined.append(_ACCOUNT_NEEDED if address.password else NO_LOGIN)
    if address.tls:
        entry["tls"] = True
    return replace(component, entry=entry, unseen=undetermined, comments=_account_comment(entry))


def _detect_topology(workload: DeclaredWorkload, server: Json, *, orchestrated: bool) -> tuple[dict[str, Any], str]:
    """Return the profile key for the database's failover (`galera`, `failover_by` or none), and a description."""
    name = "MariaDB" if "maria" in program_of(server) else "MySQL"
    if workload.size == 1:
        return {}, f"a single {name}, without failover"
    ports = [port["containerPort"] for port in server.get("ports", [])]
    if _GALERA_PORT in ports or _GALERA.search(workload.text(server)):
        return {"galera": True}, f"a {name} of {workload.size} members under Galera"
    if manager := _failover_manager(workload, server, orchestrated=orchestrated):
        return {"failover_by": manager}, f"a {name} of {workload.size} members, with failover by {manager}"
    if workload.others:
        noun = "replicas" if workload.size > 2 else "replica"
        return {}, f"a {name} primary with {workload.size - 1} {noun} and no failover"
    return {}, f"a {name} of {workload.size} members, of which the first is assumed to be the primary"


def _describe_database(
    workload: DeclaredWorkload,
    server: Json,
    proxies: Sequence[DeclaredWorkload],
    mentions: Mentions,
    *,
    orchestrated: bool,
) -> DiscoveredComponent:
    """Build the description, proposed profile entry and findings of one MySQL or MariaDB in the cluster."""
    topology, description = _detect_topology(workload, server, orchestrated=orchestrated)
    port = port_of(server, _PORT)
    covers = [workload, *proxies]
    endpoints: list[str] = []
    for proxy in proxies:
        endpoints += _proxy_write_services(proxy)
    endpoints += _direct_write_endpoints(workload, port, topology)
    if not endpoints:
        return DiscoveredComponent("", workload.name, f"{description}; it has no Service for writes", {}, covers=covers)
    write_services = [endpoint.partition(":")[0] for endpoint in endpoints]
    services = sorted(
        workload.services_to_port(port), key=lambda service: service["metadata"]["name"] not in write_services
    )
    entry = {
        **workload.entry(server, _PORT),
        **workload.service_entry(port, services),
        **workload.volume(server),
        **topology,
    }
    entry["account"] = _propose_account(workload, server)
    risks = list(rules.check_manifests(workload, server, topology))
    undetermined = ["the settings from its image or operator: `holdfast profile check` reads them from the servers"]
    if entry["account"] == _PLACEHOLDER_ACCOUNT:
        undetermined.append(_ACCOUNT_NEEDED)
    blocking_policies = list(workload.policy_warnings(port))
    for proxy in proxies:
        description += f"; applications connect through {proxy.name}"
        blocking_policies += proxy.policy_warnings(port_of(proxy.containers[0], _PORT))
    component = DiscoveredComponent(
        "mysql",
        workload.name,
        description,
        entry,
        risks,
        undetermined,
        _account_comment(entry),
        covers,
        blocking_policies,
        proxies=proxies,
    )
    main_service = services[0]["metadata"]["name"] if services else ""
    return with_endpoints(component, endpoints, main_service, mentions)


def _direct_write_endpoints(workload: DeclaredWorkload, port: int, topology: Mapping[str, Any]) -> list[str]:
    """Return the endpoints that accept writes without a proxy: Services, or else the first pod's DNS name."""
    endpoints = services_for_writes(workload, port, fails_over=bool(topology))
    if "galera" in topology:  # every member accepts writes
        for service in workload.services_to_port(port):
            if service["spec"].get("clusterIP") != "None" and not is_for_reads(service):
                endpoints.append(workload.service_entry(port, [service])["service"])
    if not endpoints and not topology:
        domain = workload.body["spec"].get("serviceName")
        if domain and any(service["metadata"]["name"] == domain for service in workload.services):
            return [f"{workload.name}-0.{domain}"]
    return endpoints


def _proxy_write_services(proxy: DeclaredWorkload) -> list[str]:
    """Return the names of a proxy's Services for writes. Operators give reads a separate Service."""
    names: list[str] = []
    for service in proxy.cluster_ip_services:
        if not is_for_reads(service) and any(port["port"] == _PORT for port in service["spec"].get("ports", [])):
            names.append(service["metadata"]["name"])
    return names


def _propose_account(workload: DeclaredWorkload, server: Json) -> dict[str, str]:
    """Return the profile's `account`: the user that an official or Bitnami image creates, or else a placeholder."""
    sources = workload.sources(server)
    password = workload.password(server, ["(MYSQL|MARIADB)_PASSWORD"])[0]
    user_source, user_variable = sources.credential(["(MYSQL|MARIADB)_USER"])
    _, database_variable = sources.credential(["(MYSQL|MARIADB)_DATABASE"])
    user = {"user_from": user_source} if "/" in user_source else {"user": sources.settings.get(user_variable, "")}
    database = sources.settings.get(database_variable, "")
    if password and user.get("user") not in ("", "root") and re.fullmatch(r"[\w-]+", database):
        return {"secret": password, **user, "database": database}
    return dict(_PLACEHOLDER_ACCOUNT)


def _account_comment(entry: Mapping[str, Any]) -> dict[str, str]:
    """Return the YAML comment for the `account` key of a proposed profile entry."""
    if entry["account"] == _PLACEHOLDER_ACCOUNT:
        return {"account": "create this account and its Secret"}
    return {"account": "the application's account; you can give holdfast its own"}
