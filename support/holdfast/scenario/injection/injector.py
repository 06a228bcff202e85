"""Injects a scenario's faults, and requires that the system recovers afterwards.

Every fault of a step goes through `Injector.inject`. That runs the checks which need the scenario, and then calls
`FaultRunner.inject` in `faults/base.py`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from math import inf

from holdfast.base.errors import Broken, Refusal, Skipped, Unknown
from holdfast.base.explanation import Advice, Complaint, Detail, Explanation
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.clusters.base import NodeFaults
from holdfast.facts.attach import attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.faults.base import DeniedMidway, Fault, FaultRunner, Injection, LeavesTraces, Marker
from holdfast.faults.calls import ProxyFault
from holdfast.faults.means import spec_of
from holdfast.faults.nodes import ClusterPowerOff, NodeFault
from holdfast.faults.stop import Stopped
from holdfast.profiles.stores import CACHE
from holdfast.scenario.cleanup.drift import ConfigSnapshot, has_no_drift_from, snapshot_config
from holdfast.scenario.cleanup.interrupted import InterruptedWait
from holdfast.scenario.cleanup.recovery import (
    Restarts,
    SystemHealth,
    count_restarts,
    has_no_unexpected_restarts,
    is_fully_recovered,
    read_autoscaled_replicas,
    read_system_health,
)
from holdfast.scenario.cleanup.recovery_tracker import RecoveryTracker
from holdfast.scenario.injection.hits import get_declared_hits
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import streams
from holdfast.scenario.traffic.traffic_guard import guard_of
from holdfast.scenario.traffic.watch import FULL_RECOVERY_S
from holdfast.scenario.world import World
lazy from holdfast.base.expect import expect
lazy from holdfast.faults.intents import ByItself
lazy from holdfast.scenario.guards import preconditions, safety
lazy from holdfast.scenario.judging.blame import suggested_fixes

# How long the system must stay healthy after a fault. A fault in calls touches no pod and changes no endpoint, so a few
# polls for circuit breakers are enough.
_STABLE_AFTER_PROXY_FAULT_S = 1.0
# A node that has come back announces its pods, addresses and routes again for a while, as late as 19 s in a test.
_STABLE_AFTER_NODE_FAULT_S = 25.0


def injector(world: World) -> Injector:
    """Return the object that injects and reverts the scenario's faults, creating it on first use.

    The first call checks that the platform is healthy, and records its state. It raises Refusal if the scenario lacks
    the tag @disruptive or no fault is safe now, and Broken if its target's settings keep it from ever being stable.
    """
    with suppress(Unknown):  # raised if there is none yet
        return world.things.get(Injector)
    preconditions.require_disruptive_tag(world)
    system = world.installation
    for hit in get_declared_hits(world).hits or ():  # saves the preparation of a fault that the guards would skip
        if not hit.only and (reason := hit.missing_opt_in(system.profile)):
            raise Skipped(reason)
    runner = world.suite.faults().runner
    preconditions.require_healthy_system(world, runner)
    created = Injector(world, runner, count_restarts(system), read_autoscaled_replicas(system), snapshot_config(system))
    world.things.put(created)
    return created


def find_injector(world: World) -> Injector | None:
    """Return the scenario's injector, or None if no step has prepared a fault yet."""
    return world.things.find(Injector)


@dataclass(slots=True)
class InjectedFault:
    """A fault that may have taken effect."""

    fault: Fault
    hit: Sequence[Pod]
    ended_at: float = inf  # when it ended, on the runner's clock
    step_text: str = ""  # of the step that injected it
    started_at: float = inf  # on the runner's clock; infinite if the injection never began
    is_proved: bool = False  # whether its effect was observed

    def mark(self, name: str) -> float:
        """Record when the injection begins. The fault runner calls this just before it, and again after it."""
        del name
        self.started_at = min(self.started_at, SYSTEM_CLOCK.now())
        return self.started_at


@dataclass(slots=True)
class Injector:
    """Injects the faults of one scenario. At clean-up it ends them, and requires that the system recovers."""

    world: World
    runner: FaultRunner
    # The state before the first fault: restart counts, replicas of autoscaled workloads, and labels and settings.
    restarts: Restarts
    replicas_before: Mapping[str, int]
    config_before: ConfigSnapshot

    active_injections: list[Injection] = field(default_factory=list)  # the faults that have not been ended
    # The faults that must last as long as their steps say.
    full_duration_injections: list[Injection] = field(default_factory=list)
    stable_period_s: float = 0.0  # the seconds for which the system must stay healthy to count as recovered
    has_injected: bool = False  # whether any fault may have taken effect
    has_helped: bool = field(default=False, init=False)  # whether holdfast had to start an instance itself
    last_problems: Sequence[Complaint] = field(default=(), init=False)  # from the latest check for recovery
    injected: list[InjectedFault] = field(default_factory=list)
    comeback: RecoveryTracker = field(init=False)

    def __post_init__(self) -> None:
        self.comeback = RecoveryTracker(self.world)

    @property
    def system(self) -> Installation:
        """The platform under test."""
        return self.world.installation

    def inject(
        self, fault: Fault, runs: Sequence[Marker], hit: Sequence[Pod], *, alongside: bool = False, calm: float = 0.0
    ) -> Injection:
        """Check that a fault is safe and that the running step may cause it. Then inject it and return its handle.

        - `runs`: the running test traffic, which records the time of the injection.
        - `hit`: the pods that may restart because of the fault.
        - `alongside`: allow it while another fault is active.
        - `calm`: the seconds for which the platform must stay healthy afterwards, in place of the default.
        """
        get_declared_hits(self.world).require_covers(fault, self.system)
        _require_opt_in(fault, self.system)
        self.runner.check_reach(fault)  # first: no opt-in for data loss would allow such a fault
        safety.require_safe_fault(self.world, fault, hit, not_injected_clause(self.world))
        runs = [*_admit_in_other_streams(self.world), *guard_of(self.world).admit_fault(runs)]

        self._prepare_recovery(fault, hit, calm)
        self.system.platform.faults.log_fault(fault, self.world.suite.run)
        had_injected = self.has_injected
        self.has_injected = True
        record = InjectedFault(fault, hit, step_text=get_declared_hits(self.world).step_text)
        self.injected.append(record)
        try:
            injection = self.runner.inject(
                fault,
                [*runs, record],
                within=self.world.suite.limits.fault_effect,
                alongside=alongside or bool(self.active_injections),
            )
        except (Refusal, Skipped) as error:
            if not self._was_stopped_midway(error):
                self.has_injected = had_injected
                self.injected.pop()
                _mention_traces(error, fault)
            raise

        record.is_proved = True
        if not fault.seconds:
            record.ended_at = SYSTEM_CLOCK.now()
        self.active_injections.append(injection)
        self._start_recovery_if_all_ended()
        attach_text("Proof of the fault", injection.proof)
        return injection

    def inject_once(
        self, fault: Fault, hit: Sequence[Pod], runs: Sequence[Marker] = (), *, alongside: bool = False
    ) -> None:
        """Inject an instantaneous fault, such as a crash, and mark it as ended.

        `hit` lists the pods that may restart. `runs` is the test traffic that records the time of the injection.
        `alongside` allows it while another fault is active.
        """
        injection = self.inject(fault, runs, hit, alongside=alongside)
        self.end(injection)

    def end(self, injection: Injection, runs: Sequence[Marker] = ()) -> None:
        """Revert a fault, or confirm that it has expired.

        `runs` is the test traffic that records the time of its end.
        """
        for name in streams.others(self.world) if runs else ():
            with streams.selecting(self.world, name):
                runs = [*runs, self.world.traffic.run]
        self.runner.end(injection, runs, within=self.world.suite.limits.fault_effect)
        self.active_injections.remove(injection)
        for record in self.injected:
            if record.fault is injection.fault:
                record.ended_at = min(record.ended_at, SYSTEM_CLOCK.now())
        if _needs_ending(injection):
            self._start_recovery_if_all_ended()

    def end_all(self) -> None:
        """Revert every active fault, the latest first."""
        for injection in reversed(list(self.active_injections)):
            self.end(injection)

    def _was_stopped_midway(self, error: Refusal | Skipped) -> bool:
        """Return whether `error` interrupted an injection that had already begun, so the fault may have
        taken effect.
        """
        if isinstance(error, Stopped):
            return self.world.suite.stop.injection_started
        return isinstance(error, DeniedMidway)

    # Recovery

    def _prepare_recovery(self, fault: Fault, hit: Sequence[Pod], stable_s: float) -> None:
        """Register the clean-ups that end this fault and check the recovery, and note which pods may restart."""
        self.stable_period_s = max(
            self.stable_period_s, stable_s or _stable_seconds_after(fault, self.system.stable_period_s)
        )
        self.restarts.hit_pods |= {pod.name_from(self.system.namespace) for pod in hit}
        # Clean-ups run in reverse order. So faults end first, then recovery is checked, and then test data is removed.
        self.world.clean_ups.add_or_replace(
            "verify that the system has fully recovered", self._require_recovery_at_clean_up
        )
        self.world.clean_ups.add_or_replace("start what has not come back", self._start_exited)
        self.world.clean_ups.add_or_replace("end every fault", self.end_all)
        self.comeback.record_fault_start()

    def _start_recovery_if_all_ended(self) -> None:
        """Start the recovery clock if no fault is in effect any more."""
        if not any(_needs_ending(injection) for injection in self.active_injections):
            self.comeback.record_faults_ended()

    def poll_health(self) -> None:
        """Check the platform's health once, if a check is due, to track its recovery while a step waits.

        A store's members are not queried while pods are missing.
        """

        def read_health(deadline: Deadline) -> SystemHealth:
            pod_problems: list[Complaint] = []
            for state in self.system.parts.states():
                pod_problems.extend(state.complaints())
            if pod_problems:
                return SystemHealth(pod_problems)
            return read_system_health(self.system, deadline, self.replicas_before)

        self.comeback.poll_health(read_health)

    def _start_exited(self) -> None:
        """Start the instances that would stay down for good. Raise Broken if there are any: they did not heal."""
        if findings := list(self.runner.start_exited()):
            self.has_helped = True
            self._record_recovery_promise(kept=False)
            headline = self._with_promise_id("The system has not recovered by itself, so holdfast has started it again")
            raise Broken(Explanation(f"{headline}.", observations=findings, advice=Advice(suggested_fixes(findings))))

    def _require_recovery_at_clean_up(self) -> None:
        """Raise Broken, and add a warning to the report, if the system has not recovered by the scenario's end."""
        try:
            self.require_full_recovery(max(FULL_RECOVERY_S, self.comeback.missed_limit_s))
        except Broken:
            if self.last_problems:
                problems = "; ".join(str(problem) for problem in self.last_problems)
                attach_caveat(
                    f"The system in {self.system.namespace} had NOT recovered when its scenario ended: "
                    f"{problems}. Check it now, because it may need manual repair."
                )
            raise

    def require_full_recovery(self, within: float = FULL_RECOVERY_S) -> None:
        """Raise Broken unless the system recovers in time, with no unexplained restart and no changed setting."""
        if not self.has_injected:
            return
        self._record_recovery_promise(kept=False)  # stays so if a check below raises
        interrupted_wait = InterruptedWait(self.system)

        def read_health(deadline: Deadline) -> SystemHealth:
            health = read_system_health(self.system, deadline, self.replicas_before)
            self.last_problems = health.problems
            return interrupted_wait.check(health, deadline)

        reason = self._with_promise_id("The system has not fully recovered by itself")

        def await_health(timeout: float) -> SystemHealth:
            return self.world.eventually(read_health, is_fully_recovered(), timeout, reason)

        if not self.comeback.stays_healthy(read_health, self.stable_period_s):
            self.comeback.wait_if_overdue(await_health, within)
            self.world.eventually(read_health, is_fully_recovered(), within, reason, lasting=self.stable_period_s)

        restarts = self.restarts.unexpected(self.system)
        expect(
            restarts,
            has_no_unexpected_restarts(),
            self._with_promise_id("A pod has restarted although no fault hit it"),
        )
        self.require_no_drift()
        self._record_recovery_promise(kept=not self.has_helped)

    def require_no_drift(self) -> None:
        """Raise Broken unless labels, settings and replica counts are as they were before the first fault."""
        reason = self._with_promise_id("The system's configuration has changed since before the fault")
        expect(snapshot_config(self.system), has_no_drift_from(self.config_before), reason)

    def _record_recovery_promise(self, *, kept: bool) -> None:
        """Record the result of the promise to recover after every fault, if the system makes that promise."""
        if promise_id := self.system.recovery_promise_id:
            self.world.invariants[promise_id] = kept

    def _with_promise_id(self, reason: str) -> str:
        """Append the id of the system's recovery promise to a message, if it has one."""
        promise_id = self.system.recovery_promise_id
        return f"{reason} ({promise_id})" if promise_id else reason


def _require_opt_in(fault: Fault, system: Installation) -> None:
    spec = spec_of(fault)
    if spec and spec.opt_in and (reason := spec.opt_in.why_missing(system.profile)):
        raise Skipped(reason)


def _admit_in_other_streams(world: World) -> list[Marker]:
    """Raise Refusal if the scenario's other traffic already fails. Return the hooks that mark a fault in it."""
    markers: list[Marker] = []
    for name in streams.others(world):
        with streams.selecting(world, name):
            markers.extend(guard_of(world).admit_fault(world.traffic.running_probes.own_runs))
    return markers


def _mention_traces(error: Refusal | Skipped, fault: Fault) -> None:
    """Add notes to a rejected fault's error about anything that its preparation has left in the cluster."""
    if not isinstance(fault, LeavesTraces):
        return
    for trace in fault.traces():
        explanation = error.explanation
        error.explanation = replace(explanation, notes=[*explanation.notes, Detail("Note", trace)])


def _needs_ending(injection: Injection) -> bool:
    """Return whether a fault stays in effect until it is ended. A crash, for example, does not."""
    if injection.fault.seconds:
        return True
    remedy_types = {type(remedy) for remedy in injection.remedies}
    return remedy_types != {ByItself}


def _stable_seconds_after(fault: Fault, default: float) -> float:
    """Return how long the system must stay healthy after this fault to count as recovered."""
    if isinstance(fault, NodeFault | ClusterPowerOff):
        return _STABLE_AFTER_NODE_FAULT_S
    if isinstance(fault, ProxyFault):
        return _STABLE_AFTER_PROXY_FAULT_S
    return default


def warm_up(world: World) -> None:
    """Prepare for a fault: wait until the platform is healthy, and then until test requests succeed steadily.

    The order matters. The health checks take seconds of CPU, and a request that fails between the warm-up and the fault
    would invalidate the measurement.
    """
    fault_injector = injector(world)
    for stream in streams.others(world):
        with streams.selecting(world, stream):
            guard_of(world).warm_up()
    guard_of(world).warm_up()
    if fault_injector.replicas_before and not fault_injector.has_injected:
        # An autoscaler may have reacted to the warm-up, or to the previous scenario.
        preconditions.await_starting_pods(world)
        preconditions.await_terminating_pods(world)
        before = fault_injector.replicas_before
        current = read_autoscaled_replicas(fault_injector.system)
        fault_injector.replicas_before = {name: max(size, before[name]) for name, size in current.items()}


def not_injected_clause(world: World) -> str:
    """Return "no fault was injected" for an error message, or "no further fault ..." after an earlier one."""
    fault_injector = find_injector(world)
    if fault_injector and fault_injector.has_injected:
        return "no further fault was injected"
    return "no fault was injected"


def unexplained_restarts(world: World) -> list[str]:
    """Describe the pods that have restarted since the first fault although no fault hit them."""
    fault_injector = find_injector(world)
    if fault_injector is None:
        return []
    return fault_injector.restarts.unexpected(fault_injector.system)


def recovery_tracker_of(world: World) -> RecoveryTracker:
    """Return the record of the system's recovery, which is empty before the first fault."""
    fault_injector = find_injector(world)
    return fault_injector.comeback if fault_injector else RecoveryTracker(world)


def is_fault_ongoing(world: World) -> bool:
    """Return whether a fault with a duration has been injected and not yet ended."""
    fault_injector = find_injector(world)
    return fault_injector is not None and any(injection.fault.seconds for injection in fault_injector.active_injections)


def require_fault_injected(world: World) -> Injector:
    """Return the scenario's injector. Raise Unknown if there was no fault, since then nothing can have recovered."""
    fault_injector = world.things.get(Injector)
    if not fault_injector.has_injected:
        raise Unknown("this step checks a recovery, but no earlier step has injected a fault")
    return fault_injector


def node_faults(world: World) -> NodeFaults:
    """Return the provider's controls for nodes. Raise Unknown if it cannot make nodes fail."""
    if world.suite.platform.node_faults is None:
        raise Unknown("holdfast cannot make nodes fail on this cluster")
    return world.suite.platform.node_faults


def affected_by_loss_of(system: Installation, node: str) -> list[Pod]:
    """Return the pods that may restart when a node is lost: those on it, and background workers on any node.

    Workers count only if the profile has a cache, which holds their queue. They restart after 40 s without it. That can
    happen while DNS still returns addresses on the lost node.
    """
    workers: set[str] = set()
    if system.profile.section(CACHE):
        workers.update(system.profile.workloads)
        for site in system.profile.web.values():
            workers.difference_update(site.workloads)
    pods: list[Pod] = []
    for name in system.profile.entries:
        pods.extend(pod for pod in system.parts.pods(name) if pod.node == node or name in workers)
    return pods
