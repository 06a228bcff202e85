"""Latency and errors of the steady traffic while the application scaled up and down."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from holdfast.base.errors import Unknown
from holdfast.checks.autoscaler.peak_record import LoadPeak
from holdfast.checks.autoscaler.samples import ScalingSample, scaling_problems
from holdfast.facts.attach import attach_measurements, attach_table
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, measure_unobserved_time

_PERCENTILE = 0.95


@dataclass(frozen=True, slots=True)
class FailedRequest:
    """A failed request, and the pods that may have caused its failure."""

    at: float  # seconds from the beginning of the load peak
    error: str
    suspects: str

    def __str__(self) -> str:
        return f"at {self.at:.1f} s {self.error} ({self.suspects})"


@dataclass(frozen=True, slots=True)
class Latency:
    """Results of the fixed-rate traffic, timed from each request's scheduled start."""

    requests: int
    failures: Sequence[FailedRequest]
    p95: float  # seconds
    problems: Sequence[str]
    not_listening: Sequence[str] = ()  # pods that were endpoints before they listened

    def __str__(self) -> str:
        return f"{len(self.failures)} of {self.requests} failed, 95 % within {self.p95:.2f} s"


def read_latency(world: World) -> Latency:
    """Stop the traffic, and return its latency and failures since the start of the load peak.

    Raise Unknown if there was no load peak, or if the observer fell behind its schedule.
    """
    load_peak = world.things.get(LoadPeak)
    if load_peak.injection is None:
        raise Unknown("there was no load peak")
    journal = load_peak.traffic.stop()
    since = journal.marks[load_peak.injection.before]
    attempts = [attempt for attempt in journal.attempts(load_peak.traffic.leading) if attempt.planned >= since]
    probe = load_peak.traffic.leading
    pauses = measure_unobserved_time(journal.attempts(probe), 1 / journal.planned_rates[probe])
    if journal.interrupted or pauses.invalidates_measurement:
        raise Unknown(f"the observer itself was late or interrupted ({pauses}; {journal.end_reason})")
    latency = summarize_latency(attempts, load_peak.samples, load_peak.began, load_peak.traffic.run.to_suite_time)
    rows = [(f"{failure.at:.1f} s", failure.error, failure.suspects) for failure in latency.failures]
    attach_table("Failed requests", ["when", "error", "pods"], rows)
    pace = f"{journal.rates[load_peak.traffic.leading]:g} requests a second, timed from their planned start"
    attach_measurements(
        [("requests failed", f"{len(rows)} of {latency.requests}", pace), ("95 %", f"{latency.p95:.2f} s", pace)]
    )
    return latency


def summarize_latency(
    attempts: Sequence[Attempt], samples: Sequence[ScalingSample], began: float, to_local_time: Callable[[float], float]
) -> Latency:
    """Compute the p95 latency of the attempts, and relate each failure to the state of the pods at that time.

    `to_local_time` converts from the observer's clock to holdfast's, on which the load peak started at `began`.
    """
    latencies = sorted(attempt.end - attempt.planned for attempt in attempts if attempt.ok)
    failures = []
    for attempt in attempts:
        if not attempt.ok:
            offset = to_local_time(attempt.planned) - began
            suspects = _describe_suspect_pods(attempt, samples, to_local_time(attempt.end))
            failures.append(FailedRequest(offset, attempt.error or attempt.outcome, suspects))
    p95 = latencies[min(len(latencies) - 1, int(len(latencies) * _PERCENTILE))] if latencies else float("inf")
    not_listening: set[str] = set()
    for sample in samples:
        not_listening.update(sample.not_listening)
    return Latency(len(attempts), failures, p95, scaling_problems(samples), sorted(not_listening))


def _describe_suspect_pods(attempt: Attempt, samples: Sequence[ScalingSample], at: float) -> str:
    """Name the pod that handled a failed request, or else the pods that hung, started or stopped at that time."""
    if attempt.instance:
        return attempt.instance
    before = next((sample for sample in reversed(samples) if sample.at <= at), None)
    after = next((sample for sample in samples if sample.at > at), None)
    nearest = [sample for sample in (before, after) if sample]
    unresponsive: set[str] = set()
    for sample in nearest:
        unresponsive.update(sample.unresponsive)
    if unresponsive:
        return f"not responding: {', '.join(sorted(unresponsive))}"
    changed = sorted(set(nearest[0].ready) ^ set(nearest[-1].ready)) if nearest else []
    return f"starting or stopping: {', '.join(changed)}" if changed else "no pod was starting, stopping or unresponsive"
