"""`holdfast halt`: stops every run with its traffic, and reverts every recorded fault."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence

from holdfast.base.errors import Refusal
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.clusters.base import ClusterProvider, NodeFaults
from holdfast.faults import intents, lease
from holdfast.faults.intents import (
    ByDeletion,
    ByItself,
    ByJob,
    ByPatch,
    ByPlatform,
    ByRemoval,
    InContainer,
    Intent,
    Remedy,
)
from holdfast.faults.janitor_agent.reverting import latest_first_key
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, Forbidden, NotFound
from holdfast.kube.lookups import uid_of
from holdfast.observer import load, presence
from holdfast.observer.install import NAMESPACE, ROLE

_COMMAND_TIMEOUT_S = 10.0
_CONTROLLER_DELAY_S = 1.0  # time for a controller to see its restored template and stop creating defective pods
_REMOVAL_TIMEOUT_S = 60.0  # for the pods and PVCs of a restored backup
_NODE_REVERT_METHODS = ("power_on", "reconnect", "unfreeze")  # NodeFaults methods that an intent may name


def stop_all_runs(cluster: Cluster) -> list[str]:
    """Tell every run to stop, and delete the Jobs that generate load. Return the lines of output."""
    lines = lease.stop_runs(cluster)
    try:
        lines += [f"run {run} will stop, if it is still running" for run in presence.halt_runs(cluster)]
        with contextlib.suppress(Forbidden, NotFound):  # an account that may not list them has started none
            for job in cluster.list("jobs", NAMESPACE, labels=f"{ROLE}={load.ROLE}"):
                cluster.delete("jobs", job["metadata"]["name"], NAMESPACE)
                lines.append(f"deleted the load generator {job['metadata']['name']}")
    except ApiError as error:  # the faults must be reverted all the same
        lines.append(f"some traffic could not be stopped: {error}")
    return list(dict.fromkeys(lines))


def halt(cluster: Cluster, platform: ClusterProvider, only: Sequence[Intent] | None = None) -> list[str]:
    """Revert all active faults, or those in `only`, and return one line of output for each.

    A fault's record is deleted unless its revert fails.
    """
    selected = intents.read_all(cluster) if only is None else only
    latest_first = sorted(selected, key=lambda intent: latest_first_key(intent.name))
    return [_revert_fault(cluster, platform.node_faults, intent) for intent in latest_first]


def _revert_fault(cluster: Cluster, node_faults: NodeFaults | None, intent: Intent) -> str:
    """Revert one recorded fault, delete its record on success, and return a line that describes the outcome."""
    title = f"{intent.kind} at {intent.target} (run {intent.run})"
    try:
        results = [_apply_remedy(cluster, node_faults, remedy) for remedy in intent.remedies]
    except (ApiError, Refusal, OSError) as error:
        return f"{title}: could not be ended: {error}"
    failures = [message for succeeded, message in results if not succeeded]
    if failures:
        return f"{title}: {'; '.join(failures)}"
    intents.remove(cluster, intent.name)
    for remedy in intent.remedies:
        if isinstance(remedy, ByRemoval):
            remedy.revoke_janitor_role(cluster)
    summary = "; ".join(message for _, message in results) or "nothing to revert"
    return f"{title}: {summary}"


def _apply_remedy(cluster: Cluster, node_faults: NodeFaults | None, remedy: Remedy) -> tuple[bool, str]:
    """Carry out one step of a fault's revert. Return whether it succeeded, and a message."""
    if isinstance(remedy, ByItself):
        return True, remedy.why
    if isinstance(remedy, ByPlatform):
        if node_faults is None or remedy.end not in _NODE_REVERT_METHODS:
            return False, f"this cluster's provider cannot run {remedy.end} for the node {remedy.machine}"
        getattr(node_faults, remedy.end)(remedy.machine)
        return True, f"{remedy.end} {remedy.machine}"
    if isinstance(remedy, ByPatch):
        return _restore_object(cluster, remedy)
    if isinstance(remedy, ByRemoval):
        return _remove_restored_copy(cluster, remedy)
    if isinstance(remedy, ByJob):
        cluster.delete("jobs", remedy.name, remedy.namespace)
        return True, f"deleted the Job {remedy.name}, which reverts the fault as it terminates"
    if isinstance(remedy, ByDeletion):
        SYSTEM_CLOCK.sleep(_CONTROLLER_DELAY_S)
        remedy.apply(cluster)
        return True, f"deleted the defective pods with the labels {remedy.among or remedy.labels}"
    assert isinstance(remedy, InContainer)  # only a Docker daemon stores the other kind
    return _run_revert_command(cluster, remedy)


def _remove_restored_copy(cluster: Cluster, remedy: ByRemoval) -> tuple[bool, str]:
    """Delete the objects of a restored backup and wait for that. Return whether they are gone, and a message."""
    deadline = Deadline(_REMOVAL_TIMEOUT_S)
    while remaining := remedy.sweep(cluster):
        if deadline.over:
            return False, f"not yet deleted from {remedy.namespace}: {', '.join(remaining)}"
        SYSTEM_CLOCK.sleep(_CONTROLLER_DELAY_S)
    return True, f"deleted the restored copy from {remedy.namespace}"


def _run_revert_command(cluster: Cluster, remedy: InContainer) -> tuple[bool, str]:
    """Run the revert command in its container. Return whether the fault is over, and a message."""
    uid = uid_of(cluster, "pods", remedy.pod, remedy.namespace)
    if remedy.uid and uid != remedy.uid:
        return True, f"pod {remedy.pod} was replaced, so there is nothing to revert"
    if not uid:
        return False, f"pod {remedy.pod} is missing, and the fault cannot be reverted until it is back"
    result = cluster.exec(
        remedy.namespace, remedy.pod, remedy.command, container=remedy.container, within=_COMMAND_TIMEOUT_S
    )
    if result.code:
        return False, f"the revert command in {remedy.pod} exited with code {result.code}: {result.stderr.strip()}"
    return True, f"reverted in the pod {remedy.pod}"


def _restore_object(cluster: Cluster, remedy: ByPatch) -> tuple[bool, str]:
    """Restore a patched object, unless it was replaced. Return True and a message."""
    if uid_of(cluster, remedy.kind, remedy.name, remedy.namespace) != remedy.uid:
        return True, f"{remedy.kind} {remedy.name} was replaced, so there is nothing to revert"
    remedy.apply(cluster)
    return True, f"restored {remedy.kind} {remedy.name}"
