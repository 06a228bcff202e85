"""Registers CloudNativePG as a failover manager, with its profile section and its discovery."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Any

from holdfast.plugin.discovery import Complaint, DeclaredWorkload, DiscoveredComponent, Json, Namespace
from holdfast.plugin.store import Name, OperatorResource
from holdfast.stores.postgres import discovery, rules
from holdfast.stores.postgres.manager import ManagerKind
from holdfast.stores.postgres.restore.section import RbacRules
from holdfast.stores.postgres.section import ManagerSection
lazy from holdfast.stores.postgres.managers.cnpg.manager import CloudNativePG
lazy from holdfast.stores.postgres.managers.cnpg.rules import check_cluster, fixes_for

PUBLICATIONS = "postgresql.cnpg.io/v1/publications"  # of logical replication
_CLUSTER_LABEL = "cnpg.io/cluster"  # the label of a cluster's pods
_ROLES = ("cnpg.io/instanceRole", "primary", "replica")
_SEPARATE_DATABASE = "holdfast"  # suggested if the application's database has a publication
_PUBLISHES = re.compile(r"FOR\s+ALL\s+TABLES|TABLES\s+IN\s+SCHEMA", re.IGNORECASE)


class CloudNativePGSection(ManagerSection):
    """The CloudNativePG operator, which creates the pods without a StatefulSet and handles failover."""

    recovers_from_outage = True

    cluster: Name
    """the name of the Cluster object"""

    @property
    def roles(self) -> tuple[str, str, str]:
        """The pod label that holds the role, and its values on the primary and on a replica."""
        return _ROLES

    @property
    def operated(self) -> OperatorResource:
        """The Cluster object that owns the pods, with their selector and container."""
        return OperatorResource(
            "Cluster", self.cluster, f"{_CLUSTER_LABEL}={self.cluster},cnpg.io/podRole=instance", "postgres"
        )

    def write_service(self, name: str) -> str:
        """Return the name of the Service that routes to the primary of the Cluster `name`."""
        return f"{name}-rw"

    def rbac(self) -> RbacRules:
        """Return the RBAC permissions to read the Cluster, and to request a switchover by patching its status."""
        return {"look": {"get": ["clusters"]}, "faults": {"patch": ["clusters/status"]}}


def _draft_entry(namespace: Namespace, body: Json) -> DiscoveredComponent:
    """Draft the profile entry for a CloudNativePG Cluster object.

    The operator creates the pods directly. The Cluster is wrapped as a workload so that the usual checks apply.
    """
    name, spec = str(body["metadata"]["name"]), body["spec"]
    pod_labels = {"cnpg.io/cluster": name, "cnpg.io/podRole": "instance"}
    template: dict[str, Any] = {"metadata": {"labels": pod_labels}}
    workload_spec = {
        "replicas": spec.get("instances", 1),
        "selector": {"matchLabels": pod_labels},
        "template": template,
    }
    workload = DeclaredWorkload(namespace, "Cluster", {**body, "spec": workload_spec})
    risks: list[Complaint] = []
    server: Json = {}
    template["spec"] = {"containers": [{"name": "postgres"}]}
    if workload.pods:
        template["spec"] = workload.pods[0]["spec"]
        server = next(container for container in workload.template["containers"] if container["name"] == "postgres")
        risks += workload.risks(server, rules.WITH_FAILOVER)
    bootstrap: Json = next(iter((spec.get("bootstrap") or {}).values()), {})  # initdb, recovery or pg_basebackup
    secret, database = bootstrap.get("secret", {}).get("name") or f"{name}-app", bootstrap.get("database", "app")
    user = bootstrap.get("owner", database)
    comment = f"to read the replication state, it needs GRANT pg_monitor TO {user}"
    if _is_published(namespace, name, database, bootstrap):
        comment += f"; {database} is published, so it needs CREATE DATABASE {_SEPARATE_DATABASE} OWNER {user}"
        database = _SEPARATE_DATABASE
    else:
        comment += f"; {discovery.NO_PUBLICATION_NOTE}"
    entry = {
        "cnpg": {"cluster": name},
        "replicas": workload.size,
        "service": body.get("status", {}).get("writeService") or f"{name}-rw",
        **discovery.draft_replica_service(workload),
        "account": {"secret": f"{secret}/password", "user": user, "database": database},
    }
    risks += check_cluster(workload, body)
    draft = discovery.build_draft(workload, server, "with failover by CloudNativePG", entry, risks, account=comment)
    return replace(draft, changes=fixes_for(workload, server or {"name": "postgres"}, body))


def _is_published(namespace: Namespace, cluster: str, database: str, initdb: Json) -> bool:
    """Return whether a Publication object or the bootstrap SQL would publish new tables for logical replication."""
    specs = [publication["spec"] for publication in namespace.all(PUBLICATIONS)]
    targets = [spec["target"] for spec in specs if (spec["cluster"]["name"], spec["dbname"]) == (cluster, database)]
    for target in targets:
        if target.get("allTables") or any("tablesInSchema" in item for item in target.get("objects", [])):
            return True
    return any(map(_PUBLISHES.search, initdb.get("postInitApplicationSQL", [])))


KIND = ManagerKind(
    CloudNativePGSection,
    lambda database, _: CloudNativePG(database),
    lambda namespace, _: [_draft_entry(namespace, body) for body in namespace.all("clusters")],
    resources={"clusters": _CLUSTER_LABEL, PUBLICATIONS: _CLUSTER_LABEL},
)
