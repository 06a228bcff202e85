"""What a timeline shows. Times are seconds since the first fault, and the field names are stored in results.

Requests are counted in buckets, so that an hour of traffic takes no more space than a minute.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple

EventKind = Literal["fault", "takeover", "limit", "other"]


class RequestBucket(NamedTuple):
    """The requests that were sent in a short period."""

    start: float
    succeeded: int
    failed: int
    lost: int  # writes that were confirmed, and missing afterwards
    slowest_s: float


@dataclass(frozen=True, slots=True)
class RequestLane:
    """The requests of one probe. A period without requests has no bucket."""

    name: str
    bucket_s: float
    buckets: Sequence[RequestBucket]
    is_judged: bool = True  # whether the scenario's limits apply to it


@dataclass(frozen=True, slots=True)
class TimelineEvent:
    """A moment to mark. The drawing shows its short label, and the caption its description, if it has one."""

    at: float
    kind: EventKind
    label: str
    description: str = ""


@dataclass(frozen=True, slots=True)
class DowntimeSpan:
    """A downtime that a step has judged."""

    label: str
    start: float
    end: float


@dataclass(frozen=True, slots=True)
class ChangeLane:
    """The times at which a workload and its pods, or the nodes, have changed."""

    title: str
    starts: Sequence[float]  # something was created or updated, or became ready
    stops: Sequence[float]  # something ended, or stopped being ready


@dataclass(frozen=True, slots=True)
class FaultTimeline:
    """The requests and events of one scenario. If no fault was injected, times count from the first request."""

    lanes: Sequence[RequestLane] = ()
    events: Sequence[TimelineEvent] = ()
    downtimes: Sequence[DowntimeSpan] = ()
    latency_limit_s: float | None = None
    notes: Sequence[str] = ()
    change_lanes: Sequence[ChangeLane] = ()

    def caption(self) -> list[str]:
        """Return the lines to show below the drawing: what happened when, and then the notes."""
        lines = [f"{format_offset(event.at)}: {event.description}" for event in self.events if event.description]
        return [*lines, *self.notes]


class ReplicaCounts(NamedTuple):
    """An autoscaled workload's replicas at one moment."""

    at: float
    desired: int
    ready: int
    needed: int | None  # by the measured usage; None without metrics


@dataclass(frozen=True, slots=True)
class AutoscalingTimeline:
    """The requests and replicas during a load spike. Times count from the start of the spike."""

    lanes: Sequence[RequestLane]
    replicas: Sequence[ReplicaCounts]
    min_replicas: int
    max_replicas: int
    events: Sequence[TimelineEvent]


def format_offset(seconds: float) -> str:
    """Format a time on the axis, such as "7.5 s" or "12 min 30 s"."""
    if abs(seconds) < 300:
        return f"{round(seconds, 1) or 0:g} s"  # never "-0 s"
    minutes, rest = divmod(round(abs(seconds)), 60)
    sign = "-" if seconds < 0 else ""
    return f"{sign}{minutes} min {rest} s" if rest else f"{sign}{minutes} min"
