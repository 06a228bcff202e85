"""PostgreSQL in a namespace: under Patroni, under CloudNativePG, or with nobody above it."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from holdfast.discovery.namespace import PUBLICATIONS, Namespace
from holdfast.discovery.workload import COPYING, Found, PromisesAtRisk, Workload, is_role, port_of
from holdfast.kube import Json
from holdfast.profiles import model
from holdfast.scenario.installation import Clients
from holdfast.stores.postgres.managers import cnpg
from holdfast.stores.postgres.settings import MODE, failover_settings

_PORT = 5432
_PROGRAMS = re.compile(r"^(postgres(ql)?|postgis|spilo(-\d+)?|timescaledb(-ha)?|pgvector|patroni|postgresql-repmgr) ")
_PASSWORDS = re.compile(r"(PATRONI_SUPERUSER_|PG|POSTGRES_|POSTGRESQL_)(POSTGRES_)?PASSWORD(_SUPERUSER)?")
_DATABASES = ("POSTGRES_DB", "POSTGRES_DATABASE", "POSTGRESQL_DATABASE")
_ENDANGERED = PromisesAtRisk(
    spare="PG-103, PG-108", readiness="PG-102", budget="PG-102", machines="PG-108", volume="PG-109"
)
_TAKEOVER_S = 30.0  # seconds that PG-103 promises
_ASYNCHRONOUS = "copies are asynchronous: confirmed writes can be lost in a failover (PG-104)"
_PAUSED = "automatic failover is paused: nobody takes over (PG-102, PG-103, PG-106)"
_OWN_DATABASE = "holdfast"  # proposed where the application's is published
_UNPUBLISHED = "no publication of its database may take in new tables"
_PUBLISHES = re.compile(r"FOR\s+ALL\s+TABLES|TABLES\s+IN\s+SCHEMA", re.IGNORECASE)
_OFF = ("off", "false", "no", "0")
_LEADING = ("master", "primary")  # values of the label that tells a role
# Managers that keep their records where the cluster does not show them.
_MANAGERS = re.compile(r"patroni|repmgr|stolon", re.IGNORECASE)


def server_of(one: Workload) -> Json | None:
    """The container that is a PostgreSQL; None when there is none."""
    return one.server(_PORT, _PROGRAMS)


def databases(around: Namespace, workloads: Sequence[Workload]) -> Iterator[Found]:
    """Each PostgreSQL there."""
    for body in around.all("clusters"):
        yield _under_cnpg(around, body)
    servers = {one: server for one in workloads if (server := server_of(one))}
    records = {one: _record(one) for one in servers}
    for one, server in servers.items():
        record = records[one]
        if record and list(records.values()).count(record) > 1:
            yield Found("", one.name, "a member of a PostgreSQL whose members are workloads of their own", {})
        elif one.only_copies(server):
            yield Found("", one.name, "a PostgreSQL that only copies another one", {})
        else:
            yield _under_patroni(one, server, record) if record else _bare(one, server)


def _under_patroni(one: Workload, server: Json, record: Json) -> Found:
    scope, usual = str(record["metadata"]["name"]).removesuffix("-config"), model.Patroni.model_fields
    role = _role(one)
    told = {"scope": "" if scope == one.name else scope, **role}
    label, leader = (told.get(key) or usual[key].default for key in ("role_label", "leader"))
    # With Endpoints as its record Patroni itself says where the Service of its name leads, which then selects nobody.
    writes = [
        service
        for service in one.around.all("services")
        if service["metadata"]["name"] == scope and not service["spec"].get("selector")
    ]
    writes += [service for service in one.services if service["spec"]["selector"].get(label) == leader]
    entry = {**_entry(one, server, writes or one.balanced), **_followers(one, label)}
    entry["patroni"] = {key: value for key, value in told.items() if value != usual[key].default}
    risks = [*one.risks(server, _ENDANGERED), *_risks_of(one.size, _config(record))]
    if one.size > 1 and not writes:
        risks.append(f"the address for writes ({entry.get('service', 'there is none')}) leads to copies, too (PG-101)")
    unseen = [] if role else ["the label of its leader: nobody leads just now, so look again in a minute"]
    return _found(one, "which Patroni fails over", entry, risks, unseen)


def _under_cnpg(around: Namespace, body: Json) -> Found:
    """The operator makes pods itself; they are taken for those of a workload, so that they are looked at alike."""
    name, spec = str(body["metadata"]["name"]), body["spec"]
    ours = {"cnpg.io/cluster": name, "cnpg.io/podRole": "instance"}
    template: dict[str, Any] = {"metadata": {"labels": ours}}
    shape = {"replicas": spec.get("instances", 1), "selector": {"matchLabels": ours}, "template": template}
    one = Workload(around, "Cluster", {**body, "spec": shape})
    risks: list[str] = []
    if one.pods:
        template["spec"] = one.pods[0]["spec"]
        server = next(part for part in one.template["containers"] if part["name"] == "postgres")
        risks += one.risks(server, _ENDANGERED)
    first = (spec.get("bootstrap") or {}).get("initdb") or {}
    secret, database = first.get("secret", {}).get("name") or f"{name}-app", first.get("database", "app")
    user = first.get("owner", database)
    account = f"to see how the members copy each other it needs GRANT pg_monitor TO {user}"
    if _is_published(around, name, database, first):
        account += f"; {database} is published, so it needs CREATE DATABASE {_OWN_DATABASE} OWNER {user}"
        database = _OWN_DATABASE
    else:
        account += f"; {_UNPUBLISHED}"
    entry = {
        "cnpg": {"cluster": name},
        "replicas": one.size,
        "service": body.get("status", {}).get("writeService") or f"{name}-rw",
        **_followers(one, model.CloudNativePG.role_label),
        "account": {"secret": f"{secret}/password", "user": user, "database": database},
    }
    live = cnpg.settings_of(body, one.pods)
    if one.size > 1 and (not live[MODE] or _careless(spec.get("postgresql") or {})):
        risks.append(_ASYNCHRONOUS)
    timing = cnpg.timing_of(live, Clients())
    if timing.paused:
        risks.append(_PAUSED)
    elif cause := timing.restart().cause(_TAKEOVER_S):
        risks.append(f"{cause} (PG-102, PG-103)")
    elif cause := timing.takeover().cause(_TAKEOVER_S):
        risks.append(f"{cause} (PG-103)")
    return _found(one, "which CloudNativePG fails over", entry, risks, account=account)


def _is_published(around: Namespace, cluster: str, database: str, initdb: Json) -> bool:
    """Whether a Publication object, or the SQL that made the database, publishes tables that are made later."""
    specs = [one["spec"] for one in around.all(PUBLICATIONS)]
    targets = [one["target"] for one in specs if (one["cluster"]["name"], one["dbname"]) == (cluster, database)]
    whole = any(
        one.get("allTables") or any("tablesInSchema" in part for part in one.get("objects", [])) for one in targets
    )
    return whole or any(map(_PUBLISHES.search, initdb.get("postInitApplicationSQL", [])))


def _bare(one: Workload, server: Json) -> Found:
    entry, risks = _entry(one, server, one.balanced), list(one.risks(server, _ENDANGERED))
    manager = _MANAGERS.search(" ".join([str(server.get("image")), *one.settings(server), one.text(server)]))
    if manager:
        unseen = [f"whether {manager[0].lower()} may fail it over, and how its members copy each other"]
        return _found(one, f"above which {manager[0].lower()} stands", entry, risks, unseen)
    if one.size == 1:
        return _found(one, "with nobody above it", entry, risks)
    risks.append("nothing fails it over: no other member takes over (PG-103)")
    return _found(one, "with nobody above them", entry, risks, ["how its members copy each other"])


def _found(
    one: Workload,
    above: str,
    entry: Mapping[str, Any],
    risks: Sequence[str],
    unseen: Sequence[str] = (),
    account: str = f"an account with fewer rights will do; {_UNPUBLISHED}",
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


def _followers(one: Workload, label: str) -> dict[str, str]:
    """The Service that leads to the copies, if there is one."""
    copying = [service for service in one.services if service["spec"]["selector"].get(label) in COPYING]
    return {"followers": copying[0]["metadata"]["name"]} if copying else {}


def _record(one: Workload) -> Json | None:
    """Where Patroni keeps its settings: an object with the labels that it also demands of the members."""
    for body in (*one.around.all("endpoints"), *one.around.all("configmaps")):
        metadata = body["metadata"]
        known = "initialize" in (metadata.get("annotations") or {}) and metadata["name"].endswith("-config")
        if known and (metadata.get("labels") or {}).items() <= one.labels.items():
            return dict(body)
    return None


def _config(record: Json) -> Mapping[str, Any]:
    found: Mapping[str, Any] = json.loads(record["metadata"]["annotations"].get("config") or "{}")
    return found


def _risks_of(size: int, settings: Mapping[str, Any]) -> Iterator[str]:
    """What Patroni's settings endanger."""
    if settings.get("pause"):
        yield _PAUSED
    if size > 1:
        live, server = failover_settings(settings, Clients()), settings.get("postgresql") or {}
        copied = live.synchronous_mode or (server.get("parameters") or {}).get("synchronous_standby_names")
        if not copied or _careless(server):
            yield _ASYNCHRONOUS
        yield from (f"{cause} (PG-103, PG-108)" for cause in live.blame(_TAKEOVER_S) if not live.paused)


def _careless(server: Mapping[str, Any]) -> bool:
    """Whether a write is confirmed before another member has it on disk, although one copies at once."""
    said = {name: str(value).lower() for name, value in (server.get("parameters") or {}).items()}
    return said.get("synchronous_commit") in (*_OFF, "local", "remote_write") or said.get("fsync") in _OFF


def _role(one: Workload) -> dict[str, str]:
    """The label that tells the leader, as its pod carries it, or as a Service asks for it."""
    known = [pod["metadata"].get("labels") or {} for pod in one.pods]
    known += [service["spec"]["selector"] for service in one.services]
    for labels in known:
        for key, value in labels.items():
            if value in _LEADING and is_role(key):
                return {"role_label": key, "leader": value}
    return {}


def _entry(one: Workload, server: Json, services: Sequence[Json]) -> dict[str, Any]:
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
