"""Polls the profile's namespaces and the nodes in the background, and answers whether a change has settled.

It polls because holdfast's roles have no `watch` permission. The longer a list is, the less often it is read.
"""

from __future__ import annotations

import threading
from collections import defaultdict, deque
from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from math import inf

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.ownership import MANAGED
from holdfast.base.waiting import SYSTEM_CLOCK, Clock
from holdfast.kube.client import Cluster
from holdfast.kube.errors import Forbidden, NotFound
from holdfast.kube.kinds import Json
from holdfast.profiles import Profile
from holdfast.watch.changes.argo_rollouts import ROLLOUT, rollout_state
from holdfast.watch.changes.differences import ChangeKind, node_changes
from holdfast.watch.changes.log import NODES, UNRELATED, BlindSpot, ChangeLog, LoggedChange
from holdfast.watch.changes.namespace import NamespaceTracker
from holdfast.watch.changes.recording import QUIET_S as QUIET_S
from holdfast.watch.changes.recording import Recorder, Settlement
from holdfast.watch.changes.stand_in_jobs import failed_jobs_in, one_off_pods_as_jobs
from holdfast.watch.changes.states import (
    NodeState,
    Owner,
    node_state,
    pod_state,
    workload_state,
)

_OPERATOR_QUIET_S = 60.0  # an operator pauses between two pods
_NAMESPACE_INTERVAL_S = 1.0
_NODE_INTERVAL_S = 2.0
_RETRY_INTERVAL_S = 3.0
_OBJECTS_PER_SECOND = 50  # of each namespace, and of the nodes
_MAX_FAILED_JOBS = 10


@dataclass(slots=True)
class _Source:
    """A namespace, or the nodes, with its schedule."""

    name: str
    poll: Callable[[float], int]  # takes the time, and returns how many objects it has read
    min_interval_s: float
    last_poll_ended_at: float
    due_at: float = -inf
    object_count: int = 0
    error: str = ""


def recorder_of_cluster(cluster: Cluster, profile: Profile) -> ChangeRecorder:
    """Return a recorder of the profile's namespaces and of the nodes."""
    owners: dict[str, list[Owner]] = {profile.cluster.namespace: []}
    for name, entry in profile.entries.items():
        in_namespace = owners.setdefault(profile.namespace_of(name), [])
        in_namespace += [Owner(entry.kind, object_name) for object_name in entry.names]
    return ChangeRecorder(cluster, owners)


class ChangeRecorder(Recorder):
    """Records the changes in some namespaces and in the nodes. `owners` are the profile's workloads, by namespace."""

    def __init__(self, cluster: Cluster, owners: Mapping[str, Collection[Owner]], clock: Clock = SYSTEM_CLOCK) -> None:
        now = clock.now()
        super().__init__(ChangeLog(now), clock)
        self._cluster = cluster
        self._owners = owners
        self._trackers = {namespace: NamespaceTracker(owners[namespace]) for namespace in owners}
        self._namespace_sources = [
            _Source(f"the namespace {namespace}", partial(self._poll_namespace, namespace), _NAMESPACE_INTERVAL_S, now)
            for namespace in owners
        ]
        self._sources = [*self._namespace_sources, _Source("the nodes", self._poll_nodes, _NODE_INTERVAL_S, now)]
        self._nodes: dict[str, NodeState] | None = None  # by uid
        self._unlistable: set[tuple[str, str]] = set()  # kinds, each with a namespace
        self._failed_jobs: deque[str] = deque(maxlen=_MAX_FAILED_JOBS)
        self._failed_before: dict[str, set[str]] = {}  # the uids of Jobs, by namespace
        self._edited_until = inf
        self._lock = threading.Lock()  # never held during an API call
        self._stopped = threading.Event()

    def read_baseline(self) -> None:
        """Read the state before the command. If that fails, nothing counts as having been broken before.

        Raise Refusal if a Rollout of the profile cannot be read, because an aborted release would then pass.
        """
        self.poll_due_sources()
        for namespace, owners in self._owners.items():
            if ("rollouts", namespace) in self._unlistable and any(owner.kind == ROLLOUT for owner in owners):
                raise Refusal(
                    f"This account may not list rollouts.argoproj.io in {namespace}, so it cannot follow a release.",
                    "Ask an administrator to apply the roles that `holdfast rights` prints.",
                    ExitCode.MISSING_RIGHT,
                )
        for tracker in self._trackers.values():
            tracker.remember_as_baseline()

    def start(self) -> None:
        """Poll in the background. Each source has a thread, so that a long list of nodes does not delay the pods."""
        for source in self._sources:
            threading.Thread(target=self._keep_polling, args=(source,), name="changes", daemon=True).start()

    def poll_due_sources(self) -> None:
        """Poll, in this thread, each source whose turn has come."""
        for source in self._sources:
            if source.due_at <= self._clock.now():
                self._poll(source)

    def settlement(self, since: float, quiet_s: float = QUIET_S) -> Settlement:
        """Return, without an API call, whether the work of a command that ended at `since` has settled.

        It has if nothing is under way, and polls have shown no related change for `quiet_s` since then.
        """
        with self._lock:
            self._edited_until = since + quiet_s
            failures = list(self._failed_jobs)
            if unread := [source for source in self._namespace_sources if source.error]:
                errors = tuple(f"holdfast cannot read {source.name}: {source.error}" for source in unread)
                return Settlement(is_settled=False, pending=errors, is_blind=True, failures=tuple(failures))

            pending = []
            partly_replaced = []
            is_moving = False
            active_at = since
            for namespace, tracker in self._trackers.items():
                active_at = max(active_at, tracker.last_active_at(self._edited_until))
                for unfinished in tracker.unfinished(self._edited_until):
                    pending.append(f"{self._name_of(unfinished.owner, namespace)}: {unfinished.reason}")
                    is_moving = is_moving or not unfinished.is_stuck
                for owner, reason in tracker.aborted(self._edited_until):
                    failures.append(f"{self._name_of(owner, namespace)} was aborted ({reason})")
                if NODES not in self.log.groups:  # a drain or a lost node explains why only some pods were replaced
                    for replaced in tracker.partly_replaced(self._edited_until):
                        partly_replaced.append(f"{self._name_of(replaced.owner, namespace)}: {replaced.reason}")
            if partly_replaced:
                quiet_s = max(quiet_s, _OPERATOR_QUIET_S)
            is_quiet = all(tracker.polled_at - active_at >= quiet_s for tracker in self._trackers.values())

        # A new rollout shows the previous one's exceeded deadline for a moment, so being stuck takes quiet too.
        is_stuck = bool(pending) and is_quiet and not is_moving
        if not pending and not is_quiet:
            pending.append(f"the workloads have not yet been unchanged for {quiet_s:g} s")
        return Settlement(
            not pending,
            tuple(pending),
            is_stuck,
            failures=tuple(failures),
            partly_replaced=tuple(partly_replaced),
            quiet_s=quiet_s,
        )

    def stop(self) -> None:
        """Stop recording. This does not wait for a poll that is under way, whose result is discarded."""
        with self._lock:
            if self._stopped.is_set():
                return
            self._stopped.set()
            for source in self._sources:
                is_hanging = self._clock.now() - source.due_at > _RETRY_INTERVAL_S
                if source.error or is_hanging:
                    self._record_blind_spot(source, source.error or "the API server had not responded yet")
            for namespace, tracker in self._trackers.items():
                for owner in tracker.unrelated_rollouts(self._edited_until):
                    self.log.not_awaited.append(self._name_of(owner, namespace))

    def _keep_polling(self, source: _Source) -> None:
        while not self._stopped.wait(max(0.0, source.due_at - self._clock.now())):
            self._poll(source)

    def _poll(self, source: _Source) -> None:
        """Poll a source once, and schedule its next turn."""
        began = self._clock.now()
        error = ""
        try:
            source.object_count = source.poll(began)
        except Exception as exception:  # not only ApiError: a gateway may answer with a page that is no JSON
            error = str(exception) or type(exception).__name__
        with self._lock:
            if (error or source.error) and not self._stopped.is_set():
                self._record_blind_spot(source, error or source.error)
            now = self._clock.now()
            min_interval_s = _RETRY_INTERVAL_S if error else source.min_interval_s
            source.due_at = now + max(min_interval_s, source.object_count / _OBJECTS_PER_SECOND, now - began)
            source.error = error
            source.last_poll_ended_at = now

    def _record_blind_spot(self, source: _Source, error: str) -> None:
        spot = self.log.blind_spots.setdefault(source.name, BlindSpot())
        spot.seconds += self._clock.now() - source.last_poll_ended_at
        spot.error = error

    def _poll_namespace(self, namespace: str, began: float) -> int:
        # Pods come first, so that the lists after them include the owner of every new pod.
        pod_bodies = self._list("pods", namespace)
        seen_at = self._clock.now()
        warnings = self._warnings(namespace)
        warnings_by_uid = defaultdict(list)
        for event in warnings:
            warnings_by_uid[event["involvedObject"].get("uid")].append(event)
        pods = {}
        for pod in pod_bodies:
            uid = pod["metadata"]["uid"]
            pods[uid] = pod_state(pod, self._cluster.now(), warnings_by_uid[uid])
        workloads = {
            Owner("Job", job["metadata"]["name"]): workload_state("Job", job)
            for job in [*self._newly_failed_jobs(namespace, warnings), *one_off_pods_as_jobs(pod_bodies)]
        }
        bodies: dict[Owner, Json] = {}
        for kind in ("Job", "Deployment", "StatefulSet", "DaemonSet"):
            listed = self._daemon_sets(namespace) if kind == "DaemonSet" else self._list(f"{kind.lower()}s", namespace)
            bodies |= {Owner(kind, body["metadata"]["name"]): body for body in listed}
        workloads |= {owner: workload_state(owner.kind, body) for owner, body in bodies.items()}
        for rollout in self._list_if_allowed("rollouts", namespace) or []:
            workloads[Owner(ROLLOUT, rollout["metadata"]["name"])] = rollout_state(rollout, bodies)

        tracker = self._trackers[namespace]
        with self._lock:
            if self._stopped.is_set():
                return 0
            for owner, change in tracker.update(began, workloads, pods):
                is_related = tracker.is_related(owner, self._edited_until)
                group = self._name_of(owner, namespace) if is_related else UNRELATED
                self.log.add(group, LoggedChange(seen_at, namespace, change, owner.name))
                if is_related and change.kind is ChangeKind.JOB_FAILED:
                    self._failed_jobs.append(str(change))
        return len(pods) + len(workloads)

    def _warnings(self, namespace: str) -> list[Json]:
        """Return a namespace's warning events, or none if the account may not read them."""
        try:
            return self._cluster.list("events", namespace, fields="type=Warning")
        except Forbidden:
            return []

    def _newly_failed_jobs(self, namespace: str, events: list[Json]) -> list[Json]:
        """Return the Jobs whose events show a failure since the first poll, even if they were deleted at once."""
        jobs = {job["metadata"]["uid"]: job for job in failed_jobs_in(events)}
        failed_before = self._failed_before.setdefault(namespace, set(jobs))
        return [job for uid, job in jobs.items() if uid not in failed_before]

    def _poll_nodes(self, began: float) -> int:
        nodes = {node["metadata"]["uid"]: node_state(node) for node in self._list("nodes", None)}
        with self._lock:
            if self._nodes is not None and not self._stopped.is_set():
                for uid in {**self._nodes, **nodes}:
                    for change in node_changes(self._nodes.get(uid), nodes.get(uid)):
                        self.log.add(NODES, LoggedChange(began, "", change))
            self._nodes = nodes
        return len(nodes)

    def _daemon_sets(self, namespace: str) -> list[Json]:
        """Return a namespace's DaemonSets. With holdfast's own roles, only those in the profile can be read."""
        if (listed := self._list_if_allowed("daemonsets", namespace)) is not None:
            return listed
        bodies = []
        for owner in self._owners[namespace]:
            if owner.kind == "DaemonSet":
                with suppress(NotFound):
                    bodies.append(self._cluster.get("daemonsets", owner.name, namespace))
        return bodies

    def _list_if_allowed(self, kind: str, namespace: str) -> list[Json] | None:
        """Return the objects of a kind, or None if the account has been denied the list from the first poll on."""
        if (kind, namespace) in self._unlistable:
            return None
        try:
            return self._list(kind, namespace)
        except NotFound:  # the cluster has no such custom resource
            return []
        except Forbidden:
            if self._trackers[namespace].polled_at > -inf:  # an API server that is starting denies everything
                raise
            self._unlistable.add((kind, namespace))
            return None

    def _list(self, kind: str, namespace: str | None) -> list[Json]:
        """Return the objects of a kind, except for holdfast's own."""
        # No resourceVersion: "0" can go back in time, and the cache of a quiet kind may never reach any other.
        bodies = self._cluster.list(kind, namespace)
        return [body for body in bodies if not MANAGED.items() <= body["metadata"].get("labels", {}).items()]

    def _name_of(self, owner: Owner, namespace: str) -> str:
        return f"{owner} in {namespace}" if len(self._trackers) > 1 else str(owner)
