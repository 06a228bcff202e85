"""Scales the Deployment by hand beyond the HPA's bounds, and checks that the HPA corrects it."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from holdfast.base.errors import Unknown
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.autoscaler.autoscaler import autoscaled_workload, autoscaler_namespace, requested_cores
from holdfast.checks.autoscaler.samples import Sampler, ScalingSample
from holdfast.facts.attach import attach_measurements
from holdfast.faults.sizes import ReplicasSet
from holdfast.profiles.workload import Autoscaler
from holdfast.scenario.world import World
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.scenario.injection.injector import injector


class WrongSize(StrEnum):
    """Which of the autoscaler's bounds a manual scaling crosses."""

    TOO_FEW = "few"
    TOO_MANY = "many"


@dataclass(frozen=True, slots=True)
class ManualScale:
    """A replica count that was set by hand."""

    size: int
    at: float  # on holdfast's clock
    sampler: Sampler


def scale_out_of_bounds(world: World, side: WrongSize) -> ManualScale:
    """Scale the application to one replica outside the autoscaler's bounds."""
    system = world.installation
    bounds = system.profile.autoscaler
    size = bounds.min - 1 if side is WrongSize.TOO_FEW else bounds.max + 1
    if size < 1:
        raise Unknown("minReplicas is 1, and scaling to 0 replicas switches the HPA off")
    sampler = Sampler(system, requested_cores(system))
    fault_injector = injector(world)
    workload = system.profile.entry(autoscaled_workload(system.profile))
    scaled_at = SYSTEM_CLOCK.now()
    fault_injector.inject(ReplicasSet(autoscaler_namespace(system.profile), workload.name, size), [], [])
    return ManualScale(size, scaled_at, sampler)


def assert_hpa_corrects(world: World, limit: float) -> None:
    """Raise Broken unless the HPA brings the replica count back within its bounds in `limit` seconds."""
    manual_scale = world.things.get(ManualScale)
    matcher = is_within_bounds(world.installation.profile.autoscaler)
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - manual_scale.at))
    reason = f"A replica count of {manual_scale.size} set by hand was not corrected within {limit:g} s"
    sample = world.eventually(lambda _: manual_scale.sampler.take_sample(), matcher, left, reason)
    took = SYSTEM_CLOCK.now() - manual_scale.at
    details = f"set to {manual_scale.size}, now {sample.desired}; {limit:g} s promised"
    attach_measurements([("corrected after", f"{took:.1f} s", details)])


def is_within_bounds(bounds: Autoscaler) -> ComplaintMatcher[ScalingSample]:
    """Match if the desired replica count is within the HPA's bounds, and all replicas are ready."""

    def complaints(sample: ScalingSample) -> list[str]:
        problems = list(sample.obstacles)
        if not bounds.min <= sample.desired <= bounds.max:
            problems.append(
                f"{sample.desired} replicas are desired, but the profile allows {bounds.min} to {bounds.max}"
            )
        elif not len(sample.ready) == len(sample.living) == sample.desired:
            problems.append(
                f"{len(sample.ready)} of {len(sample.living)} replicas are ready, {sample.desired} are desired"
            )
        return problems

    return without_complaints(f"{bounds.min} to {bounds.max} replicas, all ready", complaints)
