"""Split brain: whether two members of a store were ever the primary at the same time."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache

from holdfast.base.errors import Skipped
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Unknown
from holdfast.failover import ledger
from holdfast.failover.failover import Failover, term_of
from holdfast.failover.led import store_of
from holdfast.observer.run import ProbeRun
from holdfast.profiles.stores import member_of
from holdfast.scenario.incident import Judged, keeps_the_promise
from holdfast.scenario.injection.injector import comeback_of
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts.history import History, Seen
from holdfast.verdicts.overlap import OneWriter

_WATCHED_S = 20.0  # seconds without a second primary once the store has settled: the length of a lease


@dataclass(frozen=True, slots=True)
class SplitBrainSigns:
    """What speaks for a second holder of a role since the failure."""

    doubled: Sequence[str]


def look(world: World, role: str) -> SplitBrainSigns:
    """Raises Unknown when too little was seen to say anything."""
    nouns = {f"leading {member_of(noun)}": noun for noun in world.installation.profile.nouns}
    if role not in nouns:
        raise Unknown(f"the profile names no store with a {role}")
    return SplitBrainSigns(store_of(world.installation, nouns[role]).second_leaders(world))


def were_held_by_one() -> ComplaintMatcher[SplitBrainSigns]:
    return without_complaints("one at a time", lambda seen: seen.doubled)


def signs(world: World) -> list[str]:
    """Every sign of a second primary since the fault: by confirmations, by timelines, and by polling for a while."""
    incident = Failover.of(world)
    incident.see_through()
    judged = judge_one_at_a_time(incident)
    found = list(keeps_the_promise("one member at a time").complaints(judged))
    found += turns(incident) if incident.once else []
    overdue = comeback_of(world).overdue
    try:
        incident.store.await_return(world)
    except Broken as away:
        if found:
            return found
        if overdue:  # another step has judged that
            raise Unknown(f"the {incident.noun} is not complete again, so its members cannot be watched") from away
        raise
    try:
        incident.store.demand_no_second_leader(_WATCHED_S)
    except Broken as second:
        found.append(str(second).replace("\n", " "))
    return found


def judge_one_at_a_time(incident: Failover) -> Judged:
    """Whether at any moment two members confirmed, by the member and timeline stored with each confirmation."""
    checker = next((checker for checker in incident.store.checkers if isinstance(checker, OneWriter)), None)
    if checker is None:
        raise Skipped(f"the {incident.noun} does not promise that only one member confirms writes")
    incident.traffic.stop_all()
    history = History([_seen_by(run, incident.traffic) for run in (incident.traffic.run, *incident.traffic.others)])
    terms = checker.terms(history).items()
    figures = [(f"term of {key}" if key else "term", str(term)) for key, led in terms for term in led]

    @cache
    def nothing_lost() -> bool:
        read = ledger.read_at_leader(incident)
        return bool(read.verdicts) and not any(one.lost for one in read.verdicts)

    judged = Judged(checker.judge(history, nothing_lost), incident.why_missing(), figures)
    return judged.attach("Who confirmed when")


def _seen_by(run: ProbeRun, traffic: Traffic) -> Seen:
    attempts = traffic.named(run.attempts())
    return Seen([one.moved(run.to_suite_time(0.0)) for one in attempts], run.clock.uncertainty)


def turns(incident: Failover) -> list[str]:
    """A primary that was lost once is followed once: it restarts in its place, or another member is promoted.

    Some managers promote it anew after a restart, others keep its timeline. Raises Unknown when nothing
    was confirmed after the loss.
    """
    later = incident.taken_over() or incident.confirmed_after()
    found = list(dict.fromkeys((one.answered_by, term_of(one)) for one in later))
    if not found:
        raise Unknown("nothing was confirmed after the leader was lost")
    told = ", ".join(f"{member} on timeline {timeline}" for member, timeline in found)
    return [] if len(found) == 1 else [f"more than one member or timeline confirmed: {told}"]
