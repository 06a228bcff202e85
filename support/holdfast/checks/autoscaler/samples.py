"""Samples the application's desired, ready and required replicas."""

from __future__ import annotations

import errno
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.autoscaler.autoscaler import NO_METRICS, growing, needed, read_pod_metrics
from holdfast.kube import Json
from holdfast.kube.lookups import condition_of
from holdfast.kube.workloads import objects_of
from holdfast.scenario.platform.installation import Installation

_ANSWER_S = 1.0  # seconds for one answer of a pod that has just come into service
_QUOTA = "exceeded quota"
_REFUSED = f"[Errno {errno.ECONNREFUSED}]"


@dataclass(frozen=True, slots=True)
class ScalingSample:
    """One sample. Times are seconds on the suite's clock."""

    at: float
    desired: int  # spec.replicas
    living: Sequence[str]  # pods that are not terminating
    ready: Sequence[str]  # of these, the ones that receive requests
    use: Mapping[str, float] = field(default_factory=dict)  # cores and bytes; empty without metrics
    need: int = 0  # replicas that usage and target require, within the bounds; 0 without metrics
    trouble: Sequence[str] = ()  # why there are no more pods
    silent: Sequence[str] = ()  # pods that receive requests and do not answer
    absent: Sequence[str] = ()  # of these, the ones that refuse connections, which load does not explain

    def __str__(self) -> str:
        return f"{len(self.ready)} ready of {self.desired} desired, usage and target require {self.need or 'nothing'}"


class Sampler:
    """Takes samples and keeps them."""

    def __init__(self, system: Installation, request: float) -> None:
        self._system, self._request = system, request
        self.answered: set[str] = set()  # pods that have answered a probe
        self.samples: list[ScalingSample] = []

    def look(self) -> ScalingSample:
        """One more sample. Raises ApiError when the cluster does not answer."""
        system = self._system
        name = growing(system.profile)
        workload = objects_of(system.cluster, system.namespace, system.profile.entry(name))[0]
        pods = [pod for pod in system.parts.pods(name) if not pod.leaving]
        figures = read_pod_metrics(system)
        silent = {pod.name: trouble for pod in pods if pod.ready and (trouble := self._trouble(pod.name, pod.ip))}
        sample = ScalingSample(
            at=SYSTEM_CLOCK.now(),
            desired=int(workload["spec"]["replicas"]),
            living=[pod.name for pod in pods],
            ready=[pod.name for pod in pods if pod.ready],
            use=figures.use,
            need=needed(figures.use, self._request, system.profile.autoscaler) if figures.use else 0,
            trouble=[*([f"{NO_METRICS} ({figures.error})"] if figures.error else []), *_replica_failures(workload)],
            silent=list(silent),
            absent=[name for name, trouble in silent.items() if _REFUSED in trouble],
        )
        self.samples.append(sample)
        return sample

    def _trouble(self, name: str, ip: str) -> str:
        """Probes a pod until its first response: only its behaviour during start-up matters here."""
        if name in self.answered:
            return ""
        trouble = self._system.exchanges[growing(self._system.profile)](ip, _ANSWER_S)
        if not trouble:
            self.answered.add(name)
        return trouble


def _replica_failures(workload: Json) -> list[str]:
    failure = condition_of(workload, "ReplicaFailure")
    text = str(failure.get("message", ""))
    why = f"quota forbids further pods: {text}" if _QUOTA in text else f"no further pods: {text}"
    return [why] if failure.get("status") == "True" else []


def is_calm(samples: Sequence[ScalingSample], seconds: float) -> bool:
    """Whether the same pods have been ready for `seconds`, and no sample required more."""
    last = samples[-1]
    restless = [
        one.at
        for one in samples
        if (set(one.living), set(one.ready)) != (set(last.living), set(last.living)) or one.need > one.desired
    ]
    return last.at - max(restless, default=samples[0].at) >= seconds


def longest_pause(samples: Sequence[ScalingSample]) -> float:
    """The longest gap between samples in seconds; infinite with fewer than two."""
    return max((later.at - earlier.at for earlier, later in pairwise(samples)), default=float("inf"))


def troubles(samples: Sequence[ScalingSample]) -> list[str]:
    """The distinct obstacles to scaling, and the ready pods that did not answer."""
    found = list(dict.fromkeys(text for sample in samples for text in sample.trouble))
    silent = list(dict.fromkeys(name for sample in samples for name in sample.silent))
    if silent:
        found.append(f"pods receive requests although they do not answer: {', '.join(silent)}")
    return found


def rises_after_a_fall(samples: Sequence[ScalingSample]) -> list[str]:
    """Each time the desired size rose again after it had fallen."""
    found, fallen = [], False
    for earlier, later in pairwise(samples):
        if later.desired > earlier.desired and fallen:
            found.append(f"the replicas rose again from {earlier.desired} to {later.desired} after a scale-down")
        fallen = fallen or later.desired < earlier.desired
    return found
