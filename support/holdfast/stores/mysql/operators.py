"""Reads whether the operator of a Galera cluster is set to bootstrap it after all members have crashed."""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.plugin.discovery import Json
from holdfast.plugin.faults import ApiError, Cluster


@dataclass(frozen=True, slots=True)
class RecoverySwitch:
    """An operator's setting for automatic recovery."""

    operator: str
    field: str
    resource: str
    enabled: bool | None  # None if the resource cannot be read

    @property
    def recovered_by(self) -> str:
        """The value to propose for `recovered_by` in the profile: the operator's name and its setting."""
        return f"{self.operator} ({self.field})"

    @property
    def problem(self) -> str:
        """A message that says why automatic recovery cannot be relied on, and what to do. Empty if it is enabled."""
        if self.enabled:
            return ""
        state = "cannot be read" if self.enabled is None else "is off"
        return (
            f"{self.field} of the {self.resource} {state}, so Galera may need a manual bootstrap after a total outage; "
            f"once that setting is on, set `recovered_by: {self.recovered_by}`"
        )


def recovery_switch(cluster: Cluster | None, namespace: str, workload: Json) -> RecoverySwitch | None:
    """Return the auto-recovery setting of the operator that owns this StatefulSet, or None if no known one does."""
    for owner in workload["metadata"].get("ownerReferences") or ():
        resource = f"{owner['kind']} {owner['name']}"
        if owner["kind"] == "PerconaXtraDBCluster":
            spec = _read_spec(cluster, namespace, owner, "pxc.percona.com/v1")
            enabled = None if spec is None else spec.get("pxc", {}).get("autoRecovery", True)
            return RecoverySwitch("Percona's operator", "spec.pxc.autoRecovery", resource, enabled)
        if owner["kind"] == "MariaDB":
            spec = _read_spec(cluster, namespace, owner, "k8s.mariadb.com/v1alpha1")
            enabled = None if spec is None else _mariadb_recovers(spec)
            return RecoverySwitch("mariadb-operator", "spec.galera.recovery.enabled", resource, enabled)
    return None


def _mariadb_recovers(spec: Json) -> bool:
    """Return whether a MariaDB resource enables Galera recovery.

    It is on without a `recovery` section, but off in a section that lacks `enabled`.
    """
    recovery = spec.get("galera", {}).get("recovery")
    return recovery is None or bool(recovery.get("enabled"))


def _read_spec(cluster: Cluster | None, namespace: str, owner: Json, default_api_version: str) -> Json | None:
    """Return the spec of the custom resource that an ownerReference points to, or None if it cannot be read."""
    if cluster is None:
        return None
    kind = f"{owner.get('apiVersion', default_api_version)}/{owner['kind'].lower()}s"
    try:
        spec: Json | None = cluster.get(kind, owner["name"], namespace).get("spec")
    except ApiError as error:
        if error.status not in (403, 404):
            raise
        return None
    return spec
