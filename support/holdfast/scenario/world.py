"""The typed state of one scenario, and the two attributes that behave's context may carry."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeVar, cast

from behave.model import Table
from hamcrest.core.matcher import Matcher

from holdfast.base import waiting
from holdfast.base.cleaning import CleanUps
from holdfast.base.waiting import Broken, Deadline, Unknown
from holdfast.clients.sql import QuestionFailed
from holdfast.faults.base import Injection
from holdfast.kube import ApiError
from holdfast.observer.observer import ObserverError
from holdfast.report.attach import attach_text
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.suite import Component, Suite
from holdfast.scenario.traffic import Traffic

T = TypeVar("T")
Kind = TypeVar("Kind", bound=Component)

# Errors that are retried: the API server, the observer or a database member did not answer this time.
PASSING = (ApiError, ObserverError, QuestionFailed, Unknown)


class Things:
    """What the steps of a scenario have named, by kind and, where there are several, by name."""

    def __init__(self) -> None:
        self._known: dict[tuple[type, str], Any] = {}

    def put(self, thing: object, name: str = "") -> None:
        """Keeps a thing as the latest of its kind, and under its name if it has one."""
        for place in {(type(thing), ""), (type(thing), name)}:
            self._known.pop(place, None)  # so that the latest comes last
            self._known[place] = thing

    def latest(self, kind: type[T]) -> T:
        """The latest thing of that kind or of one derived from it. Raises Unknown when no step has named one yet."""
        found = [thing for thing in self._known.values() if isinstance(thing, kind)]
        if not found:
            raise Unknown(f"no step has named {_words(kind)} yet")
        return found[-1]

    def named(self, kind: type[T]) -> list[T]:
        """All things of that kind that have a name, in the order of their names."""
        names = sorted(name for known, name in self._known if known is kind and name)
        return [cast(T, self._known[(kind, name)]) for name in names]

    def get(self, kind: type[T], name: str = "") -> T:
        """The thing of that kind and name. Raises Unknown with a sentence when no step has named one yet."""
        if (kind, name) not in self._known:
            raise Unknown(f"no step has named {f'{chr(34)}{name}{chr(34)}' if name else _words(kind)} yet")
        return cast(T, self._known[(kind, name)])

    def find(self, kind: type[T]) -> T | None:
        """The latest thing of that kind, None when no step has named one."""
        return cast(T | None, self._known.get((kind, "")))


class Struck(Protocol):
    """What the world tells of a fault under traffic. `incident_of` gives the whole Incident."""

    traffic: Traffic
    injection: Injection

    @property
    def fault(self) -> float: ...

    def left(self, limit: float) -> float: ...

    def await_end(self) -> None: ...

    def stop_all(self) -> None: ...


@dataclass(slots=True)
class World:
    """Everything that one scenario knows."""

    suite: Suite
    installation: Installation = field(init=False)  # set by the runner, which knows the system
    scenario: str  # short name in everything that the scenario creates, such as js205
    subject: str = ""  # the entry of the profile that it speaks of; empty: the whole platform
    changes_before: int = 0  # changes that the suite had made in the cluster when the scenario began
    tags: frozenset[str] | None = None  # of the scenario; None for a world that belongs to none
    things: Things = field(default_factory=Things)
    clean_ups: CleanUps = field(default_factory=CleanUps)
    remarks: list[str] = field(default_factory=list)
    ending: bool = False  # whether the step that runs is the scenario's last
    contradiction: str = ""  # to an earlier attempt, if this one ends well
    # Promises that hold whatever the scenario is about, and whether they were seen to be kept in it.
    invariants: dict[str, bool] = field(default_factory=dict)
    _traffic: Traffic | None = None
    _incident: Struck | None = None

    @property
    def components(self) -> Sequence[Component]:
        return self.installation.components

    def the(self, kind: type[Kind], name: str = "") -> Kind:
        """The component of this kind and name, or the only one. Raises Unknown with the names of those that exist."""
        return self.installation.the(kind, name)

    @property
    def traffic(self) -> Traffic:
        """The scenario's traffic. Raises Unknown when no step has started any."""
        if self._traffic is None:
            raise Unknown("no step has begun any traffic yet")
        return self._traffic

    @traffic.setter
    def traffic(self, traffic: Traffic) -> None:
        self._traffic = traffic

    @property
    def incident(self) -> Struck:
        """What was broken under the eyes of that traffic. Raises Unknown when nothing was broken yet."""
        if self._incident is None:
            raise Unknown("nothing was broken yet under traffic: a Given must start it before the When with the fault")
        return self._incident

    @incident.setter
    def incident(self, incident: Struck) -> None:
        self._incident = incident

    def find_incident(self, kind: type[T]) -> T | None:
        """The scenario's incident when it is one of this kind, None otherwise."""
        return self._incident if isinstance(self._incident, kind) else None

    def find_traffic(self) -> Traffic | None:
        """The scenario's traffic, None when there is none."""
        return self._traffic

    def eventually(
        self,
        observe: Callable[[Deadline], T],
        matcher: Matcher[T],
        within: float,
        reason: str,
        *,
        lasting: float = 0.0,
        pause: Callable[[Deadline], None] | None = None,
        must_take_it: bool = False,
    ) -> T:
        """`holdfast.base.waiting.eventually` with the timeline attached to the failing step and slow waits remarked.

        What `must_take_it`, such as the end of a fault that lasts so long, is not remarked as slow.
        """
        remark: Callable[[str], object] = (lambda _: None) if must_take_it else self.remarks.append

        def look(deadline: Deadline) -> T:
            self.suite.check_lease()
            return observe(deadline)

        try:
            return waiting.eventually(
                look, matcher, within, reason, lasting=lasting, retrying=PASSING, pause=pause, remark=remark
            )
        except Broken as broken:
            attach_text("What was seen, and when", "\n".join(map(_line, broken.timeline.sights)))
            raise

    def register(self, name: str, action: Callable[[], None], *, keepable: bool | None = None) -> None:
        """Registers a clean-up for the end of the scenario. `keepable`: it only removes test data, so KEEP skips it.

        Without that argument, KEEP skips it if its name starts with "remove", as released steps expect.
        """
        self.clean_ups.add(name, action, keepable=name.startswith("remove") if keepable is None else keepable)


class BehaveContext(Protocol):
    """behave's context as the steps may use it."""

    suite: Suite
    world: World
    table: Table | None
    text: str | None


def _line(sight: waiting.Sight) -> str:
    return f"{sight.at:7.2f} s  {sight.text}"


def _words(kind: type) -> str:
    spelled = "".join(f" {letter.lower()}" if letter.isupper() else letter for letter in kind.__name__)
    return f"any{spelled}"
