"""What a scenario's steps have established about its traffic, for later steps and for the report."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from math import isfinite

from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import StoredRow
lazy from holdfast.facts.timeline import DowntimeSpan, TimelineEvent

# Probe -> start and end of each period whose outage a step has published.
ReportedOutages = Mapping[str, Sequence[tuple[float, float]]]


@dataclass(slots=True)
class TrafficResults:
    """The steps' results. Outages are published when the scenario ends, because a later step may invalidate them."""

    conclusions: list[Callable[[], ReportedOutages]] = field(default_factory=list)  # each publishes a step's outages
    invalid: bool = False  # if set, the measurement proves nothing, and no downtime is published

    gap_limit_s: float | None = None  # the time without a success that a step has allowed
    gaps_judged_since: float | None = None
    response_limit_s: float | None = None  # the time that a step has allowed for each response

    lost_writes: set[tuple[str, int]] = field(default_factory=set)  # probe and sequence number
    data_may_have_expired: bool = False  # after a very long measurement; a missing write then proves no loss
    # A queue can be drained only once, so its messages are kept here, by place. None marks an interrupted drain.
    drained: dict[str, list[StoredRow] | None] = field(default_factory=dict)

    # For the timeline. Times are on the observer's clock.
    error_limit_percent: float | None = None
    timeline_events: list[TimelineEvent] = field(default_factory=list)
    judged_downtimes: list[DowntimeSpan] = field(default_factory=list)
    primary_by_mark: dict[str, str] = field(default_factory=dict)  # a fault's mark -> the primary before that fault

    def mark_limit(self, counted_from: float, limit_s: float) -> None:
        """Mark the moment at which a limit on downtime runs out."""
        if isfinite(limit_s):
            self.timeline_events.append(TimelineEvent(counted_from + limit_s, "limit", f"limit {float(limit_s):g} s"))

    def is_lost(self, attempt: Attempt) -> bool:
        """Return whether the attempt's write was confirmed, and then found missing."""
        return attempt.ok and (attempt.probe, attempt.seq) in self.lost_writes
