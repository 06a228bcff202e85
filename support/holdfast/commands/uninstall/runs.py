"""Finds the runs and faults in the cluster, and which team each belongs to."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from holdfast.faults import intents, lease
from holdfast.faults.intents import Intent
from holdfast.kube import Cluster, Json
from holdfast.kube.errors import Forbidden
from holdfast.observer import presence
from holdfast.observer.install import NAMESPACE
from holdfast.observer.instances import users_of

# Matches the namespace in `namespace/pod`, or the namespace under load.
_NAMESPACE_IN_TARGET = re.compile(r"(?:^|\s)([a-z0-9-]+)/|^([a-z0-9-]+) \(")


@dataclass(frozen=True, slots=True)
class ClusterRuns:
    """The runs that are recorded in the cluster. `own_namespaces` are those of the profiles being uninstalled."""

    own_namespaces: frozenset[str]
    namespaces_by_run: Mapping[str, Collection[str]]  # run -> its profiles' namespaces, if it has recorded any
    alive: frozenset[str]
    leased: frozenset[str]
    faults: Sequence[Intent]
    other_namespaces: frozenset[str] = frozenset()  # those that entries of these profiles name

    @classmethod
    def read(cls, cluster: Cluster, namespaces: Collection[str], other_namespaces: Collection[str] = ()) -> ClusterRuns:
        """Read the registered runs, their Leases and their faults from the cluster. Raises ApiError."""
        run_namespaces: dict[str, set[str]] = {}
        entries, faults = presence.entries(cluster), []
        with contextlib.suppress(Forbidden):  # such an account may remove nothing that a revert needs
            faults = intents.read_all(cluster)
        lease_objects = cluster.list("leases", NAMESPACE, f"{lease.LABEL}=true")
        leases = {body["metadata"]["name"].removeprefix("run-"): body for body in lease_objects}
        for entry in entries:
            run_namespaces.setdefault(entry.run, set()).update(entry.namespaces)
        for run, body in leases.items():
            run_namespaces.setdefault(run, set()).update(users_of(body))
        without_namespace = {fault.run for fault in faults if not run_namespaces.get(fault.run)}
        for fault in faults:
            if fault.run in without_namespace:
                run_namespaces.setdefault(fault.run, set()).update(_namespaces_of(fault))
        alive = {entry.run for entry in entries if entry.alive}
        alive |= {run for run in leases if _is_renewed(cluster, leases[run])}
        return cls(
            frozenset(namespaces),
            run_namespaces,
            frozenset(alive),
            frozenset(leases),
            faults,
            frozenset(other_namespaces),
        )

    @property
    def own_runs(self) -> set[str]:
        """The ids of the runs that test a namespace of the profiles being uninstalled."""
        return {
            run for run, namespaces in self.namespaces_by_run.items() if not self.own_namespaces.isdisjoint(namespaces)
        }

    @property
    def unattributed(self) -> list[str]:
        """The ids of the active runs that have recorded no namespace, and so could belong to any team."""
        return sorted(run for run in self.alive if not self.namespaces_by_run[run])

    @property
    def own_faults(self) -> list[Intent]:
        """The active faults of the profiles being uninstalled."""
        return [fault for fault in self.faults if self._is_own(fault)]

    @property
    def busy_reason(self) -> str:
        """A message that names another team's active run or fault, or "" if there is none.

        Such a run or fault still needs the shared objects.
        """
        if running := sorted(self.alive - self.own_runs):
            return f"the run {running[0]} is active"
        if other_faults := [fault for fault in self.faults if not self._is_own(fault)]:
            return f"a fault of the run {other_faults[0].run} is active"
        return ""

    def without_foreign_faults(self, runs: set[str]) -> set[str]:
        """Return `runs` without those that still have an active fault for a profile that is not being uninstalled."""
        return runs - {fault.run for fault in self.faults if not self._is_own(fault)}

    def _is_own(self, fault: Intent) -> bool:
        """Return whether a fault belongs to the profiles being uninstalled.

        That includes a fault of their runs that names no namespace, or a namespace that the tested system has created.
        """
        fault_namespaces, run_namespaces = _namespaces_of(fault), {*self.namespaces_by_run.get(fault.run, ())}
        return bool(fault_namespaces & self.own_namespaces) or (
            fault.run in self.own_runs
            and (not fault_namespaces or run_namespaces <= self.own_namespaces | self.other_namespaces)
        )


def _namespaces_of(fault: Intent) -> set[str]:
    """Return the namespaces that a fault affects, from its record or else from the description of its target."""
    named = {getattr(remedy, "namespace", "") for remedy in fault.remedies} | {fault.name.partition(".")[2]}
    return (named - {"", NAMESPACE}) or {
        pod_namespace or load_namespace for pod_namespace, load_namespace in _NAMESPACE_IN_TARGET.findall(fault.target)
    }


def _is_renewed(cluster: Cluster, body: Json) -> bool:
    """Return whether a run's Lease has not expired. Both times come from the API server's clock."""
    renewed = body.get("spec", {}).get("renewTime") or body["metadata"]["creationTimestamp"]
    return (cluster.now() - datetime.fromisoformat(renewed)).total_seconds() < lease.DURATION_S
