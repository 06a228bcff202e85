"""Joins the gaps between successes into the interruptions that the report lists."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from math import inf

from holdfast.verdicts.downtime import STABLE_RECOVERY_S
from holdfast.verdicts.gaps import MIN_NOTICEABLE_S, SuccessGap, longest_success_gap
from holdfast.verdicts.unobserved import UnobservedPeriod, longest_observed_part


@dataclass(slots=True)
class ServiceInterruption:
    """An outage as a customer would count it: gaps at one endpoint that are less than STABLE_RECOVERY_S apart."""

    start: float
    end: float
    gaps: list[SuccessGap] = field(default_factory=list)
    probes: set[str] = field(default_factory=set)
    unobserved: Sequence[UnobservedPeriod] = ()

    @property
    def failure_period(self) -> tuple[float, float] | None:
        """The period in which requests certainly failed, or None if they only hung."""
        periods = [gap.failure_period for gap in self.gaps if gap.failure_period]
        if not periods:
            return None
        return min(start for start, _ in periods), max(end for _, end in periods)

    @property
    def bounds(self) -> SuccessGap:
        """The lower and upper bound of the interruption's duration.

        It is the time from the first failed request to the last, or the longest wait for a response if that is longer.
        """
        worst = longest_success_gap(self.gaps)
        lower, upper = worst.lower, worst.upper
        failing = self.failure_period
        if failing:
            first_failure, last_failure = failing
            lower = max(lower, longest_observed_part(first_failure, last_failure, self.unobserved))
            if upper < inf:
                failing_gaps = [gap for gap in self.gaps if gap.failure_period]
                last_success = min(gap.end - gap.upper for gap in failing_gaps)
                upper = max(upper, max(gap.end for gap in failing_gaps) - last_success)
        return SuccessGap(lower, upper, self.start, self.end)

    @property
    def is_noticeable(self) -> bool:
        """Whether the interruption lasted at least 0.5 s or never ended, which makes it worth listing in
        the report.
        """
        return self.bounds.lower >= MIN_NOTICEABLE_S or self.end == inf

    def overlaps(self, start: float, end: float) -> bool:
        """Return whether the interruption overlaps this period."""
        return self.start < end and start < self.end


def find_interruptions(
    gaps_by_probe: Mapping[str, Sequence[SuccessGap]], unobserved: Sequence[UnobservedPeriod] = ()
) -> list[ServiceInterruption]:
    """Merge the periods of failed or hanging requests at one endpoint into service interruptions, in time order.

    `gaps_by_probe` has the periods that each traffic generator saw. Periods less than 5 s apart are merged.
    """
    bad_gaps: list[tuple[str, SuccessGap]] = []
    for probe, probe_gaps in gaps_by_probe.items():
        bad_gaps.extend((probe, gap) for gap in probe_gaps if gap.failure_period or gap.lower)
    interruptions: list[ServiceInterruption] = []
    for probe, gap in sorted(bad_gaps, key=lambda entry: entry[1].start):
        if not interruptions or gap.start - interruptions[-1].end >= STABLE_RECOVERY_S:
            interruptions.append(ServiceInterruption(gap.start, gap.end, unobserved=unobserved))
        current = interruptions[-1]
        current.end = max(current.end, gap.end)
        current.gaps.append(gap)
        current.probes.add(probe)
    return interruptions
