"""The platform asked for its parts and addresses."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast.base.waiting import Deadline
from holdfast.scenario.inspection_results import Answers
from holdfast.scenario.installation import Installation
from holdfast.scenario.services import Address, unheard
from holdfast.scenario.workloads import PartState, Workload, since_delivery


@dataclass(frozen=True, slots=True)
class Readiness:
    """The parts at one moment, and how long ago the last of them was rolled out."""

    states: Sequence[PartState]
    since_delivery: float

    def left(self, limit: float) -> float:
        """Seconds that the shop still has to become complete; 0 when the promised time is over."""
        return max(0.0, limit - self.since_delivery)


@dataclass(frozen=True, slots=True)
class InternalAddresses(Answers):
    """Where the internal addresses led at one moment, and the way to ask whoever is behind them."""

    unserved: ClassVar[str] = "A part behind an internal address does not answer"
    addresses: Sequence[Address]
    ask: Callable[[float], Sequence[str]]  # seconds for one answer -> who behind them did not answer well

    def trouble(self, limit: float) -> Sequence[str]:
        """See Answers."""
        return self.ask(limit)


class States(list[PartState]):
    """Parts that print as one line."""

    def __str__(self) -> str:
        return ", ".join(map(str, self))


def read(system: Installation) -> Readiness:
    """All parts of the profile, now."""
    states = system.parts.states()
    return Readiness(states, since_delivery(states, system.cluster.now()))


def observer_of(system: Installation) -> Callable[[Deadline], Sequence[PartState]]:
    """An observation of all parts for `eventually`."""
    return lambda _: States(system.parts.states())


def look_up(system: Installation) -> InternalAddresses:
    """Where each internal address leads, now."""
    return InternalAddresses(system.addresses.read(), lambda within: _silent(system, within))


def _silent(system: Installation, within: float) -> list[str]:
    """One exchange with every instance behind every address, in its own language, where callers arrive."""
    called = [
        (system.the(Workload, address.part), one)
        for address in system.addresses.read()
        for one in address.arrivals
        if one.ip not in address.strangers
    ]
    if not called:
        return ["nobody is behind any address"]
    answers = {one: part.silence(one.ip, within, one.target) for part, one in called}
    silent = {one: trouble for one, trouble in answers.items() if trouble}
    told = [f"{one.service}: {one.ip}:{one.target} {trouble}" for one, trouble in silent.items()]
    # Of a part without a health page nothing is known but whether it accepts a connection.
    doubtful = [one for part, one in called if one in silent or not part.entry.health]
    return [*unheard(system.observer, doubtful), *told]
