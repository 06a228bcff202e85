"""Checks of a queue's consumers after a fault: how soon they get messages again, whether all arrive, and in order."""

from __future__ import annotations

import contextlib
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from math import inf

from holdfast.base.english import the
from holdfast.base.errors import Broken, Skipped, Unknown, explanation_of
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, eventually
from holdfast.facts.attach import attach_table
from holdfast.facts.outages import PublishedOutage
from holdfast.observer.run import ObserverError
from holdfast.scenario.incident import Incident, incident_of
from holdfast.scenario.inspections.comparison import Comparison, has_no_differences
from holdfast.scenario.judging.blame import record_causes
from holdfast.scenario.judging.judgement import ExplainedVerdict, keeps_the_promise
from holdfast.scenario.platform.store_abilities import ConsumesMessages
from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import World
from holdfast.stores.common import ledger
from holdfast.stores.common.base_store import find_any_store
from holdfast.stores.common.failover import Failover
from holdfast.verdicts import deliveries
from holdfast.verdicts.checkers import AtLeastOnce
from holdfast.verdicts.deliveries import DeliveryPause
from holdfast.verdicts.history import History, ObservedAttempts, ReadBack
from holdfast.verdicts.ledger import format_examples, format_write_ids
from holdfast.verdicts.order import InOrder

_MIN_DELIVERIES = 10  # before the fault, to show that the consumer works


@dataclass(slots=True)
class _ConsumerResults:
    """What the steps about consumers have established for one incident."""

    incident: Incident
    kept_limit: float | None = None  # the consumers recovered within it, perhaps before the lost member returned
    read_back: ReadBack | None = None  # read once, for every step that judges it


def _shared_consumer_results(world: World, incident: Incident) -> _ConsumerResults:
    """Return the results that the consumer steps share for this incident, creating the record on first use."""
    results = world.things.find(_ConsumerResults)
    if results is None or results.incident is not incident:
        results = _ConsumerResults(incident)
        world.things.put(results)
    return results


def start_consuming(world: World, noun: str) -> None:
    """Start a consumer of the scenario's messages. Raise Unknown unless it soon receives some."""
    traffic = world.traffic
    store = find_any_store(world.installation, noun)
    if not isinstance(store, ConsumesMessages):
        raise Skipped(f"holdfast has no consumer for {the(store.name)}")
    probe = store.read_beside(traffic)
    traffic.specification = replace(traffic.specification, titles={probe: "reads", **traffic.specification.titles})

    def problems(_: Deadline) -> list[str]:
        attempts = traffic.attempts(probe)
        delivered = len(History([ObservedAttempts(attempts, 0.0)], ledger=traffic.ledger).deliveries)
        if delivered >= _MIN_DELIVERIES:
            return []
        errors = [attempt.error for attempt in attempts if attempt.error]
        return [f"the consumer received {delivered} messages", *errors[-1:]]

    enough: ComplaintMatcher[list[str]] = without_complaints(f"{_MIN_DELIVERIES} deliveries", list)
    reason = (
        f"holdfast's consumer receives too few messages from the {noun} even without a fault, so no fault was injected"
    )
    try:
        eventually(problems, enough, world.suite.limits.warm_up, reason, retrying=(ObserverError,))
    except Broken as broken:
        raise Unknown(explanation_of(broken)) from broken


def require_deliveries_resume(world: World, noun: str, limit: float) -> None:
    """Raise Broken if the consumers of any partition got no new message for longer than `limit` after the fault."""
    incident = incident_of(world)
    traffic = incident.traffic
    if not traffic.specification.consumers:
        raise Unknown(
            f'no consumer is running: add the step "a consumer reads the messages from the {noun}" before the fault'
        )
    if traffic.fault_watch.settled_until == inf and not incident.given_up:  # no step has waited for the writers yet
        incident.settle(limit)
    _require_recovery(world, noun, limit, sent_after=incident.injected_at)
    _shared_consumer_results(world, incident).kept_limit = limit


def _require_recovery(world: World, noun: str, limit: float, *, sent_after: float, is_recheck: bool = False) -> None:
    """Raise Broken if the queue's consumers went without new messages for more than `limit` seconds.

    Only a message sent after the time `sent_after` shows that they have recovered. `is_recheck` keeps a passing result
    from being listed among the report's outages twice.
    """
    incident = incident_of(world)
    traffic = incident.traffic
    _await_deliveries(incident, limit, sent_after, within=limit + world.suite.limits.settle)

    pause = _longest_pause(incident, limit, sent_after)
    readers = f"readers of {pause.key}" if pause.key else "readers"
    figures = [(f"{readers} without a new message", str(pause))]
    causes = [
        *incident.causes,
        *record_causes(world, incident.known_downtime_causes),
        *_describe_errors(traffic, incident.fault_started_at),
    ]
    judged = ExplainedVerdict(pause.judge(limit), causes, figures).attach("What readers got")
    if judged.verdict.kind == "broken" or (judged.verdict.kept and not is_recheck):
        upper_bound = None if pause.upper == inf else pause.upper
        reads = sum(
            attempt.start >= incident.fault_started_at for attempt in traffic.attempts(*traffic.specification.consumers)
        )
        PublishedOutage("readers", pause.lower, upper_bound, float(limit), reads, one_of_several=True).attach()
    reason = f"Readers of the {noun} did not get messages again in time: {judged.verdict.reason}"
    expect(judged, keeps_the_promise(f"new messages within {limit:g} s", value_in_headline=True), reason)


def _await_deliveries(incident: Incident, limit: float, sent_after: float, within: float) -> None:
    """Wait up to `within` seconds for the consumers to receive messages sent after the time `sent_after`.

    Stop early once they have gone over `limit` seconds without any. Raise Unknown if the observer pod was lost.
    """
    traffic = incident.traffic

    def undecided(_: Deadline) -> list[str]:
        pause = _longest_pause(incident, limit, sent_after)
        if traffic.running_probes.stopped or pause.upper < inf or pause.lower > limit:
            return []
        return [str(pause)]

    decided: ComplaintMatcher[list[str]] = without_complaints("deliveries of new messages", list)
    with contextlib.suppress(Broken):  # the verdict explains a timeout better
        eventually(undecided, decided, within, "The consumers receive no new messages", retrying=(ObserverError,))
    for run in traffic.runs:
        if run.journal.interrupted:
            raise Unknown(f"the observer did not complete its measurement: {run.journal.end_reason}")


def _longest_pause(incident: Incident, limit: float, sent_after: float) -> DeliveryPause:
    """Return the worst period without message deliveries in any partition, judged against `limit` seconds.

    Only a message sent after the time `sent_after` shows recovery. Raise Unknown if nothing was ever delivered.
    """
    traffic = incident.traffic
    writes = traffic.attempts(*traffic.writers)
    reads = traffic.attempts(*traffic.specification.consumers)
    for write in writes:
        if write.probe == traffic.leading and write.failed:
            sent_after = max(sent_after, write.start)
    observed_until = max((read.start for read in reads if read.finished), default=incident.fault_started_at)
    history = History([ObservedAttempts([*writes, *reads], 0.0)], incident.fault_started_at, traffic.ledger)
    pauses = deliveries.longest_pauses(history, sent_after, observed_until)
    if not pauses:
        raise Unknown("no message was delivered, not even before the fault")
    return deliveries.worst_pause(pauses, limit)


def _describe_errors(traffic: Traffic, since: float) -> Sequence[str]:
    """Return a one-item list with the consumers' most frequent error after the time `since`, or [] if they
    had none.
    """
    reads = traffic.attempts(*traffic.specification.consumers)
    errors = Counter(read.error for read in reads if read.error and read.end >= since)
    return [f"readers got the error: {error}" for error, _ in errors.most_common(1)]


def require_all_delivered(world: World, noun: str) -> None:
    """Raise Broken unless every confirmed message was delivered or is still queued. Redeliveries are only counted.

    `noun` is the step's word for the store, such as "queue".
    """
    incident = incident_of(world)
    read_back = _read_back(world, noun)
    history = read_back.history
    store = find_any_store(world.installation, noun)
    checkers = [checker for checker in store.checkers if isinstance(checker, AtLeastOnce)] or [AtLeastOnce()]
    differences = list(ledger.check_read_back(checkers, incident, noun, read_back).differences)

    accepted = max(verdict.confirmed for verdict in read_back.verdicts)
    lost = max(len(verdict.lost) for verdict in read_back.verdicts)
    stored_twice = max(len(verdict.duplicates) for verdict in read_back.verdicts)
    repeated = max(deliveries.count_redeliveries(history), stored_twice)
    attach_table("The messages", ["figure", "value"], [("accepted", str(accepted)), ("redelivered", str(repeated))])
    if lost:
        reason = f"The {noun} has lost {lost} of the {accepted} messages that it had accepted"
    else:
        reason = f"The {noun} has messages that differ from those that it had accepted"

    # A message that a drain has found would still be delivered. One behind the consumers' position in a log would not.
    drained = any(reading.drained for reading in read_back.readings)
    if not differences and not drained:
        skipped = deliveries.skipped_messages(history)
        if skipped:
            examples = format_examples(format_write_ids(set(skipped)))
            difference = f"the readers skipped {len(skipped)} stored messages{examples}"
            unrecorded = history.unrecorded_consumer_attempts
            if unrecorded:
                raise Unknown(
                    f"{difference}, or received them in one of {unrecorded} requests whose result was not recorded"
                )
            differences = [difference]
            reason = f"The {noun} has not delivered {len(skipped)} of the {accepted} messages that it had accepted"
    expect(Comparison("accepted messages", differences), has_no_differences(), reason)


def require_in_order(world: World, noun: str) -> None:
    """Raise Broken if the queue delivered messages out of order. Messages sent concurrently may come in any order.

    Also raise it if the consumers recovered in time, but stalled again when the failed member rejoined.
    """
    _recheck_recovery(world, noun)
    store = find_any_store(world.installation, noun)
    checkers = [checker for checker in store.checkers if isinstance(checker, InOrder)]
    if not checkers:
        raise Skipped(f"the {noun} does not guarantee the order of messages")
    verdicts = [verdict for _, verdict in checkers[0].check(_read_back(world, noun))]
    worst = min(verdicts, key=lambda verdict: verdict.rank)
    judged = ExplainedVerdict(worst).attach("The order of the messages")
    expect(judged, keeps_the_promise("first deliveries in order"), f"The {noun} has changed the order of messages")


def _recheck_recovery(world: World, noun: str) -> None:
    """If an earlier step saw the consumers recover, require that they still get messages once the fault is over."""
    incident = world.find_incident(Incident)
    if incident is None:
        return
    traffic = incident.traffic
    limit = _shared_consumer_results(world, incident).kept_limit
    if limit is None or traffic.running_probes.stopped:
        return
    if isinstance(incident, Failover):
        incident.end_and_await_rejoin()
    last_write = max(attempt.start for attempt in traffic.attempts(traffic.leading))
    _require_recovery(world, noun, limit, sent_after=last_write, is_recheck=True)


def _read_back(world: World, noun: str) -> ReadBack:
    """Return what the store holds after the incident, reading it on first use."""
    incident = incident_of(world)
    results = _shared_consumer_results(world, incident)
    if results.read_back is None:
        results.read_back = ledger.read_everywhere(incident, noun)
    return results.read_back
