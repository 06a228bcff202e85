"""Merges the latencies of a run's scenarios for the report's first page."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from holdfast.facts.attach import read_attached
from holdfast.facts.metrics import LATENCY_ATTACHMENT, LatencyStats
from holdfast.report.verdict import parse_result, read_raw_results


def read_latencies(results: Path) -> list[LatencyStats]:
    """Return the latencies of a run in run order, merged by target, kind of traffic and phase."""
    groups: dict[tuple[str, str, str], list[LatencyStats]] = {}
    for raw_result in read_raw_results(results):
        for fields in read_attached(raw_result, results, LATENCY_ATTACHMENT):
            key = (parse_result(raw_result).subject, fields["who"], fields["when"])
            groups.setdefault(key, []).append(LatencyStats(**fields))
    has_several_targets = len({subject for subject, _, _ in groups}) > 1
    merged = []
    for (subject, traffic, phase), measurements in groups.items():
        label = f"{subject}: {traffic}" if has_several_targets else traffic
        merged.append(_merge_latencies(label, phase, measurements))
    return merged


def _merge_latencies(traffic: str, phase: str, measurements: Sequence[LatencyStats]) -> LatencyStats:
    """Add up the histograms, durations and failures of several measurements."""
    histogram: Counter[int] = Counter()
    for measurement in measurements:
        histogram.update({int(latency): count for latency, count in measurement.took.items()})  # JSON keys are strings
    seconds = sum(measurement.seconds for measurement in measurements)
    failed = sum(measurement.failed for measurement in measurements)
    return LatencyStats(traffic, phase, seconds, failed, histogram)
