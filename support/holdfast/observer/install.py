"""The namespace `holdfast`, and the names, labels and annotations of what is installed in it."""

from __future__ import annotations

import contextlib

from holdfast.base import ownership
from holdfast.base.errors import ExplainedError, Skipped
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.kube import Json
from holdfast.kube.admission import not_admitted
from holdfast.kube.client import Cluster
from holdfast.kube.errors import Conflict, Forbidden, NotFound

NAMESPACE = "holdfast"
MANAGED = ownership.MANAGED
ROLE = "holdfast.dev/role"
INSTANCE = "holdfast.dev/instance"  # the label on a workload, its pods and what they need: the workload's name
USER_ANNOTATION_PREFIX = "users.holdfast.dev/"  # followed by the namespace of a profile that uses the object
JANITOR = "holdfast.dev/janitor"  # on a run's Lease: the annotation that names its janitor

# What the strictest namespaces demand of each container (Pod Security Standard "restricted").
RESTRICTED: Json = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
REFUSED_S = 5.0  # time without a pod before looking for a rejection; a controller needs about a second
OTHER_IMAGE = "if the policy rejects the image, set another in `observer.image`"
_NO_SERVICE_ACCOUNT_YET = "looking up service account"  # normal in a new namespace; the controller retries
_DELETION_TIMEOUT_S = 120.0


class NotInstalled(ExplainedError):
    """One of holdfast's own workloads did not become ready. This says nothing about the system under test."""


class CannotRun(NotInstalled, Skipped):
    """The cluster does not let one of holdfast's workloads run, so the scenarios that need it are skipped."""


def admission_denied_error(role: str, message: str) -> CannotRun:
    """Return the error for an observer or janitor (`role`) that admission control has rejected with this message."""
    return CannotRun(str(not_admitted(f"holdfast's {role}", message, NAMESPACE, OTHER_IMAGE)))


def ensure_namespace(cluster: Cluster) -> None:
    """Create the namespace `holdfast` if needed, after any pending deletion. Raises `ApiError` or `NotInstalled`."""
    deadline = Deadline(_DELETION_TIMEOUT_S)
    try:
        while "deletionTimestamp" in cluster.get("namespaces", NAMESPACE)["metadata"]:
            if deadline.over:
                raise NotInstalled(f"The namespace {NAMESPACE} is being deleted. Start again when it is gone.")
            SYSTEM_CLOCK.sleep(0.5)
    except NotFound:
        with contextlib.suppress(Conflict):
            metadata = {"name": NAMESPACE, "labels": MANAGED}
            cluster.create("namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})


def has_namespace(cluster: Cluster, name: str = NAMESPACE) -> bool:
    """Return whether the namespace exists and is not terminating; True if RBAC forbids checking. Raises `ApiError`."""
    try:
        return "deletionTimestamp" not in cluster.get("namespaces", name)["metadata"]
    except NotFound:
        return False
    except Forbidden:
        return True


def pod_rejection_reason(cluster: Cluster, owner: Json) -> str:
    """Return the API server's reason for rejecting the pods of a workload or Job, or an empty string."""
    conditions = owner.get("status", {}).get("conditions", [])
    failures = [
        condition for condition in conditions if condition["type"] == "ReplicaFailure" and condition["status"] == "True"
    ]
    # A DaemonSet or a Job has no such condition, only events.
    fields = f"involvedObject.uid={owner['metadata']['uid']},reason=FailedCreate"
    failures += sorted(
        cluster.list("events", NAMESPACE, fields=fields), key=lambda event: str(event.get("lastTimestamp"))
    )
    message = str(failures[-1]["message"]).rpartition("Error creating: ")[2] if failures else ""
    return "" if _NO_SERVICE_ACCOUNT_YET in message else message
