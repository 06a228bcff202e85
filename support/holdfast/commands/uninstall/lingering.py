"""What keeps the namespace `holdfast` from going. While it is Terminating, no team can begin a run."""

from __future__ import annotations

from holdfast.base.errors import ExitCode
from holdfast.commands.uninstall.removal import Removal
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.errors import Forbidden
from holdfast.kube.lookups import find
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import NAMESPACE, ROLE

_WHAT = f"the namespace {NAMESPACE}"


def release_stranded(removal: Removal) -> None:
    """No kubelet confirms the end of a pod on a lost node. Observer and janitor hold nothing that needs one to."""
    pods = removal.find("pods", NAMESPACE, f"{ROLE} in (observer,janitor)")
    if going := [pod for pod in pods if "deletionTimestamp" in pod["metadata"]]:
        lost = {node["metadata"]["name"] for node in removal.find("nodes", None) if not is_ready(node)}
        for pod in (one for one in going if one["spec"].get("nodeName") in lost):
            if removal.cluster.allowed("delete", "pods", NAMESPACE):
                removal.cluster.delete("pods", pod["metadata"]["name"], NAMESPACE, grace=0)


def name_unseen(removal: Removal, error: ApiError) -> None:
    """For a namespace that is kept because its content cannot be listed."""
    code = ExitCode.MISSING_RIGHT if isinstance(error, Forbidden) else ExitCode.PLATFORM_FAILED
    down = [one["metadata"]["name"] for one in removal.find("apiservices", None) if not _true(one, "Available")]
    if down and code == ExitCode.PLATFORM_FAILED:
        why = f"it would stay Terminating while the APIService {down[0]} is not Available. Run this again when it is"
    else:
        why = f"not all that it holds can be seen ({error})"
    removal.stays(_WHAT, why, code)


def terminating(cluster: Cluster) -> Json | None:
    """The namespace, if it is being deleted."""
    namespace = find(cluster, "namespaces", NAMESPACE)
    return namespace if "deletionTimestamp" in namespace.get("metadata", {}) else None


def name_stuck(removal: Removal) -> bool:
    """Whether the namespace is Terminating; if so, says why in its controller's words."""
    if not (found := terminating(removal.cluster)):
        return False
    reasons = "; ".join(one.get("message", "") for one in _true(found)) or "no reason is given yet"
    look = f"No run can begin until it is gone: kubectl describe namespace {NAMESPACE}"
    removal.stays(_WHAT, f"it is still Terminating ({reasons}). {look}", ExitCode.PLATFORM_FAILED)
    return True


def _true(body: Json, kind: str = "") -> list[Json]:
    conditions = body.get("status", {}).get("conditions") or []
    return [one for one in conditions if one["status"] == "True" and kind in ("", one["type"])]
