"""Checks a circuit breaker's pauses between calls to a failing service, from the fault proxy's log."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.calls.proxy import proxy_of
from holdfast.faults.calls import ProxyFault
from holdfast.scenario.world import World

_LATE_S = 2.0  # seconds by which the next try may come later than promised
_PAUSES = 2  # the first try fails, too: that one must begin the pause anew
_IN_USE = 20  # calls after the last pause by which a service is used again as before
_LOOK_S = 20.0  # seconds beyond both pauses in which it must be used again


@dataclass(frozen=True, slots=True)
class Tries:
    """The pauses between calls in seconds, and the number of calls since the last pause."""

    pauses: Sequence[float]
    since: int

    def __str__(self) -> str:
        told = ", ".join(f"{pause:.1f} s" for pause in self.pauses) or "never"
        return f"left alone for {told}; {self.since} calls since"


def look(world: World, service: str, pause: float) -> Tries:
    """Calls since the fault began. Only a gap over half of `pause` counts as one, since traffic is irregular."""
    calls, fault = proxy_of(world.installation).calls(service), world.incident.injection.fault
    met = [call["start_ms"] for call in calls if isinstance(fault, ProxyFault) and call["fault"] == fault.id]
    starts = sorted(call["start_ms"] / 1000 for call in calls if met and call["start_ms"] >= min(met))
    gaps = [(later - earlier, later) for earlier, later in pairwise(starts) if later - earlier > pause / 2]
    return Tries([gap for gap, _ in gaps], sum(one >= gaps[-1][1] for one in starts) if gaps else len(starts))


def are_kept(pause: float) -> ComplaintMatcher[Tries]:
    def complaints(tries: Tries) -> list[str]:
        wrong = [one for one in tries.pauses if not pause <= one <= pause + _LATE_S]
        if not tries.pauses:
            return [f"a service that fails is called all the time: {tries.since} times"]
        if wrong or len(tries.pauses) < _PAUSES or tries.since < _IN_USE:
            return [str(tries)]
        return []

    return without_complaints(f"a try every {pause:g} s until it works, and then all calls as before", complaints)


def demand_pauses(world: World, service: str, pause: float) -> None:
    """Raises Broken unless a service that fails longer than for one pause is tried again after each, and then used."""
    reason = f"The {service} was not tried again every {pause:g} s"
    within = world.incident.left(_PAUSES * (pause + _LATE_S) + _LOOK_S)
    world.eventually(lambda _: look(world, service, pause), are_kept(pause), within, reason, must_take_it=True)
