"""Latency and errors of the steady traffic while the application scaled up and down."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from holdfast.base.errors import Unknown
from holdfast.checks.autoscaler.peak_record import LoadPeak
from holdfast.checks.autoscaler.samples import ScalingSample, troubles
from holdfast.report.attach import attach_figures, attach_table
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, unwatched

_PERCENTILE = 0.95


@dataclass(frozen=True, slots=True)
class FailedRequest:
    """One request that was not answered well, and the pods that may have caused it."""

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
    troubles: Sequence[str]
    absent: Sequence[str] = ()  # pods that were endpoints before they listened

    def __str__(self) -> str:
        return f"{len(self.failures)} of {self.requests} failed, 95 % within {self.p95:.2f} s"


def read_latency(world: World) -> Latency:
    """Stops the traffic and evaluates it from the start of the load peak.

    Raises Unknown when there were too few or the observer did not keep its own pace.
    """
    story = world.things.get(LoadPeak)
    if story.injection is None:
        raise Unknown("there was no load peak")
    journal = story.traffic.stop()
    since = journal.marks[story.injection.before]
    attempts = [one for one in journal.attempts(story.traffic.leading) if one.planned >= since]
    watch = unwatched(journal.attempts(story.traffic.leading), 1 / journal.planned_rates[story.traffic.leading])
    if journal.interrupted or watch.too_much:
        raise Unknown(f"the observer itself was late or interrupted ({watch}; {journal.end_reason})")
    seen = latency_of(attempts, story.samples, story.began, story.traffic.run.to_suite_time)
    rows = [(f"{one.at:.1f} s", one.error, one.suspects) for one in seen.failures]
    attach_table("Failed requests", ["when", "error", "pods"], rows)
    pace = f"{journal.rates[story.traffic.leading]:g} requests a second, timed from their planned start"
    attach_figures([("requests failed", f"{len(rows)} of {seen.requests}", pace), ("95 %", f"{seen.p95:.2f} s", pace)])
    return seen


def latency_of(
    attempts: Sequence[Attempt], samples: Sequence[ScalingSample], began: float, to_suite: Callable[[float], float]
) -> Latency:
    """Evaluates the attempts, relating each failure to the samples around it. `began` is on the suite's clock."""
    lengths = sorted(one.end - one.planned for one in attempts if one.ok)
    failures = [
        FailedRequest(
            to_suite(one.planned) - began, one.error or one.outcome, _suspects(one, samples, to_suite(one.end))
        )
        for one in attempts
        if not one.ok
    ]
    p95 = lengths[min(len(lengths) - 1, int(len(lengths) * _PERCENTILE))] if lengths else float("inf")
    absent = sorted({name for one in samples for name in one.absent})
    return Latency(len(attempts), failures, p95, troubles(samples), absent)


def _suspects(attempt: Attempt, samples: Sequence[ScalingSample], at: float) -> str:
    """The pod that answered; else those that did not answer, or that came or went, at that moment."""
    if attempt.instance:
        return attempt.instance
    before = next((one for one in reversed(samples) if one.at <= at), None)
    after = next((one for one in samples if one.at > at), None)
    around = [one for one in (before, after) if one]
    silent = sorted({name for one in around for name in one.silent})
    if silent:
        return f"silent: {', '.join(silent)}"
    moved = sorted(set(around[0].ready) ^ set(around[-1].ready)) if around else []
    return f"coming or going: {', '.join(moved)}" if moved else "no pod came, went or was silent"
