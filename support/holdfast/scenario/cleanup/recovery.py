"""Checks what a system must achieve by itself after every fault: full health, and no restart of unrelated pods."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import the
from holdfast.base.explanation import Complaint
from holdfast.base.waiting import Deadline
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, all_pods
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

# Phrases in the kubelet's events about a failed liveness probe.
_RESTART_NOTICE = "will be restarted"
_NO_RESPONSE = re.compile(r"deadline exceeded|timed? ?out|connection re(fused|set)|EOF", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class SystemHealth:
    """The problems of all components at one moment."""

    problems: Sequence[Complaint]

    def __str__(self) -> str:
        return "; ".join(map(str, self.problems)) or "all components are healthy"


def read_system_health(
    system: Installation, deadline: Deadline, before: Mapping[str, int] | None = None
) -> SystemHealth:
    """Check every component's health and return the problems.

    `before` has the replica counts of autoscaled workloads before the fault. A higher count now is a problem too.
    """
    problems: list[Complaint] = []
    for component in system.components:
        problems.extend(component.problems(deadline))
    if before:
        for name, replicas in read_autoscaled_replicas(system).items():
            if replicas > before[name]:
                workload = system.profile.entry(name).name
                problems.append(f"{workload} is set to {replicas} replicas, but had {before[name]} before the fault")
    return SystemHealth(problems)


def read_autoscaled_replicas(system: Installation) -> dict[str, int]:
    """Read the desired replicas of each autoscaled workload. `drift.py` checks the other replica counts."""
    autoscaled = [name for name, entry in system.profile.entries.items() if entry.autoscaler]
    return {name: system.parts.state(name).desired for name in autoscaled}


def is_fully_recovered() -> ComplaintMatcher[SystemHealth]:
    """Match a system without problems."""
    return without_complaints("every component healthy, with all its replicas", lambda health: health.problems)


@dataclass(slots=True)
class Restarts:
    """How often each pod had restarted before the first fault, and which pods a fault may have restarted since."""

    before: Mapping[str, tuple[str, str, int]]  # pod UID -> workload, pod name and restart count
    hit_pods: set[str] = field(default_factory=set)  # names of the pods that a fault has hit
    since: str = ""  # when the restarts were counted, as a Kubernetes timestamp

    def unexpected(self, system: Installation) -> list[str]:
        """Describe each pod that has restarted although no fault hit it, with the reason if that is known."""
        descriptions = []
        for pod in all_pods(system):
            _, name, count_before = self.before.get(pod.uid, ("", pod.name_from(system.namespace), 0))
            restarts = pod.restarts - count_before
            if restarts <= 0 or name in self.hit_pods:
                continue
            times = "once" if restarts == 1 else f"{restarts} times"
            description = f"{name} has restarted {times}"
            reason = self._describe_liveness_failure(system, pod) or pod.last_end
            if reason:
                description += f" ({reason})"
            descriptions.append(description)
        return descriptions

    def _describe_liveness_failure(self, system: Installation, pod: Pod) -> str:
        """Describe the failed liveness probe that restarted the pod after the fault. Empty if there was none."""
        messages = system.parts.liveness_failures(pod, self.since)
        hit_workloads = dict.fromkeys(workload for workload, name, _ in self.before.values() if name in self.hit_pods)
        if not hit_workloads or not any(_RESTART_NOTICE in message for message in messages):
            return ""
        probe_results = [message for message in messages if _RESTART_NOTICE not in message]
        # An error response says more than a timeout or a refused connection, so it is preferred.
        error_responses = [message for message in probe_results if not _NO_RESPONSE.search(message)]
        candidates = error_responses or probe_results
        result = candidates[0] if candidates else ""
        targets = " and ".join(the(workload) for workload in hit_workloads)
        return f"its liveness probe failed after {targets} was hit: {result}"


def count_restarts(system: Installation) -> Restarts:
    """Read every pod's restart count, to compare with after the faults."""
    counts = {}
    for workload in system.profile.entries:
        for pod in system.parts.pods(workload):
            counts[pod.uid] = (workload, pod.name_from(system.namespace), pod.restarts)
    return Restarts(counts, since=system.platform.now().strftime("%Y-%m-%dT%H:%M:%S"))


def has_no_unexpected_restarts() -> ComplaintMatcher[Sequence[str]]:
    """Match an empty list of unexpected pod restarts."""
    return without_complaints("no restarts except in pods that a fault hit", lambda restarts: restarts)
