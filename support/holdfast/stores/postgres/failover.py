"""The failover of a PostgreSQL: its settings, who took over, and how long writes were away."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Self

from holdfast.base.waiting import Broken, Deadline, Unknown
from holdfast.faults.base import Injection
from holdfast.observer import recovery_budget
from holdfast.observer.attempts import Attempt
from holdfast.observer.downtime import Downtime, Moment
from holdfast.observer.verdicts import Measurement, Verdict
from holdfast.scenario.cordons import refuse_cordoned
from holdfast.scenario.fault_injection import injector, warm_up
from holdfast.scenario.incident import Figure, Incident, Judged, judge_after_end
from holdfast.scenario.traffic import DIRECT
from holdfast.scenario.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.leaders import demand_one_leader, nothing_stopped, refuse_loss
from holdfast.stores.postgres.cluster import ClusterView
from holdfast.stores.postgres.settings import PAUSED, FailoverSettings

_LOST_COPY = "B5"  # the bar of an incident in which writes wait for a copy
# Bars that name themselves what takes longest, since it need not be the lease: planned handover, lost follower, cold
# start, takeover by an operator.
_NO_LEASE_ALONE = ("B3", _LOST_COPY, "B13", "B18")
_DIRECT_NEEDED = 80  # confirmed direct writes: at five per second as long as the 200 sales at ten take, less a fifth
_LOOK_S = 10.0  # seconds for one look at the whole cluster


@dataclass(slots=True)
class Failover(Incident):
    """What is known of one failover: customers before, the fault, who took over, what customers got."""

    leader: Pod
    before: ClusterView
    settings: FailoverSettings
    remaining: Pod | None = field(default=None, kw_only=True)  # the follower that stays when the other one is lost
    once: bool = field(default=False, kw_only=True)  # whether the leader was lost once, so that one follows it
    planned: bool = field(default=False, kw_only=True)  # whether it was asked to hand over

    @classmethod
    def begin(cls, world: World) -> Self:
        """Before the fault, with enough writes confirmed. Raises Unknown when nobody leads.

        Raises Broken while the failover is paused: nobody would even start again what has crashed. Also when
        it is not certain who leads: the fault might hit the wrong member.
        """
        system = world.installation
        refuse_cordoned(system)
        if system.database.manager.timing(system.database.view(Deadline(_LOOK_S)).settings, system.clients()).paused:
            reason = f"The database would not come back by itself, so {nothing_stopped(world)}."
            raise Broken(f"{reason}\nSeen:      {PAUSED}")
        refuse_loss(world, system.database)
        if not injector(world).struck:  # after an earlier fault of the scenario a member may rightly be silent
            demand_one_leader(world, system.database)
        warm_up(world)
        view = system.database.view(Deadline(_LOOK_S))
        if view.leader is None or not view.timeline:
            raise Unknown(f"nobody leads the database before the fault: {view}")
        settings = system.database.manager.timing(view.settings, system.clients())
        return cls(world, world.traffic, view.leader.pod, view, settings)

    def taken_over(self) -> list[Attempt]:
        """Confirmed writes on a higher timeline than before: what the new leader has confirmed, earliest first."""
        later = [one for one in self.confirmed_after() if int(one.timeline or "0", 16) > self.before.timeline]
        return sorted(later, key=lambda one: one.end)

    def blame(self, limit: float) -> list[str]:
        """The settings that make the interruption longer than promised, if there are such."""
        if self.bar.id not in _NO_LEASE_ALONE:
            return [*self.causes, *self.settings.blame(limit)]
        cause = self.bar.cause(limit)
        return [*self.causes] or ([cause] if cause else [])

    def synchrony(self) -> list[str]:
        """The missing synchronous follower, when it is missing."""
        return [] if self.settings.synchronous_mode else ["no synchronous follower"]

    def why_missing(self) -> Sequence[str]:
        """See Incident: what was wrong before, or no member had to have a copy."""
        return [*self.causes, *self.synchrony()]

    def decide(self, seen: Measurement, limit: float) -> Verdict:
        """New connections to the leader must be served in time, too: an application may hide that they are not."""
        verdict, direct = seen.judge(limit), self.measure(DIRECT)
        return direct.judge(limit, _DIRECT_NEEDED) if verdict.kept and direct.bounds.lower > limit else verdict

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        """The settings, an application that clings to its former leader, or a database that did not come back."""
        found, sales, direct = self.blame(limit), seen.bounds, self.measure(DIRECT).bounds
        if self.bar.id == _LOST_COPY:
            found.append("writes wait for a copy that is gone")
        elif self.bar.seconds < self.injection.fault.seconds <= direct.lower:
            found.insert(0, "nobody took over as long as the failure lasted")
        if late_although_writable(sales, direct, limit):
            writable = direct.worst.back if direct.worst else self.fault
            back = sales.worst.back if sales.worst else self.fault
            attempts = self.traffic.attempts(self.traffic.leading)
            between = [one for one in attempts if one.start >= writable and one.end < back]
            found.append(why_late(between, in_place=self.led_after()[0] == self.leader.name))
        if not direct.recovered:
            found.append(f"no member confirmed writes again: {self.system.database.view(Deadline(_LOOK_S))}")
        return found

    def figures(self, limit: float) -> Sequence[Figure]:
        """Who led before and after, and the settings."""
        del limit
        direct, (leader, timeline) = self.measure(DIRECT).bounds, self.led_after()
        return [
            ("direct writes interrupted", f"{direct.lower:.2f} to {direct.upper:.2f} s"),
            ("led before", f"{self.leader.name} on timeline {self.before.timeline}"),
            ("led after", f"{leader} on timeline {timeline}"),
            *self.settings.lines(),
        ]

    def led_after(self) -> tuple[str, str]:
        """Who confirmed last, and on which timeline; "nobody" when nobody did."""
        last = max(self.confirmed_after(), key=lambda one: one.end, default=None)
        return (last.answered_by, str(int(last.timeline or "0", 16))) if last else ("nobody", "none")


def late_although_writable(sales: Downtime, direct: Downtime, limit: float) -> bool:
    """Whether new connections reach a member that confirms, in time or for good, and the application does not."""
    return direct.upper <= limit < sales.lower or (direct.recovered and not sales.recovered)


def why_late(sales: Sequence[Attempt], *, in_place: bool) -> str:
    """Why sales still failed while the database took writes: an instance that confirmed one in between is connected."""
    connected = {one.instance for one in sales if one.ok}
    clinging = {one.instance for one in sales if not one.ok and one.instance} - connected
    if connected and not clinging:
        failed = sum(not one.ok for one in sales)
        return f"instances are overloaded after the return: each confirms sales again, {failed} of {len(sales)} failed"
    if in_place:
        return "instances keep their connections of before: the leader confirms writes, the application does not"
    seen = "the new one confirms writes, the application does not"
    return f"instances keep talking to the former leader: {seen}"


@dataclass(frozen=True, slots=True)
class SecondFailure:
    """The member that had taken over, and its loss."""

    lost: Pod
    injection: Injection
    at: Moment


def judge_second(incident: Failover, second: SecondFailure, limit: float) -> Judged:
    """Whether sales were confirmed again for good `limit` seconds after the member that took over was lost, too."""
    settings, (leader, timeline) = incident.settings, incident.led_after()
    figures = [
        ("counted from", "the second failure"),
        ("bar of both", str(recovery_budget.two_failures(settings.lease, settings.loop_wait))),
        ("led", f"{incident.leader.name}, then {second.lost.name}, then {leader} on timeline {timeline}"),
        ("seconds between the failures", f"{second.at.after - incident.fault:.1f}"),
        ("proof of the second failure", second.injection.proof),
        *settings.lines(),
    ]
    return incident.judge(limit, second.at, settings.blame(limit / 2), figures)  # each takeover may take half of it


def judge_after_leader(incident: Incident, limit: float) -> Judged:
    """Whether sales held again `limit` s after the first direct write that holds, so after the leader was back."""
    incident.settle(limit)
    direct = incident.measure(DIRECT).bounds.worst
    if direct is None or not direct.recovered:
        raise Unknown("the leader was not seen to be away and to come back")
    first = next(one for one in incident.traffic.stop().attempts(DIRECT) if one.ok and one.end == direct.back)
    frozen = incident.injection.fault.seconds
    back = f"{direct.back - incident.fault:.1f} s after the freeze of {frozen:g} s"
    return incident.judge(limit, Moment(first.start, first.end), figures=[("leader back", back)])


def _after_the_second(world: World, limit: float) -> Judged:
    return judge_second(Failover.of(world), world.things.get(SecondFailure), limit)


# From when on the time counts in which customers can buy again, in the words of the features.
MOMENTS: Mapping[str, Callable[[World, float], Judged]] = {
    "after the second loss": _after_the_second,
    "after the database is back": lambda world, limit: judge_after_leader(world.incident, limit),
    "after the connection is back": lambda world, limit: judge_after_end(world.incident, limit),
    "after the failure has ended": lambda world, limit: judge_after_end(world.incident, limit),
}
