"""MySQL and MariaDB in a namespace: their members, the proxies before them, and the settings in their manifests."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast.plugin.discovery import (
    NO_LOGIN,
    Address,
    DeclaredWorkload,
    Found,
    Json,
    Mentions,
    Namespace,
    follows_a_label,
    is_for_reads,
    merged,
    nearest,
    port_of,
    program_of,
    services_for_writes,
    stores_outside,
    with_ways,
)
from holdfast.stores.mysql import rules
from holdfast.stores.mysql.operators import recovery_switch

_PORT, _GALERA_PORT = 3306, 4567
_SERVERS = re.compile(r"^(mysql(-server)?|mariadb(-galera)?|percona(-server|-xtradb-cluster)?)\s")
_FAMILY = re.compile(r"^(?!.*(maxscale|router)).*(mysql|maria|percona|galera)")  # others speak its protocol, too
_PROXIES = re.compile(r"haproxy|proxysql|maxscale|(mysql|community)-router")
_GALERA = re.compile(r"(?im)^\s*wsrep[_-]on\s*=\s*(on|1)\b|--wsrep[_-]on\b(?!=(off|0))|gcomm://\w")
_GROUP_REPLICATION = re.compile(
    r"(?im)^[^#\n]*group[_-]replication[_-]group[_-]name\s*=|^CLUSTER_TYPE=group-replication$"
)
_NO_ACCOUNT = {"secret": "holdfast-mysql/password"}
_MAKE_ACCOUNT = "an account other than root, which holdfast refuses: make one and its Secret, as stores.md says"


def server_of(one: DeclaredWorkload) -> Json | None:
    server = one.server(_PORT, _SERVERS)
    return server if server and _FAMILY.search(program_of(server)) else None


def databases(around: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[Found]:
    """Each one there. A workload of replicas, or a proxy, belongs to the one that it names or shares an owner with."""
    servers = {one: its for one in workloads if (its := server_of(one))}
    groups = {one: [one] for one, its in servers.items() if not one.is_replica_only(its)}
    for one in (one for one in servers if one not in groups):
        if source := nearest(one, [first for first in groups if first.kind == one.kind]):
            groups[source].append(one)
        else:
            yield Found("", one.name, "a MySQL that is only a replica of another one", {}, covers=[one])
    others, mentions = [one for one in workloads if one not in servers], Mentions(workloads)
    proxies = [one for one in others if groups and _PROXIES.search(program_of(one.containers[0]))]
    for first, group in groups.items():
        before = [one for one in proxies if nearest(one, list(groups)) is first and one.kinship(first)]
        orchestrators = [workload for workload in others if _is_orchestrator_of(workload, first)]
        found = _found(merged(group), servers[first], before, mentions, orchestrated=bool(orchestrators))
        yield _with_recovery(found, first)
        for workload in orchestrators:
            if nearest(workload, list(groups)) is first:
                what = f"the Orchestrator of {first.name}, which holdfast never stops"
                yield Found("", workload.name, what, {}, covers=[workload])
    yield from stores_outside(around, others, "mysql", _outside)


def _is_orchestrator_of(workload: DeclaredWorkload, database: DeclaredWorkload) -> bool:
    """Whether it is the database's failover manager. Applications are called "orchestrator", too."""
    container = workload.containers[0]
    if "orchestrator" not in program_of(container):
        return False
    if workload.owner:
        return workload.owner == database.owner
    return bool(re.search("MySQLTopology|ORC_TOPOLOGY", workload.text(container)) and workload.kinship(database))


def _with_recovery(found: Found, database: DeclaredWorkload) -> Found:
    """Add `recovered_by` to a Galera cluster whose operator is set to recover it."""
    if "galera" not in found.entry:
        return found
    switch = recovery_switch(database.around.cluster, database.around.name, database.body)
    if switch is None:
        return found
    if switch.enabled:
        return replace(found, entry={**found.entry, "recovered_by": switch.recovered_by})
    return replace(found, comments={**found.comments, "galera": switch.problem})


def _failover_manager(database: DeclaredWorkload, server: Json, *, orchestrated: bool) -> str:
    """Return what promotes a replica, or an empty string. Services come last, since operators make them optional."""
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
    for service in database.services_for("leading"):
        if not service["spec"]["selector"].items() <= database.labels.items():
            return "an operator"
    return "an operator" if follows_a_label(database) else ""


def _outside(found: Found, told: Address) -> Found:
    """With the account of the application that names it."""
    user = {"user_from": told.user_from} if told.user_from else {"user": told.user}
    known = {key: value for key, value in {"secret": told.password, **user, "database": told.database}.items() if value}
    usable = told.password and told.user != "root"
    entry = {**found.entry, "account": known if usable else _NO_ACCOUNT, **({"tls": True} if told.tls else {})}
    lacking = [] if usable else [_MAKE_ACCOUNT if told.password else NO_LOGIN]
    return replace(found, entry=entry, unseen=[*found.unseen, *lacking], comments=_comments(entry))


def _shape(one: DeclaredWorkload, server: Json, *, orchestrated: bool) -> tuple[dict[str, Any], str]:
    """The key that says what takes over, if anything does, and the same in words."""
    name = "MariaDB" if "maria" in program_of(server) else "MySQL"
    if one.size == 1:
        return {}, f"a single {name}, without failover"
    if _GALERA_PORT in (its["containerPort"] for its in server.get("ports", [])) or _GALERA.search(one.text(server)):
        return {"galera": True}, f"a {name} of {one.size} members under Galera"
    if manager := _failover_manager(one, server, orchestrated=orchestrated):
        return {"failover_by": manager}, f"a {name} of {one.size} members, which {manager} fails over"
    if one.others:
        return {}, f"a {name} primary with {one.size - 1} replica{'s' * (one.size > 2)} and no failover"
    return {}, f"a {name} of {one.size} members, of which the first is taken for the primary"


def _found(
    one: DeclaredWorkload, server: Json, proxies: Sequence[DeclaredWorkload], mentions: Mentions, *, orchestrated: bool
) -> Found:
    (shape, what), port = _shape(one, server, orchestrated=orchestrated), port_of(server, _PORT)
    ways = [*(way for proxy in proxies for way in _through(proxy)), *_direct(one, port, shape)]
    if not ways:
        return Found("", one.name, f"{what}, to which no Service leads for writes", {}, covers=[one, *proxies])
    written = [way.partition(":")[0] for way in ways]
    services = sorted(one.leading_to(port), key=lambda its: its["metadata"]["name"] not in written)
    entry = {**one.entry(server, _PORT), **one.reached(port, services), **one.volume(server), **shape}
    entry["account"] = _account(one, server)
    risks = list(rules.check_manifests(one, server, shape))
    unseen = ["the settings that its image or operator makes: `holdfast profile check` asks the servers"]
    unseen += [_MAKE_ACCOUNT] if entry["account"] == _NO_ACCOUNT else []
    what += "".join(f"; applications come through {proxy.name}" for proxy in proxies)
    closed = [
        *one.shut_out(port),
        *(told for its in proxies for told in its.shut_out(port_of(its.containers[0], _PORT))),
    ]
    found = Found("mysql", one.name, what, entry, risks, unseen, _comments(entry), [one, *proxies], closed)
    return with_ways(found, ways, next((its["metadata"]["name"] for its in services), ""), mentions)


def _direct(one: DeclaredWorkload, port: int, shape: Mapping[str, Any]) -> list[str]:
    """The ways in without a proxy. Under Galera every member takes writes."""
    ways = services_for_writes(one, port, fails_over=bool(shape))
    if "galera" in shape:
        balanced = (its for its in one.leading_to(port) if its["spec"].get("clusterIP") != "None")
        ways += [one.reached(port, [its])["service"] for its in balanced if not is_for_reads(its)]
    if not ways and not shape and (domain := one.body["spec"].get("serviceName")):
        ways = [f"{one.name}-0.{domain}"] if domain in (its["metadata"]["name"] for its in one.services) else []
    return ways


def _through(proxy: DeclaredWorkload) -> list[str]:
    """Operators give a proxy's port for writes the server's number, and that for reads a Service of its own."""
    balanced = (its for its in proxy.balanced if not is_for_reads(its))
    return [
        its["metadata"]["name"] for its in balanced if any(p["port"] == _PORT for p in its["spec"].get("ports", []))
    ]


def _account(one: DeclaredWorkload, server: Json) -> dict[str, str]:
    """The application's, as the official images and Bitnami's make it."""
    sources = one.sources(server)
    password = one.password(server, ["(MYSQL|MARIADB)_PASSWORD"])[0]
    (user, named), database = map(sources.credential, (["(MYSQL|MARIADB)_USER"], ["(MYSQL|MARIADB)_DATABASE"]))
    name = {"user_from": user} if "/" in user else {"user": sources.settings.get(named, "")}
    where = sources.settings.get(database[1], "")
    usable = password and name.get("user") not in ("", "root") and re.fullmatch(r"[\w-]+", where)
    return {"secret": password, **name, "database": where} if usable else dict(_NO_ACCOUNT)


def _comments(entry: Mapping[str, Any]) -> dict[str, str]:
    own = entry["account"] != _NO_ACCOUNT
    return {"account": "the application's; holdfast may have its own" if own else "make this account and its Secret"}
