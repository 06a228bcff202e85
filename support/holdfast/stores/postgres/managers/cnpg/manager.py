"""CloudNativePG, an operator: the status of its Cluster object, and what its settings allow."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.failover.store import Store
from holdfast.faults.base import Fault
from holdfast.kube import Json, control_plane
from holdfast.scenario.platform.installation import Clients
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.postgres import budgets
from holdfast.stores.postgres.by_sql import BySql
from holdfast.stores.postgres.managers.cnpg.switchover import CnpgSwitchover
from holdfast.stores.postgres.settings import MODE, MODE_CALLED, FailoverSettings, Figure
from holdfast.verdicts.recovery_budget import RecoveryBudget

# What it does when nothing is set, in seconds.
_LEASE_S, _RETRY_S = 15, 2
_WITH_LEASE = (1, 30)  # the first version in which the primary holds a lease


@dataclass(frozen=True, slots=True)
class OperatorSettings(FailoverSettings):
    """A silent primary is replaced when its readiness probe has failed and its lease has expired."""

    checks: float = 0.0  # seconds until it has been asked in vain
    machine: float = 0.0  # seconds until Kubernetes marks a silent node NotReady
    delay: float = 0.0  # seconds for which the operator then waits for the primary

    @property
    def lease(self) -> float:
        return self.ttl

    def takeover(self) -> RecoveryBudget:
        return self._after(("unanswered checks", self.checks))

    def restart(self) -> RecoveryBudget:
        """Another member is promoted: the exit of the primary is noticed at once."""
        return self._after()

    def lost_node(self) -> RecoveryBudget:
        return self._after(("loss of a node noticed", self.machine))

    def _after(self, *waits: tuple[str, float]) -> RecoveryBudget:
        return budgets.operated_takeover(self.ttl, self.loop_wait, *waits, ("delay", self.delay))

    def blame(self, limit: float) -> list[str]:
        cause = self.takeover().cause(limit)
        return FailoverSettings.blame(self, limit) if self.paused else [cause] if cause else []

    def lines(self) -> list[Figure]:
        return [("silence until a leader is lost", f"{self.checks:g} s"), *FailoverSettings.lines(self)]


def settings_of(body: Json, pods: Sequence[Json]) -> Mapping[str, Any]:
    """The failover settings, as in `Manager.settings`, from the Cluster object and its pods."""
    spec, notes = body["spec"], body["metadata"].get("annotations") or {}
    disabled, fenced = (str(notes.get(f"cnpg.io/{name}")) for name in ("reconciliationLoop", "fencedInstances"))
    checks = [one.get("readinessProbe") for pod in pods for one in pod["spec"]["containers"]]
    times = [one["periodSeconds"] * one["failureThreshold"] + one["timeoutSeconds"] for one in checks if one]
    lease = spec.get("primaryLease") or {}
    versions = [(pod["metadata"].get("annotations") or {}).get("cnpg.io/operatorVersion", "") for pod in pods]
    known = [tuple(map(int, found.groups())) for one in versions if (found := re.match(r"v?(\d+)\.(\d+)", one))]
    leased = bool(lease) or max(known, default=_WITH_LEASE) >= _WITH_LEASE
    return {
        MODE: bool(
            (spec.get("postgresql") or {}).get("synchronous")
            or spec.get("maxSyncReplicas")
            or spec.get("minSyncReplicas")
        ),
        "pause": disabled == "disabled" or "*" in fenced,
        "lease": lease.get("leaseDurationSeconds", _LEASE_S) if leased else 0,
        "retry": lease.get("retryPeriodSeconds", _RETRY_S) if leased else 0,
        "checks": max(times, default=0),
        "delay": spec.get("failoverDelay", 0),
    }


def timing_of(settings: Mapping[str, Any], clients: Clients) -> OperatorSettings:
    lease, retry = float(settings["lease"]), float(settings["retry"])
    waits = {name: float(settings.get(name, 0)) for name in ("checks", "machine", "delay")}
    return OperatorSettings(
        lease, retry, clients.deadline, clients.pool_wait, settings[MODE], settings["pause"], **waits
    )


class CloudNativePG(BySql):
    """See Manager. It is asked through the API server alone, and the members by SQL.

    Replicas follow the write Service, whichever member is behind it. A stopped member fails its readiness probe.
    """

    repoints_replicas = False
    keeps_record = True

    def __init__(self, database: Store) -> None:
        self._database, self._system = database, database.system

    def leader(self, address: Json) -> str:
        """While it changes the primary, both are named."""
        del address
        status = self._described().get("status", {})
        named = dict.fromkeys([status.get("currentPrimary", ""), status.get("targetPrimary", "")])
        return ", then ".join(filter(None, named))

    def settings(self) -> Mapping[str, Any]:
        told = settings_of(self._described(), self._system.parts.bodies(self._database.name))
        machine = control_plane.not_ready_after(self._system.cluster)
        return {**told, "machine": machine, MODE_CALLED: "spec.postgresql.synchronous"}

    def timing(self, settings: Mapping[str, Any], clients: Clients) -> FailoverSettings:
        return timing_of(settings, clients)

    def history(self) -> list[list[Any]]:
        """It remembers the last change only."""
        status = self._described().get("status", {})
        when, leader = status.get("currentPrimaryTimestamp", ""), status.get("currentPrimary", "")
        return [[status.get("timelineID", 0) - 1, 0, "the operator has chosen another leader", when, leader]]

    def handover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        chosen = candidate or next((pod.name for pod in self._database.followers()), "")
        return CnpgSwitchover(self._system.namespace, self._database.entry.name, leader.name, chosen, awaited)

    def _described(self) -> Json:
        return self._system.cluster.get("clusters", self._database.entry.name, self._system.namespace)
