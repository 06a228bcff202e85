"""A queue's consumers during a fault: when they get messages again, whether they get all, and in which order."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass
from math import inf

from holdfast.base.errors import Skipped
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Deadline, Unknown, eventually
from holdfast.failover import ledger
from holdfast.failover.base import any_store_of
from holdfast.failover.failover import Failover
from holdfast.observer.run import ObserverError
from holdfast.report.attach import attach_table
from holdfast.report.outages import PublishedOutage
from holdfast.scenario.incident import Incident, Judged, incident_of, keeps_the_promise
from holdfast.scenario.judging.blame import blamed
from holdfast.scenario.judging.comparison import Compared, has_no_differences
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.verdicts import deliveries
from holdfast.verdicts.checkers import AtLeastOnce
from holdfast.verdicts.deliveries import Pause
from holdfast.verdicts.history import History, ReadBack, Seen
from holdfast.verdicts.ledger import examples, named
from holdfast.verdicts.order import InOrder

_SHOW_IT_WORKS = 10  # deliveries before the fault


@dataclass(frozen=True, slots=True)
class _Read:
    """What was read back after one fault, for every step that judges it."""

    incident: Incident
    read: ReadBack


@dataclass(frozen=True, slots=True)
class _Kept:
    """The limit that the consumers had kept when a step asked, perhaps before the lost member was back."""

    incident: Incident
    limit: float


def begin(world: World, noun: str) -> None:
    """Starts a consumer of the scenario's messages. Raises Unknown unless it soon gets some."""
    traffic = world.traffic
    name = any_store_of(world.installation, noun).read_beside(traffic)
    traffic.titles = {name: "reads", **traffic.titles}

    def lacking(_: Deadline) -> list[str]:
        attempts = traffic.attempts(name)
        got = len(History([Seen(attempts, 0.0)], ledger=traffic.ledger).deliveries)
        return [] if got >= _SHOW_IT_WORKS else [f"it got {got}", *[one.error for one in attempts if one.error][-1:]]

    enough: ComplaintMatcher[list[str]] = without_complaints(f"{_SHOW_IT_WORKS} deliveries", list)
    reason = f"holdfast's reader gets no messages from the {noun} before any fault, so nothing was stopped"
    try:
        eventually(lacking, enough, world.suite.limits.warm_up, reason, retrying=(ObserverError,))
    except Broken as broken:
        raise Unknown(str(broken)) from broken


def demand_messages_again(world: World, noun: str, limit: float) -> None:
    """Raises Broken when the consumers of any partition got no new message for longer than `limit` after the fault."""
    incident = incident_of(world)
    traffic = incident.traffic
    if not traffic.consumers:
        raise Unknown(f'nobody has read: say "a reader takes the messages from the {noun}" before the failure')
    if traffic.settled_until == inf and not incident.given_up:  # no step has waited for the writers yet
        incident.settle(limit)
    _demand_back(world, noun, limit, incident.in_effect)
    world.things.put(_Kept(incident, limit))


def _demand_back(world: World, noun: str, limit: float, since: float, *, again: bool = False) -> None:
    """`since`: only messages that were sent later show that the consumers are back."""
    incident = incident_of(world)
    traffic = incident.traffic

    def undecided(_: Deadline) -> list[str]:
        pause = _longest_pause(incident, limit, since)
        over = traffic.journal is not None or pause.upper < inf or pause.lower > limit
        return [] if over else [str(pause)]

    decided: ComplaintMatcher[list[str]] = without_complaints("deliveries of new messages", list)
    with contextlib.suppress(Broken):  # the verdict says it better
        eventually(undecided, decided, limit + world.suite.limits.settle, "Readers", retrying=(ObserverError,))
    if ended := [run.journal.end_reason for run in traffic.runs if run.journal.interrupted]:
        raise Unknown(f"the observer did not come to its end: {ended[0]}")
    pause = _longest_pause(incident, limit, since)
    figures = [(f"readers{f' of {pause.key}' if pause.key else ''} without a new message", str(pause))]
    causes = [*incident.causes, *blamed(world, incident.hindrances), *_told(traffic, incident.fault)]
    judged = Judged(pause.judge(limit), causes, figures).attach("What readers got")
    if judged.verdict.kind == "broken" or (judged.verdict.kept and not again):
        most = None if pause.upper == inf else pause.upper
        tried = sum(one.start >= incident.fault for one in traffic.attempts(*traffic.consumers))
        PublishedOutage("readers", pause.lower, most, float(limit), tried, one_of_several=True).attach()
    reason = f"Readers of the {noun} did not get messages again in time: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"new messages within {limit:g} s", figure_told=True), reason)


def _longest_pause(incident: Incident, limit: float, since: float) -> Pause:
    traffic = incident.traffic
    sent, read = traffic.attempts(*traffic.writers), traffic.attempts(*traffic.consumers)
    failed = (one.start for one in sent if one.probe == traffic.leading and not one.ok and one.outcome != "open")
    seen_until = max((one.start for one in read if one.outcome != "open"), default=incident.fault)
    history = History([Seen([*sent, *read], 0.0)], incident.fault, traffic.ledger)
    if not (found := deliveries.pauses(history, max([since, *failed]), seen_until)):
        raise Unknown("no message was delivered, not even before the fault")
    return deliveries.worst(found, limit)


def _told(traffic: Traffic, fault: float) -> Sequence[str]:
    errors = [one.error for one in traffic.attempts(*traffic.consumers) if one.error and one.end >= fault]
    return [f"readers were told: {max(dict.fromkeys(errors), key=errors.count)}"] if errors else []


def demand_all_delivered(world: World, noun: str) -> None:
    """Raises Broken unless every confirmed message was delivered or is still to be had. Repeats are only counted."""
    incident, read = incident_of(world), _read_back(world, noun)
    own = [one for one in any_store_of(world.installation, noun).checkers if isinstance(one, AtLeastOnce)]
    found = [*ledger.judged_by(own or [AtLeastOnce()], incident, noun, read).found]
    twice = max([deliveries.repeats(read.history), *(len(one.duplicates) for one in read.verdicts)])
    accepted, lost = max(one.confirmed for one in read.verdicts), max(len(one.lost) for one in read.verdicts)
    figures = [("accepted", accepted), ("came again", twice)]
    what = f"has lost {lost} of the {accepted} messages" if lost else "has other messages than those"
    attach_table("The messages", ["figure", "value"], [(name, str(count)) for name, count in figures])
    # What a drain has found will be delivered. What a log has behind the consumers' position will not.
    if not found and not any(one.drained for one in read.readings) and (missed := deliveries.skipped(read.history)):
        found = [f"the readers have passed over {len(missed)} stored messages{examples(named(set(missed)))}"]
        what = f"has not delivered {len(missed)} of the {accepted} messages"
        if read.history.unrecorded:
            raise Unknown(
                f"{found[0]}, or got them in one of {read.history.unrecorded} attempts that were not recorded"
            )
    expect(Compared("accepted messages", found), has_no_differences(), f"The {noun} {what} that it had accepted")


def demand_in_order(world: World, noun: str) -> None:
    """Raises Broken when a message stands before one that was accepted before it was sent.

    Also when consumers that were back in time have stopped at the return of the lost member.
    """
    kept, incident = world.things.find(_Kept), world.find_incident(Incident)
    if kept and kept.incident is incident and incident.traffic.journal is None:
        if isinstance(incident, Failover):
            incident.see_through()
        now = max(one.start for one in incident.traffic.attempts(incident.traffic.leading))
        _demand_back(world, noun, kept.limit, now, again=True)
    checker = next((one for one in any_store_of(world.installation, noun).checkers if isinstance(one, InOrder)), None)
    if checker is None:
        raise Skipped(f"the {noun} promises no order")
    verdict = min((verdict for _, verdict in checker.check(_read_back(world, noun))), key=lambda one: one.rank)
    judged = Judged(verdict).attach("The order of the messages")
    expect(judged, keeps_the_promise("first deliveries in order"), f"The {noun} has changed the order of messages")


def _read_back(world: World, noun: str) -> ReadBack:
    incident, known = incident_of(world), world.things.find(_Read)
    if known is None or known.incident is not incident:
        world.things.put(known := _Read(incident, ledger.read_everywhere(incident, noun)))
    return known.read
