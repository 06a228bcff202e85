"""A size that somebody sets by hand, and its correction."""

from __future__ import annotations

from dataclasses import dataclass

from holdfast.autoscaler.autoscaler import growing, requested_cores
from holdfast.autoscaler.samples import Sample, Sampler
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Unknown
from holdfast.faults.sizes import SizeSet
from holdfast.profiles.model import Autoscaler
from holdfast.report.attach import attach_figures
from holdfast.scenario.fault_injection import injector
from holdfast.scenario.world import World

SIDES = ("few", "many")


@dataclass(frozen=True, slots=True)
class SizeByHand:
    """A size that was set."""

    size: int
    at: float  # on the suite's clock
    sampler: Sampler


def set_by_hand(world: World, side: str) -> SizeByHand:
    """Sets the application to one instance too "few" or too "many", beside the agreed sizes."""
    system, agreed = world.installation, world.installation.profile.autoscaler
    size = agreed.min - 1 if side == "few" else agreed.max + 1
    if size < 1:
        raise Unknown(
            "the smallest agreed size is 1: without any instance the autoscaler is switched off, as documented"
        )
    sampler, ready = Sampler(system, requested_cores(system)), injector(world)
    fault, at = SizeSet(system.namespace, system.profile.entry(growing(system.profile)).name, size), SYSTEM_CLOCK.now()
    ready.inject(fault, [], [])
    return SizeByHand(size, at, sampler)


def demand_correction(world: World, limit: float) -> None:
    """Raises Broken unless the size is within the agreed ones again, in instances that are ready, in time."""
    by_hand = world.things.get(SizeByHand)
    matcher = is_within(world.installation.profile.autoscaler)
    left = max(0.0, limit - (SYSTEM_CLOCK.now() - by_hand.at))
    reason = f"A size of {by_hand.size} set by hand was not corrected within {limit:g} s"
    seen = world.eventually(lambda _: by_hand.sampler.look(), matcher, left, reason)
    took = SYSTEM_CLOCK.now() - by_hand.at
    attach_figures(
        [("corrected after", f"{took:.1f} s", f"set to {by_hand.size}, now {seen.desired}; {limit:g} s promised")]
    )


def is_within(agreed: Autoscaler) -> ComplaintMatcher[Sample]:
    """Matches when desired, living and ready instances are within the agreed sizes and the same number."""

    def complaints(seen: Sample) -> list[str]:
        found = list(seen.trouble)
        if not agreed.min <= seen.desired <= agreed.max:
            found.append(f"{seen.desired} instances are desired, {agreed.min} to {agreed.max} are agreed")
        elif not len(seen.ready) == len(seen.living) == seen.desired:
            found.append(f"{len(seen.ready)} of {len(seen.living)} instances are ready, {seen.desired} are desired")
        return found

    return without_complaints(f"{agreed.min} to {agreed.max} instances, all ready", complaints)
