"""One fault under traffic: when it came, what it hit, the downtime, and its causes."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Self, cast

from holdfast.base.hosts import is_address
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, Unknown
from holdfast.clients.sql import QuestionFailed
from holdfast.faults.base import Fault, Injection
from holdfast.kube import ApiError
from holdfast.scenario.injection.injector import Injector, after_a_loss, comeback_of, injector, warm_up
from holdfast.scenario.judging.blame import blamed
from holdfast.scenario.judging.judgement import Figure as Figure
from holdfast.scenario.judging.judgement import Judged as Judged
from holdfast.scenario.judging.judgement import Judgement
from holdfast.scenario.judging.judgement import keeps_the_promise as keeps_the_promise
from holdfast.scenario.judging.measured_way import MeasuredWay
from holdfast.scenario.judging.outage_chart import Scene
from holdfast.scenario.judging.promised_return import PromisedReturn
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.ledger import LedgerVerdict
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget
from holdfast.verdicts.verdict import Measurement, Verdict, measure

# Reaching for what was away costs a few seconds after the fault has ended; the traffic goes on until then.
_AFTER_S = 2.0
_LOOK_S = 5.0  # seconds to check every component
_LEASE_S = 0.5  # seconds between two looks whether the run was halted
_SHOWN = 2  # the most frequent answers, which show the pattern

# The features' words for recovery -> how a failure negates them.
BACK = {"can buy": "could not buy", "are served": "were not served"}


@dataclass(slots=True)
class Incident:
    """What is known of one fault. Each kind of incident adds its own causes, measurements and probes."""

    world: World
    traffic: Traffic
    leader: Pod | None  # the primary before the fault; None: there is none, or the fault was not about it
    causes: Sequence[str] = field(default=(), kw_only=True)  # what was wrong already before the fault
    hindrances: Sequence[str] = field(default=(), init=False)  # the same, where it explains only a long downtime
    shows_late: bool = field(default=False, kw_only=True)  # whether clients may notice it only towards its end
    missing: str = field(default="missing after failover", kw_only=True)  # the wording for lost writes
    # Causes of downtime after the fault has ended; gets the promised seconds, and is called after them.
    aftermath: Callable[[float], Sequence[str]] = field(default=lambda _: (), kw_only=True)
    ends_early: bool = field(default=False, init=False)  # whether the fault ends when its effect has been judged
    given_up: bool = field(default=False, init=False)  # whether its downtime was judged too long, with no end seen
    cut_short: float = field(default=math.inf, init=False)  # when holdfast ended it before its time, as `fault`
    # Since `strike`:
    injection: Injection = field(init=False)
    hit: Sequence[Pod] = field(default=(), init=False)
    bar: RecoveryBudget = field(init=False)  # what the live settings allow
    instances: Mapping[str, Sequence[Pod]] = field(
        default_factory=dict, init=False
    )  # in service before, of each workload by its name

    @classmethod
    def of(cls, world: World) -> Self:
        """The scenario's incident as one of this kind. Raises Unknown when it is another one, or there was none."""
        if not isinstance(world.incident, cls):
            raise Unknown(f"what was broken tells nothing of this: {world.incident.injection.fault.target}")
        return world.incident

    @property
    def system(self) -> Installation:
        return self.world.installation

    @property
    def fault(self) -> float:
        """The moment before the fault, on the observer's clock."""
        return self.traffic.run.marks[self.injection.before]

    @property
    def in_effect(self) -> float:
        """The moment after the fault had been injected."""
        return self.traffic.run.marks.get(self.injection.after, self.fault)

    @property
    def at(self) -> float:
        """The moment before the fault, on the suite's clock."""
        return self.traffic.run.to_suite_time(self.fault)

    @property
    def felt_until(self) -> float:
        """When the fault had ended, and the last request that it made fail had begun."""
        lasted = min(self.cut_short, self.in_effect + self.injection.fault.seconds)
        ended = min(lasted, self.traffic.run.marks.get(self.injection.ended, math.inf))
        failed = (one.start for one in self.traffic.attempts(*self.traffic.judged_probes) if not one.ok)
        return max([ended, *failed])

    def strike(
        self, fault: Fault, bar: RecoveryBudget = NOT_DERIVED, hit: Sequence[Pod] = (), *, alongside: bool = False
    ) -> Self:
        """Injects the fault under traffic. `hit`: the pods that are hit, if not the primary."""
        system, ready = self.system, injector(self.world)
        self.bar = bar
        self.instances = {name: system.parts.ready_pods(name) for name in system.profile.workloads}
        self.hit = hit or ([self.leader] if self.leader else [])
        runs = [self.traffic.run, *self.traffic.others]
        if system.subject:  # a system's own check of its health may act on it, such as close a circuit breaker
            self.traffic.meanwhile = ready.glance
        self.traffic.thicken()
        self.injection = ready.inject(fault, runs, self.hit, alongside=alongside)
        return self

    def left(self, limit: float) -> float:
        """Seconds that are left of a time that began with the fault; 0 when it is over."""
        return max(0.0, limit - (SYSTEM_CLOCK.now() - self.at))

    def settle(self, limit: float = 0.0, since: Moment | None = None) -> None:
        """Keeps the traffic running until a verdict has enough successes, or the promise is long over.

        `since`: a later moment, where the verdict counts from it.
        """
        within = limit + self.world.suite.limits.settle
        self.traffic.settle(since.before if since else self.in_effect, within, self.is_spent)

    @property
    def lasts(self) -> bool:
        """Whether it is a fault with a duration that has not been ended."""
        return bool(self.injection.fault.seconds) and self.injection in injector(self.world).open

    def is_spent(self) -> bool:
        """Whether the fault can do no more to the traffic: it is over, and every workload is whole again."""
        if self.lasts:
            return False
        try:
            return not any(one.problems(Deadline(_LOOK_S)) for one in self.system.workloads)
        except (ApiError, QuestionFailed, Unknown):
            return False

    def stop_all(self, since: Moment | None = None) -> None:
        """Stops all probes, as soon as enough was confirmed after the last failure, and after `since`."""
        self.settle(self.world.suite.limits.settle, since)
        self.traffic.fill_ledger(self.in_effect, self.world.suite.limits.settle)
        self.traffic.stop_all()

    def await_end(self) -> None:
        """Waits, with the traffic running, until a self-expiring fault has ended; at once if it was ended already."""
        ready = injector(self.world)
        if self.injection not in ready.open:
            return
        ends = self.traffic.run.to_suite_time(self.in_effect) + self.injection.fault.seconds
        if self.ends_early and (self.given_up or self.await_effect(ends - SYSTEM_CLOCK.now())):
            self.cut_short = self.traffic.run.mark("cut short")
        else:
            wait_until(self.world, ends + _AFTER_S, "The fault does not end")
        ready.end(self.injection, [self.traffic.run])

    def await_effect(self, within: float) -> bool:
        """Waits until a lasting fault has shown all that it does; False when only its whole duration can tell."""
        del within
        return False

    def end(self) -> Moment:
        """Waits for the end of the fault and returns its bounds. Raises Unknown when it was not observed."""
        self.await_end()
        seen_over = self.traffic.run.marks.get(self.injection.ended)
        if seen_over is None:
            raise Unknown("the end of the failure was not observed")
        return Moment(min(self.cut_short, self.in_effect + self.injection.fault.seconds), seen_over)

    def confirmed_after(self) -> list[Attempt]:
        """Confirmed writes of every kind that began after the fault was in effect and name the confirming member."""
        found = self.traffic.attempts(*self.traffic.writers)
        return [one for one in found if one.ok and one.answered_by and one.start >= self.in_effect]

    def judge(
        self,
        limit: float,
        since: Moment | None = None,
        causes: Sequence[str] = (),
        figures: Sequence[Figure] = (),
        after: str = "",
    ) -> Judged:
        """Whether requests succeeded again `limit` seconds after the fault, or after a later moment of it.

        Waits until that is decided, then measures every way in; the worst decides. A later moment has causes and
        measurements of its own, given here; `after` names it in the report.
        """
        if self.shows_late:
            self.await_end()
        self.traffic.promised = PromisedReturn(limit, self.fault, since)
        try:
            self.settle(limit, since)
        finally:
            self.traffic.promised = None
        if self.ends_early and self.lasts:  # what is confirmed after its end is needed for the ledger
            self.traffic.judge_so_far()
        probes = (self.traffic.leading, *self.traffic.beside)
        ways = [self.way(name, limit, since) for name in probes]
        whole = [self.way(name, math.inf) for name in probes] if since else []
        ways += () if since else self.other_ways(ways, limit)
        after = after or ("a later moment" if since else "")
        found = Judgement(self.traffic, limit, ways, whole, after, self.bar, self._scene()).without_lost()
        seen = found.worst.seen
        self.given_up = found.verdict.kind == "broken" and not seen.bounds.recovered
        if self.given_up:
            comeback_of(self.world).miss(limit)
        why = [*(causes if since else self.explain(seen, limit)), *self._told(seen, since)]
        own = self.figures(limit) if found.worst.valid and not since else ()
        found.more = [("proof of the fault", self.injection.proof), *self._warming(), *figures, *own]
        if self.leader:  # only after the store was asked for the figures: that tells whose an announced address is
            found.scene = replace(found.scene, leader_after=self._confirming())
        self.traffic.conclusions.append(found.conclude)
        return Judged(found.verdict, why, found.figures())

    def way(self, probe: str, limit: float, since: Moment | None = None) -> MeasuredWay:
        """One probe's downtime with its verdict."""
        seen, journal, until = self.measure(probe, since), self.traffic.observed(), self.traffic.settled_until
        verdict = seen.judge(limit, self.traffic.needed) if since or limit == math.inf else self.decide(seen, limit)
        ended = (one for one in journal.attempts(probe) if one.outcome != "open")
        attempts = [one for one in ended if journal.steady_since <= one.start < until]

        def again(some: Sequence[Attempt]) -> Measurement:
            return measure(journal.of(some), probe, self.fault, self.in_effect, since=since)

        return MeasuredWay(self.traffic.all_titles.get(probe, probe), seen, verdict, attempts, self.fault, since, again)

    def measure(self, probe: str, since: Moment | None = None) -> Measurement:
        """The downtime of one probe; stops the traffic, unless it goes on."""
        journal = self.traffic.observed()
        until = self.traffic.settled_until
        return measure(journal, probe, self.fault, self.in_effect, until=until, since=since)

    # What a kind of incident may add.

    def decide(self, seen: Measurement, limit: float) -> Verdict:
        return seen.judge(limit, self.traffic.needed)

    def other_ways(self, ways: Sequence[MeasuredWay], limit: float) -> Sequence[MeasuredWay]:
        """Probes beside those of the traffic's ways in that must keep the limit, too."""
        del ways, limit
        return ()

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        """Why the downtime was too long, from what was observed beside it."""
        del seen, limit
        return self.causes

    def why_missing(self) -> Sequence[str]:
        """Why confirmed writes may be missing after it."""
        return self.causes

    def figures(self, limit: float) -> Sequence[Figure]:
        del limit
        return ()

    def tolerated(self, verdict: LedgerVerdict) -> LedgerVerdict:
        """Without the lost writes that the promise allows."""
        return verdict

    def _told(self, seen: Measurement, since: Moment | None) -> list[str]:
        worst = seen.bounds.worst
        start = since.after if since else worst.last_good if worst else self.fault
        attempts = self.traffic.attempts(seen.probe)
        errors = Counter(one.error for one in attempts if not one.ok and one.start >= start)
        told = " | ".join([text for text, _ in errors.most_common() if text][:_SHOWN])
        return [*self.traffic.explain(set(errors)), *([f"{self.traffic.who} were told: {told}"] if told else [])]

    def _warming(self) -> list[Figure]:
        warming = self.traffic.observed().failed_unsteady(self.traffic.leading)
        told = "; ".join(sorted({one.error for one in warming}))
        return [("remark", f"{len(warming)} attempts failed while the customers warmed up: {told}")] if warming else []

    def _lasted(self) -> float | None:
        """Seconds of a fault with a duration; None for one that ends after this verdict, at a moment not yet known."""
        if self.ends_early and self.lasts:
            return None
        return min(self.injection.fault.seconds, self.cut_short - self.fault) or None

    def _confirming(self) -> str:
        """The member that confirmed last; empty when only its address is known."""
        last = max(self.confirmed_after(), key=lambda one: one.end, default=None)
        return last.answered_by if last and not is_address(last.answered_by) else ""

    def _scene(self) -> Scene:
        fault = self.injection.fault
        attempts = self.traffic.attempts(*{*self.traffic.judged_probes, *self.traffic.all_titles})
        led = self.leader.name if self.leader else ""
        ended = [one for one in attempts if one.outcome != "open"]
        return Scene(f"{fault.target}: {fault.kind}", self.fault, self._lasted(), led, "", ended)


@dataclass(slots=True)
class WorkloadIncident(Incident):
    """A fault in a workload, or in the calls to it, that involves no primary."""

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        del seen, limit
        now = (text for one in self.system.workloads for text in one.problems(Deadline(_LOOK_S)))
        return [*self.causes, *blamed(self.world, self.hindrances), *now]


def incident_of(world: World) -> Incident:
    """The scenario's incident. Raises Unknown when nothing was broken under traffic."""
    return cast(Incident, world.incident)


def let_happen(
    world: World,
    fault: Fault,
    hit: Sequence[Pod] = (),
    *,
    alongside: bool = False,
    aftermath: Callable[[float], Sequence[str]] = lambda _: (),
) -> Injection:
    """Injects a fault that hits these pods, or none, such as one in the calls between two services.

    Under traffic it becomes the scenario's incident, unless an earlier fault still lasts: then the downtime counts from
    that one. `alongside`: the system need not be healthy.
    """
    traffic, ready, earlier = world.find_traffic(), injector(world), world.find_incident(Incident)
    if traffic is None or (earlier and earlier.injection in ready.open and earlier.injection.fault.seconds):
        runs = [traffic.run, *traffic.others] if traffic else []
        return ready.inject(fault, runs, hit, alongside=alongside)
    warm_up(world)
    incident = WorkloadIncident(world, traffic, None, missing="missing after the failure", aftermath=aftermath)
    world.incident = incident.strike(fault, hit=hit, alongside=alongside)
    return incident.injection


def judge_after_end(incident: Incident, limit: float) -> Judged:
    """Whether requests succeeded again for good `limit` seconds after the fault had ended.

    Raises Unknown when its end was not observed.
    """
    end = incident.end()
    over = f"{round(end.after - incident.in_effect, 1):g} to {end.before - incident.in_effect:.1f} s after it had begun"
    judged = incident.judge(limit, end, figures=[("failure over", over)], after="it had ended")
    return judged if judged.verdict.kept else replace(judged, causes=[*incident.aftermath(limit), *judged.causes])


def end_failures(world: World) -> None:
    """Ends all faults, once they have lasted as long as their steps say. Raises Unknown when none was injected."""
    if incident := world.find_incident(Incident):
        incident.await_end()
    keep_durations(world)
    after_a_loss(world).end_all()


def wait_until(world: World, moment: float, reason: str) -> None:
    reached: ComplaintMatcher[float] = without_complaints(
        "that moment", lambda now: [] if now >= moment else [f"{moment - now:.0f} s to go"]
    )
    left = max(0.0, moment - SYSTEM_CLOCK.now()) + _AFTER_S

    def pause(_: Deadline) -> None:
        SYSTEM_CLOCK.sleep(min(_LEASE_S, max(0.0, moment - SYSTEM_CLOCK.now())))

    world.eventually(lambda _: SYSTEM_CLOCK.now(), reached, left, reason, pause=pause, must_take_it=True)


def lasting(world: World, begin: Callable[[], object], *, up_to: bool = False) -> None:
    """Begins a fault whose duration a step states. A green scenario waits for its end, unless it lasts `up_to` then."""
    made = world.things.find(Injector)
    before = list(made.open) if made else []
    begin()
    made, incident = world.things.find(Injector), world.find_incident(Incident)
    begun = [one for one in made.open if one not in before] if made else []
    if made and not up_to:
        made.stated += begun
    if incident and incident.injection in begun:
        incident.ends_early = up_to


def keep_durations(world: World) -> None:
    """Waits until every fault has lasted as long as its step says."""
    made = world.things.find(Injector)
    if made and (ends := [one.until for one in made.open if one in made.stated]):
        wait_until(world, max(ends) + _AFTER_S, "The fault does not end")
