"""One failover of any store: its state before, the fault, which member took over, and the write downtime."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Literal, cast

from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline, Unknown, eventually
from holdfast.clients.sql import QuestionFailed
from holdfast.failover.base import any_store_of
from holdfast.failover.leaders import demand_one_leader_under_traffic, nothing_stopped, refuse_loss
from holdfast.failover.led import Leadership, LedStore, store_of
from holdfast.failover.writers import WayWriters
from holdfast.faults.base import Injection
from holdfast.findings import rules
from holdfast.findings.finding import Stops
from holdfast.kube import ApiError
from holdfast.observer.run import ObserverError
from holdfast.profiles.stores import CACHE, DATABASE, QUEUE, member_of
from holdfast.report.charts import load_meanwhile
from holdfast.scenario.guards import safety
from holdfast.scenario.guards.cordons import refuse_cordoned
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.incident import Figure, Incident, Judged, incident_of, judge_after_end, keeps_the_promise
from holdfast.scenario.injection.injector import injector, warm_up
from holdfast.scenario.judging.blame import about, blamed, with_changes
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import DIRECT
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.downtime import HOLD_S, Moment
from holdfast.verdicts.recovery_budget import NOT_DERIVED, RecoveryBudget
from holdfast.verdicts.verdict import Measurement

# How the primary was lost: it ended, fell silent, went with its node, or handed over; or a replica fell silent.
Event = Literal["restart", "takeover", "lost node", "switchover", "lost replica"]
_NEWS_S = 2.0  # seconds in which a takeover gets known: Sentinels tell each other that often


@dataclass(slots=True)
class Failover(Incident):
    """What is known of one fault in a store. A kind of store may add causes and stricter checks."""

    leader: Pod
    before: Any  # the store's own view before the fault; here its Leadership
    noun: str = field(default=DATABASE, kw_only=True)
    remaining: Pod | None = field(default=None, kw_only=True)  # the replica that stays when another one is lost
    once: bool = field(default=False, kw_only=True)  # whether the primary was lost once, so that one follows it
    planned: bool = field(default=False, kw_only=True)  # whether it was asked to hand over
    partition: str = field(default="", kw_only=True)  # the one that `leader` led, where each has a leader of its own

    @property
    def store(self) -> LedStore:
        return store_of(self.system, self.noun)

    @property
    def term(self) -> int:
        return int(self.before.term)

    def budget(self, event: Event) -> RecoveryBudget:
        """What the live settings allow for it."""
        return NOT_DERIVED if event in ("switchover", "lost replica") else self.store.takeover()

    def blame(self, limit: float) -> list[str]:
        """The settings that make the interruption longer than promised, if there are such."""
        cause = self.bar.cause(limit) if self.bar is not NOT_DERIVED else ""
        return [*self.causes, *blamed(self.world, self.hindrances)] or self.too_slow([cause] if cause else [])

    def too_slow(self, causes: Sequence[str]) -> list[str]:
        """The same texts about its timeouts, as findings."""
        return blamed(self.world, [rules.SLOW_FAILOVER.found(one).of(self.store.name) for one in causes])

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        if ways := self.quicker_ways(seen, limit):
            return [*self.causes, *ways]
        return [*self.blame(limit), *self.store.unsettled(Deadline(LOOK_S))]

    @property
    def ways(self) -> Sequence[str]:
        """The probes of holdfast's writers, where they take several ways in."""
        traffic = self.traffic
        return (traffic.leading, *traffic.beside) if isinstance(traffic, WayWriters) and traffic.beside else ()

    def quicker_ways(self, seen: Measurement, limit: float) -> list[str]:
        """Where one way was late and another in time, the store had a primary: the time was lost on that way."""
        if seen.probe not in self.ways or (seen.bounds.recovered and seen.bounds.upper <= limit):
            return []
        titles, others = self.traffic.all_titles, {name: self.measure(name).bounds for name in self.ways}
        in_time = [f"{titles[name]}: {one}" for name, one in others.items() if one.recovered and one.upper <= limit]
        told = f"the store itself was back in time ({'; '.join(in_time)}), so the delay is on the way in"
        return [told] if in_time else []

    def misleading_ways(self) -> list[str]:
        """The ways whose latest write the former primary has confirmed, while another member confirms on others."""
        ended = {name: [one for one in self.traffic.attempts(name) if one.outcome != "open"] for name in self.ways}
        latest = {name: one.answered_by for name, found in ended.items() for one in found[-1:] if one.ok}
        others = {*self.traffic.names.values()} - {self.leader.name}
        replaced = not others.isdisjoint(latest.values())
        return [name for name, member in latest.items() if replaced and member == self.leader.name]

    def settle(self, limit: float = 0.0, since: Moment | None = None) -> None:
        """A way that leads to a former primary has not recovered: it fails again when that member steps down."""
        Incident.settle(self, limit, since)
        if self.ways and self.traffic.journal is None and self.misleading_ways():
            none: ComplaintMatcher[list[str]] = without_complaints("no way to a former primary", list)
            with contextlib.suppress(Broken):  # the ledger tells what that has cost
                eventually(lambda _: self.misleading_ways(), none, self.world.suite.limits.settle, "Two confirm")
            Incident.settle(self, limit, since)

    def promised(self, attempts: Sequence[Attempt]) -> Sequence[Attempt]:
        """The attempts as the ledger takes them.

        A write that no replica had may go with its primary. But one that a former primary has confirmed, long after
        another member had taken over, was given to the wrong member by its way in: it counts as confirmed.
        """
        led = [write for write in attempts if self.partition in ("", write.key)]
        others = (one for one in led if one.ok and one.answered_by not in ("", self.leader.name))
        taken = min((one.end for one in others if one.start >= self.fault), default=math.inf) + _NEWS_S
        late = (one for one in led if one.outcome == "uncopied" and one.start >= taken)
        stale = {(one.probe, one.seq) for one in late if one.answered_by == self.leader.name}
        return [replace(one, outcome="ok") if (one.probe, one.seq) in stale else one for one in attempts]

    def figures(self, limit: float) -> Sequence[Figure]:
        del limit
        leader, term = self.led_after()
        return [("led before", f"{self.leader.name} in term {self.term}"), ("led after", f"{leader} in term {term}")]

    def lost_with(self, node: str) -> list[str]:
        """Why no replica may take over when this node is lost."""
        del node
        return []

    def confirmed_after(self) -> list[Attempt]:
        """Only those of its partition, where each has a leader of its own."""
        return [write for write in Incident.confirmed_after(self) if self.partition in ("", write.key)]

    def taken_over(self) -> list[Attempt]:
        """The writes that were confirmed in a later term, earliest first."""
        later = [one for one in self.confirmed_after() if term_of(one) > self.term]
        return sorted(later, key=lambda one: one.end)

    def succeeded(self) -> float:
        """When a member first confirmed a write that had confirmed none before the fault; infinite until then."""
        found = [one for one in self.traffic.run.attempts() if one.ok and one.answered_by]
        found = [write for write in found if self.partition in ("", write.key)]
        former = {one.answered_by for one in found if one.end < self.fault}
        return min((one.end for one in found if one.answered_by not in former), default=math.inf)

    def is_spent(self) -> bool:
        """A fault that lasts is spent when another member has taken over; any other when all members follow again."""
        try:
            if self.lasts:
                return SYSTEM_CLOCK.now() - self.traffic.run.to_suite_time(self.succeeded()) >= HOLD_S
            return not self.store.unsettled(Deadline(LOOK_S))
        except (ApiError, ObserverError, QuestionFailed, Unknown):
            return False

    def await_effect(self, within: float) -> bool:
        """Until writes hold again. A fault that shows late has not shown before another member has taken over."""
        deadline = Deadline(within)
        if self.shows_late:
            shown: ComplaintMatcher[bool] = without_complaints("a takeover", lambda spent: [] if spent else ["none"])
            with contextlib.suppress(Broken):
                eventually(self._spent, shown, deadline.left(), "No other member took over")
        self.traffic.settle(self.in_effect, deadline.left(), self.is_spent)
        return not deadline.over

    def _spent(self, _: Deadline) -> bool:
        self.world.suite.check_lease()
        return self.is_spent()

    def see_through(self) -> None:
        """Ends a fault that lasts up to some time, and keeps writing until its members are back, or late."""
        if self.ends_early and self.lasts:
            self.await_end()
            with contextlib.suppress(Broken):  # another promise
                self.store.await_return(self.world)

    def stop_all(self, since: Moment | None = None) -> None:
        """A member that comes back may take writes with it, so the writers wait for that."""
        self.see_through()
        Incident.stop_all(self, since)

    def led_after(self) -> tuple[str, str]:
        """The member that confirmed last, and its term."""
        last = max(self.confirmed_after(), key=lambda one: one.end, default=None)
        return (last.answered_by, str(term_of(last))) if last else ("no member", "none")

    def promotion_time(self, limit: float | None) -> float:
        """Seconds to wait for a new primary: what is left of `limit`, or a moment after writes have come back."""
        if limit is not None:
            return self.left(limit)
        self.settle(0.0 if self.bar is NOT_DERIVED else self.bar.seconds)
        return self.world.suite.limits.at_rest

    def demand_promotion(self, limit: float | None, reason: str) -> None:
        """Raises Broken unless another member is the primary in time, and has confirmed a write."""

        def complaints(seen: Leadership) -> list[str]:
            if seen.leader is None or seen.leader.name == self.leader.name:
                return [*self.blame(limit or math.inf), f"no other member took over from {self.leader.name}: {seen}"]
            confirming = {one.answered_by for one in self.confirmed_after()}
            if not any(one.answered_by for one in self.traffic.attempts(self.traffic.leading)):
                return []  # its confirmations name no member
            return [] if seen.leader.name in confirming else [f"{seen.leader.name} has confirmed no write"]

        matcher = without_complaints("another primary", complaints)
        self.world.eventually(self.store.leadership, matcher, self.promotion_time(limit), reason)

    def demand_writes_again(self, limit: float) -> None:
        """Raises Broken unless writes are confirmed again in time."""
        demand_writes(self, self.noun, limit)


def term_of(attempt: Attempt) -> int:
    """The term or timeline of a confirmation, which a writer reports in hexadecimal."""
    return int(attempt.timeline or "0", 16)


def begin(world: World, noun: str) -> Failover:
    """`begin_any` for a fault that is aimed by role. Raises Skipped when the store has no leader."""
    store_of(world.installation, noun)
    return cast(Failover, begin_any(world, noun))


def begin_any(world: World, noun: str) -> Incident:
    """Before the fault, with enough writes confirmed. Raises Refusal when confirmed data could be lost.

    Raises Broken while the failover is paused, since nothing would even restart what has crashed; and when the primary
    is disputed, since the fault might hit the wrong member.
    """
    store = any_store_of(world.installation, noun)
    refuse_cordoned(world.installation)
    if blocked := safety.stopping(world, store, Stops.FAULTS):
        told = with_changes(f"Seen:      {'; '.join(blocked)}", blocked)
        raise Broken(f"The {noun} would not come back by itself, so {nothing_stopped(world)}.\n{told}")
    refuse_loss(world, store)
    if (traffic := world.find_traffic()) and traffic.dense:  # cheap enough to warm up during the checks
        traffic.hurry()
        load_meanwhile()
    # After an earlier fault a member may rightly be silent.
    if isinstance(store, LedStore) and store.labelled and not injector(world).struck:
        demand_one_leader_under_traffic(world, store)
    hindrances = () if injector(world).struck else about(store.name, store.why_down())
    warm_up(world)
    incident = store.incident(world)
    incident.hindrances = hindrances
    return incident


def demand_promotion(world: World, limit: float | None = None, noun: str = CACHE) -> None:
    """Raises Broken unless another member is primary `limit` s after the fault; without a limit, once writes resume."""
    store_of(world.installation, noun)  # a store without a leader is skipped
    incident, reason = Failover.of(world), f"No other {member_of(noun)} took over"
    if incident.noun != noun:
        raise Unknown(f"the fault has hit the {incident.noun}, not the {noun}")
    incident.demand_promotion(limit, reason if limit is None else f"{reason} within {limit:g} s")


def demand_writes_again(world: World, noun: str, limit: float) -> None:
    """Raises Broken unless the store confirms writes again in time after the fault, whatever that has hit."""
    if incident := world.find_incident(Failover):
        incident.demand_writes_again(limit)
    else:
        demand_writes(incident_of(world), noun, limit)


def demand_writes(incident: Incident, noun: str, limit: float) -> None:
    """Judges the writers' downtime."""
    judged = incident.judge(limit)
    what = "messages" if noun == QUEUE else "new data"
    reason = f"The {noun} did not accept {what} again in time: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"writes confirmed within {limit:g} s", figure_told=True), reason)


@dataclass(frozen=True, slots=True)
class SecondFailure:
    """The member that had taken over, and its loss."""

    lost: Pod
    injection: Injection
    at: Moment


def judge_second(incident: Failover, second: SecondFailure, limit: float) -> Judged:
    """Whether writes were confirmed again for good `limit` seconds after the new primary was lost, too."""
    figures = [
        ("counted from", "the second failure"),
        ("budget of each failure", str(incident.budget("takeover"))),
        ("lost second", second.lost.name),
        ("seconds between the failures", f"{second.at.after - incident.fault:.1f}"),
        ("proof of the second failure", second.injection.proof),
        ("led last", " in term ".join(incident.led_after())),
    ]
    causes = incident.blame(limit / 2)  # each takeover may take half of it
    return incident.judge(limit, second.at, causes, figures, after="the second loss")


def judge_after_leader(incident: Incident, limit: float) -> Judged:
    """Whether writes held again `limit` s after the first direct write that holds, so after the primary was back."""
    if not incident.traffic.writes_directly:
        raise Unknown('these customers cannot tell when the database is back: say "after the failure has ended"')
    incident.settle(limit)
    direct = incident.measure(DIRECT).bounds.worst
    if direct is None or not direct.recovered:
        raise Unknown("the leader was not seen to be away and to come back")
    first = next(one for one in incident.traffic.stop().attempts(DIRECT) if one.ok and one.end == direct.back)
    frozen = incident.injection.fault.seconds
    back = f"{direct.back - incident.fault:.1f} s after the freeze of {frozen:g} s"
    since = Moment(first.start, first.end)
    return incident.judge(limit, since, figures=[("leader back", back)], after="the database was back")


def _after_the_second(world: World, limit: float) -> Judged:
    return judge_second(Failover.of(world), world.things.get(SecondFailure), limit)


# The moment from which recovery time counts, by the features' wording.
MOMENTS: Mapping[str, Callable[[World, float], Judged]] = {
    "after the second loss": _after_the_second,
    "after the database is back": lambda world, limit: judge_after_leader(incident_of(world), limit),
    "after the connection is back": lambda world, limit: judge_after_end(incident_of(world), limit),
    "after the failure has ended": lambda world, limit: judge_after_end(incident_of(world), limit),
}
