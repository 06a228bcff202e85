"""Checks a circuit breaker's pauses between calls to a failing service, from the fault proxy's log."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import pairwise

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.calls.proxy import find_proxy
from holdfast.faults.calls import ProxyFault
from holdfast.scenario.world import World

_TOLERANCE_S = 2.0  # how much later than promised a retry may come
_MIN_PAUSES = 2  # the first retry fails too, and must start a second pause
_CALLS_TO_PROVE_RECOVERY = 20  # after the last pause
_RECOVERY_WAIT_S = 20.0  # after both pauses


@dataclass(frozen=True, slots=True)
class CallPauses:
    """The pauses between calls in seconds, and the number of calls since the last pause."""

    pauses: Sequence[float]
    calls_since: int

    def __str__(self) -> str:
        pauses = ", ".join(f"{pause:.1f} s" for pause in self.pauses) or "none"
        return f"pauses between calls: {pauses}; {self.calls_since} calls since"


def read_call_pauses(world: World, service: str, pause: float) -> CallPauses:
    """Return the pauses between the calls to a service since the fault began.

    Traffic is irregular, so only a gap longer than half of the expected `pause` counts.
    """
    calls, fault = find_proxy(world.installation).calls(service), world.incident.injection.fault
    affected_starts = [
        call["start_ms"] for call in calls if isinstance(fault, ProxyFault) and call["fault"] == fault.id
    ]
    starts = sorted(
        call["start_ms"] / 1000 for call in calls if affected_starts and call["start_ms"] >= min(affected_starts)
    )
    gaps = [(later - earlier, later) for earlier, later in pairwise(starts) if later - earlier > pause / 2]
    return CallPauses([gap for gap, _ in gaps], sum(start >= gaps[-1][1] for start in starts) if gaps else len(starts))


def backs_off_for(pause: float) -> ComplaintMatcher[CallPauses]:
    """Match if a failing service was retried every `pause` seconds, and then called normally once it worked."""

    def complaints(calls: CallPauses) -> list[str]:
        wrong = [seconds for seconds in calls.pauses if not pause <= seconds <= pause + _TOLERANCE_S]
        if not calls.pauses:
            return [f"the failing service was called {calls.calls_since} times without any backoff"]
        if wrong or len(calls.pauses) < _MIN_PAUSES or calls.calls_since < _CALLS_TO_PROVE_RECOVERY:
            return [str(calls)]
        return []

    return without_complaints(f"a try every {pause:g} s until it works, and then all calls as before", complaints)


def assert_backoff(world: World, service: str, pause: float) -> None:
    """Raise Broken unless a failing service is retried every `pause` seconds, and used again once it recovers."""
    reason = f"The {service} was not tried again every {pause:g} s"
    within = world.incident.seconds_left(_MIN_PAUSES * (pause + _TOLERANCE_S) + _RECOVERY_WAIT_S)
    world.eventually(
        lambda _: read_call_pauses(world, service, pause), backs_off_for(pause), within, reason, must_take_it=True
    )
