"""The downtime on one way in, with its verdict; and which of several ways decides."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from math import inf

from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Moment, longest_gap
from holdfast.verdicts.verdict import Measurement, Verdict

# A broken promise is certain whatever the other ways say; short of that, no doubt hides behind a good way.
_WORST_FIRST = ("broken", "invalid", "unknown", "inconclusive", "kept")


@dataclass(frozen=True, slots=True)
class MeasuredWay:
    """What one probe has seen of a fault."""

    title: str
    seen: Measurement
    verdict: Verdict
    attempts: Sequence[Attempt]  # those that were measured
    fault: float  # on their clock
    since: Moment | None = None  # a later moment from which the time counts
    measure: Callable[[Sequence[Attempt]], Measurement] | None = None  # measures other attempts alike; for writers
    lost: int = 0  # writes that count as failed although they were confirmed

    @property
    def valid(self) -> bool:
        """Whether its bounds may be shown."""
        return self.verdict.kind not in ("invalid", "unknown")

    @property
    def streak(self) -> tuple[int, float]:
        """The successes after the last failure, and over how many seconds."""
        good = sorted(one.start for one in self.attempts if one.ok)
        count = min(len(good), self.seen.evidence.confirmed_after)
        return count, good[-1] - good[-count] if count else 0.0

    @property
    def relapses(self) -> str:
        """What has failed after the return, for the reader of a green result; empty when nothing has."""
        again = self.seen.evidence.relapses
        if not again.count:
            return ""
        failed = f"{again.failed} more failed after the service had returned"
        last = f"the last {again.last - self.fault:.0f} s after the fault{f' ({again.error})' if again.error else ''}"
        counts = " The time after the return counts until that one." * bool(
            self.since and again.last > self.since.before
        )
        return f"{self.title}: {failed}, {last}.{counts}"

    @property
    def _lower_from(self) -> float:
        """Where the lower bound begins."""
        if self.since:
            return self.since.before
        worst = self.seen.bounds.worst
        return worst.first_failed if worst else self._upper_from

    @property
    def _upper_from(self) -> float:
        """Where the upper bound begins, and with it the limit."""
        bounds = self.seen.bounds
        if self.since:
            return self.since.after
        if not bounds.recovered:
            return bounds.worst.first_failed if bounds.worst else self.fault
        widest = max(bounds.outages, key=lambda one: one.upper, default=None)
        if widest and widest.upper >= bounds.upper:
            return widest.last_good
        last = max((one.end for one in self.attempts if one.ok), default=self.fault)
        return longest_gap(self.attempts, self.fault, max(last, self.fault)).end - bounds.upper

    @property
    def times(self) -> tuple[tuple[float, float], tuple[float, float]]:
        """From when to when its lower bound lies, and its upper one, which has no end where none was seen."""
        bounds, lower, upper = self.seen.bounds, self._lower_from, self._upper_from
        return (lower, lower + bounds.lower), (upper, upper + bounds.upper if bounds.recovered else inf)

    def without_lost(self, traffic: Traffic, limit: float) -> MeasuredWay:
        """Measured and judged again with lost writes as failures. Those before the fault are no part of its outage."""
        attempts = [traffic.in_the_end(one) if one.end > self.fault else one for one in self.attempts]
        lost = sum(was.ok and not one.ok for was, one in zip(self.attempts, attempts, strict=True))
        if not (lost and self.valid and self.measure):
            return self
        seen = self.measure(attempts)
        return replace(self, seen=seen, verdict=seen.judge(limit, 0), attempts=attempts, lost=self.lost + lost)


def worst_first(ways: Sequence[MeasuredWay]) -> list[MeasuredWay]:
    """By verdict, then by the bound that has decided it."""

    def rank(way: MeasuredWay) -> tuple[int, bool, float]:
        bounds, kind = way.seen.bounds, way.verdict.kind
        return _WORST_FIRST.index(kind), bounds.recovered, -(bounds.lower if kind == "broken" else bounds.upper)

    return sorted(ways, key=rank)


def verdict_of(ways: Sequence[MeasuredWay]) -> Verdict:
    """That of the worst way, which it names where there are several."""
    worst = worst_first(ways)[0]
    return replace(worst.verdict, reason=f"{worst.title}: {worst.verdict.reason}") if len(ways) > 1 else worst.verdict
