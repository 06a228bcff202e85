"""Checks that the data that a store has confirmed is still there. Start with `check_confirmed_data`.

1. Stop the writers, once enough writes were confirmed after the fault.
2. Read the scenario's writes, called the ledger, back from every place. A place is a member of the store, unless the
   store names other places, such as its queues.
3. Let the store's checkers compare them with the responses that the writers got. That part is in `holdfast.verdicts`.
"""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial

from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.waiting import eventually
from holdfast.facts.attach import attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.observer.clients.sql import SqlError
from holdfast.profiles.stores import DATABASE
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.traffic import INSTANCES, Traffic
from holdfast.scenario.world import RETRIED_ERRORS, World
from holdfast.stores.common.failover import Failover
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.checkers import EXACTLY_ONCE, run_checkers
from holdfast.verdicts.history import Checker, History, ObservedAttempts, ReadBack, Reading
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow, client_of, format_write_id
from holdfast.verdicts.unobserved import require_observed
from holdfast.verdicts.verdict import MIN_SUCCESSES
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.facts.writes import attach_writes
lazy from holdfast.observer.agent.runs import ABANDONED_MESSAGE
lazy from holdfast.scenario.injection.injector import recovery_tracker_of
lazy from holdfast.scenario.inspections.comparison import Comparison
lazy from holdfast.scenario.judging import lost_writes
lazy from holdfast.scenario.judging.blame import attribute_to, record_causes
lazy from holdfast.scenario.platform.store_abilities import ExplainsLostWrites, ReadPlace
lazy from holdfast.stores.common.base_store import BaseStore, find_any_store, places_to_read, read_member
lazy from holdfast.stores.common.store import Store
lazy from holdfast.verdicts.overlap import OneWriter

_REJOIN_LIMIT_S = 120.0  # a former primary is promised to be back within this time
_READ_ERRORS = (SqlError, Unknown)  # a read that fails with one of these is tried again


def check_confirmed_data(
    world: World, noun: str = DATABASE, *, may_be_lost: Callable[[Incident], Sequence[Attempt]] | None = None
) -> Comparison:
    """Read the scenario's writes back from every replica or queue, and report those that are lost or wrong.

    A step that tolerates some loss, and says so, passes `may_be_lost`. It returns the confirmed writes in question.
    """
    incident = incident_of(world)
    store = find_any_store(world.installation, noun)
    checkers = tuple(store.checkers)
    if isinstance(store, Store):  # a separate step checks such a store for split brain
        checkers = tuple(checker for checker in checkers if not isinstance(checker, OneWriter))
    read = read_stored(incident) if noun == DATABASE else read_everywhere(incident, noun)
    if may_be_lost:
        read = _without_writes(read, may_be_lost(incident), incident.fault_started_at)
    return check_read_back(checkers, incident, noun, read)


def _without_writes(read: ReadBack, writes: Sequence[Attempt], fault_at: float) -> ReadBack:
    """Stop counting these confirmed writes as lost. Unreplicated ones are no evidence that replication works either."""
    ids = {format_write_id(write.probe, write.seq) for write in writes}
    unreplicated = [write for write in writes if write.outcome == "uncopied"]
    before_fault = sum(write.end <= fault_at for write in unreplicated)
    lost_count = max((len(ids.intersection(verdict.lost)) for verdict in read.verdicts), default=0)
    if lost_count:
        attach_caveat(f"Confirmed writes that were lost, as the scenario allows: {lost_count}.")
    verdicts = [
        replace(
            verdict,
            confirmed=verdict.confirmed - len(unreplicated),
            confirmed_before=verdict.confirmed_before - before_fault,
            lost=[write_id for write_id in verdict.lost if write_id not in ids],
        )
        for verdict in read.verdicts
    ]
    return replace(read, verdicts=verdicts)


def confirmed_data_phrase(noun: str) -> str:
    """Return the phrase that steps use for this store's confirmed writes: "data that the database has confirmed"."""
    return f"data that the {noun} has confirmed"


# Reading the ledger back. Each public function stops the writers first.


def read_stored(incident: Incident) -> ReadBack:
    """Read the test writes back from the database and through the application, and check the data for corruption."""
    read = read_everywhere(incident)
    verdicts = list(read.verdicts)
    listed_rows = _read_through_application(incident)
    if listed_rows is not None:
        verdicts.extend(compare_with_listed_rows(incident, "the customers' own list", lambda: listed_rows).verdicts)
    return replace(read, verdicts=verdicts, damage=incident.system.find_corruption())


def read_everywhere(incident: Incident, noun: str = DATABASE) -> ReadBack:
    """Read the test writes back from the store's queues or topics, or else from every member once it has caught up.

    Raise Broken if a member stays down. If an earlier step has already reported that, look for lost writes on the
    primary alone, and raise Unknown if there are none.
    """
    traffic = incident.traffic
    store = find_any_store(incident.system, noun)
    recovery = recovery_tracker_of(incident.world)
    _stop_writers(incident, store)
    journal = traffic.run.journal
    if ABANDONED_MESSAGE in (journal.end_reason, *(gap.reason for gap in journal.unobserved)):  # a gap, if relayed
        raise Unknown(f"data loss cannot be checked, because {ABANDONED_MESSAGE}")
    for probe in traffic.running_probes.required_writers:
        if not any(attempt.start >= incident.injected_at for attempt in traffic.attempts(probe)):
            raise Unknown(
                f'no requests of the kind "{traffic.all_titles[probe]}" were sent after the fault, '
                "so data loss cannot be checked"
            )

    if not recovery.missed_limit_s:
        with recovery.recording_timeout(_REJOIN_LIMIT_S):
            return _read_all_places(incident, store, noun)
    try:
        return _read_all_places(incident, store, noun)
    except (Broken, Unknown) as error:
        if isinstance(store, Store) and not places_to_read(store, traffic):
            with contextlib.suppress(*RETRIED_ERRORS):
                read = _read_primary(incident, store)
                if any(verdict.lost for verdict in read.verdicts):
                    return read
        headline = f"the {noun} did not recover in time, so not all of its data could be read back"
        raise Unknown(Explanation(headline).followed_by(explanation_of(error))) from error


def read_at_primary(incident: Incident) -> ReadBack:
    """Read the test writes back from the primary, or from the store's queues or topics if it has any."""
    noun = incident.noun if isinstance(incident, Failover) else DATABASE
    store = find_any_store(incident.system, noun)
    if places_to_read(store, incident.traffic):
        return read_everywhere(incident, noun)
    return _read_primary(incident, store)


def compare_with_listed_rows(incident: Incident, place: str, rows: Callable[[], Iterable[StoredRow]]) -> ReadBack:
    """Compare the test writes sent through the application with the records that it now lists.

    `rows` fetches those records, and `place` names their source in messages.
    """
    return _read_and_compare(incident, [ReadPlace(place, rows)], probes=(incident.traffic.leading, INSTANCES))


def _read_through_application(incident: Incident) -> Iterable[StoredRow] | None:
    """Read the test writes back through the application, or return None if it cannot list them.

    The read is retried, because an application recovers a moment later than its database.
    """
    headline = "The application does not return its list of confirmed records"
    anything: ComplaintMatcher[Iterable[StoredRow] | None] = without_complaints("a list", lambda _: [])
    timeout = recovery_tracker_of(incident.world).shorten_timeout(_REJOIN_LIMIT_S)
    return eventually(lambda _: incident.traffic.listed(), anything, timeout, headline, retrying=(Unknown,))


def _stop_writers(incident: Incident, store: BaseStore) -> None:
    """Stop the writers once enough writes are confirmed, or at once if the store missed its recovery limit."""
    traffic = incident.traffic
    recovery = recovery_tracker_of(incident.world)
    if traffic.running_probes.stopped:
        incident.stop_all()  # probes on other nodes may still be running
        return

    if isinstance(incident, Failover):
        incident.end_and_await_rejoin()
    try:
        if recovery.missed_limit_s and not incident.is_ongoing:
            store.await_return(incident.world)
    except Broken, Unknown:
        traffic.stop_all()
    incident.stop_all()
    if not any(write.ok and write.start >= incident.injected_at for write in traffic.attempts(*traffic.writers)):
        recovery.record_missed_limit(_REJOIN_LIMIT_S)


def _read_primary(incident: Incident, store: BaseStore) -> ReadBack:
    """Read the test writes back from the primary only."""
    primary = ReadPlace("the primary", lambda: read_member(store, store.leading_pod(), incident.traffic))
    return _read_and_compare(incident, [primary])


def _read_all_places(incident: Incident, store: BaseStore, noun: str) -> ReadBack:
    """Read the test writes back from the store's queues or topics, or else from every member."""
    places = places_to_read(store, incident.traffic)
    if places:
        return _read_named_places(incident, store, places)
    return _read_all_members(incident, store, noun)


def _read_all_members(incident: Incident, store: BaseStore, noun: str) -> ReadBack:
    """Read every member that holds data, and retry until the time limit for rejoining has passed.

    The pods of a lost node may be evicted just as the node comes back, so a member can disappear a second time.
    """
    member_count = store.data_member_count

    def read_members() -> ReadBack:
        pods = store.caught_up_members(incident.world)
        places = [ReadPlace(pod.name, partial(read_member, store, pod, incident.traffic)) for pod in pods]
        return _read_and_compare(incident, places)

    def complaints(read: ReadBack) -> list[str]:
        if len(read.verdicts) < member_count:
            return [f"only {len(read.verdicts)} members could be read"]
        return []

    has_every_member = without_complaints(f"the test data of {member_count} members", complaints)
    headline = f"The test data could not be read from every {noun} member"
    timeout = recovery_tracker_of(incident.world).shorten_timeout(_REJOIN_LIMIT_S)
    return eventually(lambda _: read_members(), has_every_member, timeout, headline, retrying=_READ_ERRORS)


def _read_named_places(incident: Incident, store: BaseStore, places: Sequence[ReadPlace]) -> ReadBack:
    """Wait until the store is healthy, then read the test writes back from `places`, such as its queues or topics.

    Raise Unknown if one of them cannot be read.
    """
    drained_queues = [place.name for place in places if place.drains]
    if incident.traffic.specification.consumers and len(drained_queues) > 1:
        headline = f"holdfast cannot determine which of {', '.join(drained_queues)} a consumed message came from"
        remedy = "In the store's plugin, join them with ReadPlace.of_partitions, or start no consumers."
        raise Unknown(Explanation(headline, remedies=[remedy]))
    store.await_return(incident.world)
    drains_last = sorted(places, key=lambda place: place.drains)  # because a drain removes what it reads
    return _read_and_compare(incident, [_prefetch(incident.traffic, place) for place in drains_last])


def _prefetch(traffic: Traffic, place: ReadPlace) -> ReadPlace:
    """Read the test writes from one source, such as a queue, now. Return a copy of `place` that serves them cached."""
    rows = _drain_once(traffic, place) if place.drains else _read_with_retries(place)
    return replace(place, read=lambda: rows)


def _read_with_retries(place: ReadPlace) -> list[StoredRow]:
    """Read the test writes back from one source, such as a topic or an external database, retrying on errors.

    Raise Unknown if it still fails after two minutes.
    """
    anything: ComplaintMatcher[list[StoredRow]] = without_complaints("its writes", lambda _: [])
    headline = f"{place.name} cannot be read"
    try:
        return eventually(lambda _: list(place.read()), anything, _REJOIN_LIMIT_S, headline, retrying=_READ_ERRORS)
    except Broken as error:  # the store is healthy again, so the trouble may be ours
        raise Unknown(explanation_of(error)) from error


def _drain_once(traffic: Traffic, place: ReadPlace) -> list[StoredRow]:
    """Consume and return all messages in a queue. Later calls in the scenario return the same cached messages.

    Draining it again would find them gone and report them as lost.
    """
    if traffic.running_probes.abandoned and traffic.specification.consumers:
        raise Unknown(
            f"the observer was lost, so there is no record of the messages that it consumed from {place.name}"
        )
    drained = traffic.step_results.drained
    if place.name not in drained:
        drained[place.name] = None  # stays if the next line raises
        drained[place.name] = list(place.read())
    rows = drained[place.name]
    if rows is None:
        raise Unknown(f"draining {place.name} was interrupted, and there is no record of the messages already removed")
    return rows


def _read_and_compare(incident: Incident, places: Sequence[ReadPlace], probes: Sequence[str] = ()) -> ReadBack:
    """Read the test writes back from each replica or queue in `places`, and compare them with what was sent.

    `probes` names the writers whose writes to check (default: all). The counts are attached to the report.
    """
    traffic = incident.traffic
    incident.stop_all()
    attempts = traffic.attempts(*(probes or traffic.writers))
    consumers = [probe for probe in traffic.specification.consumers if probe not in traffic.writers]
    if consumers:
        attempts += traffic.attempts(*consumers)

    readings = [Reading(place.name, traffic.without_unrecorded_rows(place.read()), place.drains) for place in places]

    # The attempts of other observers were converted to the main one's clock, which adds the errors of both clocks.
    clock_errors = [traffic.run.clock.uncertainty + run.clock.uncertainty for run in traffic.running_probes.extra_runs]
    history = History(
        [ObservedAttempts(attempts, max(clock_errors, default=0.0))], incident.fault_started_at, traffic.ledger
    )
    read = ReadBack.of(history, readings)
    attach_writes(read.verdicts)  # the report shows even a loss that the step allows
    lost_writes.attach_wrong_writes(read.verdicts)
    return replace(read, verdicts=[incident.without_tolerated_losses(verdict) for verdict in read.verdicts])


# Judging what was read.


def check_read_back(checkers: Sequence[Checker], incident: Incident, noun: str, read: ReadBack) -> Comparison:
    """Run the checkers on the data that was read back. Return their violations, preceded by the likely causes."""
    store = find_any_store(incident.system, noun)
    if checkers != EXACTLY_ONCE:  # the step's text does not say what else was checked
        attach_text("What was checked", "\n".join(str(verdict) for _, verdict in run_checkers(read, checkers)))
    complaints = keeps_what_was_confirmed(incident, noun, checkers).complaints(read)
    traffic = incident.traffic
    # What was consumed in a gap, or has expired in it, would seem lost.
    if not complaints or traffic.specification.consumers or traffic.step_results.data_may_have_expired:
        require_observed(traffic.run.journal.unobserved)
    if not complaints:
        return Comparison(confirmed_data_phrase(noun), [])

    causes: Sequence[Complaint] = ()
    if isinstance(store, ExplainsLostWrites):
        causes = record_causes(incident.world, attribute_to(store.name, store.why_lost(read.verdicts)))
    worst = max(read.verdicts, key=lambda verdict: len(verdict.lost), default=None)
    loss_summary = f"{len(worst.lost)} of {worst.confirmed} missing" if worst and worst.lost else ""
    return Comparison(
        confirmed_data_phrase(noun), [*causes, *complaints, *_describe_losses_by_endpoint(incident, read)], loss_summary
    )


def keeps_what_was_confirmed(
    incident: Incident, noun: str = DATABASE, checkers: Sequence[Checker] = EXACTLY_ONCE
) -> ComplaintMatcher[ReadBack]:
    """Match if every replica or queue still has all confirmed writes. A mismatch lists the incident's known causes."""
    traffic = incident.traffic
    store = find_any_store(incident.system, noun)
    return keeps_every_confirmed_write(
        places=len(places_to_read(store, traffic)) or store.data_member_count,
        event=incident.missing,
        causes=incident.data_loss_causes(),
        # An observer that was lost with its node cannot have recorded any write after the fault.
        needed_after=0 if traffic.running_probes.abandoned else traffic.specification.min_writes,
        what=traffic.specification.writes_noun,
        place_lost=partial(lost_writes.record_store_losses, incident),
        checkers=checkers,
    )


def keeps_every_confirmed_write(
    places: int,
    event: str = "missing after failover",
    causes: Sequence[Complaint] = (),
    needed_after: int = MIN_SUCCESSES,
    what: str = "writes",
    place_lost: Callable[[Sequence[LedgerVerdict]], Sequence[str]] = lambda _: (),
    checkers: Sequence[Checker] = EXACTLY_ONCE,
) -> ComplaintMatcher[ReadBack]:
    """Return a matcher for durability: the data that was read back must pass every one of the `checkers`.

    The matcher raises Unknown if fewer than `places` replicas or queues were read, or too few writes were confirmed
    (after the fault, `needed_after`).

    The other arguments shape the failure message. It starts with `causes`. Lost writes are reported as "confirmed
    <what> <event>: 3", followed by the lines that the callback `place_lost` returns.
    """

    def complaints(read: ReadBack) -> list[Complaint]:
        results = run_checkers(read, checkers, needed_after=needed_after)
        violations = [verdict.reason for _, verdict in results if verdict.kind == "broken"]
        if violations or read.damage:
            # Missing writes count as lost only at a place whose counts a checker has rejected.
            rejected = [counts for counts in read.verdicts if counts.failure_summary in violations]
            lost_count = max((len(counts.lost) for counts in rejected), default=0)
            losses = []
            if lost_count:
                losses = [f"confirmed {what} {event}: {lost_count}", *place_lost(read.verdicts)]
            return [*causes, *losses, *violations, *read.damage]

        worst_place, worst_verdict = results[0]
        if read.verdicts and not worst_verdict.kept:
            raise Unknown(f"{worst_place}: {worst_verdict.reason}")
        if len(read.verdicts) < max(places, 1):
            raise Unknown(f"the test data was read back from only {len(read.verdicts)} of {places} members or queues")
        return []

    return without_complaints("every confirmed write stored exactly once, as confirmed, and nothing else", complaints)


def _describe_losses_by_endpoint(incident: Incident, read: ReadBack) -> list[str]:
    """Describe how many writes each endpoint has lost, if the writers use several."""
    lost_ids: set[str] = set()
    for verdict in read.verdicts:
        lost_ids.update(verdict.lost)
    if not lost_ids or not isinstance(incident, Failover):
        return []
    lost_by_probe = Counter(client_of(write_id) for write_id in lost_ids)
    return [f"lost {incident.traffic.all_titles[probe]}: {lost_by_probe[probe]}" for probe in incident.writer_probes]
