"""Handles what blocks the deletion of the namespace `holdfast`. While it is Terminating, no team can start a run."""

from __future__ import annotations

from holdfast.base.errors import ExitCode
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.errors import Forbidden
from holdfast.kube.lookups import find
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import NAMESPACE, ROLE

_NAMESPACE_TITLE = f"the namespace {NAMESPACE}"


def force_delete_stranded_pods(uninstaller: Uninstaller) -> None:
    """Force-delete observer and janitor pods that are stuck Terminating on a node that is not ready.

    No kubelet will confirm that they have stopped, and they hold no state that needs such a confirmation.
    """
    pods = uninstaller.find("pods", NAMESPACE, f"{ROLE} in (observer,janitor)")
    if terminating_pods := [pod for pod in pods if "deletionTimestamp" in pod["metadata"]]:
        lost_nodes = {node["metadata"]["name"] for node in uninstaller.find("nodes", None) if not is_ready(node)}
        for pod in terminating_pods:
            if pod["spec"].get("nodeName") in lost_nodes and uninstaller.cluster.allowed("delete", "pods", NAMESPACE):
                uninstaller.cluster.delete("pods", pod["metadata"]["name"], NAMESPACE, grace=0)


def report_unlistable(uninstaller: Uninstaller, error: ApiError) -> None:
    """Report that holdfast's namespace is kept because its contents could not be listed."""
    code = ExitCode.MISSING_RIGHT if isinstance(error, Forbidden) else ExitCode.PLATFORM_FAILED
    down = [
        service["metadata"]["name"]
        for service in uninstaller.find("apiservices", None)
        if not _true_conditions(service, "Available")
    ]
    if down and code == ExitCode.PLATFORM_FAILED:
        reason = f"it would stay Terminating while the APIService {down[0]} is not Available. Fix that, then retry"
    else:
        reason = f"its contents could not all be listed ({error})"
    uninstaller.report_kept(_NAMESPACE_TITLE, reason, code)


def terminating_namespace(cluster: Cluster) -> Json | None:
    """Return holdfast's Namespace object if it is being deleted, and otherwise None."""
    namespace = find(cluster, "namespaces", NAMESPACE)
    return namespace if "deletionTimestamp" in namespace.get("metadata", {}) else None


def report_if_stuck(uninstaller: Uninstaller) -> bool:
    """If holdfast's namespace is still Terminating, report the reasons from its conditions and return True."""
    if not (namespace := terminating_namespace(uninstaller.cluster)):
        return False
    reasons = (
        "; ".join(condition.get("message", "") for condition in _true_conditions(namespace)) or "no reason is given yet"
    )
    advice = f"No run can begin until it is gone: kubectl describe namespace {NAMESPACE}"
    uninstaller.report_kept(
        _NAMESPACE_TITLE, f"it is still Terminating ({reasons}). {advice}", ExitCode.PLATFORM_FAILED
    )
    return True


def _true_conditions(body: Json, kind: str = "") -> list[Json]:
    """Return an object's conditions whose status is True, optionally only those of the type `kind`."""
    conditions = body.get("status", {}).get("conditions") or []
    return [condition for condition in conditions if condition["status"] == "True" and kind in ("", condition["type"])]
