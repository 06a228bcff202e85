"""The form that the cloud's checks share: a look, what speaks against it, and the moment from which time counts."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from datetime import datetime

from holdfast import ComplaintMatcher, ScenarioFaults, World, expect, throughout, without_complaints
from holdfast.plugin.traffic import Incident
from holdfast_examples.common.binding.waiting import poll_every

_PAUSE = poll_every(0.4)  # seconds: the platform itself looks every second
_EVERY_S = 1.0  # seconds between two looks at what must stay as it is


@dataclass(frozen=True, slots=True)
class Since:
    """When the last thing happened that the scenario has done, on the suite's clock."""

    at: float


@dataclass(frozen=True, slots=True)
class Check:
    """What is promised, and what the owner reads when it is broken."""

    promise: str
    broken: str

    def now(self, complaints: Iterable[str]) -> None:
        """Raises Broken when there are any."""
        expect(list(complaints), _none(self.promise), self.broken)

    def within(self, world: World, limit: float, look: Callable[[], Iterable[str]], lasting: float = 0.0) -> None:
        """Raises Broken unless a look finds no complaint, `limit` seconds after the last thing that happened."""
        since = world.things.find(Since)
        left = max(0.0, limit - (time.monotonic() - since.at)) if since else float(limit)
        matcher = _none(f"{self.promise}, within {limit:g} s")
        world.eventually(lambda _: list(look()), matcher, left, self.broken, lasting=lasting, pause=_PAUSE)

    def soon(self, world: World, look: Callable[[], Iterable[str]], patience: float = 0.0) -> None:
        """The same where no time is promised: from now on, as long as the machinery may take."""
        matcher, within = _none(self.promise), world.suite.limits.at_rest + patience
        world.eventually(lambda _: list(look()), matcher, within, self.broken, pause=_PAUSE)

    def during(self, span: float, look: Callable[[], Iterable[str]]) -> None:
        """Raises Broken at the first complaint of so many seconds."""
        throughout(lambda _: list(look()), _none(self.promise), span, self.broken, every=_EVERY_S)


def _none(promise: str) -> ComplaintMatcher[list[str]]:
    return without_complaints(promise, list)


def count_from_now(world: World) -> None:
    """The next limits count from this moment."""
    world.things.put(Since(time.monotonic()))


def count_from_the_end(world: World) -> None:
    """Ends the failure that lasts; the next limits count from then. One that customers watch has its whole time."""
    incident = world.find_incident(Incident)
    if incident:
        incident.await_end()
    else:
        ScenarioFaults(world).wait_for_end()
    count_from_now(world)


def moment_of(text: object) -> float:
    """A moment as records and logs write it, in seconds of the wall clock."""
    return datetime.fromisoformat(str(text)).timestamp()
