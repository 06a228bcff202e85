"""Watches the stop conditions from a scenario's first fault to its end, and reverts its faults when one trips."""

from __future__ import annotations

import contextlib
import contextvars
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Protocol, cast

from holdfast.base.errors import ExitCode, Refusal, Skipped, explanation_of
from holdfast.base.explanation import Explanation, RunStop
from holdfast.base.stops import BECAUSE, BEFORE_REPEAT, StopNote, Trip
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.kube.client import Cluster

EVERY_S = 1.0  # between the beginnings of two readings, which may overlap
_NOTE_S = 0.1  # between two looks at the note that another worker may have left
_REVERT_S = 30.0  # for which a revert is retried and waited for; after that the clean-up tries it again
_RETRY_S = 0.3
_REMEDY = "See to that first; `holdfast profile check` tries the conditions. Then: holdfast test --failed"
_NOT_BEGUN = "Not judged: it was not begun, since a stop condition has stopped the run."


class Stopped(Refusal):
    """A stop condition has tripped, so the scenario is not judged."""

    def __init__(self, message: str | Explanation) -> None:
        super().__init__(message, "", ExitCode.STOPPED)


class Conditions(Protocol):
    """The stop conditions of one profile."""

    def prepare(self) -> Trip | None:
        """Looks up what the readings need; a Trip if that fails."""

    def read(self) -> Trip | None:
        """Reads each once, in bounded time; None while all is well."""


class Revertible(Protocol):
    """What the watch needs of a fault."""

    @property
    def target(self) -> str:
        """The objects that are hit."""

    @property
    def seconds(self) -> float:
        """0 for an instantaneous fault."""

    def revert(self, cluster: Cluster) -> None:
        """Ends the fault now. Idempotent."""


@dataclass(slots=True)
class _Held:
    fault: Revertible
    cluster: Cluster
    lock: threading.Lock = field(default_factory=threading.Lock)  # one revert at a time
    injected: bool = False  # whether `inject` had returned before any trip; if not, only the last revert counts
    ended: float | None = None  # on the clock of Trip.at
    error: str = "it is still being reverted"

    def revert(self) -> None:
        with self.lock:
            self.fault.revert(self.cluster)
            if self.ended is None or not self.injected:
                self.ended = SYSTEM_CLOCK.now()

    def insist(self, until: float) -> None:
        """Retry the revert until it succeeds or the time is over."""
        while True:
            try:
                return self.revert()
            except Exception as error:  # reported in the scenario's result
                self.error = explanation_of(error).headline
            if SYSTEM_CLOCK.now() > until:
                return None
            SYSTEM_CLOCK.sleep(_RETRY_S)


@dataclass(slots=True)
class _Window:
    """One scenario, from its first fault on."""

    held: list[_Held] = field(default_factory=list)  # being injected, or open
    struck: bool = False  # whether an injection has begun
    cleaning: bool = False
    trip: Trip | None = None
    ending: list[_Held] = field(default_factory=list)  # what was held when it tripped
    closed: threading.Event = field(default_factory=threading.Event)
    ended: threading.Event = field(default_factory=threading.Event)


class StopWatch:
    """Without a `note` it does nothing: no profile of the run has stop conditions.

    Without `conditions` it only follows the other workers. `tell` gets a summary as soon as the faults have ended.
    """

    def __init__(
        self,
        note: StopNote | None = None,
        conditions: Conditions | None = None,
        tell: Callable[[RunStop], object] = lambda _: None,
    ) -> None:
        self._note, self._conditions, self._tell = note, conditions, tell
        self._lock = threading.Lock()
        self._window = _Window()
        self._watching = False
        self._earlier: Trip | None = None  # also if the note could not be written

    @property
    def tripped(self) -> bool:
        """Whether the running scenario has been stopped."""
        return self._window.trip is not None

    @property
    def struck(self) -> bool:
        """Whether an injection of the running scenario has begun."""
        return self._window.struck

    def refuse_after_stop(self) -> None:
        """Raises Stopped for a disruptive scenario that is about to begin in a stopped run."""
        if self._earlier or (self._note and self._note.read()):
            raise Stopped(_NOT_BEGUN)

    def before(self, fault: Revertible) -> None:
        """Reads the conditions, and keeps reading them until `close`. Raises Stopped or Skipped."""
        if self._note is None:
            return
        if why := getattr(fault, "unstoppable", ""):
            raise Skipped(f"`stop_when` could not end this fault early: {why}")
        window, trip = self._window, self._earlier or self._note.read()
        if self._conditions and not trip:
            trip = self._conditions.prepare() or self._conditions.read()
        self._trip(window, trip)
        self._demand(window)
        if not self._watching:
            self._watching = True
            _start(self._watch, window, self._note)

    @contextlib.contextmanager
    def injecting(self, fault: Revertible, cluster: Cluster) -> Iterator[Cluster]:
        """Holds a fault from its injection until `revert`, and gives the cluster with which to inject and verify it.

        That one refuses every call after a trip, so no further pod is hit and no wait goes on. The caller must revert
        the fault if the block raises: a call may have been under way while the watch reverted it.
        """
        window = self._window
        if self._note is None:
            yield cluster
            return
        with self._lock:
            if window.trip is None:
                window.held.append(_Held(fault, cluster))
                window.struck = True
        self._interrupt()
        yield cast(Cluster, _Gated(cluster, self._interrupt))
        self._interrupt()

    def injected(self, fault: Revertible) -> None:
        """Raises Stopped after a trip: the watch may have reverted the fault before it was in effect."""
        with self._lock:
            self._interrupt()
            for one in (one for one in self._window.held if one.fault is fault):
                one.injected = True

    def _interrupt(self) -> None:
        """Raise Stopped at once after a trip. `demand` waits for the reverts, and has the full explanation."""
        if trip := self._window.trip:
            raise Stopped(_explain(RunStop(f"{BECAUSE} {trip.words}.")))

    def revert(self, fault: Revertible, cluster: Cluster) -> None:
        """Reverts a fault, never at the same time as the watch does, and lets go of it."""
        window = self._window
        held = next((one for one in window.held if one.fault is fault), None)
        if held is None:
            fault.revert(cluster)
            return
        held.revert()
        with self._lock:
            window.held = [one for one in window.held if one is not held]

    def demand(self, *, although_cleaning: bool = False) -> None:
        """Raises Stopped after a trip, once the faults have ended."""
        if although_cleaning or not self._window.cleaning:
            self._demand(self._window)

    def let_clean_up(self) -> None:
        """From now on a trip interrupts no wait: test data can only be removed from a system that has recovered."""
        self._window.cleaning = True

    def close(self) -> Stopped | None:
        """Ends the watch over a scenario; what has stopped it, if anything has."""
        with self._lock:
            window, self._window, self._watching = self._window, _Window(), False
            window.closed.set()
        return _stopped(window)

    def _demand(self, window: _Window) -> None:
        if stopped := _stopped(window):
            raise stopped

    def _watch(self, window: _Window, note: StopNote) -> None:
        due = time.monotonic() + EVERY_S
        while not (window.closed.wait(min(_NOTE_S, max(0.0, due - time.monotonic()))) or window.trip):
            if time.monotonic() >= due:
                due = time.monotonic() + EVERY_S
                if self._conditions:
                    _start(lambda conditions: self._trip(window, conditions.read()), self._conditions)
            self._trip(window, note.read())

    def _trip(self, window: _Window, trip: Trip | None) -> None:
        """On a scenario's first trip, revert its faults in parallel and notify the other workers."""
        with self._lock:
            if trip is None or window.trip or window.closed.is_set():
                return
            window.ending = list(window.held)
            window.trip = trip
            self._earlier = trip
        until = SYSTEM_CLOCK.now() + _REVERT_S
        threads = [_start(held.insist, until) for held in window.ending]
        try:
            with contextlib.suppress(OSError):  # a full disk must not keep this worker from stopping
                if self._note:
                    self._note.write(trip)
            for thread in threads:
                thread.join(max(0.0, until + _RETRY_S - SYSTEM_CLOCK.now()))
        finally:
            window.ended.set()
        with contextlib.suppress(OSError):  # the scenario's result says it, too
            self._tell(_summarise(window, trip))


class _Gated:
    """A Cluster that calls `gate` before each of its methods, and before a throttled call is repeated."""

    def __init__(self, cluster: Cluster, gate: Callable[[], None]) -> None:
        self._cluster, self._gate = cluster, gate

    def __getattr__(self, name: str) -> Any:
        if not callable(member := getattr(self._cluster, name)):
            return member
        self._gate()
        context = contextvars.copy_context()
        context.run(BEFORE_REPEAT.set, self._gate)
        return lambda *arguments, **options: context.copy().run(member, *arguments, **options)


def _start(work: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, name="stop-conditions", daemon=True)
    thread.start()
    return thread


def _stopped(window: _Window) -> Stopped | None:
    """Return the error for a stopped scenario once its reverts are done, or None if no condition has tripped."""
    trip = window.trip
    if trip is None:
        return None
    window.ended.wait()
    failed_reverts = [f"{held.fault.target}: {held.error}" for held in window.ending if held.ended is None]
    remedies = ["Run `holdfast halt`.", _REMEDY] if failed_reverts else [_REMEDY]
    return Stopped(_explain(_summarise(window, trip), [trip.detail, *failed_reverts], remedies))


def _explain(stop: RunStop, causes: Sequence[str] = (), remedies: Sequence[str] = ()) -> Explanation:
    return Explanation(f"Not judged: {stop.summary}", causes=causes, remedies=remedies, stop=stop)


def _summarise(window: _Window, trip: Trip) -> RunStop:
    """Say which condition has tripped, and what became of the scenario's faults."""
    end_times = [held.ended for held in window.ending if held.ended is not None]
    all_ended = len(end_times) == len(window.ending)
    if not all_ended:
        outcome = "A fault could NOT be ended."
    elif any(held.fault.seconds for held in window.ending):
        revert_s = max(0.1, max(end_times) - trip.at)
        outcome = f"Every fault was ended within {revert_s:.1f} seconds of that check."
    elif window.struck:
        outcome = "No lasting fault was active, and nothing more was broken."
    else:
        outcome = "This was before the scenario's first fault, so nothing was broken."
    return RunStop(f"{BECAUSE} {trip.words}. {outcome}", faults_ended=all_ended)
