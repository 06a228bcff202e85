"""Injects a scenario's faults: the preconditions, and the recovery that is required afterwards."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from math import inf

from holdfast.base.errors import ExitCode, Refusal, Skipped
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline, Unknown
from holdfast.clusters.base import NodeFaults
from holdfast.faults import history
from holdfast.faults.base import DeniedMidway, Fault, FaultRunner, Injection, LeavesTraces, Marker
from holdfast.faults.calls import ProxyFault
from holdfast.faults.intents import ByItself
from holdfast.faults.nodes import ClusterPowerOff, NodeFault
from holdfast.faults.stop import Stopped
from holdfast.findings.finding import Finding
from holdfast.profiles.stores import CACHE
from holdfast.report.attach import attach_text
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.cleanup.comeback import Comeback
from holdfast.scenario.cleanup.drift import Arrangement, arrangement, is_as_before
from holdfast.scenario.cleanup.interrupted import Impatience
from holdfast.scenario.cleanup.recovery import (
    Restarts,
    SystemHealth,
    count_restarts,
    is_full,
    none_unexpected,
    read_strength,
    sizes,
)
from holdfast.scenario.guards import safety
from holdfast.scenario.guards.cordons import refuse_cordoned
from holdfast.scenario.guards.turnover import await_arrivals, await_departures
from holdfast.scenario.injection.hits import Announced
from holdfast.scenario.judging.blame import with_changes
from holdfast.scenario.judging.promised_return import FULL_STRENGTH_S as FULL_STRENGTH_S
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, Workload, all_pods
from holdfast.scenario.traffic.guard import guard_of
from holdfast.scenario.world import World

_CALM_AFTER_CALLS_S = 1.0  # no pod was touched, so no endpoint changes: a few polls for circuit breakers
# After a node has come back its pods, addresses and routes are announced anew for a while (seen: once more at 19 s).
_CALM_AFTER_MACHINE_S = 25.0


@dataclass(slots=True)
class Injected:
    """A fault that may have taken effect."""

    fault: Fault
    hit: Sequence[Pod]
    over: float = inf  # on the suite's clock


@dataclass(slots=True)
class Injector:
    """Injects the faults of one scenario, ends them at its end, and then demands the system's full strength."""

    world: World
    runner: FaultRunner
    restarts: Restarts
    sizes: Mapping[str, int]  # of what an autoscaler sizes, before the first fault
    arranged: Arrangement  # before the first fault
    open: list[Injection] = field(default_factory=list)
    stated: list[Injection] = field(default_factory=list)  # those that must last as long as their steps say
    calm: float = 0.0  # seconds for which full strength must hold
    struck: bool = False  # whether anything may have been broken
    last_problems: Sequence[str] = field(default=(), init=False)  # of the latest check for recovery
    injected: list[Injected] = field(default_factory=list)
    comeback: Comeback = field(init=False)

    def __post_init__(self) -> None:
        self.comeback = Comeback(self.world)

    @property
    def system(self) -> Installation:
        return self.world.installation

    def inject(
        self, fault: Fault, runs: Sequence[Marker], hit: Sequence[Pod], *, alongside: bool = False, calm: float = 0.0
    ) -> Injection:
        """Injects a fault between two marks of the probes. `hit`: pods whose restart it explains.

        `calm`: seconds for which full strength must hold afterwards, if not as long as after any fault of its kind.
        """
        (self.world.things.find(Announced) or Announced()).demand(fault, self.system)
        safety.demand_harmless(self.world, fault, hit, nothing_stopped(self.world))
        runs = guard_of(self.world).admit(runs)
        self.calm = max(self.calm, calm or _calm_after(fault, self.system.calm_s))
        self.restarts.explained |= {pod.name for pod in hit}
        # On top of everything that the scenario has registered so far: first the faults end, then full strength is
        # demanded, then test data is removed.
        self.world.clean_ups.renew("see the system at full strength again", self._see_full_strength)
        self.world.clean_ups.renew("end every fault", self.end_all)
        self.comeback.strike()
        history.remember(self.system.cluster, fault.target, fault.seconds, self.world.suite.run)
        struck_before, self.struck = self.struck, True
        self.injected.append(noted := Injected(fault, hit))
        try:
            injection = self.runner.inject(
                fault, runs, within=self.world.suite.limits.fault_effect, alongside=alongside or bool(self.open)
            )
        except (Refusal, Skipped) as error:  # refused before anything was touched, unless it was stopped midway
            midway = isinstance(error, DeniedMidway) or (isinstance(error, Stopped) and self.world.suite.stop.struck)
            self.struck = struck_before or midway
            if not midway:
                self.injected.pop()
                _mention_traces(error, fault)
            raise
        noted.over = inf if fault.seconds else SYSTEM_CLOCK.now()
        self.open.append(injection)
        self._note_if_over()
        attach_text("Proof of the fault", injection.proof)
        return injection

    def once(self, fault: Fault, hit: Sequence[Pod], runs: Sequence[Marker] = (), *, alongside: bool = False) -> None:
        """Injects a fault that is over as soon as it has happened."""
        self.end(self.inject(fault, runs, hit, alongside=alongside))

    def end(self, injection: Injection, runs: Sequence[Marker] = ()) -> None:
        """Ends a fault now, or notices that it has ended by itself; `runs` mark when it was seen to be over."""
        self.runner.end(injection, runs, within=self.world.suite.limits.fault_effect)
        self.open.remove(injection)
        for one in (one for one in self.injected if one.fault is injection.fault):
            one.over = min(one.over, SYSTEM_CLOCK.now())
        if _needs_ending(injection):
            self._note_if_over()

    def _note_if_over(self) -> None:
        if not any(map(_needs_ending, self.open)):
            self.comeback.leave_alone()

    def end_all(self) -> None:
        """Ends what is still open, last first."""
        for injection in reversed(list(self.open)):
            self.end(injection)

    def glance(self) -> None:
        """Begins the recovery check beside another wait. Members are not asked while pods are missing."""

        def look(deadline: Deadline) -> SystemHealth:
            missing = [text for state in self.system.parts.states() for text in state.complaints()]
            return SystemHealth(missing) if missing else read_strength(self.system, deadline, self.sizes)

        self.comeback.glance(look)

    def _see_full_strength(self) -> None:
        try:
            self.demand_full_strength(max(FULL_STRENGTH_S, self.comeback.overdue))
        except Broken:
            if self.last_problems:
                attach_caveat(
                    f"The system in {self.system.namespace} had NOT recovered when its scenario ended: "
                    f"{'; '.join(self.last_problems)}. Check it now, because it may need a person to repair it."
                )
            raise

    def demand_full_strength(self, within: float = FULL_STRENGTH_S) -> None:
        """Raises Broken unless everything has recovered in the promised time and nothing restarted without cause."""
        if not self.struck:
            return
        promise = self.system.always
        self.world.invariants |= {promise: False} if promise else {}

        impatience = Impatience(self.system)

        def look(deadline: Deadline) -> SystemHealth:
            health = read_strength(self.system, deadline, self.sizes)
            self.last_problems = health.problems
            return impatience.check(health, deadline)

        reason = self._told("The system has not returned to full strength by itself")
        if not self.comeback.stays_calm(look, self.calm):
            self.comeback.demand_in_time(lambda left: self.world.eventually(look, is_full(), left, reason), within)
            self.world.eventually(look, is_full(), within, reason, lasting=self.calm)
        unexpected = self.restarts.unexpected(self.system)
        expect(unexpected, none_unexpected(), self._told("An instance has restarted although no fault hit it"))
        self.demand_arrangement()
        self.world.invariants |= {promise: True} if promise else {}

    def demand_arrangement(self) -> None:
        """Raises Broken unless labels, settings and sizes are those before the first fault."""
        now = arrangement(self.system)
        expect(now, is_as_before(self.arranged), self._told("The system is not set up as before the fault"))

    def _told(self, reason: str) -> str:
        return f"{reason} ({self.system.always})" if self.system.always else reason


def _mention_traces(error: Refusal | Skipped, fault: Fault) -> None:
    """Add to the message of a refused fault what its preparation has left behind."""
    for trace in fault.traces() if isinstance(fault, LeavesTraces) else ():
        note = f"\nNote:      {trace}"
        error.args = (f"{error}{note}",)
        if isinstance(error, Refusal):
            error.remedy += note


def _needs_ending(injection: Injection) -> bool:
    return bool(injection.fault.seconds) or {type(one) for one in injection.remedies} != {ByItself}


def _calm_after(fault: Fault, usual: float) -> float:
    if isinstance(fault, NodeFault | ClusterPowerOff):
        return _CALM_AFTER_MACHINE_S
    return _CALM_AFTER_CALLS_S if isinstance(fault, ProxyFault) else usual


def injector(world: World) -> Injector:
    """The scenario's injector, made before the first fault once all has settled; it records restarts and settings.

    Raises Refusal without a harm tag or where nothing may be broken now, and Broken when by its settings it never may.
    """
    try:
        return world.things.get(Injector)
    except Unknown:
        if world.tags is not None and not world.tags & {"disruptive", "destructive"}:
            sentence = "This step injects a fault, and its scenario has no tag that says so. Nothing was broken."
            remedy = "Write @disruptive above the scenario, and declare the step with disruptive=True."
            raise Refusal(sentence, remedy, ExitCode.USAGE) from None
        system, runner = world.installation, world.suite.faults().runner
        refuse_cordoned(system)
        await_arrivals(world)
        await_departures(world)
        runner.check(system.namespace)
        _demand_running(world)
        _demand_complete(world)
        _demand_rest(world)
        made = Injector(world, runner, count_restarts(system), sizes(system), arrangement(system))
    world.things.put(made)
    return made


def warm_up(world: World) -> None:
    """Waits until all has settled, then until requests succeed steadily. Raises as `injector` and Traffic do.

    In this order: checking every component takes seconds of CPU, and a request that fails between the steady ones and
    the fault spoils the verdict.
    """
    made = injector(world)
    guard_of(world).warm_up()
    if made.sizes and not made.struck:  # an autoscaler may have answered the warm-up, or the scenario before it
        await_arrivals(world)
        await_departures(world)
        made.sizes = {name: max(size, made.sizes[name]) for name, size in sizes(made.system).items()}


def _demand_running(world: World) -> None:
    """What restarts again and again is ready for moments, and its restarts would be booked on the fault.

    Restarts that earlier faults explain are no trouble. Those of a system that has just started get as long to be over
    as they would get after a fault.
    """

    def troubled(_: Deadline) -> list[str]:
        return [f"{pod.name} {pod.trouble}" for pod in all_pods(world.installation) if pod.trouble and not pod.leaving]

    running: ComplaintMatcher[list[str]] = without_complaints("every pod running before the first fault", list)
    reason = "An instance does not keep running, and nothing was broken on purpose"
    try:
        world.eventually(troubled, running, FULL_STRENGTH_S, reason)
    except Broken as broken:
        raise _not_now(reason, troubled(Deadline(world.suite.limits.at_rest))) from broken


def _demand_complete(world: World) -> None:
    """What is demanded after a fault must hold before it, or the fault would be blamed."""

    def incomplete(_: Deadline) -> list[Finding]:
        return [one for state in world.installation.parts.states() for one in state.findings()]

    complete: ComplaintMatcher[list[Finding]] = without_complaints("every workload complete", list)
    reason = "The system is not complete, and nothing was broken on purpose"
    scaled = any(one.autoscaler for one in world.installation.profile.entries.values())  # it may just have added pods
    try:
        world.eventually(incomplete, complete, FULL_STRENGTH_S if scaled else world.suite.limits.at_rest, reason)
    except Broken as broken:
        found = incomplete(Deadline(world.suite.limits.at_rest))
        raise _not_now(reason, found, with_changes("Mend that, then run it again.", found)) from broken


def _demand_rest(world: World) -> None:
    """What was wrong before a fault says nothing of the promise, unless the system is set up to be like that."""
    at_rest: ComplaintMatcher[list[str]] = without_complaints("at rest before anything is broken", list)
    for one in world.components:
        reason = f'"{one.name}" is not at rest, and nothing was broken on purpose'
        try:
            world.eventually(one.unsettled, at_rest, world.suite.limits.at_rest, reason)
        except Broken as broken:
            if isinstance(one, Workload) and one.never_settles():
                raise
            raise _not_now(reason, one.unsettled(Deadline(world.suite.limits.at_rest))) from broken


def _not_now(reason: str, seen: Sequence[str], remedy: str = "") -> Refusal:
    told = "; ".join(seen) or "it comes and goes"
    return Refusal(f"{reason}: {told}.", remedy or "Mend that, then run it again.", ExitCode.UNSAFE_TARGET)


def nothing_stopped(world: World) -> str:
    """What a refusal has spared, in words that hold also after an earlier fault of the scenario."""
    made = world.things.find(Injector)
    return "nothing more was stopped after the earlier fault" if made and made.struck else "nothing was stopped"


def unexplained_restarts(world: World) -> list[str]:
    """Pods that have restarted since the first fault although none hit them, each with why."""
    made = world.things.find(Injector)
    return made.restarts.unexpected(made.system) if made else []


def comeback_of(world: World) -> Comeback:
    """What is known of the system's way back; nothing, before the first fault."""
    made = world.things.find(Injector)
    return made.comeback if made else Comeback(world)


def fault_lasts(world: World) -> bool:
    """Whether something that the scenario has broken for some time has not been mended yet."""
    made = world.things.find(Injector)
    return made is not None and any(one.fault.seconds for one in made.open)


def after_a_loss(world: World) -> Injector:
    """The scenario's injector. Raises Unknown when nothing was broken: then nothing can have come back either."""
    found = world.things.get(Injector)
    if not found.struck:
        raise Unknown("nothing was broken before this was asked")
    return found


def node_faults(world: World) -> NodeFaults:
    """Raises Unknown where the cluster provider cannot make nodes fail."""
    if world.suite.platform.node_faults is None:
        raise Unknown("this platform cannot make nodes fail")
    return world.suite.platform.node_faults


def affected_by_loss_of(system: Installation, node: str) -> list[Pod]:
    """All pods on a node, and those anywhere that restart by themselves when their queue is away for long.

    Background workers do so after 40 s without the queue, and they reach the new one slowly while DNS still returns
    addresses on the lost node.
    """
    served = {name for site in system.profile.web.values() for name in site.workloads}
    waiting = system.profile.workloads.keys() - served if system.profile.section(CACHE) else ()
    return [
        pod for name in system.profile.entries for pod in system.parts.pods(name) if pod.node == node or name in waiting
    ]
