"""Finds PostgreSQL in a namespace; each manager describes the clusters that it runs."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from holdfast.base.inferred import mark_inferred
from holdfast.discovery.addresses import Address
from holdfast.discovery.hints import hint, named_in, pattern
from holdfast.discovery.namespace import Namespace
from holdfast.discovery.outside import NO_LOGIN, stores_outside
from holdfast.discovery.proxies import Proxy, by_store, proxies_in
from holdfast.discovery.ways import Mentions, follows_a_label, listed, services_for_writes, with_ways
from holdfast.discovery.workload import DeclaredWorkload, Found, merged, nearest, port_of
from holdfast.findings.finding import Finding
from holdfast.findings.guesses import MANIFESTS, as_guess
from holdfast.kube import Json
from holdfast.stores.postgres import auto_failover, changes, host_lists, rules
from holdfast.stores.postgres.manager import MANAGERS

_PORT = 5432
UNPUBLISHED = "no publication of its database may take in new tables"


def server_of(one: DeclaredWorkload) -> Json | None:
    """The container that is a PostgreSQL; None when there is none."""
    return one.server(_PORT, pattern("postgres.servers"))


def resources() -> Mapping[str, str]:
    return {kind: label for manager in MANAGERS.values() for kind, label in manager.resources.items()}


def databases(around: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[Found]:
    """Each PostgreSQL there, with its poolers: those that a manager claims, then the others."""
    servers = {one: server for one in workloads if (server := server_of(one))}
    found = [one for manager in MANAGERS.values() for one in manager.discover(around, servers)]
    claimed = {(one.kind, name) for entry in found for one in entry.covers for name in one.names}
    found += _unclaimed({one: server for one, server in servers.items() if (one.kind, one.name) not in claimed})
    others = (one for one in workloads if found and one not in servers)
    ports, mentions = {_PORT, *(one.entry.get("port", _PORT) for one in found)}, Mentions(workloads)
    proxies = [its for one in others for its in proxies_in(one, ports, "postgres")]
    before = by_store(proxies, [one.covers[0] for one in found if one.section and one.covers])
    for one in found:
        yield _with_ways(one, before[one.covers[0]], mentions) if one.section and one.covers else one
    yield from stores_outside(around, [one for one in workloads if one not in servers], "postgres", _outside)


def _outside(found: Found, told: Address) -> Found:
    """With the account of the application that names it."""
    user = {"user_from": told.user_from} if told.user_from else {"user": told.user or "postgres"}
    account = {"secret": told.password, **user, "database": told.database or "postgres"}
    known = {"secret": told.password, "user": told.user or told.user_from, "database": told.database}
    guessed = ", ".join(key for key, value in known.items() if not value)
    comment = f"put in what no setting tells: {guessed}" if guessed else "the application's; holdfast may have its own"
    return replace(
        found,
        entry={**found.entry, "account": account, **({"tls": True} if told.tls else {})},
        unseen=[*found.unseen, *([] if told.password else [NO_LOGIN])],
        comments={**found.comments, "account": comment},
    )


def _unclaimed(servers: Mapping[DeclaredWorkload, Json]) -> Iterator[Found]:
    """Workloads of one owner are one database, and a replica belongs to the primary that it names."""
    witnesses = [one for one, server in servers.items() if pattern("postgres.witnesses").search(one.text(server))]
    yield from (Found("", one.name, "a witness, which votes and keeps no data", {}, covers=[one]) for one in witnesses)
    monitors = [workload for workload, server in servers.items() if auto_failover.is_monitor(workload, server)]
    for monitor in monitors:
        yield Found("", monitor.name, auto_failover.MONITOR, {}, covers=[monitor])
    servers = {workload: server for workload, server in servers.items() if workload not in (*witnesses, *monitors)}
    copies = [one for one, server in servers.items() if one.is_replica_only(server)]
    groups: dict[object, list[DeclaredWorkload]] = {}
    for one in (one for one in servers if one not in copies):
        groups.setdefault(one.owner or one, []).append(one)
    members = {group[0]: group for group in groups.values()}
    for one in copies:
        primary = nearest(one, [first for first in members if first.kind == one.kind])
        if primary:
            members[primary].append(one)
        else:
            yield Found("", one.name, "a PostgreSQL that is only a replica of another one", {}, covers=[one])
    for first, group in members.items():
        yield _by_sql(merged(group), servers[first], fixed=any(one in copies for one in group))


def _by_sql(one: DeclaredWorkload, server: Json, *, fixed: bool) -> Found:
    """`fixed`: the first workload is the primary for good."""
    text, port = f"{one.owner}\n{server.get('image')}\n{one.text(server)}", port_of(server, _PORT)
    manager = named_in("postgres.managers", text) if one.size > 1 else ""
    moved = one.size > 1 and not fixed and (one.services_for("leading") or follows_a_label(one))
    manager = manager or ("an operator" if moved else "")
    own = replace(one, others=()).leading_to(port)
    writes = one.services_for("leading") or own
    others = [its for its in one.leading_to(port) if its not in own]
    entry = entry_of(one, server, writes) | read_service(one, others, port)
    alone = services_for_writes(one, port, fails_over=bool(manager))
    entry |= {"service": alone[0]} if alone and entry.get("service") not in alone else {}
    if manager:
        risks = [
            *one.risks(server, rules.WITH_FAILOVER),
            *rules.detect_unsafe_manifests(one, server, ("PG-104",)),
            *([] if _seems_synchronous(manager, text) else [as_guess(rules.ASYNCHRONOUS_FINDING)]),
        ]
        risks += [] if one.services_for("leading") or alone else [rules.writes_reach_replicas(entry)]
        unseen = [f"how soon {manager} fails it over", "whether a replica is synchronous"]
        return described(one, server, f"which {manager} fails over", entry | {"failover_by": manager}, risks, unseen)
    no_failover = as_guess(rules.NO_FAILOVER_FINDING, unless=one.size == 1 or fixed)
    risks = [
        *one.risks(server, rules.WITHOUT_FAILOVER),
        *rules.detect_unsafe_manifests(one, server, ("PG-111",)),
        no_failover,
    ]
    if one.size == 1:
        return described(one, server, "without failover", entry, risks)
    if fixed:
        how = "synchronous" if pattern("postgres.synchronous").search(text) else "asynchronous"
        replicas = f"{one.size - 1} {how} replica{'s' * (one.size > 2)}"
        shape = mark_inferred(f"a primary with {replicas} and no failover", MANIFESTS)
        return described(one, server, shape, entry, risks)
    unseen = ["how its members replicate; if something fails it over, name it: `failover_by: <name>`"]
    return described(one, server, "without a failover manager that holdfast recognises", entry, risks, unseen)


def _seems_synchronous(manager: str, manifest_text: str) -> bool:
    if manager == auto_failover.NAME:
        return auto_failover.seems_synchronous(manifest_text)
    return bool(pattern("postgres.synchronous").search(manifest_text))


def _writes_reach_replicas(database: Found) -> bool:
    return any(finding.rule is rules.WRITES_REACH_REPLICAS for finding in database.findings)


def _without_service_finding(database: Found) -> list[Finding]:
    return [finding for finding in database.findings if finding.rule is not rules.WRITES_REACH_REPLICAS]


def _with_ways(found: Found, proxies: Sequence[Proxy], mentions: Mentions) -> Found:
    """Poolers and proxies, and the Services that lead to the primary alone."""
    port, writing = found.entry.get("port", _PORT), [one for one in proxies if not one.is_for_reads]
    managed = not MANAGERS.keys().isdisjoint(found.entry)
    own = services_for_writes(found.covers[0], port, fails_over=managed, poolers="postgres.poolers")
    # A manager may fill in a Service that has no selector.
    direct = listed(found.entry.get("service")) if managed and not _writes_reach_replicas(found) else []
    found = replace(found, covers=[*found.covers, *dict.fromkeys(one.workload for one in proxies)])
    found = _through(found, writing) if writing else found
    ways = [*(one.address(port) for one in writing), *(one.partition(",")[0] for one in direct), *own]
    if not ways and _writes_reach_replicas(found):
        return _with_host_list(found, mentions)
    return with_ways(found, ways, next(iter(listed(found.entry.get("service"))), ""), mentions)


def _with_host_list(found: Found, mentions: Mentions) -> Found:
    """Draft a host list for a database whose primary no Service follows.

    A Service that balances over all members stays a finding if an application names it, or if the manager has a role
    label that the Service could select.
    """
    members = found.covers[0]
    service = str(found.entry.get("service", "")).partition(":")[0]
    is_meant_for_writes = "failover_by" not in found.entry or mentions.of([service], found)
    host_list = host_lists.draft(members)
    if not host_list or (service and is_meant_for_writes and not host_lists.is_headless(members, service)):
        return found
    return replace(
        found,
        entry={**found.entry, "writes_to": host_list},
        ways=[host_list],
        risks=_without_service_finding(found),
        comments={**found.comments, "writes_to": host_lists.DRAFT_COMMENT},
    )


def _through(found: Found, proxies: Sequence[Proxy]) -> Found:
    """The first of them becomes the first `service`."""
    proxy, direct, distinct = proxies[0], found.entry.get("service"), {one.workload: one for one in proxies}.values()
    risks = (risk for one in distinct for risk in one.risks(rules.PROXY_PROMISES))
    found = _with_account_for(found, proxy)
    way = proxy.address(found.entry.get("port", _PORT))
    keeps = direct and not _writes_reach_replicas(found)
    return replace(
        found,
        what="; ".join([found.what, *(one.told for one in distinct)]),
        entry={**found.entry, "service": [way, direct] if keeps else way},
        risks=[*_without_service_finding(found), *risks],
        comments={**found.comments, "service": f"{proxy.program} must let the account pass"},
        shut_out=[*found.shut_out, *(told for one in proxies for told in one.workload.shut_out(one.target))],
    )


def _with_account_for(found: Found, proxy: Proxy) -> Found:
    """A pooler that knows only the application's user does not let the superuser pass."""
    one, settings = found.covers[0], proxy.workload.settings(proxy.workload.containers[0])
    users = [settings[name] for name in filter(pattern("postgres.pooler_users").fullmatch, settings)]
    if not users or found.entry["account"].get("user") in users or not (server := server_of(one)):
        return found
    account = _account(one, server, hint("postgres.passwords")[1:])
    if not account["secret"] or account.get("user") not in users:
        return found
    comment = f"the only one that {proxy.program} knows; it needs GRANT pg_monitor TO {account['user']}; {UNPUBLISHED}"
    return replace(found, entry={**found.entry, "account": account}, comments={**found.comments, "account": comment})


def described(
    one: DeclaredWorkload,
    server: Json,
    above: str,
    entry: Mapping[str, Any],
    risks: Sequence[str],
    unseen: Sequence[str] = (),
    account: str = f"an account with fewer privileges will do; {UNPUBLISHED}",
    ports: Sequence[int] = (),
) -> Found:
    """`ports`: those of its manager."""
    what = f"a PostgreSQL of {one.size} members" if one.size > 1 else "a single PostgreSQL"
    if entry["account"]["secret"] is None:
        sources = [source["secretRef"]["name"] for source in server.get("envFrom", []) if "secretRef" in source]
        # Something must stand there, so that the profile can be read; this is what the usual image demands.
        guess = f"{sources[0]}/POSTGRES_PASSWORD" if sources and not one.around.secret_keys else ""
        entry = {**entry, "account": {**entry["account"], "secret": guess}}
        unseen, account = [*unseen, "the secret of an account"], "put in the secret of an account: no setting tells it"
    closed = one.shut_out(entry.get("port", _PORT), *ports)
    found = Found("postgres", one.name, f"{what}, {above}", entry, risks, unseen, {"account": account}, [one], closed)
    if not server:
        return found
    return replace(found, changes=rules.fixes_for(one, server), data=changes.data_of(one, server))


def read_service(one: DeclaredWorkload, others: Sequence[Json] = (), port: int = _PORT) -> dict[str, str]:
    """The Service that selects the replicas' role, or else the first of the others. A profile gives it no port."""
    services = (*one.services_for("copying"), *others)
    found = [its for its in services if any(its_port["port"] == port for its_port in its["spec"].get("ports", []))]
    return {"followers": found[0]["metadata"]["name"]} if found else {}


def entry_of(one: DeclaredWorkload, server: Json, services: Sequence[Json]) -> dict[str, Any]:
    """Returns the keys that every PostgreSQL has in a profile; a secret that could not be seen is None."""
    reached = one.reached(port_of(server, _PORT), services[:1])
    account = _account(one, server, hint("postgres.passwords"))
    return {**one.entry(server, _PORT), **reached, "account": account, **one.volume(server)}


def _account(one: DeclaredWorkload, server: Json, passwords: Sequence[str]) -> dict[str, Any]:
    (secret, variable), sources = one.password(server, passwords), one.sources(server)
    if not secret and (made := _of_operator(one)):
        return made
    settings, secrets = sources.settings, sources.secrets
    trusts = any(settings.get(name) == value for name, value in hint("postgres.without_password").items())

    def said(key: str, names: Sequence[str]) -> dict[str, str]:
        name = next((name for name in names if name in secrets or settings.get(name)), "")
        return {f"{key}_from": secrets[name]} if name in secrets else {key: settings.get(name, "postgres")}

    user = said("user", [(variable or "POSTGRES_PASSWORD").replace("PASSWORD", word) for word in ("USERNAME", "USER")])
    # The application's database may be published. A superuser can make the suite's table in the one for maintenance.
    official = "POSTGRES_USER" in settings | secrets and not any("BITNAMI" in name for name in settings)
    official = official and "bitnami" not in str(server.get("image"))  # only the official image makes a superuser
    mighty = official or user == {"user": "postgres"} or pattern("postgres.superusers").fullmatch(variable)
    names = [] if mighty else list(filter(pattern("postgres.databases").fullmatch, settings | secrets))
    return {"secret": secret or ("" if trusts else None), **user, **said("database", names)}


def _of_operator(one: DeclaredWorkload) -> dict[str, str]:
    """A Secret that is named after the database's cluster, and that only applications use."""
    clusters = [value for key, value in one.labels.items() if pattern("any.release_labels").fullmatch(key)]
    for words in hint("postgres.secrets"):
        for name, keys in one.around.secret_keys.items():
            if (
                "password" in keys
                and re.fullmatch(words, name)
                and name.startswith(tuple(f"{its}-" for its in clusters))
            ):
                user = next(({"user_from": f"{name}/{key}"} for key in ("user", "username") if key in keys), None)
                database = {"database_from": f"{name}/dbname"} if "dbname" in keys else {"database": "postgres"}
                return {"secret": f"{name}/password", **(user or {"user": "postgres"}), **database}
    return {}
