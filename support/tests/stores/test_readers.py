"""The verdicts about a queue's consumers, over made-up histories."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.explanation import labelled
from holdfast.findings.finding import Rule
from holdfast.report.outages import DOWNTIME, fault_outages_of, outage_console_line
from holdfast.report.verdict import PROMISE_PARAMETER
from holdfast.stores.common import failover, ledger, readers
from holdfast.verdicts import deliveries
from holdfast.verdicts.checkers import AtLeastOnce
from holdfast.verdicts.history import History, ObservedAttempts
from support.tests.controls.customers import FAULT, specified
from support.tests.controls.table_queues import polls, read_by, sent, stored
from support.tests.controls.world import ControlWorld
from support.tests.explained import raises_explained

SENT = sent()


def world_of(writes, reads):
    world = ControlWorld()
    world._keep(read_by(writes, reads))
    return world


def again(reads, writes=SENT):
    readers.require_deliveries_resume(world_of(writes, reads), "queue", 60)


def test_a_pause_is_kept_by_its_upper_bound_and_broken_by_its_lower():
    again(polls(SENT, 59.8))
    with raises_explained(Unknown, headline=r"could not verify.*no new message.* 59\.99 to 60\.01 s"):
        again(polls(SENT, 59.9))
    with raises_explained(Broken, headline=r"no new message.* 60\.09 to 60\.11 s \(the limit is 60 s\)"):
        again(polls(SENT, 60.0))


def test_consumers_that_never_recover_break_the_promise_with_a_cause():
    world = world_of(SENT, [replace(poll, error="no leader" * (poll.start > FAULT)) for poll in polls(SENT, 999)])
    world.incident.known_downtime_causes = [
        cause := Rule("no-copy", "Add one.").found("the messages have no copy").of("jobs")
    ]
    with pytest.raises(AssertionError) as caught:
        readers.require_deliveries_resume(world, "queue", 60)
    explanation = caught.value.explanation
    assert "89.99 s" in explanation.headline
    assert [finding.code for finding in explanation.findings] == ["no-copy"]
    assert "no leader" in explanation.observations[-1]
    assert world.blamed_findings == [cause]


def test_messages_from_before_the_fault_do_not_show_that_readers_are_back():
    """They get those late, and then the observation ends."""
    late = [replace(poll, start=poll.start + 5, end=poll.end + 5) for poll in polls(SENT[:300])]
    with raises_explained(Unknown, headline="no recovery observed"):
        again(late)


def test_one_message_after_the_fault_does_not_show_that_readers_are_back():
    steady = sent(0.0)
    with raises_explained(Broken, headline="at least 88"):
        again(polls(steady, 999, since=FAULT + 1), steady)
    with raises_explained(Broken, headline=r"no new message for 69\."):
        again(polls(steady, 999, since=FAULT + 20), steady)


def test_readers_that_stop_when_the_lost_member_is_back_break_the_promise(monkeypatch):
    world = world_of(SENT[:500], polls(SENT[:500]))
    readers.require_deliveries_resume(world, "queue", 60)
    world.incident.traffic = traffic = read_by(SENT, polls(SENT, 999, since=55.0)).traffic
    traffic.running_probes.final_journal = None
    monkeypatch.setattr(type(world.incident), "end_and_await_rejoin", lambda _: None)
    with raises_explained(Broken, headline="not get messages"):
        readers.require_in_order(world, "queue")


def test_producers_continue_after_a_broken_promise_while_the_fault_lasts(monkeypatch):
    """The ledger needs what they confirm after its end."""
    incident = world_of(sent(999.0), polls(SENT)).incident
    incident.ends_early, incident.traffic.running_probes.final_journal = True, None
    specified(incident.traffic, continues_after_verdict=True)
    monkeypatch.setattr(type(incident), "is_ongoing", True)
    monkeypatch.setattr(type(incident), "settle", lambda *_: None)
    with raises_explained(Broken, headline="queue.*not accept messages.*at least 89"):
        failover.require_write_downtime_within(incident, "queue", 30)
    assert (incident.given_up, incident.traffic.running_probes.final_journal) == (True, None)


def test_redelivery_of_the_same_message_is_not_progress():
    reads = polls(SENT)
    stuck = [poll if poll.start < FAULT else replace(poll, consumed=reads[0].consumed) for poll in reads]
    with raises_explained(Broken, headline="at least 89"):
        again(stuck)
    assert deliveries.count_redeliveries(History([ObservedAttempts(stuck, 0.0)])) == 900


def test_one_partition_that_is_stuck_is_not_hidden_by_another():
    writes = [replace(write, key=f"p{write.seq % 2}") for write in SENT]
    with raises_explained(Broken, headline=r"no new message for 70\."):
        again([*polls(writes[::2]), *polls(writes[1::2], 70.0)], writes)


@pytest.mark.parametrize(("silent", "expected"), [(999.0, "no message was delivered"), (40.0, "could not verify")])
def test_consumers_that_received_nothing_before_the_fault_are_inconclusive(silent, expected):
    with raises_explained(Unknown, headline=expected):
        again(polls(SENT, silent, since=0.0))


def test_the_result_is_inconclusive_without_a_consumer():
    world = world_of(SENT, polls(SENT))
    specified(world.traffic, consumers=())
    with raises_explained(Unknown, headline="a consumer reads the messages from the queue"):
        readers.require_deliveries_resume(world, "queue", 60)


def delivered(monkeypatch, reads, kept=SENT):
    monkeypatch.setattr(readers, "_read_back", lambda *_: stored(SENT, kept, reads))
    monkeypatch.setattr(readers, "attach_table", lambda _, __, rows: figures.update(rows))
    figures = {}
    readers.require_all_delivered(world_of(SENT, reads), "database")
    return figures


def test_redeliveries_are_counted_and_the_backlog_is_not_reported_as_lost(monkeypatch):
    reads = polls(SENT)[100:500]
    assert delivered(monkeypatch, [*reads, *reads[:3]]) == {"accepted": "1150", "redelivered": "3"}


def test_the_headline_gives_the_number_of_lost_messages(monkeypatch):
    kept = [*SENT[:400], *SENT[412:]]
    with pytest.raises(AssertionError) as caught:
        delivered(monkeypatch, polls(kept), kept)
    assert "12 of the 1150" in caught.value.explanation.headline
    found = ledger.check_read_back([AtLeastOnce()], world_of(SENT, []).incident, "database", stored(SENT, kept, []))
    assert found.figure == "12 of 1150 missing"


def test_a_stored_message_that_consumers_skipped_counts_as_undelivered(monkeypatch):
    reads = polls(SENT)
    with pytest.raises(AssertionError) as caught:
        delivered(monkeypatch, [*reads[:400], *reads[401:]])
    assert "1 of the 1150" in caught.value.explanation.headline
    assert "direct-000400" in caught.value.explanation.observations[0]
    with raises_explained(Unknown, headline=" 1 requests.*not recorded"):
        delivered(monkeypatch, [*reads[:400], replace(reads[400], outcome="info", consumed=()), *reads[401:]])


def test_order_is_not_checked_for_a_queue_that_does_not_guarantee_it(monkeypatch):
    monkeypatch.setattr(readers, "find_any_store", lambda *_: SimpleNamespace(checkers=()))
    with pytest.raises(Skipped, match="does not guarantee the order"):
        readers.require_in_order(world_of(SENT, polls(SENT)), "queue")


def test_the_readers_pause_is_published_under_the_promise_of_its_step(monkeypatch, tmp_path):
    published = []
    monkeypatch.setattr("holdfast.facts.outages.attach_json", lambda _, payload: published.append(payload))
    again(polls(SENT, 20.0))
    monkeypatch.setattr(
        "holdfast.report.outages.read_attached", lambda payload, *_: [] if "steps" in payload else published
    )
    step = {"name": "Then readers", "status": "passed", "parameters": [{"name": PROMISE_PARAMETER, "value": "QU-104"}]}
    (failure,) = fault_outages_of({"name": "A crash", "status": "passed", "steps": [step]}, tmp_path)
    assert (failure.promise, failure.verdict) == ("QU-104", "kept")
    assert outage_console_line(failure) == labelled(DOWNTIME, "readers: down for 20.09 to 20.11 s, promised 60 s")
