"""Detects silent failures from containers' restart counts and last termination states."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from holdfast.base.errors import Unknown
from holdfast.facts.caveats import attach_caveat
from holdfast.kube import Json
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import WorkloadState
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.faults import history

_OUT_OF_MEMORY = "OOMKilled"
# Reason and exit code that the runtime reports for a container that was lost together with its node.
_NODE_LOST = ("Unknown", 255)
# Ordinary steps on the way to a running container; every other reason to wait is a failure.
_STARTING = ("ContainerCreating", "PodInitializing")


@dataclass(frozen=True, slots=True)
class Termination:
    """How a container's last run ended."""

    reason: str
    code: int
    at: datetime | None

    @property
    def is_crash(self) -> bool:
        """Whether the container crashed or ran out of memory. The loss of its node does not count."""
        return (self.reason, self.code) != _NODE_LOST and (self.reason == _OUT_OF_MEMORY or self.code != 0)


@dataclass(frozen=True, slots=True)
class ContainerRestarts:
    """The restart count and last termination of one container."""

    part: str  # the workload's name
    pod: str
    uid: str
    container: str
    restarts: int
    waiting: str  # why it does not run, empty when it does
    last_termination: Termination | None

    @property
    def key(self) -> tuple[str, str]:
        """The pod's UID and the container's name, which survive a restart but not the pod's replacement."""
        return self.uid, self.container


@dataclass(frozen=True, slots=True)
class ContainerSnapshot:
    """All containers of all workloads at one moment, and how many pods each workload is set to."""

    containers: Sequence[ContainerRestarts]
    desired: Mapping[str, int]
    deployed_at: Mapping[str, datetime]
    faults: Sequence[history.FaultSpan]

    def __str__(self) -> str:
        return f"{len(self.containers)} containers, {sum(container.restarts for container in self.containers)} restarts"

    def by_key(self) -> dict[tuple[str, str], ContainerRestarts]:
        """Return the containers by (pod UID, container name)."""
        return {container.key: container for container in self.containers}


def read_container_snapshot(system: Installation) -> ContainerSnapshot:
    """Read the status of every container of every workload. Raise Unknown if a workload has no pod."""
    states = system.parts.states()
    containers: list[ContainerRestarts] = []
    for state in states:
        containers.extend(_read_workload_containers(system, state))
    missing = {state.name for state in states} - {container.part for container in containers}
    if missing or not containers:
        raise Unknown(f"{', '.join(sorted(missing)) or 'the system'} has no pod to watch")
    desired = {state.name: state.desired for state in states}
    deployed_at = {state.name: state.changed for state in states if state.changed}
    return ContainerSnapshot(containers, desired, deployed_at, history.recent_fault_spans(system.cluster))


def _read_workload_containers(system: Installation, state: WorkloadState) -> Iterator[ContainerRestarts]:
    for body in system.parts.pod_objects(state.entry_name):
        status = body.get("status", {})
        if "deletionTimestamp" in body["metadata"]:
            continue
        for entry in [*status.get("initContainerStatuses", []), *status.get("containerStatuses", [])]:
            yield read_container(state.name, body["metadata"], entry)


def read_container(workload: str, metadata: Json, entry: Json) -> ContainerRestarts:
    """Parse one entry of a pod's `containerStatuses`. `metadata` is the pod's."""
    waiting = str(entry.get("state", {}).get("waiting", {}).get("reason", ""))
    last = _parse_termination(entry.get("lastState", {})) or _parse_termination(entry.get("state", {}))
    number = int(entry.get("restartCount", 0))
    return ContainerRestarts(workload, metadata["name"], metadata["uid"], entry["name"], number, waiting, last)


def _parse_termination(state: Json) -> Termination | None:
    ended = state.get("terminated")
    if not ended:
        return None
    at = ended.get("finishedAt")
    return Termination(
        str(ended.get("reason", "")), int(ended.get("exitCode", 0)), datetime.fromisoformat(at) if at else None
    )


def note_restarts_of_unknown_cause(snapshot: ContainerSnapshot) -> None:
    """Add a note to the report for each restart whose cause the kubelet has garbage-collected.

    Such a restart does not fail the check, because it may have followed a node's reboot or an injected fault.
    """
    for container in snapshot.containers:
        if container.restarts and container.last_termination is None:
            attach_caveat(
                f"The container {container.container} of {container.pod} has restarted, but Kubernetes no longer "
                "records why. It may have crashed: check the pod's events and your log archive."
            )


def have_not_failed() -> ComplaintMatcher[ContainerSnapshot]:
    """Match if no container has crashed since its rollout, other than during a fault, and none is stuck waiting."""

    def complaints(snapshot: ContainerSnapshot) -> list[str]:
        problems = _stuck_containers(snapshot)
        for container in snapshot.containers:
            problems.extend(_unexplained_crashes(container, snapshot))
        return problems

    return without_complaints("no container that has crashed since the rollout or is stuck waiting", complaints)


def _unexplained_crashes(container: ContainerRestarts, snapshot: ContainerSnapshot) -> Iterator[str]:
    """Yield a message if the container crashed after its last rollout, and not during an injected fault."""
    if container.last_termination is None or not container.last_termination.is_crash:
        return
    at, deployed_at = container.last_termination.at, snapshot.deployed_at.get(container.part)
    if at and ((deployed_at and at <= deployed_at) or any(span.covers(at) for span in snapshot.faults)):
        return
    termination = f"{container.last_termination.reason} ({container.last_termination.code})"
    yield f"{container.container} of {container.pod} ended with {termination} at {at or 'an unknown time'}"


def _stuck_containers(snapshot: ContainerSnapshot) -> list[str]:
    """Return a message for each container that waits for an abnormal reason, such as CrashLoopBackOff."""
    waiting = [
        container for container in snapshot.containers if container.waiting and container.waiting not in _STARTING
    ]
    return [f"{container.container} of {container.pod} is stuck waiting: {container.waiting}" for container in waiting]


def kept_running_since(before: ContainerSnapshot) -> ComplaintMatcher[ContainerSnapshot]:
    """Match if no container was restarted or replaced since the snapshot `before`, and none is stuck waiting."""

    def complaints(now: ContainerSnapshot) -> list[str]:
        known = before.by_key()
        problems = [
            f"{container.container} of {container.pod} "
            f"was restarted during the observation{_termination_note(container)}"
            for container in now.containers
            if container.restarts > (known[container.key].restarts if container.key in known else 0)
        ]
        return [*problems, *_stuck_containers(now), *_replaced_pods(before, now)]

    return without_complaints("every container running on, without one restart", complaints)


def _termination_note(container: ContainerRestarts) -> str:
    """Return the reason and exit code of the container's last termination as a suffix for a message, or ""."""
    termination = container.last_termination
    return f" (ended with {termination.reason}, {termination.code})" if termination else ""


def _replaced_pods(before: ContainerSnapshot, now: ContainerSnapshot) -> Iterator[str]:
    """Yield a message for each workload that lost more pods between the snapshots than a scale-down explains."""
    present = now.by_key().keys()
    for workload, desired in before.desired.items():
        containers = [container for container in before.containers if container.part == workload]
        gone = sorted({container.pod for container in containers if container.key not in present})
        # A scale-down by the HPA is no failure.
        if len(gone) > max(0, desired - now.desired.get(workload, 0)):
            yield f"{', '.join(gone)} is gone and was replaced"
