"""Reads the primary and the failover settings from a CloudNativePG Cluster object."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.discovery import Json
from holdfast.plugin.faults import Fault
from holdfast.plugin.kube import not_ready_after
from holdfast.plugin.store import ClientTimeouts, Complaint, Pod, RecoveryBudget, Store
from holdfast.stores.postgres import budgets
from holdfast.stores.postgres.by_sql import BySql
from holdfast.stores.postgres.managers.cnpg.switchover import CnpgSwitchover
from holdfast.stores.postgres.settings import SYNCHRONOUS_MODE, SYNCHRONOUS_MODE_NAME, FailoverSettings, Figure

_DEFAULT_LEASE_S = 15
_DEFAULT_RETRY_S = 2
_FIRST_VERSION_WITH_LEASE = (1, 30)  # the first version in which the primary holds a lease


@dataclass(frozen=True, slots=True)
class OperatorSettings(FailoverSettings):
    """CloudNativePG's timeouts. It replaces a hung primary once the readiness probe fails and the lease expires."""

    checks: float = 0.0  # seconds until the readiness probe has failed
    machine: float = 0.0  # seconds until Kubernetes marks an unresponsive node NotReady
    delay: float = 0.0  # seconds for which the operator then waits for the primary

    @property
    def lease(self) -> float:
        """The duration of the primary's lease, in seconds."""
        return self.ttl

    def takeover(self) -> RecoveryBudget:
        """Return the expected recovery time when the primary stops responding."""
        return self._budget_after(("failed readiness probes", self.checks))

    def restart(self) -> RecoveryBudget:
        """Return the expected recovery time when the primary exits. The operator notices at once, and fails over."""
        return self._budget_after()

    def lost_node(self) -> RecoveryBudget:
        """Return the expected recovery time when the primary's node is lost."""
        return self._budget_after(("NotReady detection", self.machine))

    def _budget_after(self, *waits: tuple[str, float]) -> RecoveryBudget:
        """Return the expected time of a failover that starts after these delays, each a name and its seconds."""
        return budgets.operator_takeover(self.ttl, self.loop_wait, *waits, ("delay", self.delay))

    def blame(self, limit: float) -> Sequence[Complaint]:
        """Return a message if failover is paused, or if the settings let it take more than `limit` seconds."""
        cause = self.takeover().describe_excess(limit)
        if self.paused:
            return FailoverSettings.blame(self, limit)
        return [cause] if cause else []

    def lines(self) -> list[Figure]:
        """Return the name and value of each setting, for the report."""
        return [("time to detect a hung primary", f"{self.checks:g} s"), *FailoverSettings.lines(self)]


def settings_of(body: Json, pods: Sequence[Json]) -> Mapping[str, Any]:
    """Return the failover settings of a Cluster object and its pods, in the format of `Manager.settings`."""
    spec = body["spec"]
    cluster_annotations = body["metadata"].get("annotations") or {}
    reconciliation = str(cluster_annotations.get("cnpg.io/reconciliationLoop"))
    fenced = str(cluster_annotations.get("cnpg.io/fencedInstances"))
    detection_times = []
    operator_versions = []
    for pod in pods:
        for container in pod["spec"]["containers"]:
            if probe := container.get("readinessProbe"):
                detection_times.append(probe["periodSeconds"] * probe["failureThreshold"] + probe["timeoutSeconds"])
        version = (pod["metadata"].get("annotations") or {}).get("cnpg.io/operatorVersion", "")
        if match := re.match(r"v?(\d+)\.(\d+)", version):
            operator_versions.append(tuple(map(int, match.groups())))
    lease = spec.get("primaryLease") or {}
    has_lease = bool(lease) or max(operator_versions, default=_FIRST_VERSION_WITH_LEASE) >= _FIRST_VERSION_WITH_LEASE
    postgresql = spec.get("postgresql") or {}
    return {
        SYNCHRONOUS_MODE: bool(
            postgresql.get("synchronous") or spec.get("maxSyncReplicas") or spec.get("minSyncReplicas")
        ),
        "pause": reconciliation == "disabled" or "*" in fenced,
        "lease": lease.get("leaseDurationSeconds", _DEFAULT_LEASE_S) if has_lease else 0,
        "retry": lease.get("retryPeriodSeconds", _DEFAULT_RETRY_S) if has_lease else 0,
        "checks": max(detection_times, default=0),
        "delay": spec.get("failoverDelay", 0),
    }


def timing_of(settings: Mapping[str, Any], clients: ClientTimeouts) -> OperatorSettings:
    """Combine the operator's settings and the clients' timeouts into an `OperatorSettings`."""
    lease, retry = float(settings["lease"]), float(settings["retry"])
    waits = {name: float(settings.get(name, 0)) for name in ("checks", "machine", "delay")}
    return OperatorSettings(
        lease, retry, clients.deadline, clients.pool_wait, settings[SYNCHRONOUS_MODE], settings["pause"], **waits
    )


class CloudNativePG(BySql):
    """The `Manager` for CloudNativePG. It reads the Cluster object, and queries the members with SQL.

    Replicas follow the write Service, whichever member is behind it. A stopped member fails its readiness probe.
    """

    repoints_replicas = False
    keeps_record = True

    def __init__(self, database: Store) -> None:
        self._database, self._system = database, database.system

    def recorded_primary(self, address: Json) -> str:
        """Return the primary's name from the Cluster's status, or "<old>, then <new>" while it is changing."""
        del address
        status = self._read_cluster_object().get("status", {})
        names = dict.fromkeys([status.get("currentPrimary", ""), status.get("targetPrimary", "")])
        return ", then ".join(filter(None, names))

    def settings(self) -> Mapping[str, Any]:
        """Return the Cluster's failover settings, and the time that Kubernetes takes to mark a node NotReady."""
        settings = settings_of(self._read_cluster_object(), self._system.parts.pod_objects(self._database.name))
        not_ready_s = not_ready_after(self._system.cluster)
        return {**settings, "machine": not_ready_s, SYNCHRONOUS_MODE_NAME: "spec.postgresql.synchronous"}

    def timing(self, settings: Mapping[str, Any], clients: ClientTimeouts) -> FailoverSettings:
        """Return the timeouts from which the expected failover times are computed."""
        return timing_of(settings, clients)

    def history(self) -> list[list[Any]]:
        """Return the history of changes of primary. It has one entry, because the operator records only the last."""
        status = self._read_cluster_object().get("status", {})
        changed_at, primary = status.get("currentPrimaryTimestamp", ""), status.get("currentPrimary", "")
        return [[status.get("timelineID", 0) - 1, 0, "the operator chose a new primary", changed_at, primary]]

    def handover(self, primary: Pod, candidate: str, *, awaited: bool) -> Fault:
        """Return a fault that requests a switchover to `candidate`, or to the first replica if that is empty."""
        chosen = candidate or next((pod.name for pod in self._database.followers()), "")
        return CnpgSwitchover(self._system.namespace, self._database.entry.name, primary.name, chosen, awaited)

    def _read_cluster_object(self) -> Json:
        return self._system.cluster.get("clusters", self._database.entry.name, self._system.namespace)
