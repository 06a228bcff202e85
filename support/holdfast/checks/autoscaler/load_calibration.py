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

_INITIAL_RATE_DIVISOR = 6  # with the steady traffic, this gives about half of what minReplicas can handle
# Load in replicas above minReplicas. With a minimum of 3, the HPA adds a fourth from 3.3 and a fifth from 4.4. If it
# adds none, usage must stay above 3.3 until the end to prove that it should have.
_SUFFICIENT_EXTRA_LOAD, _TARGET_EXTRA_LOAD = 0.5, 0.6
# A step of more than 20 % stops at 3.2, just below the threshold; a smaller step is the last. If the host slows by a
# third meanwhile, 3.2 becomes 4.3: still one more replica and not two, which would start on saturated CPUs.
_INTERMEDIATE_EXTRA_LOAD, _MAX_FINAL_STEP_FACTOR = 0.2, 1.2
_MAX_STEP_FACTOR = 2.0  # largest factor of one step: low rates predict high ones poorly
_RECENT_S = 6.0  # seconds that count as the latest sample


def first_rate(autoscaler: Autoscaler) -> int:
    """Return the initial requests per second of a load peak, on top of the steady traffic."""
    return max(1, autoscaler.peak_per_s // _INITIAL_RATE_DIVISOR)


def additional_rate(
    samples: Sequence[ScalingSample], traffic: Traffic, rate: float, request: float, autoscaler: Autoscaler
) -> int:
    """Return the requests per second to add to `rate` so that the HPA adds one replica.

    Return 0 if it already has, if usage is high enough, or if there are no metrics. Idle usage is counted as the cost
    of requests. `request` is one pod's CPU request in cores.
    """
    cores, steady_rate = _current_cpu_and_rate(samples, traffic)
    if (
        has_scaled_up(samples, autoscaler)
        or not cores
        or cores >= _target_cores(autoscaler.min + _SUFFICIENT_EXTRA_LOAD, request, autoscaler)
    ):
        return 0
    factor = _target_cores(autoscaler.min + _TARGET_EXTRA_LOAD, request, autoscaler) / cores
    if factor > _MAX_FINAL_STEP_FACTOR:
        factor = min(
            _target_cores(autoscaler.min + _INTERMEDIATE_EXTRA_LOAD, request, autoscaler) / cores, _MAX_STEP_FACTOR
        )
    return max(1, round((steady_rate + rate) * (factor - 1)))


def has_scaled_up(samples: Sequence[ScalingSample], autoscaler: Autoscaler) -> bool:
    """Return whether the HPA has scaled above minReplicas."""
    return samples[-1].desired > autoscaler.min


def _target_cores(replicas: float, request: float, autoscaler: Autoscaler) -> float:
    """Return the total cores that this many replicas use at the HPA's target utilization."""
    return replicas * request * autoscaler.cpu_percent / 100  # percent


def is_failing(traffic: Traffic, until: float) -> bool:
    """Return whether most of the scenario's recent requests have failed or are still in flight.

    The load generator's requests do not count. Failures cost little CPU, so `additional_rate` would ask for more and
    more load.
    """
    attempts = traffic.run.attempts(traffic.leading)
    latest = [
        attempt.ok for attempt in attempts if until - _RECENT_S <= traffic.run.to_suite_time(attempt.start) <= until
    ]
    return 2 * sum(latest) < len(latest)


def _current_cpu_and_rate(samples: Sequence[ScalingSample], traffic: Traffic) -> tuple[float, float]:
    """Return the cores that all pods use now (0 without metrics), and the steady traffic's requests per second."""
    until = samples[-1].at
    since = until - _RECENT_S
    uses = [sample.use[CPU] for sample in samples if sample.at >= since and CPU in sample.use]
    starts = [traffic.run.to_suite_time(attempt.start) for attempt in traffic.run.attempts(traffic.leading)]
    return median(uses) if uses else 0.0, sum(since <= start <= until for start in starts) / _RECENT_S
