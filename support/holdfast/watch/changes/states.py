"""Reduces pods, workloads and nodes to the few fields that show a change or an unfinished rollout."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple

from holdfast.base.english import counted
from holdfast.kube.kinds import Json
from holdfast.kube.workloads import (
    crash_looping,
    desired_pod_count,
    is_finished,
    is_ready,
    last_timestamp,
    why_not_started,
)
from holdfast.watch.changes.stand_in_jobs import is_one_off

_EVENT_DELAY_S = 2  # its timestamp is in whole seconds, and the kubelet sends it in the background
_JOB_SCHEDULERS = ("CronJob", "ScaledJob", "AnalysisRun")  # an analysis may tolerate failures; its Rollout decides
_REVISION_LABELS = ("controller-revision-hash", "rollouts-pod-template-hash")
_STARTED_BY_HAND = "cronjob.kubernetes.io/instantiate"  # set by `kubectl create job --from=cronjob/...`


class Owner(NamedTuple):
    """The controller that pods belong to. A pod without one is its own owner."""

    kind: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"


@dataclass(frozen=True, slots=True)
class PodState:
    """One pod at one moment."""

    name: str
    owner: Owner
    node: str
    images: Mapping[str, str]  # by container
    restarts: int
    is_ready: bool
    is_terminating: bool
    is_finished: bool
    is_crash_looping: bool
    why_not_started: str
    revision: tuple[str, ...] = ()  # equal in pods of the same version, as far as their images and labels show
    is_failing_liveness: bool = False  # its latest liveness probe has failed, so the kubelet may soon restart it

    @property
    def should_be_ready(self) -> bool:
        """Whether the pod is meant to serve, unlike one that is ending or that runs a Job."""
        return not (self.is_terminating or self.is_finished or self.owner.kind == "Job")


@dataclass(frozen=True, slots=True)
class Progress:
    """How far a rollout or a Job has come."""

    remaining: str = ""  # what the controller still has to do; empty if it is done
    is_stuck: bool = False
    failure: str = ""  # why a Job has failed, or a Rollout was aborted
    is_called_off: bool = False  # whether somebody has asked for the abort


NOT_OBSERVED = Progress("its controller has not seen the change yet")


@dataclass(frozen=True, slots=True)
class WorkloadState:
    """One Deployment, StatefulSet, DaemonSet, Rollout or Job at one moment."""

    uid: str
    spec_hash: int  # without the replica count, which an autoscaler changes at any time
    images: Mapping[str, str]  # by container
    releases: frozenset[str]
    controller: Owner | None
    is_scheduled_job: bool
    desired: int
    updated: int
    unavailable: int
    progress: Progress


@dataclass(frozen=True, slots=True)
class NodeState:
    """One node at one moment."""

    name: str
    is_ready: bool
    is_cordoned: bool
    kubelet_version: str


def pod_state(pod: Json, now: datetime, events: Sequence[Json] = ()) -> PodState:
    """Return the state of a pod. `now` is the API server's time, and `events` are the pod's own."""
    status, labels = pod.get("status", {}), pod["metadata"].get("labels", {})
    containers = [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]
    return PodState(
        name=pod["metadata"]["name"],
        owner=_owner_of_pod(pod),
        node=pod["spec"].get("nodeName", ""),
        images=_images(pod["spec"]),
        restarts=sum(container.get("restartCount", 0) for container in containers),
        is_ready=is_ready(pod),
        is_terminating="deletionTimestamp" in pod["metadata"],
        is_finished=is_finished(pod),
        is_crash_looping=any(now < container.stable_at for container in crash_looping(status)),
        why_not_started=why_not_started(status),
        revision=(*_images(pod["spec"]).values(), *(labels.get(label, "") for label in _REVISION_LABELS)),
        is_failing_liveness=any(_is_latest_liveness_result(event, pod, now) for event in events),
    )


def _is_latest_liveness_result(event: Json, pod: Json, now: datetime) -> bool:
    """Return whether an event reports a failed liveness probe, and the next one cannot have been reported yet."""
    if not event.get("message", "").startswith("Liveness probe failed"):
        return False
    probes = [container.get("livenessProbe") or {} for container in pod["spec"]["containers"]]
    interval_s: int = max(probe.get("periodSeconds", 10) + probe.get("timeoutSeconds", 1) for probe in probes)
    return (now - datetime.fromisoformat(last_timestamp(event))).total_seconds() <= interval_s + _EVENT_DELAY_S


def workload_state(kind: str, body: Json) -> WorkloadState:
    """Return the state of a Deployment, StatefulSet, DaemonSet or Job."""
    metadata, spec, status = body["metadata"], body["spec"], body.get("status", {})
    controller = _controller_of(body)
    has_scheduler = controller is not None and controller.kind in _JOB_SCHEDULERS
    desired = 0 if kind == "Job" else desired_pod_count(body)
    available = status.get("availableReplicas", status.get("numberAvailable", 0))
    updated = status.get("updatedReplicas", status.get("updatedNumberScheduled", 0))
    return WorkloadState(
        uid=metadata["uid"],
        spec_hash=hash(json.dumps({**spec, "replicas": None}, sort_keys=True)),
        images=_images(spec["template"]["spec"]),
        releases=_releases(metadata),
        controller=controller,
        is_scheduled_job=has_scheduler and _STARTED_BY_HAND not in metadata.get("annotations", {}),
        desired=desired,
        updated=updated,
        unavailable=max(0, desired - available),
        progress=_job_progress(body) if kind == "Job" else _rollout_progress(body, desired, updated),
    )


def node_state(node: Json) -> NodeState:
    """Return the state of a node."""
    return NodeState(
        name=node["metadata"]["name"],
        is_ready=is_ready(node),
        is_cordoned=bool(node.get("spec", {}).get("unschedulable")),
        kubelet_version=node.get("status", {}).get("nodeInfo", {}).get("kubeletVersion", ""),
    )


def _rollout_progress(body: Json, desired: int, updated: int) -> Progress:
    """Return which pods a workload's controller still has to replace or remove."""
    spec, status = body["spec"], body.get("status", {})
    if status.get("observedGeneration", 0) < body["metadata"].get("generation", 0):
        return NOT_OBSERVED

    strategy = spec.get("updateStrategy", {})
    partition = strategy.get("rollingUpdate", {}).get("partition", 0)
    to_update = 0 if strategy.get("type") == "OnDelete" else desired - partition
    surplus = status.get("replicas", 0) - desired
    remaining = ""
    if updated < to_update:
        remaining = f"{updated} of {counted(to_update, 'pod')} updated"
    elif surplus > 0:
        remaining = f"{counted(surplus, 'old pod')} left"

    if any(condition.get("reason") == "ProgressDeadlineExceeded" for condition in status.get("conditions", [])):
        return Progress("its rollout has exceeded its progress deadline", is_stuck=True)
    if remaining and spec.get("paused"):
        return Progress(f"its rollout is paused, with {remaining}", is_stuck=True)
    return Progress(remaining)


def _job_progress(job: Json) -> Progress:
    for condition in job.get("status", {}).get("conditions", []):
        if condition["status"] == "True" and condition["type"] == "Complete":
            return Progress()
        if condition["status"] == "True" and condition["type"] == "Failed":
            return Progress(failure=condition.get("reason") or "no reason given")
    if job["spec"].get("suspend"):
        return Progress("it is suspended", is_stuck=True)
    return Progress("it is still running")


def _controller_of(body: Json) -> Owner | None:
    references = body["metadata"].get("ownerReferences")
    if not references:
        return None
    reference = max(references, key=lambda reference: bool(reference.get("controller")))
    return Owner(reference["kind"], reference["name"])


def _owner_of_pod(pod: Json) -> Owner:
    """Return a pod's owner. A ReplicaSet is named "<its owner>-<hash>", which saves listing the ReplicaSets."""
    owner = _controller_of(pod) or Owner("Job" if is_one_off(pod) else "Pod", pod["metadata"]["name"])
    labels = pod["metadata"].get("labels", {})
    if owner.kind == "ReplicaSet":
        for kind, label in (("Deployment", "pod-template-hash"), ("Rollout", "rollouts-pod-template-hash")):
            if label in labels:
                return Owner(kind, owner.name.removesuffix(f"-{labels[label]}"))
    return owner


def _images(pod_spec: Json) -> dict[str, str]:
    containers = [*pod_spec.get("initContainers", []), *pod_spec["containers"]]
    return {container["name"]: container.get("image", "") for container in containers}


def _releases(metadata: Json) -> frozenset[str]:
    """Return the names of the Helm release or Argo CD application that an object says it belongs to."""
    annotations = metadata.get("annotations", {})
    names = (
        annotations.get("meta.helm.sh/release-name"),
        annotations.get("argocd.argoproj.io/tracking-id", "").partition(":")[0],
        metadata.get("labels", {}).get("app.kubernetes.io/instance"),
    )
    return frozenset(name for name in names if name)
