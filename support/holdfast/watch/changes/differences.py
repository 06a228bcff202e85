"""Turns two states of an object into changes. A state is None while the object does not exist."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from enum import Enum

lazy from holdfast.watch.changes.states import NodeState, Owner, PodState, WorkloadState


class ChangeKind(Enum):
    """What can happen to an object. Summaries list the kinds in this order."""

    WORKLOAD_CREATED = "workload", "created"
    WORKLOAD_UPDATED = "workload", "updated"
    WORKLOAD_SCALED = "workload", "scaled"
    WORKLOAD_ABORTED = "workload", "aborted"
    WORKLOAD_DELETED = "workload", "deleted"
    IMAGE_CHANGED = "image", "changed"
    JOB_STARTED = "Job", "started"
    JOB_COMPLETED = "Job", "completed"
    JOB_FAILED = "Job", "failed"
    JOB_GONE = "Job", "gone"
    POD_CREATED = "pod", "created"
    POD_READY = "pod", "ready"
    POD_NOT_READY = "pod", "not ready"
    POD_RESTARTED = "pod", "restarted"
    POD_FINISHED = "pod", "finished"
    POD_TERMINATING = "pod", "terminating"
    POD_GONE = "pod", "gone"
    CONTAINER_CREATED = "container", "created"
    CONTAINER_NOT_READY = "container", "not ready"
    CONTAINER_RESTARTED = "container", "restarted"
    CONTAINER_READY = "container", "ready"
    CONTAINER_GONE = "container", "gone"
    NODE_ADDED = "node", "added"
    NODE_CORDONED = "node", "cordoned"
    NODE_NOT_READY = "node", "not ready"
    NODE_UPGRADED = "node", "upgraded"
    NODE_READY = "node", "ready"
    NODE_UNCORDONED = "node", "uncordoned"
    NODE_REMOVED = "node", "removed"

    def __init__(self, noun: str, verb: str) -> None:
        self.noun = noun
        self.verb = verb


@dataclass(frozen=True, slots=True)
class Change:
    """One thing that has happened to one object."""

    kind: ChangeKind
    target: str  # such as "pod web-0"
    detail: str = ""

    def __str__(self) -> str:
        text = f"{self.target} {self.kind.verb}"
        return f"{text} ({self.detail})" if self.detail else text


def pod_changes(old: PodState | None, new: PodState | None) -> Iterator[Change]:
    """Yield what has happened to a pod between two polls."""
    if new is None:
        if old:
            yield Change(ChangeKind.POD_GONE, f"pod {old.name}")
        return
    target = f"pod {new.name}"
    if old is None:
        yield Change(ChangeKind.POD_CREATED, target, f"on {new.node}" if new.node else "")
    if new.restarts > (old.restarts if old else 0):
        yield Change(ChangeKind.POD_RESTARTED, target, f"restart {new.restarts}")
    if new.should_be_ready and new.is_ready != bool(old and old.is_ready):
        yield Change(ChangeKind.POD_READY if new.is_ready else ChangeKind.POD_NOT_READY, target)
    if new.is_terminating and not (old and old.is_terminating):
        yield Change(ChangeKind.POD_TERMINATING, target)
    if new.is_finished and not new.is_terminating and not (old and old.is_finished):
        yield Change(ChangeKind.POD_FINISHED, target)


def workload_changes(owner: Owner, old: WorkloadState | None, new: WorkloadState | None) -> Iterator[Change]:
    """Yield what has happened to a workload or a Job between two polls."""
    target = str(owner)
    if owner.kind == "Job":
        yield from _job_changes(target, old, new)
    elif old and new:
        if (old.uid, old.spec_hash) != (new.uid, new.spec_hash):
            yield Change(ChangeKind.WORKLOAD_UPDATED, target)
        yield from image_changes(owner, old.images, new.images)
        if old.desired != new.desired:
            yield Change(ChangeKind.WORKLOAD_SCALED, target, f"{old.desired} → {new.desired}")
        if new.progress.failure and not old.progress.failure:
            yield Change(ChangeKind.WORKLOAD_ABORTED, target, new.progress.failure)
    elif new:
        yield Change(ChangeKind.WORKLOAD_CREATED, target)
    elif old:
        yield Change(ChangeKind.WORKLOAD_DELETED, target)


def _job_changes(target: str, old: WorkloadState | None, new: WorkloadState | None) -> Iterator[Change]:
    was_running = bool(old and old.progress.remaining)
    if new is None:
        if was_running:  # Helm may delete a hook before a poll has shown how it ended
            yield Change(ChangeKind.JOB_GONE, target)
        return
    is_new = old is None or old.uid != new.uid  # a hook has the same name in every release
    if is_new:
        yield Change(ChangeKind.JOB_STARTED, target)
    if (is_new or was_running) and not new.progress.remaining:
        failure = new.progress.failure
        yield Change(ChangeKind.JOB_FAILED if failure else ChangeKind.JOB_COMPLETED, target, failure)


def image_changes(owner: Owner, old: Mapping[str, str], new: Mapping[str, str]) -> Iterator[Change]:
    """Yield each replacement of an image once, however many containers share it."""
    replacements = dict.fromkeys((old[container], image) for container, image in new.items() if container in old)
    for old_image, new_image in replacements:
        if old_image != new_image:
            yield Change(ChangeKind.IMAGE_CHANGED, f"image of {owner}", f"{old_image} → {new_image}")


def node_changes(old: NodeState | None, new: NodeState | None) -> Iterator[Change]:
    """Yield what has happened to a node between two polls."""
    if old and new:
        target = f"node {new.name}"
        if old.is_cordoned != new.is_cordoned:
            yield Change(ChangeKind.NODE_CORDONED if new.is_cordoned else ChangeKind.NODE_UNCORDONED, target)
        if old.is_ready != new.is_ready:
            yield Change(ChangeKind.NODE_READY if new.is_ready else ChangeKind.NODE_NOT_READY, target)
        if old.kubelet_version != new.kubelet_version:
            yield Change(ChangeKind.NODE_UPGRADED, target, f"{old.kubelet_version} → {new.kubelet_version}")
    elif new:
        yield Change(ChangeKind.NODE_ADDED, f"node {new.name}", new.kubelet_version)
    elif old:
        yield Change(ChangeKind.NODE_REMOVED, f"node {old.name}")
