"""Follows the workloads and pods of one namespace, and tracks its unfinished rollouts and Jobs.

Kubernetes does not record which command has caused a change. So a workload or Job counts as related to the command if

- the profile names it or its controller, or
- it belongs to the same Helm release or Argo CD application as one that the profile names, or
- it was created, edited or deleted while the command ran, unless it belongs to another release and the profile's own
  release was edited too. Then it is taken for a neighbour's.

A Job that a schedule has started is never related.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from holdfast.base.english import counted
from holdfast.watch.changes.differences import Change, ChangeKind, image_changes, pod_changes, workload_changes
from holdfast.watch.changes.states import Owner, PodState, WorkloadState

_FORGET_AFTER_S = 120.0  # how long a deleted workload is remembered; longer than any quiet period
_EDITS = (ChangeKind.WORKLOAD_CREATED, ChangeKind.WORKLOAD_UPDATED, ChangeKind.WORKLOAD_DELETED, ChangeKind.JOB_STARTED)
_BUILT_IN = ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "Job", "Pod", "Node")
_FLAPPING = (ChangeKind.POD_READY, ChangeKind.POD_NOT_READY, ChangeKind.POD_RESTARTED)


class Unfinished(NamedTuple):
    """Why a workload or Job has not settled."""

    owner: Owner
    reason: str
    is_stuck: bool = False


@dataclass(slots=True)
class _Tracked:
    """One owner of pods: how it is now, how it was before the command, and when it has changed."""

    owner: Owner
    workload: WorkloadState | None = None  # None once it is deleted, and for kinds that holdfast does not read
    last_known: WorkloadState | None = None
    pods: Mapping[str, PodState] = field(default_factory=dict)  # by uid
    pod_images: Mapping[str, str] = field(default_factory=dict)
    workload_before: WorkloadState | None = None
    pods_before: Mapping[str, PodState] = field(default_factory=dict)  # those meant to serve, by uid
    broken_before: int = 0
    terminating_before: Collection[str] = ()  # uids
    first_edited_after: float = inf  # the time of the last poll that did not show the edit
    last_active_at: float = -inf

    @property
    def was_edited(self) -> bool:
        return self.first_edited_after < inf

    @property
    def operator(self) -> Owner | None:
        """The custom resource whose controller manages these pods, such as a Canary, if holdfast cannot read it."""
        if self.owner.kind not in _BUILT_IN and not self.last_known:
            return self.owner
        return self.last_known.controller if self.last_known and self.owner.kind != "Job" else None

    @property
    def old_pods(self) -> list[PodState]:
        """The pods from before the command that are still meant to serve."""
        return [pod for uid, pod in self.pods.items() if uid in self.pods_before and pod.should_be_ready]

    @property
    def abort_reason(self) -> str:
        """Why a Rollout has given up its release, unless it had before, or the abort itself is the watched change."""
        if self.owner.kind == "Job" or not self.workload:
            return ""
        progress = self.workload.progress
        is_old = self.workload_before is not None and self.workload_before.progress.failure == progress.failure
        if is_old or (progress.is_called_off and not self.was_edited):
            return ""
        return progress.failure

    def why_operator_is_unfinished(self) -> str:
        """Return which pods an operator evidently has yet to replace, or an empty string."""
        if self.workload:  # under the strategy OnDelete, its own progress does not show that
            if self.was_edited and self.workload.updated < self.workload.desired:
                return f"{self.workload.updated} of {counted(self.workload.desired, 'pod')} updated by {self.operator}"
            return ""
        old_revisions = {pod.revision for pod in self.pods_before.values()}
        serving = [pod for pod in self.pods.values() if pod.should_be_ready]
        outdated = sum(pod.revision in old_revisions for pod in serving)
        if 0 < outdated < len(serving):
            return f"{counted(outdated, 'pod')} of the old version left"
        return ""

    def update(self, workload: WorkloadState | None, pods: Mapping[str, PodState]) -> list[Change]:
        """Store the latest state, and return how it differs from the previous one."""
        changes = list(workload_changes(self.owner, self.workload, workload))
        self.last_known = workload or self.last_known
        for uid in {**self.pods, **pods}:
            old, new = self.pods.get(uid), pods.get(uid)
            # Without a pod template to compare, as under an operator, the pods show a new image.
            if self.last_known is None and new and (old is None or old.images != new.images):
                changes += image_changes(self.owner, self.pod_images, new.images)
                self.pod_images = new.images
            changes += pod_changes(old, new)
        self.workload, self.pods = workload, pods
        return changes

    def remember_as_baseline(self) -> None:
        """Remember what is wrong already, so that nobody waits for it."""
        serving = [pod for pod in self.pods.values() if pod.should_be_ready]
        broken_pods = sum(not pod.is_ready or pod.is_crash_looping for pod in serving)
        self.broken_before = max(broken_pods, self.workload.unavailable if self.workload else 0)
        self.terminating_before = {uid for uid, pod in self.pods.items() if pod.is_terminating}
        self.workload_before = self.workload
        self.pods_before = {uid: pod for uid, pod in self.pods.items() if pod.should_be_ready}

    def unfinished(self) -> Unfinished | None:
        """Return what is still under way, or None if nothing is."""
        workload, before = self.workload, self.workload_before
        blocked = [pod for pod in self.pods.values() if pod.why_not_started and not pod.is_terminating]
        cause = f" (pod {blocked[0].name} {blocked[0].why_not_started})" if blocked else ""
        if workload and workload.progress.remaining:
            # A rollout that began before the command counts only if it has moved since.
            has_moved = before is None or _position(before) != _position(workload)
            was_stuck = before is not None and before.progress.is_stuck
            if self.was_edited or (has_moved and not was_stuck):
                return Unfinished(self.owner, workload.progress.remaining + cause, workload.progress.is_stuck)

        not_ready = sum(pod.should_be_ready and not pod.is_ready for pod in self.pods.values())
        unavailable = max(not_ready, workload.unavailable if workload else 0)
        if unavailable > (0 if self.was_edited else self.broken_before):
            return Unfinished(self.owner, f"{counted(unavailable, 'pod')} not available{cause}")
        for uid, pod in self.pods.items():
            if pod.is_terminating and uid not in self.terminating_before:
                return Unfinished(self.owner, f"pod {pod.name} is still terminating")
            if pod.is_failing_liveness and pod.should_be_ready and uid not in self.pods_before:
                return Unfinished(self.owner, f"pod {pod.name} is failing its liveness probe")
        if self.operator and (reason := self.why_operator_is_unfinished()):
            return Unfinished(self.owner, reason)
        return None


class NamespaceTracker:
    """The workloads and pods of one namespace over time. It does no I/O."""

    def __init__(self, in_profile: Collection[Owner]) -> None:
        self.polled_at = -inf
        self._names_in_profile = {owner.name for owner in in_profile}
        self._own_releases: set[str] = set()
        self._own_release_edited_after = inf
        self._tracked: dict[Owner, _Tracked] = {}

    def update(
        self, at: float, workloads: Mapping[Owner, WorkloadState], pods: Mapping[str, PodState]
    ) -> Sequence[tuple[Owner, Change]]:
        """Take in a poll that began at `at`, and return the changes since the previous one. `pods` are by uid."""
        self._forget_deleted(at)
        pods_by_owner: dict[Owner, dict[str, PodState]] = {}
        for uid, pod in pods.items():
            if not (pod.is_terminating and pod.is_finished):  # such a pod has exited, and counts as gone
                pods_by_owner.setdefault(pod.owner, {})[uid] = pod

        found = []
        for owner in dict.fromkeys([*self._tracked, *workloads, *pods_by_owner]):
            tracked = self._tracked.setdefault(owner, _Tracked(owner))
            changes = tracked.update(workloads.get(owner), pods_by_owner.get(owner, {}))
            if tracked.workload and self._is_in_profile(tracked):
                self._own_releases |= tracked.workload.releases
            if self.polled_at == -inf:
                continue  # there is nothing to compare the first poll with
            for change in changes:
                found.append((owner, change))
                if change.kind in _EDITS:
                    tracked.first_edited_after = min(tracked.first_edited_after, self.polled_at)
                    edited = tracked.last_known
                    if edited and edited.releases & self._own_releases and not edited.is_scheduled_job:
                        self._own_release_edited_after = min(self._own_release_edited_after, self.polled_at)
                if change.kind not in _FLAPPING or tracked.was_edited or not tracked.broken_before:
                    tracked.last_active_at = at
        self.polled_at = at
        return found

    def remember_as_baseline(self) -> None:
        """Treat the latest poll as the state before the command."""
        for tracked in self._tracked.values():
            tracked.remember_as_baseline()

    def is_related(self, owner: Owner, edited_until: float) -> bool:
        """Return whether the command may have changed this owner. An edit after `edited_until` is not the command's."""
        tracked = self._tracked[owner]
        workload = tracked.last_known
        if workload and workload.is_scheduled_job:
            return False
        if self._is_in_profile(tracked):
            return True
        if workload and workload.releases and self._own_releases:
            if not workload.releases.isdisjoint(self._own_releases):
                return True
            if self._own_release_edited_after < edited_until:
                return False
        return tracked.first_edited_after < edited_until

    def unfinished(self, edited_until: float) -> Iterator[Unfinished]:
        """Yield the unfinished work of the related workloads and Jobs."""
        for owner, tracked in self._tracked.items():
            if not self.is_related(owner, edited_until):
                continue
            if unfinished := tracked.unfinished() or self._unreleased_template(tracked):
                yield unfinished

    def _unreleased_template(self, template: _Tracked) -> Unfinished | None:
        """Find an edit that an operator has yet to release, as Flagger does with a Deployment that has no replicas."""
        before = template.workload_before
        if not (template.was_edited and template.workload and before) or before.desired or template.owner.kind == "Job":
            return None
        copy = self._tracked.get(Owner(template.owner.kind, f"{template.owner.name}-primary"))
        if copy and copy.operator and any(_runs_images(pod, before) for pod in copy.old_pods):
            return Unfinished(template.owner, f"{copy.operator} has not released its new version yet")
        return None

    def aborted(self, edited_until: float) -> Iterator[tuple[Owner, str]]:
        """Yield each related Rollout that has given up its release, with the reason."""
        for owner, tracked in self._tracked.items():
            if tracked.abort_reason and self.is_related(owner, edited_until):
                yield owner, tracked.abort_reason

    def partly_replaced(self, edited_until: float) -> Iterator[Unfinished]:
        """Yield the related operators that have replaced some of their pods, and may yet replace the others."""
        counts: dict[Owner, tuple[int, int]] = {}
        for owner, tracked in self._tracked.items():
            if (operator := tracked.operator) and self.is_related(owner, edited_until):
                before, left = counts.get(operator, (0, 0))
                counts[operator] = (before + len(tracked.pods_before), left + len(tracked.old_pods))
        for operator, (before, left) in counts.items():
            if 0 < left < before:
                yield Unfinished(operator, f"{before - left} of {counted(before, 'pod')} replaced")

    def unrelated_rollouts(self, edited_until: float) -> Iterator[Owner]:
        """Yield the unrelated workloads that were edited meanwhile, and have not settled."""
        for owner, tracked in self._tracked.items():
            is_rolling_out = owner.kind != "Job" and tracked.was_edited and tracked.unfinished()
            if is_rolling_out and not self.is_related(owner, edited_until):
                yield owner

    def last_active_at(self, edited_until: float) -> float:
        """Return when a related workload or its pods last changed."""
        related = [tracked for owner, tracked in self._tracked.items() if self.is_related(owner, edited_until)]
        return max((tracked.last_active_at for tracked in related), default=-inf)

    def _is_in_profile(self, tracked: _Tracked) -> bool:
        controller = (tracked.last_known and tracked.last_known.controller) or tracked.owner
        return tracked.owner.name in self._names_in_profile or controller.name in self._names_in_profile

    def _forget_deleted(self, now: float) -> None:
        for owner, tracked in list(self._tracked.items()):
            if not tracked.workload and not tracked.pods and now - tracked.last_active_at > _FORGET_AFTER_S:
                del self._tracked[owner]


def _position(workload: WorkloadState) -> tuple[int, int, str]:
    return workload.desired, workload.updated, workload.progress.remaining


def _runs_images(pod: PodState, workload: WorkloadState) -> bool:
    """Return whether a pod has the workload's images. It may have injected sidecars too."""
    return workload.images.items() <= pod.images.items()
