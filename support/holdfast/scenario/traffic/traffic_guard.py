"""Starts a scenario's traffic under guard; see `start_traffic`.

The guard rejects a fault while the traffic already fails, and rejects traffic to a target that it has overloaded
before. Until the first fault it keeps the observer's emergency stop (its "brake") on, which ends the traffic if most
requests fail or hang.
"""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import inf
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.stops import overload_marker
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.folders import results_dir
from holdfast.facts.redaction import redact
from holdfast.faults.base import Marker
from holdfast.observer.agent.connection_errors import exhausted_setting
from holdfast.observer.run import ObserverError, ProbeRun
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.traffic.slow_traffic import describe_low_rate
from holdfast.scenario.traffic.spec import UNKNOWN_INSTANCES
from holdfast.scenario.world import AboutTraffic, World
from holdfast.verdicts.attempts import Attempt, EmergencyStop, Journal
lazy from holdfast.scenario.traffic.response_times import attach_response_times

_MIN_SUCCESSES = 3  # enough to show that traffic without a warm-up works
_EMERGENCY_STOP_TIMEOUT_S = 60.0  # for the requests in flight, and the single trial requests after the stop, to end
# A target hangs if it has not responded for this long, plus this multiple of its slowest response.
_SILENCE_S = 2.0
_SLOWEST_RESPONSE_FACTOR = 2
_ERRORS_SHOWN = 3
_LOWER_THE_RATE = "Lower most_per_second in the profile, or give the target more capacity"


def start_traffic(world: World, traffic: Traffic) -> None:
    """Set already running traffic as `world.traffic`, monitor it, and register a clean-up that stops it.

    Raise Refusal if this run's traffic has overloaded the same target before.
    """
    world.traffic = traffic
    traffic.specification = replace(traffic.specification, instances=_count_instances(world))
    if not world.may_break_connection_pools:
        traffic.specification = replace(traffic.specification, pool_size=1)
    if traffic.specification.max_rate:
        traffic.specification = replace(
            traffic.specification, max_rate=world.installation.pace(traffic.specification.max_rate)
        )
    world.clean_ups.add("stop the test traffic", lambda: _stop_and_report(traffic))
    guard_of(world).watch(traffic)


def _count_instances(world: World) -> int:
    """Return the most pods that any workload has. Where the profile gives only a minimum, they are counted."""
    system = world.installation
    counts = []
    for name, entry in system.profile.entries.items():
        is_exact = entry.replicas == entry.min_pods and not entry.autoscaler
        counts.append(entry.min_pods if is_exact else max(entry.min_pods, len(system.parts.pods(name))))
    return max(counts, default=UNKNOWN_INSTANCES)


def guard_of(world: World) -> TrafficGuard:
    """Return the object that checks the scenario's traffic before a fault, creating it on first use."""
    guard = world.things.find(TrafficGuard)
    if guard is None:
        guard = TrafficGuard(world)
        world.things.put(guard)
    return guard


class TrafficFails(Refusal):
    """The traffic fails without a fault. Pass `our_doing` if the target was healthy until that traffic began."""

    def __init__(self, headline: str, remedy: str, observations: Sequence[str], *, our_doing: bool = False) -> None:
        super().__init__(Explanation(headline, observations=observations), remedy, ExitCode.UNSAFE_TARGET)
        self.caused_by_own_load = our_doing


@dataclass(slots=True)
class TrafficGuard(AboutTraffic):
    """Guards a scenario's traffic until the first fault under it. From then on, attempts are expected to fail."""

    world: World
    traffic: Traffic | None = None
    has_injected: bool = False  # whether the scenario has had a fault, perhaps before its traffic began

    def watch(self, traffic: Traffic) -> None:
        """Start monitoring new traffic for failures before a fault.

        If an earlier scenario has overloaded the same target, stop the traffic and raise Refusal.
        """
        self.traffic = traffic
        target = traffic.specification.target
        marker_file = self._overload_marker_path(target)
        if marker_file.exists():
            traffic.stop()
            headline = f"Inconclusive: {target} failed under holdfast's own traffic earlier in this run."
            raise TrafficFails(
                headline, f"{_LOWER_THE_RATE}.", [marker_file.read_text(encoding="utf-8")], our_doing=True
            )
        for run in self._guarded_runs:
            # Disabling the emergency stop also ends the ramp-up: traffic during a fault must keep a fixed schedule.
            run.brake(armed=not self.has_injected)

    def add_companion(self, writer: Traffic, target: str) -> None:
        """Monitor a second stream of traffic, `writer`, which writes directly to the store `target`.

        Wait for its first successful writes, and raise Refusal or Unknown if they do not come.
        """
        run = writer.run
        traffic = self.world.find_traffic()
        if traffic:
            traffic.running_probes.companion_runs.append(run)
            for probe in writer.endpoint_probes:
                traffic.running_probes.companion_targets[probe] = target
        self.arm()
        within = self.world.suite.limits.warm_up
        try:
            run.wait_confirmed(_MIN_SUCCESSES, writer.leading, within, unless=lambda: bool(run.journal.emergency_stop))
        except Unknown as error:
            prefix = f"holdfast's own writes to {target} were not confirmed. "
            raise Unknown(error.explanation.prefixed(prefix)) from error
        self._require_no_emergency_stop()
        if not self._guarded_traffic:  # nothing else will disable the writer's emergency stop when a fault begins
            run.brake(armed=False)

    def arm(self) -> None:
        """Tell the observer to stop the traffic if most requests fail before the next fault begins."""
        for run in self._guarded_runs:
            run.brake(armed=True)

    def warm_up(self) -> None:
        """Wait until the traffic succeeds steadily. Raise Refusal if it keeps failing, or Unknown on a timeout."""
        self.arm()
        try:
            self.world.traffic.warm_up(self.world.suite.limits.warm_up)
        except Unknown:
            self._require_healthy()
            raise
        self._require_healthy()

    def admit_fault(self, markers: Sequence[Marker]) -> Sequence[Marker]:
        """Check that the test traffic is healthy before a fault. Raise Refusal if requests already fail.

        Return the hooks to call at the moment of injection: the given `markers`, plus one that checks the traffic
        again. That is needed because preparing a fault can take seconds.
        """
        traffic = self._guarded_traffic
        if traffic is None:
            return [_DisableEmergencyStop(self), *markers]
        warmed_up = traffic.run.journal.warm_up_ended_at > -inf
        if not warmed_up:
            if self.has_injected:  # the traffic began during a fault, so it may fail
                return [_DisableEmergencyStop(self), *markers]
            self._await_first_successes(traffic)
        self.arm()
        for run in self._guarded_runs:
            if run.read().is_ramping:
                run.wait_ramped(self.world.suite.limits.warm_up, unless=lambda: bool(traffic.failures()))
        self._read_journals()
        self._require_healthy()
        return [*markers, _LastCheck(self)]

    def allow_failures(self) -> None:
        """Turn off the observer's emergency stop, because a fault begins and requests are expected to fail.

        Call this for a fault that does not go through the `Injector`.
        """
        for run in self._guarded_runs:
            run.brake(armed=False)
        self._stop_guarding()

    def check_at(self, mark: str) -> None:
        """Check the traffic one last time before a fault, and from then on allow requests to fail.

        `mark` names the fault's start in the request log. Raise Refusal if a request failed before it.
        """
        for run in self._guarded_runs:
            if mark in run.marks:
                run.read_past(mark)
            else:
                run.brake(armed=False)
                run.read()
        self._require_healthy()
        self._stop_guarding()

    def read_emergency_stop(self) -> EmergencyStop | None:
        """Return the details if the observer has aborted the traffic because too many requests failed, or
        else None.
        """
        with contextlib.suppress(ObserverError):  # the next step that needs the journal reports it
            self._read_journals()
        run = self._run_with_emergency_stop()
        return run.journal.emergency_stop if run else None

    def require_running(self) -> None:
        """Raise Refusal if the observer has aborted the traffic because too many requests failed before a fault."""
        if self.read_emergency_stop():
            self._require_no_emergency_stop()

    @property
    def _guarded_traffic(self) -> Traffic | None:
        """The scenario's traffic while it runs and no fault has begun, or else None."""
        traffic = self.traffic
        if traffic is None or traffic.fault_watch.fault_began or traffic.running_probes.stopped:
            return None
        return traffic

    @property
    def _guarded_runs(self) -> list[ProbeRun]:
        """The probe runs whose requests must currently succeed. Empty once a fault has begun."""
        traffic = self._guarded_traffic
        return traffic.runs if traffic else []

    def _run_with_emergency_stop(self) -> ProbeRun | None:
        """Return the first probe run that the observer has stopped because of failures, or None."""
        for run in self._guarded_runs:
            if run.journal.emergency_stop:
                return run
        return None

    def _read_journals(self) -> None:
        """Fetch the latest request results from the observers. Do nothing once a fault has begun."""
        for run in self._guarded_runs:
            run.read()

    def _stop_guarding(self) -> None:
        """Record that a fault has begun, so that failing requests are no longer an error."""
        self.has_injected = True
        if self.traffic:
            self.traffic.fault_watch.fault_began = True

    def _await_first_successes(self, traffic: Traffic) -> None:
        """Wait for a few successful requests, or for a full warm-up if any request fails."""
        within = self.world.suite.limits.warm_up
        traffic.run.wait_confirmed(_MIN_SUCCESSES, traffic.leading, within, unless=lambda: bool(traffic.failures()))
        if traffic.failures():  # an early failure is harmless if a streak of successes follows
            self.warm_up()

    def _require_healthy(self) -> None:
        """Raise Refusal if the observer has stopped the traffic, or requests failed or hung after the warm-up."""
        self._require_no_emergency_stop()
        traffic = self._guarded_traffic
        if traffic is None:
            return
        failures = traffic.failures()
        if failures:
            probe = failures[-1].probe
            target = _target_of(traffic, probe)
            errors = Counter(
                attempt.describe_failure() for attempt in failures if _target_of(traffic, attempt.probe) == target
            )
            frequent_errors = errors.most_common(_ERRORS_SHOWN)
            most_frequent, _ = frequent_errors[0]
            observations = [f"{count} x {error}" for error, count in frequent_errors]
            raise self._reject_failing_target(traffic, probe, most_frequent, observations)
        for probe in traffic.endpoint_probes:
            silent_s = _seconds_without_response(traffic.run.journal.attempts(probe))
            if silent_s:
                error = f"no response for {silent_s:.0f} s"
                raise self._reject_failing_target(traffic, probe, error, [error])

    def _require_no_emergency_stop(self) -> None:
        """If the observer has aborted any traffic because too many requests failed, stop the rest and raise
        Refusal.
        """
        traffic = self._guarded_traffic
        stopped_run = self._run_with_emergency_stop()
        if traffic is None or stopped_run is None:
            return
        for run in self._guarded_runs:
            if run is not stopped_run:
                with contextlib.suppress(ObserverError, Unknown):
                    run.stop(0.0)
        with contextlib.suppress(Unknown):
            stopped_run.wait_end(_EMERGENCY_STOP_TIMEOUT_S)
        stop = stopped_run.journal.emergency_stop
        assert stop
        if exhausted_setting(stop.error):
            raise self._reject_failing_target(traffic, stop.probe, stop.error, [stop.error])
        summary = f"{stop.failed} of the last {stop.of} requests failed or hung: {stop.error}"
        # The traffic counts as the cause only if the target worked when it began, or again after it had ended.
        if stop.well_at_first or (stop.recovered and stop.ever_served):
            raise self._reject_overloaded_target(traffic, stopped_run.journal, stop, summary)
        raise self._reject_failing_target(traffic, stop.probe, stop.error, [summary])

    def _reject_overloaded_target(
        self, traffic: Traffic, journal: Journal, stop: EmergencyStop, summary: str
    ) -> TrafficFails:
        """Return the exception to raise when holdfast's own traffic has overloaded its target.

        Also mark the measurement as invalid, and record the overload so that later scenarios leave the target alone.
        """
        attempts_by_second = Counter(int(attempt.start) for attempt in journal.attempts() if attempt.start < stop.at)
        peak_rate = max(*attempts_by_second.values(), sum(journal.rates.values()))
        duration_s = stop.at - journal.begin
        observations = [
            f"the traffic reached {peak_rate:.0f} requests per second and was stopped after {duration_s:.0f} s",
            summary,
        ]
        target = _target_of(traffic, stop.probe)
        consequence = f"so the traffic was stopped and {self._not_injected_clause}"
        if stop.recovered:
            headline = f"holdfast's own traffic overloaded {target}, {consequence}."
            remedy = f"{_LOWER_THE_RATE}."
            observations.append("individual requests succeeded afterwards")
        else:
            headline = f"Under holdfast's own traffic {target} began to fail, {consequence}."
            remedy = f"{_LOWER_THE_RATE}; if it fails without that traffic too, fix that first."
            observations.append("individual requests still failed afterwards")
        with contextlib.suppress(OSError):  # this scenario's result reports the overload even without the file
            marker_file = self._overload_marker_path(target)
            marker_file.parent.mkdir(parents=True, exist_ok=True)
            marker_file.write_text(redact("; ".join(observations)), encoding="utf-8")
        traffic.step_results.invalid = True
        return TrafficFails(headline, remedy, observations, our_doing=True)

    def _reject_failing_target(
        self, traffic: Traffic, probe: str, error: str, observations: Sequence[str]
    ) -> TrafficFails:
        """Return the exception to raise when requests already fail before the fault is injected.

        Also stop the traffic and mark its measurement as invalid. `error` is what the requests of `probe` got, and
        `observations` are detail lines for the message.
        """
        traffic.step_results.invalid = True
        with contextlib.suppress(ObserverError, Unknown):  # the clean-up waits for the attempts in flight
            traffic.run.stop(0.0)
        error = " ".join(error.split())
        target = _target_of(traffic, probe)
        requests = "holdfast's own writes" if probe in traffic.running_probes.companion_targets else "Requests"
        headline = f"{requests} to {target} failed before the fault ({error}), so {self._not_injected_clause}."
        setting = exhausted_setting(error)
        if setting:
            remedy = (
                f"The server has no free connection. Raise {setting}, or shrink the applications' connection pools."
            )
        else:
            remedy = (
                "Fix that, then run the test again. If the load is the cause, lower most_per_second in the profile."
            )
        title = traffic.all_titles.get(probe, probe)
        return TrafficFails(headline, remedy, [f"{title}: {observations[0]}", *observations[1:]])

    @property
    def _not_injected_clause(self) -> str:
        """The clause that tells the user that the rejected fault was not injected."""
        return "no further fault was injected" if self.has_injected else "no fault was injected"

    def _overload_marker_path(self, target: str) -> Path:
        """Return the path of the file that tells later scenarios that this run has overloaded the target."""
        suite = self.world.suite
        return overload_marker(results_dir(), f"{suite.run} {suite.profile.cluster.namespace} {target}")


@dataclass(slots=True)
class _LastCheck:
    """A hook that checks the traffic once more after a fault's start time is recorded, just before its injection."""

    guard: TrafficGuard

    def mark(self, name: str) -> float:
        """Raise Refusal if test requests already fail. This hook runs just before a fault is injected.

        `name` labels that moment in the request log. The result is always 0, as this hook records no timestamp.
        """
        self.guard.check_at(name)
        return 0.0


@dataclass(slots=True)
class _DisableEmergencyStop:
    """A hook that turns off the observer's emergency stop, for a fault that needs no check of the traffic."""

    guard: TrafficGuard

    def mark(self, name: str) -> float:
        """Tell the observer not to abort the traffic when requests fail. This hook runs just before a fault.

        `name` is ignored. The result is always 0, as this hook records no timestamp.
        """
        del name
        self.guard.allow_failures()
        return 0.0


def _stop_and_report(traffic: Traffic) -> None:
    """Stop the traffic, and attach each endpoint's response times to the report."""
    journal = traffic.stop_all()
    if journal.marks:
        caveat = describe_low_rate(journal, traffic.leading, traffic.specification.target)
        if caveat:
            attach_caveat(caveat)
    for probe in traffic.endpoint_probes:
        attach_response_times(journal, probe, traffic.all_titles.get(probe, probe))


def _target_of(traffic: Traffic, probe: str) -> str:
    """Return the component that a probe sends its requests to."""
    return traffic.running_probes.companion_targets.get(probe, traffic.specification.target)


def _seconds_without_response(attempts: Sequence[Attempt]) -> float:
    """Return for how many seconds the latest attempts have had no response, or 0 if that is usual for the target."""
    successes = [attempt for attempt in attempts if attempt.ok]
    if not successes:
        return 0.0
    last_response = max(attempt.end for attempt in successes)
    unanswered = [attempt for attempt in attempts if attempt.start > last_response]
    if not unanswered:
        return 0.0
    silent_s = unanswered[-1].start - unanswered[0].start
    usual_s = _SILENCE_S + _SLOWEST_RESPONSE_FACTOR * max(attempt.seconds for attempt in successes)
    return silent_s if silent_s > usual_s else 0.0
