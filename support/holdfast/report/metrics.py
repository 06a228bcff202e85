"""Latency and resource usage: written during a run, read for the report's first page."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from holdfast.report.attach import attach_json, read_attached
from holdfast.report.verdict import last_told, result_of

_ATTACHMENT_NAME = "How long answers took"
_USAGE_FILE = "use.json"  # beside the results of a run


@dataclass(frozen=True, slots=True)
class Answers:
    """The latencies and failures of one kind of traffic.

    Latencies are kept as a histogram, because percentiles cannot be averaged.
    """

    who: str  # the kind of traffic, such as "looks at pages"
    when: str  # the phase, such as before or after a fault
    seconds: float  # the duration of the traffic
    failed: int  # the number of failed requests
    took: Mapping[int, int]  # the number of successful requests, by latency in milliseconds

    @classmethod
    def of(cls, traffic: str, phase: str, seconds: float, latencies: Iterable[float | None]) -> Answers:
        """Build the histogram from each request's latency in seconds. None stands for a failed request."""
        histogram: Counter[int] = Counter()
        failed = 0
        for latency in latencies:
            if latency is None:
                failed += 1
            else:
                histogram[round(latency * 1000)] += 1
        return cls(traffic, phase, seconds, failed, dict(histogram))

    def attach(self) -> None:
        """Attach these latencies to the running step or scenario as JSON."""
        attach_json(_ATTACHMENT_NAME, asdict(self))

    @property
    def served(self) -> int:
        """The number of successful requests."""
        return sum(self.took.values())

    @property
    def average(self) -> float:
        """Mean latency in milliseconds; 0 when no request succeeded."""
        return sum(latency * count for latency, count in self.took.items()) / max(1, self.served)

    def within(self, percent: int) -> int:
        """Return this latency percentile in milliseconds, or 0 if no request succeeded."""
        remaining = self.served * percent / 100
        for latency in sorted(self.took):
            remaining -= self.took[latency]
            if remaining <= 0:
                return latency
        return 0


@dataclass(frozen=True, slots=True)
class Use:
    """The average and peak CPU and memory usage of one workload, or of the whole system."""

    part: str
    cores: float
    most_cores: float
    memory: float  # bytes
    most_memory: float  # bytes


@dataclass(frozen=True, slots=True)
class Used:
    """The CPU and memory usage during a run. If it was not measured, `missing` has the reason."""

    parts: Sequence[Use] = ()
    samples: int = 0
    missing: str = ""

    def write(self, run_dir: Path) -> None:
        """Store the usage as JSON in the run's folder."""
        (run_dir / _USAGE_FILE).write_text(json.dumps(asdict(self)), encoding="utf-8")


def read_answers(results: Path) -> list[Answers]:
    """Return the latencies of a run in run order, merged by target, kind of traffic and phase."""
    groups: dict[tuple[str, str, str], list[Answers]] = {}
    for raw_result in last_told(results):
        for fields in read_attached(raw_result, results, _ATTACHMENT_NAME):
            key = (result_of(raw_result).subject, fields["who"], fields["when"])
            groups.setdefault(key, []).append(Answers(**fields))
    has_several_targets = len({subject for subject, _, _ in groups}) > 1
    merged = []
    for (subject, traffic, phase), measurements in groups.items():
        label = f"{subject}: {traffic}" if has_several_targets else traffic
        merged.append(_merge_latencies(label, phase, measurements))
    return merged


def _merge_latencies(traffic: str, phase: str, measurements: Sequence[Answers]) -> Answers:
    """Add up the histograms, durations and failures of several measurements."""
    histogram: Counter[int] = Counter()
    for measurement in measurements:
        histogram.update({int(latency): count for latency, count in measurement.took.items()})  # JSON keys are strings
    seconds = sum(measurement.seconds for measurement in measurements)
    failed = sum(measurement.failed for measurement in measurements)
    return Answers(traffic, phase, seconds, failed, histogram)


def read_use(run_dir: Path) -> Used:
    """Return the CPU and memory usage that is stored in a run's folder."""
    if not (run_dir / _USAGE_FILE).exists():
        return Used(missing="only `holdfast test` measures it")
    document = json.loads((run_dir / _USAGE_FILE).read_text(encoding="utf-8"))
    return Used([Use(**fields) for fields in document.pop("parts")], **document)
