"""Calibrates a load peak: the request rate at which the HPA adds one replica on this hardware.

Not maxReplicas: on two cores that load would starve the running pods while a new one starts. Whether maxReplicas would
be admitted is checked against the ResourceQuota instead.

A fixed rate triggers nothing on a fast host and saturates a slow one, and on shared CPUs the cost of a request varies
by half within minutes. So the load starts low and rises in steps, each sized from the metrics of the one before.
"""

from __future__ import annotations

from collections.abc import Sequence
from statistics import median

from holdfast.checks.autoscaler.autoscaler import CPU
from holdfast.checks.autoscaler.samples import ScalingSample
from holdfast.profiles.workload import Autoscaler
from holdfast.scenario.traffic import Traffic

_FIRST = 6  # divisor of the profile's peak rate: with the steady traffic, about half of what minReplicas can take
# Load in replicas above minReplicas. With a minimum of 3, the HPA adds a fourth from 3.3 and a fifth from 4.4. If it
# adds none, usage must stay above 3.3 until the end to prove that it should have.
_ENOUGH, _AIM = 0.5, 0.6
# A step of more than 20 % stops at 3.2, just below the threshold; a smaller step is the last. If the host slows by a
# third meanwhile, 3.2 becomes 4.3: still one more replica and not two, which would start on saturated CPUs.
_BELOW, _SMALL = 0.2, 1.2
_LARGEST = 2.0  # largest factor of one step: low rates predict high ones poorly
_JUST_NOW_S = 6.0  # seconds that count as the latest sample


def first_rate(agreed: Autoscaler) -> int:
    """The initial requests per second of a load peak, on top of the steady traffic."""
    return max(1, agreed.peak_per_s // _FIRST)


def missing(samples: Sequence[ScalingSample], traffic: Traffic, rate: float, request: float, agreed: Autoscaler) -> int:
    """Requests per second to add to `rate` so that the HPA adds one replica.

    0 if it has done so, usage is high enough already, or there are no metrics. Idle usage is counted as the cost of
    requests. `request` is one pod's CPU request in cores.
    """
    use, customers = _seen(samples, traffic)
    if asked_for(samples, agreed) or not use or use >= _cores(agreed.min + _ENOUGH, request, agreed):
        return 0
    wanted = _cores(agreed.min + _AIM, request, agreed) / use
    if wanted > _SMALL:
        wanted = min(_cores(agreed.min + _BELOW, request, agreed) / use, _LARGEST)
    return max(1, round((customers + rate) * (wanted - 1)))


def asked_for(samples: Sequence[ScalingSample], agreed: Autoscaler) -> bool:
    """Whether the HPA has scaled above minReplicas."""
    return samples[-1].desired > agreed.min


def _cores(instances: float, request: float, agreed: Autoscaler) -> float:
    """The target CPU usage of so many replicas."""
    return instances * request * agreed.cpu_percent / 100  # percent


def is_failing(traffic: Traffic, until: float) -> bool:
    """Whether most of the latest steady requests have failed or are still waiting.

    Failures cost little CPU, so `missing` would ask for more and more load.
    """
    made = traffic.run.attempts(traffic.leading)
    latest = [one.ok for one in made if until - _JUST_NOW_S <= traffic.run.to_suite_time(one.start) <= until]
    return 2 * sum(latest) < len(latest)


def _seen(samples: Sequence[ScalingSample], traffic: Traffic) -> tuple[float, float]:
    """Current cores of all pods (0 without metrics), and requests per second of the steady traffic."""
    until = samples[-1].at
    since = until - _JUST_NOW_S
    uses = [one.use[CPU] for one in samples if one.at >= since and CPU in one.use]
    starts = [traffic.run.to_suite_time(one.start) for one in traffic.run.attempts(traffic.leading)]
    return median(uses) if uses else 0.0, sum(since <= start <= until for start in starts) / _JUST_NOW_S
