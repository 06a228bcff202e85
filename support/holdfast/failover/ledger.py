"""Reads a store's writes back from its places, and has its checkers judge them against the history."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Unknown, eventually
from holdfast.clients.sql import QuestionFailed
from holdfast.failover.base import BaseStore, ReadPlace, any_store_of
from holdfast.failover.failover import Failover
from holdfast.failover.led import LedStore
from holdfast.profiles.stores import DATABASE
from holdfast.report.attach import attach_text
from holdfast.report.caveats import attach_caveat
from holdfast.report.writes import attach_writes
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.injection.injector import comeback_of
from holdfast.scenario.judging import lost_writes
from holdfast.scenario.judging.blame import about, blamed
from holdfast.scenario.judging.comparison import Compared
from holdfast.scenario.traffic import INSTANCES, Traffic
from holdfast.scenario.world import PASSING, World
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.checkers import EXACTLY_ONCE, judge
from holdfast.verdicts.history import Checker, History, Reading, Seen
from holdfast.verdicts.history import ReadBack as ReadBack
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow
from holdfast.verdicts.overlap import OneWriter
from holdfast.verdicts.verdict import NEEDED

_WHOLE_S = 120.0  # seconds in which a former primary is promised to be back


def confirmed(noun: str) -> str:
    """What features call the confirmed writes of such a store."""
    return f"data that the {noun} has confirmed"


def read_at_leader(incident: Incident) -> ReadBack:
    """The ledger as the primary has it, or the store's own places, once enough was confirmed after the last failure."""
    noun = incident.noun if isinstance(incident, Failover) else DATABASE
    store = any_store_of(incident.system, noun)
    if store.read_places(incident.traffic):
        return read_everywhere(incident, noun)
    return _read_leader(incident, store)


def _read_leader(incident: Incident, store: BaseStore) -> ReadBack:
    return _read(incident, [ReadPlace("the leader", lambda: store.stored(store.leading_pod(), incident.traffic))])


def read_at(incident: Incident, place: str, rows: Callable[[], Iterable[StoredRow]]) -> ReadBack:
    """The confirmed writes against what the system itself lists at one place, once enough were confirmed."""
    return _read(incident, [ReadPlace(place, rows)], (incident.traffic.leading, INSTANCES))


def read_stored(incident: Incident) -> ReadBack:
    """The ledger on every member, and as the system itself lists it; and whether the stored data is sound."""
    read, listed = read_everywhere(incident), _listed(incident)
    own = [] if listed is None else read_at(incident, "the customers' own list", lambda: listed).verdicts
    return replace(read, verdicts=[*read.verdicts, *own], damage=incident.system.damage())


def _listed(incident: Incident) -> Iterable[StoredRow] | None:
    """The first list that can be read: an application is back in service a moment after its database."""
    reason = "The system does not list what it has confirmed"
    whatever: ComplaintMatcher[Iterable[StoredRow] | None] = without_complaints("a list", lambda _: [])
    within = comeback_of(incident.world).patience(_WHOLE_S)
    return eventually(lambda _: incident.traffic.listed(), whatever, within, reason, retrying=(Unknown,))


def read_everywhere(incident: Incident, noun: str = DATABASE) -> ReadBack:
    """The ledger at the store's own places, or else on every member once it has caught up.

    Pods of a lost node may be evicted just when it is back: a terminating member is waited for once more, as long as
    full redundancy is promised to take. Raises Broken when it stays away. Where that was known before, a loss is
    still looked for at the primary; without one it raises Unknown.
    """
    store, comeback = any_store_of(incident.system, noun), comeback_of(incident.world)
    _stop_writers(incident, store)
    for probe in incident.traffic.must_write:
        if not any(one.start >= incident.in_effect for one in incident.traffic.attempts(probe)):
            raise Unknown(f"there were no {incident.traffic.all_titles[probe]} after the fault: nothing is known")
    if not comeback.overdue:
        with comeback.awaited(_WHOLE_S):
            return _read_whole(incident, store, noun)
    try:
        return _read_whole(incident, store, noun)
    except (Broken, Unknown) as unread:
        if isinstance(store, LedStore) and not store.read_places(incident.traffic):
            with contextlib.suppress(*PASSING):
                read = _read_leader(incident, store)
                if any(one.lost for one in read.verdicts):
                    return read
        raise Unknown(f"not all of the {noun} could be read after it had not come back in time\n{unread}") from unread


def _stop_writers(incident: Incident, store: BaseStore) -> None:
    """They wait for no more confirmations of a store that is overdue and still away."""
    traffic, comeback = incident.traffic, comeback_of(incident.world)
    if writing := traffic.journal is None:
        if isinstance(incident, Failover):
            incident.see_through()
        try:
            if comeback.overdue and not incident.lasts:
                store.await_return(incident.world)
        except (Broken, Unknown):
            traffic.stop_all()
    incident.stop_all()
    if writing and not any(one.ok and one.start >= incident.in_effect for one in traffic.attempts(*traffic.writers)):
        comeback.miss(_WHOLE_S)


def _read_whole(incident: Incident, store: BaseStore, noun: str) -> ReadBack:
    if places := store.read_places(incident.traffic):
        if incident.traffic.consumers and len(drains := [place.name for place in places if place.drains]) > 1:
            raise Unknown(
                f"it is not known from which of {', '.join(drains)} the consumers have taken a message\n"
                "Remedy:    In the store's plugin, join them with ReadPlace.of_partitions, or start no consumers."
            )
        store.await_return(incident.world)
        return _read(incident, [_kept(incident.traffic, place) for place in sorted(places, key=lambda at: at.drains)])
    members = store.holding
    complete: ComplaintMatcher[ReadBack] = without_complaints(
        f"the ledger of {members} members",
        lambda read: [] if len(read.verdicts) >= members else [f"only {len(read.verdicts)} of them could be read"],
    )
    reason, passing = f"Not every {noun} member is there to be read", (QuestionFailed, Unknown)
    within = comeback_of(incident.world).patience(_WHOLE_S)
    return eventually(lambda _: _read_members(incident, store), complete, within, reason, retrying=passing)


def _read_members(incident: Incident, store: BaseStore) -> ReadBack:
    pods = store.caught_up_members(incident.world)
    return _read(incident, [ReadPlace(pod.name, partial(store.stored, pod, incident.traffic)) for pod in pods])


def _kept(traffic: Traffic, place: ReadPlace) -> ReadPlace:
    """Reads a place, and returns it with what was read. Raises Unknown when it cannot be read.

    A drain is read once in a scenario: a second try would miss what the first has removed, and call that lost.
    """
    if not place.drains:
        whatever: ComplaintMatcher[list[StoredRow]] = without_complaints("its writes", lambda _: [])
        reason, passing = f"{place.name} cannot be read", (QuestionFailed, Unknown)
        try:
            rows = eventually(lambda _: list(place.read()), whatever, _WHOLE_S, reason, retrying=passing)
        except Broken as unread:  # the store is complete again, so the trouble may be ours
            raise Unknown(str(unread)) from unread
        return replace(place, read=lambda: rows)
    if traffic.abandoned and traffic.consumers:
        raise Unknown(f"the observer was lost, so it is not known what its consumers have taken from {place.name}")
    if place.name not in traffic.drained:
        traffic.drained[place.name] = None
        traffic.drained[place.name] = list(place.read())
    if (drained := traffic.drained[place.name]) is None:
        raise Unknown(f"draining {place.name} broke off, and what it had removed until then is not known")
    return replace(place, read=lambda: drained)


def keeps_every_confirmed_write(
    places: int,
    event: str = "missing after failover",
    causes: Sequence[str] = (),
    needed_after: int = NEEDED,
    what: str = "writes",
    place_lost: Callable[[Sequence[LedgerVerdict]], Sequence[str]] = lambda _: (),
    checkers: Sequence[Checker] = EXACTLY_ONCE,
) -> ComplaintMatcher[ReadBack]:
    """Matches when the checkers find nothing wrong at so many places at least.

    `event` ends the sentence about what is lost, `causes` begin it. Raises Unknown when too few writes were confirmed
    before or after the fault to say anything, or when the ledger was read at too few places.
    """

    def complaints(read: ReadBack) -> list[str]:
        checked = judge(read, checkers, needed_after=needed_after)
        broken = [verdict.reason for _, verdict in checked if verdict.kind == "broken"]
        if broken or read.damage:
            lost = max((len(ledger.lost) for ledger in read.verdicts if ledger.complaint in broken), default=0)
            worst = [f"confirmed {what} {event}: {lost}", *place_lost(read.verdicts)] if lost else []
            return [*causes, *worst, *broken, *read.damage]
        place, verdict = checked[0]
        if read.verdicts and not verdict.kept:
            raise Unknown(f"{place}: {verdict}")
        if len(read.verdicts) < max(places, 1):
            raise Unknown(f"the ledger was read at {len(read.verdicts)} places instead of {places}")
        return []

    return without_complaints("every confirmed write stored exactly once, as confirmed, and nothing else", complaints)


def keeps_what_was_confirmed(
    incident: Incident, noun: str = DATABASE, checkers: Sequence[Checker] = EXACTLY_ONCE
) -> ComplaintMatcher[ReadBack]:
    """The same at every place of the store, with this incident's wording and causes for missing writes.

    An observer that was lost with its node has confirmed nothing after the fault, and need not have.
    """
    store, needed_after = any_store_of(incident.system, noun), 0 if incident.traffic.abandoned else NEEDED
    places = len(store.read_places(incident.traffic)) or store.holding
    told = (incident.missing, incident.why_missing(), needed_after, incident.traffic.written)
    return keeps_every_confirmed_write(places, *told, partial(lost_writes.of_store, incident), checkers)


def confirmed_data(world: World, noun: str = DATABASE) -> Compared:
    """Everything that was confirmed, beside what every place has, as the store's checkers judge it."""
    incident, store = incident_of(world), any_store_of(world.installation, noun)
    led = isinstance(store, LedStore)  # then a sentence of its own asks for one writer
    checkers = tuple(checker for checker in store.checkers if not (led and isinstance(checker, OneWriter)))
    read = read_stored(incident) if noun == DATABASE else read_everywhere(incident, noun)
    return judged_by(checkers, incident, noun, read)


def judged_by(checkers: Sequence[Checker], incident: Incident, noun: str, read: ReadBack) -> Compared:
    """What these checkers find wrong with what was read back, behind the causes that the store sees for it."""
    store = any_store_of(incident.system, noun)
    if checkers != EXACTLY_ONCE:  # the sentence does not say what else was checked
        attach_text("What was checked", "\n".join(str(verdict) for _, verdict in judge(read, checkers)))
    found = keeps_what_was_confirmed(incident, noun, checkers).complaints(read)
    causes = blamed(incident.world, about(store.name, store.why_lost(read.verdicts))) if found else ()
    worst = max(read.verdicts, key=lambda one: len(one.lost), default=None)
    figure = f"{len(worst.lost)} of {worst.confirmed} missing" if found and worst and worst.lost else ""
    return Compared(confirmed(noun), [*causes, *found, *(_lost_by_way(incident, read) if found else ())], figure)


def _lost_by_way(incident: Incident, read: ReadBack) -> list[str]:
    lost = Counter(name.rpartition("-")[0] for name in {name for one in read.verdicts for name in one.lost})
    ways = incident.ways if isinstance(incident, Failover) and lost else ()
    return [f"lost {incident.traffic.all_titles[probe]}: {lost[probe]}" for probe in ways]


def _read(incident: Incident, places: Sequence[ReadPlace], probes: Sequence[str] = ()) -> ReadBack:
    traffic = incident.traffic
    incident.stop_all()
    attempts = traffic.attempts(*(probes or traffic.writers))
    attempts = list(incident.promised(attempts)) if isinstance(incident, Failover) else attempts
    if consumers := [name for name in traffic.consumers if name not in traffic.writers]:
        attempts += traffic.attempts(*consumers)
    readings = [Reading(place.name, traffic.known(place.read()), place.drains) for place in places]
    for reading in readings[:1]:
        _tell_uncopied(traffic, () if reading.drained else attempts, reading.rows)
    # The attempts of other observers were moved to the main one's clock, with the error of both.
    errors = [traffic.run.clock.uncertainty + other.clock.uncertainty for other in traffic.others]
    read = ReadBack.of(History([Seen(attempts, max(errors, default=0.0))], incident.fault, traffic.ledger), readings)
    attach_writes(read.verdicts)  # also a loss that the settings allow
    lost_writes.attach_wrong(read.verdicts)
    return replace(read, verdicts=[incident.tolerated(ledger) for ledger in read.verdicts])


def _tell_uncopied(traffic: Traffic, attempts: Sequence[Attempt], rows: Sequence[StoredRow]) -> None:
    """Writes that no replica had break no promise when they are gone. But their clients were told OK."""
    if uncopied := {(one.probe, one.seq) for one in attempts if one.outcome == "uncopied"}:
        for probe, count in Counter(probe for probe, _ in uncopied - {row.key for row in rows}).items():
            way = traffic.all_titles.get(probe, probe)
            attach_caveat(f"{count} writes ({way}) were accepted before a replica had them, and are gone.")
