"""The state of one scenario, which every step receives as `context.world`.

The engine's state is typed: `world.installation`, `world.traffic`, `world.incident` and `world.blamed_findings`.
Classes that need the world themselves cannot be imported here, so each has an accessor in its own module, such as
`injector(world)` and `guard_of(world)`. Whatever else one step leaves for another goes into `world.things`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Protocol, TypeVar, cast

from behave.model import Table
lazy from hamcrest.core.matcher import Matcher

from holdfast.base import waiting
from holdfast.base.cleaning import CleanUps
from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import Deadline
from holdfast.facts.attach import attach_text
from holdfast.faults.base import Injection
from holdfast.kube import ApiError
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.observer import ObserverError
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.suite import Component, Suite
lazy from holdfast.facts.timeline import TimelineEvent
lazy from holdfast.findings.finding import Finding

if TYPE_CHECKING:  # a dataclass would resolve a lazy import for its field
    from holdfast.scenario.traffic import Traffic

T = TypeVar("T")
Kind = TypeVar("Kind", bound=Component)

# Errors that are retried: the API server, the observer or a database member did not respond this time.
RETRIED_ERRORS = (ApiError, ObserverError, SqlError, Unknown)


class AboutTraffic:
    """Marks a class in `world.things` that describes `world.traffic`, and so is exchanged along with it."""

    __slots__ = ()


class Things:
    """The objects that steps leave for later steps, by class and optionally by name."""

    def __init__(self) -> None:
        self._known: dict[tuple[type, str], Any] = {}

    def put(self, thing: object, name: str = "") -> None:
        """Store an object for later steps of the scenario. They look it up by its class, and optionally by `name`."""
        for key in {(type(thing), ""), (type(thing), name)}:
            self._known.pop(key, None)  # so that the latest comes last
            self._known[key] = thing

    def latest(self, kind: type[T]) -> T:
        """Return the object of this class or a subclass that a step stored last. Raise Unknown if there is none."""
        for thing in reversed(self._known.values()):
            if isinstance(thing, kind):
                return thing
        raise Unknown(f"this step needs {_describe_class(kind)} from an earlier step, but no step has provided it")

    def named(self, kind: type[T]) -> list[T]:
        """Return the objects of this class that earlier steps stored under a name, sorted by that name."""
        names = sorted(name for stored_kind, name in self._known if stored_kind is kind and name)
        return [cast(T, self._known[(kind, name)]) for name in names]

    def get(self, kind: type[T], name: str = "") -> T:
        """Return the object of this class that an earlier step stored under `name`. Raise Unknown if there is none.

        If `name` is omitted, return the one stored last.
        """
        if (kind, name) not in self._known:
            wanted = f'"{name}"' if name else _describe_class(kind)
            raise Unknown(f"this step needs {wanted} from an earlier step, but no step has provided it")
        return cast(T, self._known[(kind, name)])

    def find(self, kind: type[T]) -> T | None:
        """Return the object of exactly this class that a step stored last, or None if there is none."""
        return cast(T | None, self._known.get((kind, "")))

    def take(self, kind: type[T]) -> list[T]:
        """Remove and return the objects of this class and its subclasses."""
        keys = [key for key, thing in self._known.items() if isinstance(thing, kind)]
        return [self._known.pop(key) for key in keys]


class IncidentView(Protocol):
    """The part of `Incident` that this module can name without importing it. `incident_of` returns the full type."""

    traffic: Traffic
    injection: Injection

    @property
    def fault_started_at(self) -> float:
        """The time just before the fault was injected, on the observer's clock."""

    def seconds_left(self, limit: float) -> float:
        """Return how much of `limit` seconds remains, counted from the fault's start. Return 0 if it has passed."""

    def await_end(self) -> None:
        """Wait until the injected fault is due to end, and revert it. This does not wait for recovery."""

    def stop_all(self) -> None:
        """Wait until requests succeed steadily again after the fault, and then stop all test traffic."""


@dataclass(frozen=True, slots=True)
class TrafficState:
    """One stream of traffic, with all that the scenario knows about it."""

    traffic: Traffic | None = None
    incident: IncidentView | None = None
    things: Sequence[AboutTraffic] = ()


@dataclass(slots=True)
class World:
    """Everything that one scenario knows."""

    suite: Suite
    installation: Installation = field(init=False)  # set by the runner, which knows the system
    scenario: str  # a short name, such as js205, that is part of everything the scenario creates
    subject: str = ""  # the profile entry that the scenario tests; empty for the whole platform
    changes_before: int = 0  # how many changes the run had made in the cluster when the scenario began
    tags: frozenset[str] | None = None  # None for a world outside any scenario
    things: Things = field(default_factory=Things)
    clean_ups: CleanUps = field(default_factory=CleanUps)
    remarks: list[str] = field(default_factory=list)
    # What the current step has named as causes. They are reported only if the step fails.
    blamed_findings: list[Finding] = field(default_factory=list)
    may_break_connection_pools: bool = True  # whether a fault may leave a dead connection inside the application
    ending: bool = False  # whether the current step is the scenario's last
    contradiction: Explanation | str = ""  # how this attempt contradicts an earlier one, if it passes
    # The promises that apply to every scenario, and whether this one has seen them kept.
    invariants: dict[str, bool] = field(default_factory=dict)
    _traffic: Traffic | None = None
    _incident: IncidentView | None = None
    # For the timeline.
    all_traffic: list[Traffic] = field(default_factory=list)  # including traffic that a later step has replaced
    step_ends: list[TimelineEvent] = field(default_factory=list)  # of the Then steps, on the runner's clock

    @property
    def components(self) -> Sequence[Component]:
        """The parts of the platform that must be healthy, such as its workloads and stores."""
        return self.installation.components

    def the(self, kind: type[Kind], name: str = "") -> Kind:
        """Look up a component of the platform, such as a workload or store, by its class and name.

        The name may be omitted if only one component has that class. Raise Unknown if none or several match.
        """
        return self.installation.the(kind, name)

    @property
    def traffic(self) -> Traffic:
        """The scenario's traffic. Raises Unknown when no step has started any."""
        if self._traffic is None:
            raise Unknown(
                'this step needs traffic: add a Given step that starts it, such as "customers are using the website"'
            )
        return self._traffic

    @traffic.setter
    def traffic(self, traffic: Traffic) -> None:
        """Set the scenario's running test traffic, for later steps to measure."""
        self._traffic = traffic
        if not any(traffic is known for known in self.all_traffic):
            self.all_traffic.append(traffic)

    @property
    def incident(self) -> IncidentView:
        """The fault that was injected under the scenario's traffic. Raises Unknown before there is one."""
        if self._incident is None:
            raise Unknown(
                "no fault has been injected under traffic: "
                "start the traffic in a Given step, then inject the fault in a When step"
            )
        return self._incident

    @incident.setter
    def incident(self, incident: IncidentView) -> None:
        """Set the record of the fault that was injected while traffic was running, for later steps to check."""
        self._incident = incident

    def find_incident(self, kind: type[T]) -> T | None:
        """Return the record of the fault that was injected under traffic, if it is an instance of `kind`.

        Else None.
        """
        return self._incident if isinstance(self._incident, kind) else None

    def find_traffic(self) -> Traffic | None:
        """Return the scenario's traffic, or None."""
        return self._traffic

    def swap_traffic(self, state: TrafficState) -> TrafficState:
        """Make another stream the scenario's traffic, and return the one that it replaces."""
        replaced = TrafficState(self._traffic, self._incident, self.things.take(AboutTraffic))
        self._traffic = state.traffic
        self._incident = state.incident
        for thing in state.things:
            self.things.put(thing)
        return replaced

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
        """Poll `observe` until its result matches, and return it. Raise Broken with `reason` after `within` seconds.

        A failure attaches the observations to the report, and a slow success adds a remark. Pass `must_take_it` to omit
        that remark for a wait that is meant to be long, such as for the end of a fault.
        """

        def remark(text: str) -> None:
            if not must_take_it:
                self.remarks.append(text)

        def poll(deadline: Deadline) -> T:
            self.suite.check_lease()
            return observe(deadline)

        try:
            return waiting.eventually(
                poll, matcher, within, reason, lasting=lasting, retrying=RETRIED_ERRORS, pause=pause, remark=remark
            )
        except Broken as broken:
            lines = [f"{sight.at:7.2f} s  {sight.text}" for sight in broken.timeline.sights]
            attach_text("Timeline of observations", "\n".join(lines))
            raise

    def register(self, name: str, action: Callable[[], None], *, keepable: bool = False) -> None:
        """Register a clean-up for the end of the scenario.

        A `keepable` clean-up only removes test data, so the setting KEEP skips it.
        """
        self.clean_ups.add(name, action, keepable=keepable)


class Context(Protocol):
    """behave's context as the steps may use it."""

    suite: Suite
    world: World
    table: Table | None
    text: str | None


def _describe_class(kind: type) -> str:
    """Spell out a class for a message: `LoadPeak` becomes "the load peak"."""
    words = "".join(f" {letter.lower()}" if letter.isupper() else letter for letter in kind.__name__)
    return f"the{words}"
