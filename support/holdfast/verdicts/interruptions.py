"""Joins the gaps between successes into outages as a customer would count them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from math import inf

from holdfast.verdicts.downtime import HOLD_S
from holdfast.verdicts.gaps import NOTICED_S, Unserved, longest


@dataclass(slots=True)
class Interruption:
    """Failed or hanging requests to one endpoint, with less than HOLD_S seconds of success between them."""

    start: float
    end: float
    gaps: list[Unserved] = field(default_factory=list)
    probes: set[str] = field(default_factory=set)

    @property
    def failing(self) -> tuple[float, float] | None:
        """From when to when requests certainly failed; None if they only hung."""
        periods = [gap.failing for gap in self.gaps if gap.failing]
        if not periods:
            return None
        return min(start for start, _ in periods), max(end for _, end in periods)

    @property
    def bounds(self) -> Unserved:
        """The time from the first failure to the last. Slow answers count only with the longest wait among them."""
        worst = longest(self.gaps)
        lower, upper = worst.lower, worst.upper
        if failing := self.failing:
            lower = max(lower, failing[1] - failing[0])
            if upper < inf:
                failed = [gap for gap in self.gaps if gap.failing]
                last_success = min(gap.end - gap.upper for gap in failed)
                upper = max(upper, max(gap.end for gap in failed) - last_success)
        return Unserved(lower, upper, self.start, self.end)

    @property
    def is_noticeable(self) -> bool:
        """Whether it is worth listing beside a longer one."""
        return self.bounds.lower >= NOTICED_S or self.end == inf

    def overlaps(self, start: float, end: float) -> bool:
        return self.start < end and start < self.end


def find_interruptions(gaps_by_probe: Mapping[str, Sequence[Unserved]]) -> list[Interruption]:
    """Return the interruptions that the probes of one endpoint saw, in order. Only the last can be without an end."""
    troubled: list[tuple[str, Unserved]] = []
    for probe, gaps in gaps_by_probe.items():
        troubled.extend((probe, gap) for gap in gaps if gap.failing or gap.lower)
    interruptions: list[Interruption] = []
    for probe, gap in sorted(troubled, key=lambda entry: entry[1].start):
        if not interruptions or gap.start - interruptions[-1].end >= HOLD_S:
            interruptions.append(Interruption(gap.start, gap.end))
        current = interruptions[-1]
        current.end = max(current.end, gap.end)
        current.gaps.append(gap)
        current.probes.add(probe)
    return interruptions
