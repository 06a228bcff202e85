"""The namespace `holdfast`, and the names and marks of what is installed in it."""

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
USER = "users.holdfast.dev/"  # before a profile's namespace: the annotation on what that profile uses
JANITOR = "holdfast.dev/janitor"  # on a run's Lease: the annotation that names its janitor
OLD_JANITOR, OLD_OBSERVER = "janitor", "observer"  # the only ones of earlier releases
# What the strictest namespaces demand of each container (Pod Security Standard "restricted").
RESTRICTED: Json = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
REFUSED_S = 5.0  # seconds without a pod until it is asked why: its controller makes one within a second
OTHER_IMAGE = "if it is about the image, name another in `observer.image`"  # a remedy
_EARLY = "looking up service account"  # a new namespace has none yet: its controller tries again
_GONE_S = 120.0  # for a deleted namespace to go


class NotInstalled(ExplainedError):
    """A workload of the suite did not become ready; nothing is known of the system under test."""


class CannotRun(NotInstalled, Skipped):
    """This cluster does not let a workload of the suite run, so what needs it is skipped."""


def denied(role: str, words: str) -> CannotRun:
    """For the observer or the janitor, with the words of admission control."""
    return CannotRun(str(not_admitted(f"the suite's {role}", words, NAMESPACE, OTHER_IMAGE)))


def ensure_namespace(cluster: Cluster) -> None:
    """Makes it if it is missing, also after an uninstall that has just deleted it. Raises ApiError, NotInstalled."""
    deadline = Deadline(_GONE_S)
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
    """Whether it is there and is not being deleted; also if the account may not look. Raises ApiError."""
    try:
        return "deletionTimestamp" not in cluster.get("namespaces", name)["metadata"]
    except NotFound:
        return False
    except Forbidden:
        return True


def why_refused(cluster: Cluster, owner: Json) -> str:
    """The API server's message if it rejects the pods of a workload or Job; else empty."""
    conditions = owner.get("status", {}).get("conditions", [])
    told = [one for one in conditions if one["type"] == "ReplicaFailure" and one["status"] == "True"]
    # A DaemonSet or a Job has no such condition, only events.
    fields = f"involvedObject.uid={owner['metadata']['uid']},reason=FailedCreate"
    told += sorted(cluster.list("events", NAMESPACE, fields=fields), key=lambda one: str(one.get("lastTimestamp")))
    words = str(told[-1]["message"]).rpartition("Error creating: ")[2] if told else ""
    return "" if _EARLY in words else words
