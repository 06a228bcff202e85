"""Records latency and resource usage."""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path

from holdfast.facts.attach import attach_json

LATENCY_ATTACHMENT = "How long answers took"
NORMAL = "in normal operation"  # the phase before the first fault or change
USAGE_FILE = "use.json"  # beside the results of a run


@dataclass(frozen=True, slots=True)
class LatencyStats:
    """The latencies and failures of one kind of traffic.

    Latencies are kept as a histogram, because percentiles cannot be averaged.
    """

    who: str  # the kind of traffic, such as "looks at pages"
    when: str  # the phase, such as before or after a fault
    seconds: float  # the duration of the traffic
    failed: int  # the number of failed requests
    took: Mapping[int, int]  # the number of successful requests, by latency in milliseconds

    @classmethod
    def from_latencies(
        cls, traffic: str, phase: str, seconds: float, latencies: Iterable[float | None]
    ) -> LatencyStats:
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
        attach_json(LATENCY_ATTACHMENT, asdict(self))

    @property
    def served(self) -> int:
        """The number of successful requests."""
        return sum(self.took.values())

    @property
    def average(self) -> float:
        """Mean latency in milliseconds; 0 when no request succeeded."""
        return sum(latency * count for latency, count in self.took.items()) / max(1, self.served)

    def percentile_ms(self, percent: int) -> int:
        """Return this latency percentile in milliseconds, or 0 if no request succeeded."""
        remaining = self.served * percent / 100
        for latency in sorted(self.took):
            remaining -= self.took[latency]
            if remaining <= 0:
                return latency
        return 0


@dataclass(frozen=True, slots=True)
class WorkloadUsage:
    """The average and peak CPU and memory usage of one workload, or of the whole system."""

    part: str
    cores: float
    most_cores: float
    memory: float  # bytes
    most_memory: float  # bytes


@dataclass(frozen=True, slots=True)
class RunUsage:
    """The CPU and memory usage during a run. If it was not measured, `missing` has the reason."""

    parts: Sequence[WorkloadUsage] = ()
    samples: int = 0
    missing: str = ""

    def write(self, run_dir: Path) -> None:
        """Store the usage as JSON in the run's folder."""
        (run_dir / USAGE_FILE).write_text(json.dumps(asdict(self)), encoding="utf-8")


def read_resource_usage(run_dir: Path) -> RunUsage:
    """Return the CPU and memory usage that is stored in a run's folder."""
    if not (run_dir / USAGE_FILE).exists():
        return RunUsage(missing="only `holdfast test` measures it")
    document = json.loads((run_dir / USAGE_FILE).read_text(encoding="utf-8"))
    return RunUsage([WorkloadUsage(**fields) for fields in document.pop("parts")], **document)
