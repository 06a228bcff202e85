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
from holdfast.base.stops import BEFORE_REPEAT, STOP_REASON_PREFIX, StopMarker, TrippedCondition
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.kube.client import Cluster

EVERY_S = 1.0  # between the starts of two checks of the conditions, which may overlap
_MARKER_POLL_S = 0.1  # between two checks of whether another worker has stopped the run
_REVERT_S = 30.0  # how long a revert is retried; the scenario's clean-up tries again later
_RETRY_S = 0.3
_REMEDY = "Fix the cause, check the stop conditions with `holdfast profile check`, then run: holdfast test --failed"
_NOT_STARTED = "Inconclusive: the scenario was not started, because a stop condition had stopped the run."


class Stopped(Refusal):
    """A stop condition has tripped, so the scenario is inconclusive."""

    def __init__(self, message: str | Explanation) -> None:
        super().__init__(message, "", ExitCode.STOPPED)


class Conditions(Protocol):
    """The stop conditions of one profile."""

    def prepare(self) -> TrippedCondition | None:
        """Look up what is needed to check the conditions. Return a reason to stop if that fails, or else None."""

    def read(self) -> TrippedCondition | None:
        """Check each condition once, with a timeout. Return the reason to stop, or None if there is none."""


class Revertible(Protocol):
    """The part of the `Fault` protocol that `StopMonitor` needs."""

    @property
    def target(self) -> str:
        """The objects that are hit."""

    @property
    def seconds(self) -> float:
        """The fault's duration, or 0 if it is instantaneous."""

    def revert(self, cluster: Cluster) -> None:
        """End the fault now. This must be idempotent."""


@dataclass(slots=True)
class _TrackedFault:
    """A fault that must be reverted if a stop condition trips."""

    fault: Revertible
    cluster: Cluster
    lock: threading.Lock = field(default_factory=threading.Lock)  # one revert at a time
    injected: bool = False  # whether `inject` had returned before any trip; if not, only the last revert counts
    ended: float | None = None  # on the clock of `TrippedCondition.at`
    error: str = "it is still being reverted"

    def revert(self) -> None:
        """Revert the fault, and record when it ended."""
        with self.lock:
            self.fault.revert(self.cluster)
            if self.ended is None or not self.injected:
                self.ended = SYSTEM_CLOCK.now()

    def revert_with_retries(self, until: float) -> None:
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
class _ScenarioState:
    """The faults and the stop state of one scenario, from its first fault on."""

    tracked: list[_TrackedFault] = field(default_factory=list)  # being injected, or active
    injection_started: bool = False
    cleaning: bool = False
    trip: TrippedCondition | None = None
    active_at_trip: list[_TrackedFault] = field(default_factory=list)
    closed: threading.Event = field(default_factory=threading.Event)
    reverts_done: threading.Event = field(default_factory=threading.Event)


class StopMonitor:
    """Monitors the profile's stop conditions during a scenario, and reverts its faults when one trips.

    `note` is the marker file through which workers share a stop. It is None if no profile of the run has stop
    conditions, and then this class does nothing. Without `conditions`, it only reacts to stops by other workers.
    `on_stop` is called with a summary as soon as the faults have ended.
    """

    def __init__(
        self,
        note: StopMarker | None = None,
        conditions: Conditions | None = None,
        on_stop: Callable[[RunStop], object] = lambda _: None,
    ) -> None:
        self._marker = note
        self._conditions = conditions
        self._on_stop = on_stop
        self._lock = threading.Lock()
        self._state = _ScenarioState()
        self._watching = False
        self._earlier_trip: TrippedCondition | None = None  # remembered here in case the marker cannot be written

    @property
    def tripped(self) -> bool:
        """Whether the running scenario has been stopped."""
        return self._state.trip is not None

    @property
    def injection_started(self) -> bool:
        """Whether the running scenario has started to inject a fault."""
        return self._state.injection_started

    def require_run_not_stopped(self) -> None:
        """Raise Stopped if a stop condition has stopped the run. Called before each disruptive scenario."""
        if self._earlier_trip or (self._marker and self._marker.read()):
            raise Stopped(_NOT_STARTED)

    def check_before_fault(self, fault: Revertible) -> None:
        """Check the stop conditions before a fault, and keep checking them in the background until `close`.

        Raise Stopped if one has tripped, and Skipped if this kind of fault cannot be ended early.
        """
        if self._marker is None:
            return
        if reason := getattr(fault, "unstoppable", ""):
            raise Skipped(f"`stop_when` could not end this fault early: {reason}")
        state = self._state
        trip = self._earlier_trip or self._marker.read()
        if self._conditions and not trip:
            trip = self._conditions.prepare() or self._conditions.read()
        self._handle_trip(state, trip)
        self._raise_if_stopped(state)
        if not self._watching:
            self._watching = True
            _start_thread(self._poll_conditions, state, self._marker)

    @contextlib.contextmanager
    def injecting(self, fault: Revertible, cluster: Cluster) -> Iterator[Cluster]:
        """Track a fault until it is reverted, and yield the cluster client with which to inject and verify it.

        That client raises Stopped once a stop condition has tripped, so no further pod is hit and no wait continues.
        The caller must revert the fault if the block raises, because a call may have been in flight during the
        automatic revert.
        """
        state = self._state
        if self._marker is None:
            yield cluster
            return
        with self._lock:
            if state.trip is None:
                state.tracked.append(_TrackedFault(fault, cluster))
                state.injection_started = True
        self._interrupt()
        yield cast(Cluster, _GatedCluster(cluster, self._interrupt))
        self._interrupt()

    def mark_injected(self, fault: Revertible) -> None:
        """Record that the fault's `inject` has returned.

        Raise Stopped if a stop condition has tripped, because the automatic revert may have run before the fault took
        effect.
        """
        with self._lock:
            self._interrupt()
            for tracked in self._state.tracked:
                if tracked.fault is fault:
                    tracked.injected = True

    def _interrupt(self) -> None:
        """Raise Stopped if a stop condition has tripped, without waiting for the reverts or explaining them."""
        if trip := self._state.trip:
            raise Stopped(_explain_stop(RunStop(f"{STOP_REASON_PREFIX} {trip.words}.")))

    def revert(self, fault: Revertible, cluster: Cluster) -> None:
        """Revert a fault and stop tracking it. This never overlaps with a revert that a stop condition triggers."""
        state = self._state
        tracked = next((entry for entry in state.tracked if entry.fault is fault), None)
        if tracked is None:
            fault.revert(cluster)
            return
        tracked.revert()
        with self._lock:
            state.tracked = [entry for entry in state.tracked if entry is not tracked]

    def raise_if_stopped(self, *, even_during_clean_up: bool = False) -> None:
        """If a stop condition has tripped, wait until the faults are reverted and raise Stopped.

        During clean-up this does nothing, unless `even_during_clean_up` is set.
        """
        if even_during_clean_up or not self._state.cleaning:
            self._raise_if_stopped(self._state)

    def begin_clean_up(self) -> None:
        """Enter the clean-up phase, in which a tripped stop condition no longer interrupts waits.

        Test data can only be removed from a system that has recovered.
        """
        self._state.cleaning = True

    def close(self) -> Stopped | None:
        """Stop monitoring the scenario. Return the error if a stop condition tripped during it, or else None."""
        with self._lock:
            state = self._state
            self._state = _ScenarioState()
            self._watching = False
            state.closed.set()
        return _await_stop_error(state)

    def _raise_if_stopped(self, state: _ScenarioState) -> None:
        if stopped := _await_stop_error(state):
            raise stopped

    def _poll_conditions(self, state: _ScenarioState, marker: StopMarker) -> None:
        """Poll the stop conditions and the workers' shared marker file until the scenario ends or is stopped."""
        due = time.monotonic() + EVERY_S
        while True:
            wait_s = min(_MARKER_POLL_S, max(0.0, due - time.monotonic()))
            if state.closed.wait(wait_s) or state.trip:
                return
            if time.monotonic() >= due:
                due = time.monotonic() + EVERY_S
                if self._conditions:
                    _start_thread(lambda conditions: self._handle_trip(state, conditions.read()), self._conditions)
            self._handle_trip(state, marker.read())

    def _handle_trip(self, state: _ScenarioState, trip: TrippedCondition | None) -> None:
        """Revert the scenario's faults in parallel and notify the other workers, when a stop condition first trips."""
        with self._lock:
            if trip is None or state.trip or state.closed.is_set():
                return
            state.active_at_trip = list(state.tracked)
            state.trip = trip
            self._earlier_trip = trip
        until = SYSTEM_CLOCK.now() + _REVERT_S
        threads = [_start_thread(tracked.revert_with_retries, until) for tracked in state.active_at_trip]
        try:
            with contextlib.suppress(OSError):  # a full disk must not keep this worker from stopping
                if self._marker:
                    self._marker.write(trip)
            for thread in threads:
                thread.join(max(0.0, until + _RETRY_S - SYSTEM_CLOCK.now()))
        finally:
            state.reverts_done.set()
        with contextlib.suppress(OSError):  # the scenario's result says it, too
            self._on_stop(_summarise(state, trip))


class _GatedCluster:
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


def _start_thread(work: Callable[..., object], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, name="stop-conditions", daemon=True)
    thread.start()
    return thread


def _await_stop_error(state: _ScenarioState) -> Stopped | None:
    """Return the error for a stopped scenario once its reverts are done, or None if no condition has tripped."""
    trip = state.trip
    if trip is None:
        return None
    state.reverts_done.wait()
    failed_reverts = [
        f"{tracked.fault.target}: {tracked.error}" for tracked in state.active_at_trip if tracked.ended is None
    ]
    remedies = ["Run `holdfast halt`.", _REMEDY] if failed_reverts else [_REMEDY]
    return Stopped(_explain_stop(_summarise(state, trip), [trip.detail, *failed_reverts], remedies))


def _explain_stop(stop: RunStop, causes: Sequence[str] = (), remedies: Sequence[str] = ()) -> Explanation:
    return Explanation(f"Inconclusive: {stop.summary}", causes=causes, remedies=remedies, stop=stop)


def _summarise(state: _ScenarioState, trip: TrippedCondition) -> RunStop:
    """Say which condition has tripped, and what became of the scenario's faults."""
    end_times = [tracked.ended for tracked in state.active_at_trip if tracked.ended is not None]
    all_ended = len(end_times) == len(state.active_at_trip)
    if not all_ended:
        outcome = "A fault could NOT be ended."
    elif any(tracked.fault.seconds for tracked in state.active_at_trip):
        revert_s = max(0.1, max(end_times) - trip.at)
        outcome = f"Every fault was ended within {revert_s:.1f} seconds of that check."
    elif state.injection_started:
        outcome = "No active fault had to be reverted, and no further fault was injected."
    else:
        outcome = "This was before the scenario's first fault, so no fault was injected."
    return RunStop(f"{STOP_REASON_PREFIX} {trip.words}. {outcome}", faults_ended=all_ended)
