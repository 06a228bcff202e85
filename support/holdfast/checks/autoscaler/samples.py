"""Samples the application's desired, ready and required replicas."""

from __future__ import annotations

import errno
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain, pairwise

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.autoscaler.autoscaler import NO_METRICS, autoscaled_workload, read_pod_metrics, required_replicas
from holdfast.kube import Json
from holdfast.kube.lookups import condition_of
from holdfast.kube.workloads import objects_of
from holdfast.scenario.platform.installation import Installation

_RESPONSE_TIMEOUT_S = 1.0
_QUOTA = "exceeded quota"
_REFUSED = f"[Errno {errno.ECONNREFUSED}]"


@dataclass(frozen=True, slots=True)
class ScalingSample:
    """The application's replicas and resource usage at one time, on holdfast's clock."""

    at: float
    desired: int  # spec.replicas
    living: Sequence[str]  # pods that are not terminating
    ready: Sequence[str]  # of these, the ones that receive requests
    use: Mapping[str, float] = field(default_factory=dict)  # cores and bytes; empty without metrics
    required: int = 0  # replicas that usage and target require, within the bounds; 0 without metrics
    obstacles: Sequence[str] = ()  # why there are no more pods
    unresponsive: Sequence[str] = ()  # pods that receive requests and do not answer
    not_listening: Sequence[str] = ()  # of these, the ones that refuse connections, which load does not explain

    def __str__(self) -> str:
        return (
            f"{len(self.ready)} ready of {self.desired} desired, usage and target require {self.required or 'nothing'}"
        )


class Sampler:
    """Samples the autoscaled workload's replicas and usage, and keeps the samples."""

    def __init__(self, system: Installation, request: float) -> None:
        self._system, self._request = system, request
        self.answered: set[str] = set()  # pods that have answered a probe
        self.samples: list[ScalingSample] = []

    def take_sample(self) -> ScalingSample:
        """Take, store and return one sample. Raise ApiError if the API server does not respond."""
        system = self._system
        name = autoscaled_workload(system.profile)
        workload = objects_of(system.cluster, system.profile.namespace_of(name), system.profile.entry(name))[0]
        pods = [pod for pod in system.parts.pods(name) if not pod.leaving]
        metrics = read_pod_metrics(system)
        probe_errors = {
            pod.name: error for pod in pods if pod.ready and (error := self._probe_new_pod(pod.name, pod.ip))
        }
        obstacles = [f"{NO_METRICS} ({metrics.error})"] if metrics.error else []
        obstacles.extend(_replica_failures(workload))
        sample = ScalingSample(
            at=SYSTEM_CLOCK.now(),
            desired=int(workload["spec"]["replicas"]),
            living=[pod.name for pod in pods],
            ready=[pod.name for pod in pods if pod.ready],
            use=metrics.use,
            required=required_replicas(metrics.use, self._request, system.profile.autoscaler) if metrics.use else 0,
            obstacles=obstacles,
            unresponsive=list(probe_errors),
            not_listening=[name for name, error in probe_errors.items() if _REFUSED in error],
        )
        self.samples.append(sample)
        return sample

    def _probe_new_pod(self, name: str, ip: str) -> str:
        """Probe a pod, and return the error or "". A pod that has responded once is skipped: only start-up matters."""
        if name in self.answered:
            return ""
        error = self._system.health_checks[autoscaled_workload(self._system.profile)](ip, _RESPONSE_TIMEOUT_S)
        if not error:
            self.answered.add(name)
        return error


def _replica_failures(workload: Json) -> list[str]:
    """Return why the workload cannot create pods, from its ReplicaFailure condition, or an empty list."""
    failure = condition_of(workload, "ReplicaFailure")
    text = str(failure.get("message", ""))
    problem = f"quota forbids further pods: {text}" if _QUOTA in text else f"no further pods: {text}"
    return [problem] if failure.get("status") == "True" else []


def is_stable_for(samples: Sequence[ScalingSample], seconds: float) -> bool:
    """Return whether the same pods have been ready for `seconds`, and the usage never required more of them."""
    last = samples[-1]
    unstable_times = [
        sample.at
        for sample in samples
        if (set(sample.living), set(sample.ready)) != (set(last.living), set(last.living))
        or sample.required > sample.desired
    ]
    return last.at - max(unstable_times, default=samples[0].at) >= seconds


def longest_pause(samples: Sequence[ScalingSample]) -> float:
    """Return the longest gap between samples in seconds, or infinity if there are fewer than two."""
    return max((later.at - earlier.at for earlier, later in pairwise(samples)), default=float("inf"))


def scaling_problems(samples: Sequence[ScalingSample]) -> list[str]:
    """Return messages about everything that blocked scaling, and about ready pods that did not respond."""
    problems = list(dict.fromkeys(chain.from_iterable(sample.obstacles for sample in samples)))
    unresponsive = dict.fromkeys(chain.from_iterable(sample.unresponsive for sample in samples))
    if unresponsive:
        problems.append(f"pods receive requests although they do not answer: {', '.join(unresponsive)}")
    return problems


def describe_flapping(samples: Sequence[ScalingSample]) -> list[str]:
    """Return a message for each time that the desired replica count rose again after a scale-down."""
    messages, scaled_down = [], False
    for earlier, later in pairwise(samples):
        if later.desired > earlier.desired and scaled_down:
            messages.append(f"the replicas rose again from {earlier.desired} to {later.desired} after a scale-down")
        scaled_down = scaled_down or later.desired < earlier.desired
    return messages
