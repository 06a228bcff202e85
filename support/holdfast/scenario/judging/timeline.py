"""Builds a scenario's timeline at its end, from what has been recorded by then. Nothing here affects a verdict."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise
from math import floor, inf, isfinite

from holdfast.base.hosts import is_ip_address
from holdfast.facts.timeline import DowntimeSpan, FaultTimeline, RequestBucket, RequestLane, TimelineEvent
from holdfast.scenario.injection.injector import InjectedFault
from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt, end_time
from holdfast.verdicts.unobserved import describe_unobserved

_MAX_BUCKETS = 160  # two pixels each on a phone
_MAX_SLOWED_BUCKET_S = 0.5  # a short phase at a lower rate must not blur the whole timeline
_BASELINE_S = 10.0  # how much healthy traffic is shown before the first fault
_BEFORE_FAULT_S = 2.0  # a server that confirmed writes this shortly before a fault has not taken over


def build_timeline(
    faults: Sequence[InjectedFault],
    traffics: Sequence[Traffic],
    step_ends: Sequence[TimelineEvent] = (),
    origin: float | None = None,
) -> FaultTimeline | None:
    """Return the timeline of these faults and this traffic, or None if neither has begun.

    `step_ends` are on the runner's clock. They are shown only without traffic, as the only evidence of the recovery.
    Times count from `origin`, which is on that clock too, or else from the first fault.
    """
    faults = [fault for fault in faults if isfinite(fault.started_at)]
    recorded = []
    for traffic in traffics:
        if attempts := traffic.running_probes.recorded_attempts():
            recorded.append((traffic, attempts))

    notes = []
    if origin is None and faults:
        origin = faults[0].started_at
    has_baseline = origin is not None
    if origin is None:
        if not recorded:
            return None
        origin = min(traffic.run.to_suite_time(attempts[0].planned) for traffic, attempts in recorded)
        notes.append("No fault was injected. Times count from the first request.")

    events = _shifted(_fault_events(faults), -origin)
    if not recorded:
        events += _shifted([step_end for step_end in step_ends if step_end.at > origin], -origin)
        notes.append("No continuous traffic was recorded, so only the events are shown.")
    lanes: list[RequestLane] = []
    downtimes: list[DowntimeSpan] = []
    latency_limit_s = None
    for traffic, attempts in recorded:
        results = traffic.step_results
        offset = traffic.run.to_suite_time(0.0) - origin  # from the observer's clock to the timeline's
        shown = _without_long_baseline(traffic, attempts, -offset) if has_baseline else attempts
        lanes += _lanes(traffic, shown, offset)
        events += _shifted([*_takeovers(traffic, attempts), *results.timeline_events], offset)
        spans = list(dict.fromkeys(results.judged_downtimes))
        for gap in traffic.run.journal.unobserved:
            spans.append(DowntimeSpan(f"Not measured: {gap.seconds:.1f} s", gap.start, gap.end))
            events += _shifted([TimelineEvent(gap.start, "other", "gap", describe_unobserved([gap]))], offset)
        for span in spans:
            downtimes.append(replace(span, start=round(span.start + offset, 3), end=round(span.end + offset, 3)))
        latency_limit_s = results.response_limit_s or latency_limit_s
        notes += _notes(traffic)
    events = sorted(dict.fromkeys(events), key=lambda event: event.at)
    return FaultTimeline(lanes, events, downtimes, float(latency_limit_s) if latency_limit_s else None, notes)


def _shifted(events: Sequence[TimelineEvent], seconds: float) -> list[TimelineEvent]:
    return [replace(event, at=round(event.at + seconds, 3)) for event in events]


def _fault_events(faults: Sequence[InjectedFault]) -> list[TimelineEvent]:
    """Return the start of each fault, and the end of each that has a duration, on the runner's clock."""
    events = []
    for number, injected in enumerate(faults, start=1):
        fault = injected.fault
        label = f"fault {number}" if len(faults) > 1 else "fault"
        description = f"{injected.step_text or fault.kind} ({fault.target})"
        if not injected.is_proved:
            description += "; its effect was not confirmed"
        events.append(TimelineEvent(injected.started_at, "fault", label, description))
        if fault.seconds and isfinite(injected.ended_at):
            events.append(TimelineEvent(injected.ended_at, "other", f"{label} over", f"{label} confirmed to be over"))
    return events


def _takeovers(traffic: Traffic, attempts: Sequence[Attempt]) -> list[TimelineEvent]:
    """Return, for each fault in a store, the first write that a new primary has confirmed."""
    marks = traffic.run.journal.marks
    primaries = {marks[mark]: name for mark, name in traffic.step_results.primary_by_mark.items() if mark in marks}
    if not primaries:
        return []
    writers = traffic.writers
    confirmed = [attempt for attempt in attempts if attempt.ok and attempt.answered_by and attempt.probe in writers]
    writes = sorted(traffic.with_pod_names(confirmed), key=end_time)
    events = []
    for fault_at, next_fault_at in pairwise([*sorted(primaries), inf]):
        former = {write.answered_by for write in writes if fault_at - _BEFORE_FAULT_S <= write.end <= fault_at}
        former.add(primaries[fault_at])
        for write in writes:
            server = write.answered_by
            # An address without a name may belong to the former primary's new pod.
            if fault_at < write.end < next_fault_at and server not in former and not is_ip_address(server):
                description = f"{server} confirms its first write, in place of {primaries[fault_at]}"
                events.append(TimelineEvent(write.end, "takeover", "takeover", description))
                break
    return events


def _without_long_baseline(traffic: Traffic, attempts: Sequence[Attempt], fault_at: float) -> list[Attempt]:
    """Leave out the warm-up, and the successes long before both the fault and the first failure."""
    warm_up_ended_at = traffic.run.journal.warm_up_ended_at  # a second fault moves it past the first one's failures
    measured = [attempt for attempt in attempts if attempt.start >= warm_up_ended_at or attempt.end >= fault_at]
    is_lost = traffic.step_results.is_lost
    first_failure_at = next((attempt.planned for attempt in measured if not attempt.ok or is_lost(attempt)), inf)
    start = min(fault_at, first_failure_at) - _BASELINE_S
    return [attempt for attempt in measured if attempt.planned >= start]


def _lanes(traffic: Traffic, attempts: Sequence[Attempt], offset: float) -> list[RequestLane]:
    """Return a lane for each probe that is judged or has a title. `offset` is added to the attempts' times."""
    lanes = []
    for probe in dict.fromkeys([*traffic.judged_probes, *traffic.all_titles]):
        requests = [traffic.as_client_sees(attempt) for attempt in attempts if attempt.probe == probe]
        if not requests:
            continue
        bucket_s = _bucket_length(requests, attempts[-1].planned - attempts[0].planned)
        by_index: dict[int, list[Attempt]] = {}
        for request in requests:
            by_index.setdefault(floor((request.planned + offset) / bucket_s), []).append(request)
        buckets = [_count(traffic, index * bucket_s, in_bucket) for index, in_bucket in by_index.items()]
        lanes.append(
            RequestLane(traffic.all_titles.get(probe, probe), bucket_s, buckets, probe in traffic.judged_probes)
        )
    return lanes


def _bucket_length(requests: Sequence[Attempt], total_s: float) -> float:
    """Return the seconds that a bucket spans: enough that steady traffic leaves none empty."""
    steady = [request.planned for request in requests if not request.extra]
    intervals = sorted(later - earlier for earlier, later in pairwise(steady))
    usual_interval = intervals[len(intervals) // 2] if intervals else 0.0
    # The observer slows down while requests fail.
    slowed_interval = min(
        max((request.slot for request in requests if request.failed), default=0.0), _MAX_SLOWED_BUCKET_S
    )
    return round(max(total_s / _MAX_BUCKETS, 1.5 * usual_interval, 1.05 * slowed_interval, 0.01), 3)


def _count(traffic: Traffic, start: float, requests: Sequence[Attempt]) -> RequestBucket:
    """Count requests as their clients saw them: a write that got an error has failed, even if it was stored."""
    failed = sum(not request.ok for request in requests)
    lost = sum(map(traffic.step_results.is_lost, requests))
    slowest_s = max(request.seconds for request in requests)
    return RequestBucket(round(start, 3), len(requests) - failed - lost, failed, lost, round(slowest_s, 4))


def _notes(traffic: Traffic) -> list[str]:
    """Return what the drawing cannot show: a limit on the error rate, and doubts about the measurement."""
    notes = []
    percent = traffic.step_results.error_limit_percent
    if percent is not None:
        notes.append(f"Limit: {percent:g} % of requests may fail." if percent else "Limit: no request may fail.")
    journal = traffic.run.journal
    if journal.interrupted or traffic.running_probes.abandoned:
        notes.append("The recording ended early.")
    if traffic.step_results.invalid or journal.doubt:
        notes.append("This traffic is not a valid measurement of the platform.")
    return notes
