"""The record of one load peak: its loads, the samples of the replicas, and when it began and ended."""

from __future__ import annotations

from dataclasses import dataclass, field

from holdfast.checks.autoscaler.samples import (
    Sampler,
    ScalingSample,
    longest_pause,
)
from holdfast.checks.autoscaler.scaling import ScalingSettings
from holdfast.faults.base import Injection
from holdfast.observer.load import LoadResult, LoadRun
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import Traffic


@dataclass(slots=True)
class LoadPeak:
    """The measurements of one load peak. Times are seconds on holdfast's clock."""

    system: Installation
    traffic: Traffic
    settings: ScalingSettings
    cpu_request: float  # of one pod, in cores
    sampler: Sampler
    initial_pods: frozenset[str]
    loads: list[LoadRun] = field(default_factory=list)  # steps of the load peak; all of them end with it
    began: float = 0.0  # when the first load was asked for
    ended: float = 0.0  # when it was seen to have ended
    result: LoadResult | None = None
    injection: Injection | None = None
    scaled_down_at: float | None = field(default=None)  # when it was back at minReplicas

    @property
    def samples(self) -> list[ScalingSample]:
        return self.sampler.samples

    @property
    def longest_sample_gap(self) -> float:
        """The longest gap between samples in seconds, not counting the wait for the load to start."""
        return longest_pause([sample for sample in self.samples if sample.at >= self.began])

    @property
    def samples_under_load(self) -> list[ScalingSample]:
        return [sample for sample in self.samples if self.began <= sample.at <= self.ended]

    @property
    def max_desired(self) -> int:
        """The highest desired replica count in any sample."""
        return max((sample.desired for sample in self.samples), default=0)
