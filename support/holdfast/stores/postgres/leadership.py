"""Who led a PostgreSQL around an incident: whether another member took over, and whether two ever led at once."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Deadline, Unknown
from holdfast.observer.overlap import Seen, judge_overlap, terms
from holdfast.observer.run import ProbeRun
from holdfast.scenario.incident import Judged, keeps_the_promise
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.stores.postgres import ledger, rejoin
from holdfast.stores.postgres.failover import Failover

_WATCHED_S = 20.0  # seconds in which no second leader may appear once all is calm: a lease, the longest way to lead


@dataclass(frozen=True, slots=True)
class HistoryEntry:
    """The database's own record of a change of leadership."""

    found: bool
    reason: str = ""
    time: str = ""
    leader: str = ""

    def __str__(self) -> str:
        return f"{self.time}: {self.reason}, then {self.leader}" if self.found else "no entry"

    def lacks(self) -> list[str]:
        """What it does not tell."""
        if not self.found:
            return ["the history of the database has no entry for the change"]
        missing = [name for name in ("reason", "time", "leader") if not getattr(self, name)]
        return [f"the entry in the history of the database lacks its {name}" for name in missing]


@dataclass(frozen=True, slots=True)
class Change:
    """Who led before an incident, and who after it."""

    before: str
    others: Sequence[str]  # that have confirmed on a later timeline
    history: HistoryEntry
    causes: Sequence[str] = ()  # settings that keep others from taking over
    leads: str = ""  # who leads now, of a planned change: a name, or "nobody"
    steps: int = 1  # timelines between both, of a planned change: it must happen once
    proof: str = ""  # what the supervisor said when it was asked

    def __str__(self) -> str:
        return f"{self.before}, then {', '.join(self.others) or 'nobody else'}; history: {self.history}"


def changes(incident: Failover) -> Callable[[Deadline], Change]:
    """Looks at the change of the leader, as soon as customers were served for good after the fault."""
    incident.settle(incident.bar.seconds)
    return lambda deadline: read_change(incident, deadline)


def read_change(incident: Failover, deadline: Deadline) -> Change:
    """What confirmations, the members themselves, and the history tell."""
    before, others = incident.leader.name, {one.answered_by for one in incident.taken_over()}
    causes = incident.settings.blame(incident.settings.takeover().seconds - 1)
    seen = Change(before, sorted(others - {before}), history_entry(incident), causes)
    if not incident.planned:
        return seen
    view = incident.system.database.view(deadline)
    leads = view.leader.name if view.leader else ""
    steps = view.timeline - incident.before.timeline
    return replace(seen, leads=leads or "nobody", steps=steps, proof=incident.injection.proof)


def is_led_by_another() -> ComplaintMatcher[Change]:
    """Matches when another member took over, a planned change happened once, and the history tells when and why."""

    def complaints(seen: Change) -> list[str]:
        if seen.leads == "nobody":
            return [f"nobody leads; {seen.proof}"]
        if seen.leads == seen.before:
            return [f"{seen.before} still leads; {seen.proof}"]
        if not seen.others:
            return [*seen.causes, f"no other member took over from {seen.before}"]
        many = [] if seen.steps == 1 else [f"leadership changed {seen.steps} times instead of once"]
        return [*many, *seen.history.lacks()]

    return without_complaints("another leader, and an entry in the history with time, reason and name", complaints)


def history_entry(incident: Failover) -> HistoryEntry:
    """The entry that ends the timeline of before."""
    for entry in incident.system.database.history():
        if int(entry[0]) >= incident.before.timeline:
            words = [str(word) for word in entry]
            return HistoryEntry(True, *(words[place] if len(words) > place else "" for place in (2, 3, 4)))
    return HistoryEntry(False)


def doubled(world: World) -> list[str]:
    """Every sign of a second leader since the fault: by confirmations, by timelines, and by a look of some seconds."""
    incident = Failover.of(world)
    judged = judge_one_at_a_time(incident)
    found = list(keeps_the_promise("one member at a time").complaints(judged))
    found += turns(incident) if incident.once else []
    rejoin.await_rejoin(world, world.suite.limits.rejoin)
    try:
        rejoin.demand_no_second_leader(world, _WATCHED_S)
    except Broken as second:
        found.append(str(second).replace("\n", " "))
    return found


def judge_one_at_a_time(incident: Failover) -> Judged:
    """Whether at any moment two members confirmed, by the member and timeline stored with each confirmation."""
    incident.traffic.stop_all()
    found = terms([_seen_by(run, incident.traffic) for run in (incident.traffic.run, *incident.traffic.others)])
    figures = [("term", str(term)) for term in found]

    def nothing_lost() -> bool:
        read = ledger.read_at_leader(incident)
        return bool(read.verdicts) and not any(one.lost for one in read.verdicts)

    judged = Judged(judge_overlap(found, nothing_lost), incident.synchrony(), figures)
    return judged.attach("Who confirmed when")


def _seen_by(run: ProbeRun, traffic: Traffic) -> Seen:
    attempts = traffic.named(run.attempts())
    return Seen([one.moved(run.to_suite_time(0.0)) for one in attempts], run.clock.uncertainty)


def turns(incident: Failover) -> list[str]:
    """A leader that was lost once is followed once: it restarts in its place, or another member is promoted.

    Patroni promotes it anew after a restart; under an operator it stays on its timeline. Raises Unknown when nothing
    was confirmed after the loss.
    """
    later = incident.taken_over() or incident.confirmed_after()
    found = list(dict.fromkeys((one.answered_by, int(one.timeline or "0", 16)) for one in later))
    if not found:
        raise Unknown("nothing was confirmed after the leader was lost")
    told = ", ".join(f"{member} on timeline {timeline}" for member, timeline in found)
    return [] if len(found) == 1 else [f"more than one member or timeline confirmed: {told}"]
