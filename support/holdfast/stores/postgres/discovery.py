"""Finds PostgreSQL in a namespace; each manager describes the clusters that it runs."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import COPYING, Found, PromisesAtRisk, Workload, port_of
from holdfast.kube import Json
from holdfast.stores.postgres.section import MANAGERS

_PORT = 5432
_PROGRAMS = re.compile(r"^(postgres(ql)?|postgis|spilo(-\d+)?|timescaledb(-ha)?|pgvector|patroni|postgresql-repmgr) ")
_PASSWORDS = re.compile(r"(PATRONI_SUPERUSER_|PG|POSTGRES_|POSTGRESQL_)(POSTGRES_)?PASSWORD(_SUPERUSER)?")
_DATABASES = ("POSTGRES_DB", "POSTGRES_DATABASE", "POSTGRESQL_DATABASE")
ENDANGERED = PromisesAtRisk(
    spare="PG-103, PG-108", readiness="PG-102", budget="PG-102", machines="PG-108", volume="PG-109"
)
TAKEOVER_S = 30.0  # seconds that PG-103 promises
ASYNCHRONOUS = "replicas are asynchronous: confirmed writes can be lost in a failover (PG-104)"
PAUSED = "automatic failover is paused: no member takes over (PG-102, PG-103, PG-106)"
UNPUBLISHED = "no publication of its database may take in new tables"
_OFF = ("off", "false", "no", "0")
# Managers that keep their records where the cluster does not show them.
_MANAGERS = re.compile(r"patroni|repmgr|stolon", re.IGNORECASE)


def server_of(one: Workload) -> Json | None:
    """The container that is a PostgreSQL; None when there is none."""
    return one.server(_PORT, _PROGRAMS)


def resources() -> Mapping[str, str]:
    return {kind: label for manager in MANAGERS.values() for kind, label in manager.resources.items()}


def databases(around: Namespace, workloads: Sequence[Workload]) -> Iterator[Found]:
    """Each PostgreSQL there: those that a manager claims, then the others."""
    servers = {one: server for one in workloads if (server := server_of(one))}
    claimed = [pair for manager in MANAGERS.values() for pair in manager.discover(around, servers)]
    yield from (found for one, found in claimed if one is None)
    managed = dict(claimed)
    for one, server in servers.items():
        if one.is_replica_only(server) and (one not in managed or managed[one].section):
            yield Found("", one.name, "a PostgreSQL that is only a replica of another one", {})
        else:
            yield managed.get(one) or _bare(one, server)


def _bare(one: Workload, server: Json) -> Found:
    entry, risks = entry_of(one, server, one.balanced), list(one.risks(server, ENDANGERED))
    manager = _MANAGERS.search(" ".join([str(server.get("image")), *one.settings(server), one.text(server)]))
    if manager:
        unseen = [f"whether {manager[0].lower()} may fail it over, and how its members replicate"]
        return described(one, f"managed by {manager[0].lower()}", entry, risks, unseen)
    if one.size == 1:
        return described(one, "without a failover manager", entry, risks)
    risks.append("nothing fails it over: no other member takes over (PG-103)")
    return described(one, "without a failover manager", entry, risks, ["how its members replicate"])


def described(
    one: Workload,
    above: str,
    entry: Mapping[str, Any],
    risks: Sequence[str],
    unseen: Sequence[str] = (),
    account: str = f"an account with fewer privileges will do; {UNPUBLISHED}",
) -> Found:
    what = f"a PostgreSQL of {one.size} members" if one.size > 1 else "a single PostgreSQL"
    lacking = [word for word in ("secret", "user") if not entry["account"][word]]
    if not lacking:
        return Found("postgres", one.name, f"{what}, {above}", entry, risks, unseen, {"account": account})
    told = f"{' and '.join(lacking)} of an account"
    sources = [source for part in one.template["containers"] for source in part.get("envFrom", [])]
    likely = next((source["secretRef"]["name"] for source in sources if "secretRef" in source), "secret")
    # Something must stand there, so that the profile can be read; this is what the usual image demands.
    secret = entry["account"]["secret"] or f"{likely}/POSTGRES_PASSWORD"
    entry = {**entry, "account": {**entry["account"], "secret": secret}}
    comments = {"account": f"put in the {told}: no setting tells it"}
    return Found("postgres", one.name, f"{what}, {above}", entry, risks, [*unseen, f"the {told}"], comments)


def read_service(one: Workload, label: str) -> dict[str, str]:
    copying = [service for service in one.services if service["spec"]["selector"].get(label) in COPYING]
    return {"followers": copying[0]["metadata"]["name"]} if copying else {}


def confirms_early(server: Mapping[str, Any]) -> bool:
    """Whether a commit returns before a second member has it on disk, despite synchronous replication."""
    said = {name: str(value).lower() for name, value in (server.get("parameters") or {}).items()}
    return said.get("synchronous_commit") in (*_OFF, "local", "remote_write") or said.get("fsync") in _OFF


def entry_of(one: Workload, server: Json, services: Sequence[Json]) -> dict[str, Any]:
    """What every PostgreSQL has; what could not be seen of the account is empty."""
    (secret, variable), settings = one.password(server, _PASSWORDS), one.settings(server)
    named = (variable.replace("PASSWORD", word) for word in ("USERNAME", "USER"))
    user = next((settings[name] for name in named if name in settings), "postgres")
    # The application's database may be published. A superuser can make the suite's table in the one for maintenance.
    official = "POSTGRES_USER" in settings and "bitnami" not in str(server.get("image"))  # which makes a superuser
    databases = () if user == "postgres" or "SUPERUSER" in variable or official else _DATABASES
    database = next((settings[name] for name in databases if settings.get(name)), "postgres")
    account = {"secret": secret, "user": user, "database": database}
    reached = one.reached(port_of(server, _PORT), services[:1])
    return {**one.entry(server, _PORT), **reached, "account": account, **one.volume(server)}
