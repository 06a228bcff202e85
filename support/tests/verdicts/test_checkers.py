"""The checkers against simulated stores, of which it is known what they really did."""

import json
from dataclasses import replace
from itertools import combinations

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from holdfast.observer.agent.ledger_ids import make_ledger_id
from holdfast.observer.agent.result import Consumed, Result
from holdfast.verdicts.attempts import Attempt, Journal
from holdfast.verdicts.checkers import AtLeastOnce, Converged, NothingLost, Unique, run_checkers
from holdfast.verdicts.history import History, ObservedAttempts, ReadBack, Reading
from holdfast.verdicts.ledger import StoredRow
from holdfast.verdicts.order import InOrder
from holdfast.verdicts.overlap import OneWriter

simulated = settings(max_examples=60, deadline=None, derandomize=True, database=None)
EVERY = [NothingLost(), Unique(), AtLeastOnce(), AtLeastOnce(final_acks=True), InOrder(), OneWriter(), Converged()]


def write(seq, start, end, outcome="ok", client="a", **more):
    return Attempt(client, seq, start, start, end, outcome, checksum=make_ledger_id("l", client, seq).checksum, **more)


def row(attempt):
    return StoredRow(attempt.probe, attempt.seq, attempt.checksum)


def consume(at, *steps, outcome="ok"):
    """One attempt of a consumer; each step is a kind, a write and optionally an outcome."""
    consumed = [Consumed(kind, str(make_ledger_id("l", of.probe, of.seq)), *rest) for kind, of, *rest in steps]
    return Attempt("consumer", int(at * 100), at, at, at + 0.001, outcome, consumed=consumed)


def read(attempts, *places, drained=False, uncertainty=0.0):
    readings = [Reading(f"db-{number}", [*map(row, kept)], drained) for number, kept in enumerate(places)]
    return ReadBack.of(History([ObservedAttempts(attempts, uncertainty)]), readings)


def verdict(checker, read_back):
    return min((verdict for _, verdict in checker.check(read_back)), key=lambda verdict: verdict.rank)


@st.composite
def logs(draw, *, positions=True):
    """A correct log under three overlapping writers: the attempts, and those that it applied, in its order.

    A confirmed write is applied while it is under way. One of unknown outcome is applied at any later time, or never.
    """
    attempts, applied = [], []
    for seq in range(draw(st.integers(1, 12))):
        start, seconds = draw(st.integers(0, 30)), draw(st.integers(1, 8))
        outcome = draw(st.sampled_from(["ok", "ok", "ok", "fail", "info"]))
        client, key = draw(st.sampled_from("abc")), draw(st.sampled_from(["p0", "p1"]))
        attempts.append(write(seq, start, start + seconds, outcome, client, key=key))
        if outcome == "ok" or (outcome == "info" and draw(st.booleans())):
            applied.append((start + draw(st.integers(0, seconds if outcome == "ok" else 50)), seq))
    log = [attempts[seq] for _, seq in sorted(applied)]
    if positions and draw(st.booleans()):
        for position, attempt in enumerate(log):
            attempt.position = position if attempt.outcome == "ok" else None
    return attempts, log


@pytest.mark.parametrize("checker", EVERY, ids=str)
def test_every_checker_is_inconclusive_without_data(checker):
    for empty in (ReadBack([]), read([], []), read([write(0, 0, 1, "fail")], [], []), read([write(0, 0, 1)])):
        assert verdict(checker, empty).kind == "inconclusive"


@simulated
@given(logs(), st.sampled_from([0.0, 2.0]))
def test_a_correct_store_is_never_broken(log, uncertainty):
    attempts, kept = log
    by_partition = sorted(kept, key=lambda attempt: attempt.key)
    read_back = read(attempts, kept, by_partition, uncertainty=uncertainty)
    assert not [checker for checker in EVERY if verdict(checker, read_back).kind == "broken"]
    assert verdict(NothingLost(), read_back).kept == any(attempt.outcome == "ok" for attempt in attempts)


@simulated
@given(logs(), st.data())
def test_each_defect_breaks_the_checkers_that_it_concerns_and_no_other(log, data):
    attempts, kept = log
    attempts.append(last := write(99, 100, 101))
    victim = data.draw(st.sampled_from(kept := [*kept, last]))

    def broken(*places):
        return {type(checker) for checker in EVERY if verdict(checker, read(attempts, *places)).kind == "broken"}

    lacking = [attempt for attempt in kept if attempt is not victim]
    assert broken(kept, lacking) == ({Converged, NothingLost, AtLeastOnce} if victim.ok else {Converged})
    assert broken([*kept, victim]) == {Unique}
    assert broken([*kept, write(7, 0, 1, client="nobody")]) == {NothingLost, AtLeastOnce}


@simulated
@given(logs(), st.data(), st.booleans())
def test_an_order_is_broken_exactly_when_some_pair_proves_it(log, data, pipelined):
    attempts, kept = log
    shuffled = data.draw(st.permutations(kept))

    def came_first(early, late):
        placed = None not in (early.position, late.position) and early.position < late.position
        in_turn = pipelined and early.probe == late.probe and early.seq < late.seq
        return early.key == late.key and early.ok and (early.end < late.start or placed or in_turn)

    orders = [shuffled, [attempt for attempt in kept if attempt.position is not None]]
    wrong = any(came_first(behind, ahead) for order in orders for ahead, behind in combinations(order, 2))
    assert (verdict(InOrder(pipelined), read(attempts, shuffled)).kind == "broken") == wrong


def test_a_reversed_log_is_broken_unless_its_writes_all_overlap():
    apart = [write(seq, seq, seq + 0.5) for seq in range(500)]
    assert verdict(InOrder(), read(apart, apart)).kept
    reason = verdict(InOrder(), read(apart, apart[::-1])).reason
    assert reason.startswith("db-0: 499 confirmed writes are out of order (a-000000 after a-000499, ")
    assert verdict(InOrder(), read(apart, apart[::-1], uncertainty=500)).kind == "inconclusive"
    assert verdict(InOrder(pipelined=True), read(apart, apart[::-1], uncertainty=500)).kind == "broken"


def test_positions_that_run_backwards_are_broken_and_good_ones_alone_prove_nothing():
    backwards = [write(seq, seq, seq + 0.5, position=-seq) for seq in range(4)]
    assert verdict(InOrder(), read(backwards)).reason.startswith("the offsets that the store confirmed: 3")
    assert verdict(InOrder(), read([replace(made, position=made.seq) for made in backwards])).kind == "inconclusive"


def fetch(at, messages, position=None):
    """One attempt of a consumer that is delivered these writes in this order, and acknowledges them."""
    steps = [(kind, of, "ok", of.key, position or of.position) for of in messages for kind in ("deliver", "ack")]
    return consume(at, *steps)


@pytest.mark.parametrize("step", [3, 0], ids=["positions with gaps", "one position for all"])
def test_a_queue_that_delivers_backwards_is_not_kept(step):
    sent = [write(seq, seq, seq + 0.5, position=seq * step) for seq in range(6)]

    def order(*fetches):
        return verdict(InOrder(), read([*sent, *fetches], [], drained=True))

    assert order(fetch(10, sent[:4]), fetch(11, sent[2:])).kept, "a rebalance repeats some"
    assert order(replace(fetch(10, sent[3:]), end=12), fetch(11, sent[:3])).kept, "fetches that overlap"
    assert order(fetch(10, sent[::-1])).kind == "inconclusive"
    swapped = order(fetch(10, [*sent[:4], sent[5]]), fetch(11, [sent[4]]))
    assert swapped.kind == "inconclusive"
    assert str(swapped).startswith("inconclusive: 1 messages were first delivered after a later one (a-000004)")


def test_a_position_orders_only_writes_of_its_key_that_do_not_share_it():
    tied = [write(0, 0, 1, client="b", position=5), write(0, 2, 3, position=5)]
    assert verdict(InOrder(), read([*tied, fetch(10, tied)], tied)).kept
    keyed = [write(seq, seq, seq + 0.5, key=f"k{seq % 2}", position=seq + 100 * (seq % 2)) for seq in range(6)]
    log = Reading("log", [replace(row(made), partition="p0") for made in keyed])
    assert verdict(InOrder(), ReadBack.of(History([ObservedAttempts(keyed, 0)]), [log])).kept


def test_a_possible_duplicate_or_redelivery_does_not_violate_the_order():
    first, *rest = sent = [write(seq, seq, seq + 0.5, position=seq) for seq in range(6)]
    later_copy = [*sent, fetch(10, rest), fetch(11, [first], position=6)]
    assert verdict(InOrder(), read(later_copy, [*sent, first])).kept
    assert verdict(InOrder(), read(later_copy, sent)).kind == "broken"
    crashed = [*sent, consume(10, outcome="info")]
    assert verdict(InOrder(), read(crashed, [*rest, first], drained=True)).kind == "inconclusive"
    assert verdict(InOrder(), read(crashed, [*rest, first])).kind == "broken"
    assert verdict(InOrder(), read(sent, [*rest, first], drained=True)).kind == "broken"


def test_a_message_of_an_earlier_scenario_counts_for_nothing():
    sent = write(0, 0, 1)
    leftover = replace(
        consume(2), consumed=[Consumed(kind, str(make_ledger_id("old", "a", 0))) for kind in ("deliver", "ack")]
    )
    history = History([ObservedAttempts([sent, leftover], 0)], ledger="l")
    assert verdict(NothingLost(), ReadBack.of(history, [Reading("queue", [row(sent)], drained=True)])).kept
    assert " 1 is missing" in verdict(NothingLost(), ReadBack.of(history, [Reading("queue", [], drained=True)])).reason


@simulated
@given(logs(positions=False), st.data())
def test_a_queue_must_deliver_again_what_was_not_acknowledged(log, data):
    attempts, queue = log
    left, dropped, twice = [], False, False
    for number, message in enumerate(queue):
        fate, at = data.draw(st.sampled_from(["waits", "taken", "requeued", "again", "dropped"])), 100 + number
        if fate in ("requeued", "again", "dropped"):
            attempts.append(consume(at, ("deliver", message), ("ack", message, "fail")))
        if fate in ("taken", "again"):
            ack = data.draw(st.sampled_from(["ok", "info"]))
            attempts.append(consume(at + 0.5, ("deliver", message), ("ack", message, ack)))
        left += [message] if fate in ("waits", "requeued") else []
        dropped |= fate == "dropped" and message.ok
        twice |= fate in ("requeued", "again")
    read_back = read(attempts, left, drained=True)
    assert (verdict(AtLeastOnce(final_acks=True), read_back).kind == "broken") == dropped
    assert (verdict(Unique(), read_back).kind == "broken") == twice


def test_a_message_may_come_again_after_its_acknowledgement_unless_that_is_final():
    sent = write(0, 0, 1)
    taken = [sent, consume(2, ("deliver", sent), ("ack", sent))]
    for again in (read([*taken, consume(3, ("deliver", sent))], [], drained=True), read(taken, [sent], drained=True)):
        assert verdict(AtLeastOnce(), again).kept
        assert verdict(AtLeastOnce(final_acks=True), again).kind == "broken"


def test_a_consumer_that_may_have_taken_a_message_unrecorded_makes_its_loss_unknown():
    attempts = [write(0, 0, 1), consume(2, outcome="info")]
    assert verdict(NothingLost(), read(attempts, [], drained=True)).kind == "inconclusive"
    assert verdict(NothingLost(), read(attempts, [])).kind == "broken"


def test_a_delivery_does_not_stand_in_for_a_log_and_must_be_of_a_write():
    sent = write(0, 0, 1)
    assert verdict(NothingLost(), read([sent, consume(2, ("deliver", sent), ("ack", sent))], [])).kind == "broken"
    garbage = replace(consume(2), consumed=[Consumed("deliver", "garbage")])
    assert (
        "the consumers: 1 confirmed, 1 is stored although rejected or never sent"
        in verdict(NothingLost(), read([sent, garbage], [sent])).reason
    )


@simulated
@given(st.lists(st.integers(1, 8), min_size=2, max_size=3), st.booleans())
def test_each_partition_may_have_a_leader_of_its_own_but_not_two(takeovers, stale):
    attempts = []
    for number, takeover in enumerate(takeovers):
        for second in range(10):
            term = int(second >= takeover)
            leader = {"answered_by": f"db-{(number + term) % 3}", "timeline": f"{term + 1:08X}"}
            attempts.append(write(len(attempts), second, second + 0.5, key=f"p{number}", **leader))
    attempts += [write(99, 20, 21, key="p1", answered_by="db-1", timeline="00000001")] if stale else []
    read_back = read(attempts, attempts)
    each = verdict(OneWriter(per_key=True), read_back)
    assert (each.kind, each.reason[:3]) == (("broken", "p1:") if stale else ("kept", "p0:"))
    assert verdict(OneWriter(), read_back).kind == "broken"


def test_the_worst_verdict_decides_and_kept_requires_a_check_for_lost_writes():
    made = [write(seq, seq, seq + 0.5) for seq in range(3)]

    def decisive(checkers, needed, *places):
        return run_checkers(read(made, *places), checkers, needed, 0)[0][1].kind

    assert decisive([NothingLost(), InOrder()], 3, made) == "kept"
    assert decisive([NothingLost(), InOrder()], 4, made) == "inconclusive"
    assert decisive([NothingLost(), InOrder()], 4, made[::-1]) == "broken"
    assert decisive([NothingLost(), Converged()], 3, made) == "inconclusive"
    assert decisive([InOrder()], 3, made) == decisive([], 3, made) == "inconclusive"


def test_a_journal_carries_keys_positions_and_what_was_consumed_and_opens_without_them():
    steps = [Consumed("deliver", "lg:l:a:0:x", key="p0", position=0), Consumed("ack", "lg:l:a:0:x", "info")]
    journal, results = Journal(), [Result("ok", key="p0", position=0), Result("ok", consumed=steps), Result("ok")]
    for seq, result in enumerate(results):
        passed_on = Result(**json.loads(json.dumps(result.line())))  # as from a probe in a process of its own
        lines = [{"event": "intent", "planned": seq, "start": seq}, {"event": "outcome", "end": 9, **passed_on.line()}]
        journal.feed("\n".join(json.dumps({"probe": "a", "seq": seq, **line}) for line in lines).encode())
    recorded = [(attempt.key, attempt.position, list(attempt.consumed)) for attempt in journal.attempts()]
    assert recorded == [("p0", 0, []), ("", None, steps), ("", None, [])]
    assert results[2].line() == {"outcome": "ok"}
    with pytest.raises(ValueError, match="fetch fewer"):
        Result("ok", consumed=steps * 501)
