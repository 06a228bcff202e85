"""Waits for the pods of the observer or the janitor, and gives up early on those that cannot start."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace

from holdfast.base.errors import Broken, explanation_of
from holdfast.base.explanation import look_at
from holdfast.base.matchers import without_complaints
from holdfast.base.waiting import Deadline, eventually
from holdfast.kube import Json
from holdfast.kube.admission import denial_message
from holdfast.kube.errors import Unreachable
from holdfast.kube.workloads import is_ready
from holdfast.observer.install import NAMESPACE, REFUSED_S, NotInstalled, admission_denied_error, pod_rejection_reason
from holdfast.observer.instances import DAEMONSETS, SharedWorkload, nodes_of

_ANYWHERE = ""  # stands for the node of a Deployment's pod
_PLACED_S = 5.0  # for a pod to be created and scheduled
_KUBELET_S = 20.0  # for a busy kubelet to start it
_SCALE_UP_S = 20.0  # for a node autoscaler to react to an unschedulable pod
_SCALING = {"TriggeredScaleUp", "Nominated"}  # the events of the cluster autoscaler and of Karpenter
_PULL_S = 90.0  # for several tries to pull an image, since one failure may be transient
# Errors from the kubelet or a registry that a retry cannot fix: name, route, credentials or policy.
_PERMANENT_PULL_ERROR = re.compile(
    r"not ?found|manifest unknown|name unknown|access denied|unauthorized|40[13] |no match for platform|no such host"
    r"|network is unreachable"
    r"|invalid reference|couldn't parse image|pull policy of never|x509|HTTP response to HTTPS",
    re.IGNORECASE,
)
_CANNOT_START = (1, 126, 127, 128)  # exit codes if Python fails or is missing, but not if the node was lost
_OTHER_IMAGE = "Set observer.image in the profile to another image."


class PodsUnschedulable(NotInstalled):
    """The scheduler has placed none of the pods."""


@dataclass(frozen=True, slots=True)
class AgentRollout:
    """The pods of a workload at one moment, by their nodes."""

    pods: Mapping[str, Json]
    ready: Collection[str]
    cannot_start: Mapping[str, NotInstalled]
    pending: Collection[str]

    def __str__(self) -> str:
        wanted = len(self.ready) + len(self.pending)
        return f"{len(self.ready)} of {wanted} ready" if self.pods else "no pod was created"


def await_ready(
    instance: SharedWorkload,
    role: str,
    within: float,
    nodes: Collection[str] = (_ANYWHERE,),
    *,
    fail_fast: bool = False,
) -> AgentRollout:
    """Wait up to `within` seconds for the observer's or janitor's pods on these nodes, and return their state.

    Nodes on which a pod cannot start are not waited for. Raises `NotInstalled` only if no pod at all becomes Ready.
    With `fail_fast`, give up early if no kubelet starts one. `role` names the workload in messages.
    """

    def observe(deadline: Deadline) -> AgentRollout:
        """Return the current rollout, or raise `NotInstalled` if no pod can become ready."""
        elapsed_s = within - deadline.left()
        rollout = _read_rollout(instance, role, nodes, elapsed_s)
        if rollout.ready:
            return rollout
        if not rollout.pending:
            no_ready_node = NotInstalled(f"holdfast's {role} cannot run, because none of its nodes is Ready.")
            raise next(iter(rollout.cannot_start.values()), no_ready_node)
        pods = rollout.pods.values()
        has_started = any(pod["status"].get("startTime") for pod in pods)
        grace_s = _KUBELET_S if any(pod["spec"].get("nodeName") for pod in pods) else _PLACED_S
        idle = fail_fast and not has_started and elapsed_s > grace_s
        may_be_rejected = idle or (not pods and elapsed_s > REFUSED_S)
        if may_be_rejected and (message := pod_rejection_reason(instance.cluster, _read_workload(instance))):
            if policy := denial_message(message):
                raise admission_denied_error(role, policy)
            raise NotInstalled(f"holdfast's {role} may not run in the namespace {NAMESPACE}: {message}")
        if idle:
            raise NotInstalled(f"no node is starting holdfast's {role} (see kubectl -n {NAMESPACE} get events)")
        return rollout

    def complaints(rollout: AgentRollout) -> list[str]:
        """Return the progress, such as "1 of 3 ready", while pods are pending, and an empty list afterwards."""
        return [str(rollout)] if rollout.pending else []

    try:
        complete = without_complaints("ready wherever it can run", complaints)
        return eventually(observe, complete, within, f"holdfast's {role} must become ready", retrying=(Unreachable,))
    except Broken as error:
        if (rollout := _read_rollout(instance, role, nodes, within)).ready:  # what needs another node will say so
            return rollout
        # This is holdfast's own workload, so no promise is broken. Nothing is cut, since there may be no report.
        explanation = error.explanation if error.full_message else explanation_of(error)
        raise NotInstalled(replace(explanation, advice=look_at(f"kubectl -n {NAMESPACE} get events"))) from error


def _read_workload(instance: SharedWorkload) -> Json:
    """Fetch the DaemonSet or Deployment from the Kubernetes API. Raises `NotFound` if it does not exist."""
    return instance.cluster.get(instance.kind, instance.name, NAMESPACE)


def _read_rollout(instance: SharedWorkload, role: str, nodes: Collection[str], elapsed_s: float) -> AgentRollout:
    """Classify the workload's pod on each of these nodes as ready, unable to start, or still pending."""
    staying = [pod for pod in instance.pods() if "deletionTimestamp" not in pod["metadata"]]
    placed = {_target_node(instance, pod): pod for pod in sorted(staying, key=is_ready)}
    pods = {node: pod for node, pod in placed.items() if node in nodes}
    ready = {node for node, pod in pods.items() if is_ready(pod)}
    reasons = {
        node: _find_permanent_failure(instance, role, pods[node], elapsed_s) for node in sorted(pods.keys() - ready)
    }
    cannot_start = {node: reason for node, reason in reasons.items() if reason}
    pending = {*nodes} - ready - cannot_start.keys()
    if pending and instance.kind == DAEMONSETS:
        # Another worker or run has withdrawn these nodes, because the pod could not run there. No new one will come.
        for node in pending - nodes_of(_read_workload(instance)):
            cannot_start[node] = PodsUnschedulable(f"holdfast's {role} could not run on {node}.")
        pending -= cannot_start.keys()
        # A node that is off, unreachable or removed starts no pod.
        pending &= {node["metadata"]["name"] for node in instance.cluster.list("nodes") if is_ready(node)}
    return AgentRollout(pods, ready, cannot_start, pending)


def _target_node(instance: SharedWorkload, pod: Json) -> str:
    """Return the node for which a DaemonSet's pod was created, or an empty string for a Deployment's pod."""
    if instance.kind != DAEMONSETS:
        return _ANYWHERE
    return str(pod["spec"].get("nodeName") or next(iter(nodes_of(pod)), ""))


def _find_permanent_failure(instance: SharedWorkload, role: str, pod: Json, elapsed_s: float) -> NotInstalled | None:
    """Return an error if the pod cannot be scheduled, pull its image or start. None means that waiting may help."""
    prefix = f"holdfast's {role} is not running, because"
    for condition in pod["status"].get("conditions", []):
        if condition.get("reason") == "Unschedulable" and not _may_get_new_node(instance, pod, elapsed_s):
            remedy = "It needs a Linux node with room for its requests."
            if instance.kind != DAEMONSETS:
                remedy += " It can use a tainted worker node only if your own pods tolerate each taint by name."
            return PodsUnschedulable(
                f"{prefix} it cannot be scheduled ({condition.get('message', '').rstrip('.')}). {remedy}"
            )
    for container in pod["status"].get("containerStatuses") or []:
        waiting = (container.get("state") or {}).get("waiting", {})
        reason, message = waiting.get("reason", ""), str(waiting.get("message"))
        if "Image" in reason and (elapsed_s > _PULL_S or _PERMANENT_PULL_ERROR.search(message)):
            return NotInstalled(f"{prefix} its image cannot be pulled ({message}). {_OTHER_IMAGE}")
        termination = (container.get("lastState") or {}).get("terminated", {})
        if (
            reason == "CrashLoopBackOff"
            and container["restartCount"] > 1
            and termination.get("exitCode") in _CANNOT_START
        ):
            last_line = str(termination.get("message") or termination.get("reason")).strip().rpartition("\n")[2]
            return NotInstalled(f"{prefix} it cannot start in its image ({last_line}). {_OTHER_IMAGE}")
    return None


def _may_get_new_node(instance: SharedWorkload, pod: Json, elapsed_s: float) -> bool:
    """Return whether an autoscaler may still add a node for an unschedulable pod. That never helps a DaemonSet."""
    if instance.kind == DAEMONSETS:
        return False
    if elapsed_s < _SCALE_UP_S:
        return True
    events = instance.cluster.list("events", NAMESPACE, fields=f"involvedObject.uid={pod['metadata']['uid']}")
    return any(event.get("reason") in _SCALING for event in events)
