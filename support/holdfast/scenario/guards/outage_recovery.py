"""Decides whether a fault may stop all members of a store, or break its quorum.

Neither `holdfast halt` nor the janitor can bootstrap a store that stays down. So such a fault runs only on a kind
of installation that has been shown to recover automatically, or if the profile opts in with `recovered_by`.
A run and `holdfast profile check` both ask this module.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from holdfast.base.errors import Skipped
from holdfast.faults.effects import Effects
from holdfast.platforms.instances import InstanceReader
from holdfast.profiles.stores import StoreSection
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.platform.store_abilities import GuardsOutage, NeedsBootstrap
from holdfast.scenario.platform.store_workload import StoreWorkload
from holdfast.scenario.platform.workloads import Pod

_OPT_IN = "if an operator or a script recovers it, set `recovered_by` in the store's entry of the profile"


def require_recovery(store: StoreWorkload, effects: Effects, pods: Sequence[Pod]) -> None:
    """Raise Skipped if the store may need manual recovery after a fault with these effects hits these ready members."""
    # A suspended server keeps running, unless a liveness probe restarts it or its group expels it.
    suspends_server = effects.freezes_processes or effects.isolates_node
    if not pods or not (effects.stops_server or suspends_server):
        return
    ready = len(store.ready_pods())
    members = max(ready, store.entry.min_pods)
    survivors = max(ready - len(pods), 0)
    if 2 * survivors > members or (survivors and effects.keeps_quorum):
        return

    bootstrap_reason = store.why_bootstrap_is_needed() if isinstance(store, NeedsBootstrap) else ""
    is_ordinary_failover = 2 * survivors == members
    is_ordinary_restart = members == 1 and not effects.deletes_pod
    if not bootstrap_reason and (is_ordinary_failover or is_ordinary_restart or not effects.stops_server):
        return

    finalizers = _finalizers(store, pods) if effects.deletes_pod else []
    for finalizer in finalizers:
        if finalizer in store.deadlocking_finalizers:
            raise Skipped(
                f"the pods of {store.entry.name} have the finalizer {finalizer}, which their operator removes only "
                "while a quorum is online: they would stay in Terminating until a person edits them"
            )
    if isinstance(store, GuardsOutage):
        store.demand_restartable()
    if store.entry.recovered_by:
        return

    reason = bootstrap_reason
    if finalizers:
        reason = f"the finalizer {finalizers[0]} can keep a deleted pod from being replaced"
    elif not reason and members > 1 and (installation := _untested_installation(store)):
        reason = f"automatic recovery has not been verified for {installation}"
    if reason:
        loss = "its quorum" if survivors else "all its members"
        raise Skipped(f"{store.entry.name} would lose {loss}, and {reason}; {_OPT_IN}")


def require_manager_recovery(
    reader: InstanceReader, name: str, entry: StoreSection, effects: Effects, pod_names: Collection[str]
) -> None:
    """Raise Skipped if a fault replaces all of a store's servers or all pods of its failover manager, but not both.

    Sentinels that stay may know only the servers' old addresses, and new ones may not know the current primary.
    """
    replaces_several = len(pod_names) > 1 and effects.deletes_pod and not effects.keeps_quorum
    if not replaces_several or entry.recovered_by or not isinstance(entry.failover, WorkloadSection):
        return

    def loses_all_pods(workload: str) -> bool:
        pods = reader.ready_pods(workload)
        return bool(pods) and all(pod.name in pod_names for pod in pods)

    for companion in entry.companions(name):
        if loses_all_pods(name) != loses_all_pods(companion):
            raise Skipped(
                f'"{name}" and "{companion}" may not find each other again if only one of them loses all its pods; '
                f"{_OPT_IN}"
            )


def _finalizers(store: StoreWorkload, pods: Sequence[Pod]) -> list[str]:
    """Return the names of the finalizers on these pods."""
    names = {pod.name for pod in pods}
    finalizers: set[str] = set()
    for body in store.system.parts.pod_objects(store.name):
        if body["metadata"]["name"] in names:
            finalizers.update(body["metadata"].get("finalizers") or ())
    return sorted(finalizers)


def _untested_installation(store: StoreWorkload) -> str:
    """Name the store's operator or setup if holdfast does not know it to recover after all members stop.

    Return an empty string if there is no such doubt.
    """
    if owner := _owner_kind(store):
        return f"the operator of its {owner}"
    if isinstance(store, GuardsOutage):  # the store has already decided for itself
        return ""
    return store.entry.unproven_recovery


def _owner_kind(store: StoreWorkload) -> str:
    """Return the kind of the custom resource that owns the store's workload.

    Return an empty string if there is none, or if the profile names that operator as the store's failover manager.
    """
    if store.entry.operated or not store.system.platform.is_kubernetes:
        return ""
    if store.entry.owner:
        return store.entry.kind
    for workload in store.system.parts.objects(store.name):
        if owners := workload["metadata"].get("ownerReferences"):
            return str(owners[0]["kind"])
    return ""
