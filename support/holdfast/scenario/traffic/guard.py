"""Begins traffic under guard: refuses a fault while the traffic fails already, and traffic to an overloaded target."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from math import inf
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.stops import overload_note
from holdfast.base.waiting import Unknown
from holdfast.faults.base import Marker
from holdfast.observer.agent.connection_errors import exhausted_setting
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.report.caveats import attach_caveat
from holdfast.report.folders import results_dir
from holdfast.report.redaction import redact
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.traffic.response_times import attach_response_times
from holdfast.scenario.traffic.slow_traffic import describe_low_rate
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, Braked

_FEW = 3  # confirmed attempts that show that traffic without a warm-up works
_TRIED_S = 60.0  # after the brake, until attempts under way and the single ones that follow have ended
_SILENT_S, _SLOWER = 2.0, 2  # without an answer for so long, beyond this multiple of the slowest one, the target hangs
_SHOWN = 3  # different errors
_LOWER = "Lower most_per_second in the profile, or give it more capacity"


class TrafficFails(Refusal):
    """`our_doing`: whether the target was well until holdfast's traffic came."""

    def __init__(self, sentence: str, remedy: str, seen: str, *, our_doing: bool = False) -> None:
        super().__init__(sentence, f"{remedy}\nSeen:      {seen}", ExitCode.UNSAFE_TARGET)
        self.our_doing = our_doing


@dataclass(slots=True)
class TrafficGuard:
    """Watches a scenario's traffic until the first fault under it. From then on attempts may fail on purpose."""

    world: World
    traffic: Traffic | None = None
    struck: bool = False  # whether the scenario has had a fault, perhaps before its traffic began

    def watch(self, traffic: Traffic) -> None:
        """For traffic that has just begun. Raises Refusal if an earlier scenario has overloaded its target."""
        self.traffic = traffic
        if (note := self._note(traffic.target)).exists():
            traffic.stop()
            sentence = f"Not tried: {traffic.target} failed under holdfast's own traffic earlier in this run."
            raise TrafficFails(sentence, f"{_LOWER}.", note.read_text(encoding="utf-8"), our_doing=True)
        for run in self._runs:  # releasing the brake also ends the ramp: during a fault, traffic is open-loop
            run.brake(armed=not self.struck)

    def add_companion(self, writer: Traffic, target: str) -> None:
        """Guard a store's writer beside the scenario's traffic, and wait until it works. Raise Refusal or Unknown."""
        run, traffic = writer.run, self.world.find_traffic()
        if traffic:
            traffic.companions.append(run)
            traffic.companion_targets |= dict.fromkeys((writer.leading, *writer.beside), target)
        self.arm()
        try:
            run.wait_confirmed(
                _FEW, writer.leading, self.world.suite.limits.warm_up, unless=lambda: bool(run.journal.braked)
            )
        except Unknown as error:
            raise Unknown(f"holdfast's own writes to {target} were not confirmed. {error}") from error
        self._demand_unbraked()
        if not self._guarded:  # nothing else will tell the writer that a fault begins
            run.brake(armed=False)

    def arm(self) -> None:
        """Has the observer end the traffic when most of it fails or hangs, until the next mark."""
        for run in self._runs:
            run.brake(armed=True)

    def warm_up(self) -> None:
        """Waits until the traffic succeeds steadily. Raises Refusal when it keeps failing, else as Traffic does."""
        self.arm()
        try:
            self.world.traffic.warm_up(self.world.suite.limits.warm_up)
        except Unknown:
            self._demand_well()
            raise
        self._demand_well()

    def admit(self, markers: Sequence[Marker]) -> Sequence[Marker]:
        """Raises Refusal when attempts fail. Returns the markers for the fault, which check again at its mark.

        Guards, and the preparation of some faults, take seconds between the two.
        """
        traffic = self._guarded
        if traffic and traffic.run.journal.steady_since == -inf:  # no warm-up
            if self.struck:  # it has begun during a fault
                traffic = None
            else:
                self._await_first(traffic)
        if traffic is None:
            return [_Passed(self), *markers]
        self.arm()
        failures = traffic.failures
        for run in self._runs:
            if run.read().is_ramping:
                run.wait_ramped(self.world.suite.limits.warm_up, unless=lambda: bool(failures()))
        self._read()
        self._demand_well()
        return [*markers, _LastCheck(self)]

    def let_fail(self) -> None:
        """A fault begins now, so failures no longer end the traffic. Call it for one that passes no `Injector`."""
        for run in self._runs:
            run.brake(armed=False)
        self._pass()

    def check_at(self, mark: str) -> None:
        """Raises Refusal for what has failed before this mark, the last thing before a fault."""
        for run in self._runs:
            if mark in run.marks:
                run.read_past(mark)
            else:
                run.brake(armed=False)
                run.read()
        self._demand_well()
        self._pass()

    def braked(self) -> Braked | None:
        """Why the observer has ended the traffic; None while it goes on."""
        with contextlib.suppress(ObserverError):  # whoever needs the journal says so
            self._read()
        return next(filter(None, (run.journal.braked for run in self._runs)), None)

    def demand_going(self) -> None:
        """Raises Refusal if the observer has ended the traffic."""
        if self.braked():
            self._demand_unbraked()

    @property
    def _guarded(self) -> Traffic | None:
        traffic = self.traffic
        return traffic if traffic and not traffic.faulted and traffic.journal is None else None

    @property
    def _runs(self) -> list[ProbeRun]:
        return traffic.runs if (traffic := self._guarded) else []

    def _read(self) -> None:
        for run in self._runs:
            run.read()

    def _pass(self) -> None:
        self.struck = True
        if self.traffic:
            self.traffic.faulted = True

    def _await_first(self, traffic: Traffic) -> None:
        """An early failure is harmless if a row of successes follows."""
        within = self.world.suite.limits.warm_up
        traffic.run.wait_confirmed(_FEW, traffic.leading, within, unless=lambda: bool(traffic.failures()))
        if traffic.failures():
            self.warm_up()

    def _demand_well(self) -> None:
        self._demand_unbraked()
        if (traffic := self._guarded) is None:
            return
        if failed := traffic.failures():
            blamed = _target_of(traffic, failed[-1].probe)
            failed = [attempt for attempt in failed if _target_of(traffic, attempt.probe) == blamed]
            errors = Counter(map(_error_of, failed)).most_common(_SHOWN)
            seen = "; ".join(f"{count} x {text}" for text, count in errors)
            raise self._fails_already(traffic, failed[-1].probe, errors[0][0], seen)
        for probe in (traffic.leading, *traffic.beside):
            if silent := _silence(traffic.run.journal.attempts(probe)):
                told = f"no answer for {silent:.0f} s"
                raise self._fails_already(traffic, probe, told, told)

    def _demand_unbraked(self) -> None:
        traffic = self._guarded
        run = next((one for one in self._runs if one.journal.braked), None)
        if traffic is None or run is None:
            return
        for other in (one for one in self._runs if one is not run):
            with contextlib.suppress(ObserverError, Unknown):
                other.stop(0.0)
        with contextlib.suppress(Unknown):
            run.wait_end(_TRIED_S)
        assert run.journal.braked
        raise self._explained(traffic, run, run.journal.braked)

    def _explained(self, traffic: Traffic, run: ProbeRun, braked: Braked) -> TrafficFails:
        """The traffic counts as the cause only if the target served when it began, or again when it had ended."""
        if exhausted_setting(braked.error):
            return self._fails_already(traffic, braked.probe, braked.error, braked.error)
        seen = f"{braked.failed} of the last {braked.of} attempts failed or hung: {braked.error}"
        if not (braked.well_at_first or (braked.recovered and braked.ever_served)):
            return self._fails_already(traffic, braked.probe, braked.error, seen)
        before = Counter(int(one.start) for one in run.journal.attempts() if one.start < braked.at)
        rate = max(*before.values(), sum(run.journal.rates.values()))
        seen = f"up to {rate:.0f} attempts a second, ended after {braked.at - run.journal.begin:.0f} s; {seen}"
        target, stopped = _target_of(traffic, braked.probe), f"so that was stopped and {self._nothing}"
        if braked.recovered:
            sentence, remedy = f"holdfast's own traffic overloaded {target}, {stopped}.", f"{_LOWER}."
            seen += "; single attempts succeeded afterwards"
        else:
            sentence = f"Under holdfast's own traffic {target} began to fail, {stopped}."
            remedy = f"{_LOWER}; if it fails without that traffic too, mend that first."
            seen += "; single attempts still failed afterwards"
        with contextlib.suppress(OSError):  # the result says it all the same
            (note := self._note(target)).parent.mkdir(parents=True, exist_ok=True)
            note.write_text(redact(seen), encoding="utf-8")
        traffic.invalid = True
        return TrafficFails(sentence, remedy, seen, our_doing=True)

    def _fails_already(self, traffic: Traffic, probe: str, error: str, seen: str) -> TrafficFails:
        traffic.invalid = True
        with contextlib.suppress(ObserverError, Unknown):  # the clean-up waits for the attempts under way
            traffic.run.stop(0.0)
        error, target = " ".join(error.split()), _target_of(traffic, probe)
        requests = "holdfast's own writes" if probe in traffic.companion_targets else "Requests"
        sentence = f"{requests} to {target} failed before the fault ({error}), so {self._nothing}."
        remedy = "Mend that, then run it again; if it comes of the load, lower most_per_second in the profile."
        if setting := exhausted_setting(error):
            remedy = (
                f"The server has no free connection. Raise {setting}, or shrink the applications' connection pools."
            )
        return TrafficFails(sentence, remedy, f"{traffic.all_titles.get(probe, probe)}: {seen}")

    @property
    def _nothing(self) -> str:
        return "nothing more was broken" if self.struck else "nothing was broken"

    def _note(self, target: str) -> Path:
        suite = self.world.suite
        return overload_note(results_dir(), f"{suite.run} {suite.profile.cluster.namespace} {target}")


@dataclass(slots=True)
class _LastCheck:
    """A marker that follows all others. The first of a fault's marks comes just before its injection."""

    guard: TrafficGuard

    def mark(self, name: str) -> float:
        self.guard.check_at(name)
        return 0.0


@dataclass(slots=True)
class _Passed:
    """A marker for a fault that needs no check."""

    guard: TrafficGuard

    def mark(self, name: str) -> float:
        del name
        self.guard.let_fail()
        return 0.0


def guard_of(world: World) -> TrafficGuard:
    """The scenario's guard."""
    if (found := world.things.find(TrafficGuard)) is None:
        world.things.put(found := TrafficGuard(world))
    return found


def begin(world: World, traffic: Traffic) -> None:
    """Makes it the scenario's traffic and registers its end; it would otherwise go on until its own deadline.

    Raises Refusal when traffic of this run has overloaded the same target before.
    """
    world.traffic = traffic
    traffic.most = world.installation.pace(traffic.most) if traffic.most else 0.0
    world.clean_ups.add("stop the customers", lambda: _stop(traffic))
    guard_of(world).watch(traffic)


def _stop(traffic: Traffic) -> None:
    journal = traffic.stop_all()
    if journal.marks and (note := describe_low_rate(journal, traffic.leading, traffic.target)):
        attach_caveat(note)
    for name in (traffic.leading, *traffic.beside):
        attempts = [traffic.in_the_end(one) for one in journal.attempts(name)]
        attach_response_times(journal.of(attempts), name, traffic.all_titles.get(name, name))


def _target_of(traffic: Traffic, probe: str) -> str:
    """Return the component that a probe sends its requests to."""
    return traffic.companion_targets.get(probe, traffic.target)


def _error_of(attempt: Attempt) -> str:
    """With its HTTP status: the body alone may look harmless."""
    error, status = attempt.error or "no answer", f"status {attempt.status}"
    return f"{status}: {error}" if attempt.status >= 400 and status not in error else error


def _silence(attempts: Sequence[Attempt]) -> float:
    """Seconds for which the latest attempts have all gone unanswered; 0 when that is usual."""
    served = [one for one in attempts if one.ok]
    if not served:
        return 0.0
    last_response = max(attempt.end for attempt in served)
    unanswered = [attempt.start for attempt in attempts if attempt.start > last_response]
    silent = unanswered[-1] - unanswered[0] if unanswered else 0.0
    return silent if silent > _SILENT_S + _SLOWER * max(one.seconds for one in served) else 0.0
