"""CloudNativePG as a kind of manager: its section in a profile, and how `discover` recognises it."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Any

from holdfast.discovery.namespace import Namespace
from holdfast.discovery.workload import DeclaredWorkload, Found
from holdfast.kube import Json
from holdfast.profiles.stores import Rules
from holdfast.profiles.values import Name
from holdfast.profiles.workload import Operated
from holdfast.stores.postgres import discovery, rules
from holdfast.stores.postgres.manager import ManagerKind
from holdfast.stores.postgres.managers.cnpg.manager import CloudNativePG
from holdfast.stores.postgres.managers.cnpg.rules import check_cluster, fixes_for
from holdfast.stores.postgres.section import ManagerSection

PUBLICATIONS = "postgresql.cnpg.io/v1/publications"  # of logical replication
_CLUSTER = "cnpg.io/cluster"  # the label of a cluster's pods
_ROLES = ("cnpg.io/instanceRole", "primary", "replica")
_OWN_DATABASE = "holdfast"  # proposed where the application's is published
_PUBLISHES = re.compile(r"FOR\s+ALL\s+TABLES|TABLES\s+IN\s+SCHEMA", re.IGNORECASE)


class CloudNativePGSection(ManagerSection):
    """An operator that makes the members itself, without a workload, and fails them over."""

    recovers_from_outage = True

    cluster: Name
    """the name of its object of the kind Cluster"""

    @property
    def roles(self) -> tuple[str, str, str]:
        return _ROLES

    @property
    def operated(self) -> Operated:
        return Operated("Cluster", self.cluster, f"{_CLUSTER}={self.cluster},cnpg.io/podRole=instance", "postgres")

    def write_service(self, name: str) -> str:
        return f"{name}-rw"

    def rbac(self) -> Rules:
        """A switchover is asked for in the status."""
        return {"look": {"get": ["clusters"]}, "faults": {"patch": ["clusters/status"]}}


def _under_cnpg(around: Namespace, body: Json) -> Found:
    """The operator makes pods itself; they are taken for those of a workload, so that they are looked at alike."""
    name, spec = str(body["metadata"]["name"]), body["spec"]
    ours = {"cnpg.io/cluster": name, "cnpg.io/podRole": "instance"}
    template: dict[str, Any] = {"metadata": {"labels": ours}}
    shape = {"replicas": spec.get("instances", 1), "selector": {"matchLabels": ours}, "template": template}
    one = DeclaredWorkload(around, "Cluster", {**body, "spec": shape})
    risks, server = list[str](), Json()
    template["spec"] = {"containers": [{"name": "postgres"}]}
    if one.pods:
        template["spec"] = one.pods[0]["spec"]
        server = next(part for part in one.template["containers"] if part["name"] == "postgres")
        risks += one.risks(server, rules.WITH_FAILOVER)
    first: Json = next(iter((spec.get("bootstrap") or {}).values()), {})  # initdb, recovery or pg_basebackup
    secret, database = first.get("secret", {}).get("name") or f"{name}-app", first.get("database", "app")
    user = first.get("owner", database)
    account = f"to see how the members replicate it needs GRANT pg_monitor TO {user}"
    if _is_published(around, name, database, first):
        account += f"; {database} is published, so it needs CREATE DATABASE {_OWN_DATABASE} OWNER {user}"
        database = _OWN_DATABASE
    else:
        account += f"; {discovery.UNPUBLISHED}"
    entry = {
        "cnpg": {"cluster": name},
        "replicas": one.size,
        "service": body.get("status", {}).get("writeService") or f"{name}-rw",
        **discovery.read_service(one),
        "account": {"secret": f"{secret}/password", "user": user, "database": database},
    }
    risks += check_cluster(one, body)
    found = discovery.described(one, server, "which CloudNativePG fails over", entry, risks, account=account)
    return replace(found, changes=fixes_for(one, server or {"name": "postgres"}, body))


def _is_published(around: Namespace, cluster: str, database: str, initdb: Json) -> bool:
    """Whether a Publication object, or the SQL that made the database, publishes tables that are made later."""
    specs = [one["spec"] for one in around.all(PUBLICATIONS)]
    targets = [one["target"] for one in specs if (one["cluster"]["name"], one["dbname"]) == (cluster, database)]
    whole = any(
        one.get("allTables") or any("tablesInSchema" in part for part in one.get("objects", [])) for one in targets
    )
    return whole or any(map(_PUBLISHES.search, initdb.get("postInitApplicationSQL", [])))


KIND = ManagerKind(
    CloudNativePGSection,
    lambda database, _: CloudNativePG(database),
    lambda around, _: [_under_cnpg(around, body) for body in around.all("clusters")],
    resources={"clusters": _CLUSTER, PUBLICATIONS: _CLUSTER},
)
