"""Builds the data of the report's chart of a load peak from samples and attempts."""

from __future__ import annotations

from collections.abc import Sequence
from math import floor

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.autoscaler.peak_record import LoadPeak
from holdfast.facts.timeline import AutoscalingTimeline, ReplicaCounts, RequestBucket, RequestLane, TimelineEvent
from holdfast.verdicts.attempts import Attempt

_BUCKET_S = 2.0


def build_chart(load_peak: LoadPeak) -> AutoscalingTimeline:
    """Return the requests and replica counts, with times counted from the start of the load peak."""
    traffic, start = load_peak.traffic, load_peak.began
    lanes = [_lane("steady traffic", traffic.attempts(traffic.leading), traffic.run.to_suite_time(0.0) - start)]
    if load_peak.result:
        # The load generator reports the cluster's wall-clock time; the clocks differ only by an offset.
        clock_offset = SYSTEM_CLOCK.now() - load_peak.system.cluster.now().timestamp()
        lanes.append(_lane("load spike", load_peak.result.attempts, clock_offset - start))
    replicas = [
        ReplicaCounts(sample.at - start, sample.desired, len(sample.ready), sample.required or None)
        for sample in load_peak.samples
    ]
    events = [TimelineEvent(0.0, "fault", "load spike")]
    if load_peak.ended > start:
        events.append(TimelineEvent(load_peak.ended - start, "other", "spike over"))
    if load_peak.scaled_down_at:
        events.append(TimelineEvent(load_peak.scaled_down_at - start, "other", "back at minReplicas"))
    bounds = load_peak.system.profile.autoscaler
    return AutoscalingTimeline([lane for lane in lanes if lane.buckets], replicas, bounds.min, bounds.max, events)


def _lane(name: str, attempts: Sequence[Attempt], offset: float) -> RequestLane:
    """Count the finished requests in buckets. Latency counts from each request's scheduled start."""
    by_index: dict[int, list[Attempt]] = {}
    for attempt in attempts:
        if attempt.finished:
            by_index.setdefault(floor((attempt.planned + offset) / _BUCKET_S), []).append(attempt)
    buckets = []
    for index, requests in sorted(by_index.items()):
        succeeded = sum(request.ok for request in requests)
        slowest_s = max(request.end - request.planned for request in requests)
        buckets.append(RequestBucket(index * _BUCKET_S, succeeded, len(requests) - succeeded, 0, slowest_s))
    return RequestLane(name, _BUCKET_S, buckets)
