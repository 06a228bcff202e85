"""Checks full recovery: what a system must regain by itself after every fault."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.english import the
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.kube.workloads import failed_probes, last_timestamp
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, all_pods

_UNANSWERED = re.compile(r"deadline exceeded|timed? ?out|connection re(fused|set)|EOF", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class SystemHealth:
    """What is wrong with all components at one moment."""

    problems: Sequence[str]

    def __str__(self) -> str:
        return "; ".join(self.problems) or "everything whole"


def read_strength(system: Installation, deadline: Deadline, before: Mapping[str, int] | None = None) -> SystemHealth:
    """Every component anew; none may be larger than it was `before`."""
    problems = [text for one in system.components for text in one.problems(deadline)]
    return SystemHealth([*problems, *_grown(system, before or {})])


def sizes(system: Installation) -> dict[str, int]:
    """The desired replicas of each autoscaled workload. Other replica counts are settings like any other."""
    scaled = [name for name, entry in system.profile.entries.items() if entry.autoscaler]
    return {name: system.parts.state(name).desired for name in scaled}


def _grown(system: Installation, before: Mapping[str, int]) -> list[str]:
    return [
        f"{system.profile.entry(name).name} is set to {now} replicas, {before[name]} before the fault"
        for name, now in (sizes(system) if before else {}).items()
        if now > before[name]
    ]


def is_full() -> ComplaintMatcher[SystemHealth]:
    return without_complaints("every component whole, with all its replicas", lambda seen: seen.problems)


@dataclass(slots=True)
class Restarts:
    """How often each pod had restarted before the first fault, and which of them a fault may have restarted."""

    before: Mapping[str, tuple[str, str, int]]  # uid -> part, name and count
    explained: set[str] = field(default_factory=set)  # names of pods that a fault has hit
    since: str = ""  # when they were counted, as Kubernetes writes a time

    def unexpected(self, system: Installation) -> list[str]:
        """Pods that have restarted although no fault hit them, each with why."""
        found = []
        for pod in all_pods(system):
            _, name, count = self.before.get(pod.uid, ("", pod.name, 0))
            if pod.restarts > count and name not in self.explained:
                why = self._failed_liveness(system, pod) or pod.last_end
                times = "once" if pod.restarts == count + 1 else f"{pod.restarts - count} times"
                found.append(f"{name} has restarted {times}{f' ({why})' if why else ''}")
        return found

    def _failed_liveness(self, system: Installation, pod: Pod) -> str:
        """What the kubelet says of a liveness probe that has failed since the fault; empty when that is not why."""
        told = [
            str(one["message"])
            for one in failed_probes(system.cluster, system.namespace, pod.uid, "liveness")
            if last_timestamp(one) >= self.since
        ]
        hit = dict.fromkeys(part for part, name, _ in self.before.values() if name in self.explained)
        if not hit or not any("will be restarted" in one for one in told):  # the kubelet's words for a failed probe
            return ""
        answers = [one for one in told if "will be restarted" not in one]
        refusals = [one for one in answers if not _UNANSWERED.search(one)]
        answer = "".join((refusals or answers)[:1])
        return f"its liveness probe failed after {' and '.join(map(the, hit))} was hit: {answer}"


def count_restarts(system: Installation) -> Restarts:
    parts = {part: system.parts.pods(part) for part in system.profile.entries}
    counts = {pod.uid: (part, pod.name, pod.restarts) for part, pods in parts.items() for pod in pods}
    return Restarts(counts, since=system.cluster.now().strftime("%Y-%m-%dT%H:%M:%S"))


def none_unexpected() -> ComplaintMatcher[Sequence[str]]:
    return without_complaints("no restart that no fault explains", lambda found: found)
