"""The checkers that count writes, and `run_checkers`, which runs several checkers and sorts their verdicts.

A checker is one property that a store promises. A database promises EXACTLY_ONCE, while a queue may promise only
`AtLeastOnce`. `ledger.py` counts what is wrong on each replica or queue, and the checkers judge those counts.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from math import inf

from holdfast.verdicts.evidence import MIN_BASELINE
from holdfast.verdicts.history import CONSUMERS, Checker, PlaceVerdict, ReadBack
from holdfast.verdicts.ledger import LedgerVerdict, WriteKey, format_examples, format_write_ids
from holdfast.verdicts.verdict import MIN_SUCCESSES, Verdict

WHOLE_STORE = "the store"  # stands for the place in a verdict that is not about a single place
_NOTHING_READ = (WHOLE_STORE, Verdict("inconclusive", "the test data was not read back from any server"))


@dataclass(frozen=True, slots=True)
class NothingLost(Checker):
    """Checks that every replica or queue has each confirmed write unchanged, and nothing that was never written."""

    def check(self, read: ReadBack) -> Sequence[PlaceVerdict]:
        """Return a verdict for each replica or queue: broken if it has lost, altered or unexpected writes."""
        drained_places = {reading.place for reading in read.readings if reading.drained}
        unrecorded = read.history.unrecorded_consumer_attempts if drained_places else 0
        results = []
        for tally in read.verdicts:
            if tally.phantom or tally.altered:
                verdict = Verdict("broken", tally.failure_summary)
            elif tally.lost and unrecorded and tally.place in drained_places:
                doubt = f"{unrecorded} consumer requests may have removed messages without recording them"
                verdict = Verdict("inconclusive", f"{len(tally.lost)} confirmed writes were not found, but {doubt}")
            else:
                verdict = _judge_place(tally, tally.lost)
            results.append((tally.place, verdict))

        delivered = read.history.delivered
        if delivered and (delivered.phantom or delivered.altered):
            results.append(_judge_wrong_deliveries(delivered))
        return results or [_NOTHING_READ]


@dataclass(frozen=True, slots=True)
class Unique(Checker):
    """Checks that no write is stored twice on one server, or delivered twice. All consumers count as one group."""

    def check(self, read: ReadBack) -> Sequence[PlaceVerdict]:
        """Return a verdict for each replica or queue: broken if it has duplicates. Also check the deliveries."""
        results = [(tally.place, _judge_place(tally, tally.duplicates)) for tally in read.verdicts]
        delivered = read.history.delivered
        if delivered and delivered.duplicates:
            results.append(_judge_wrong_deliveries(delivered))
        return results or [_NOTHING_READ]


@dataclass(frozen=True, slots=True)
class AtLeastOnce(NothingLost):
    """Nothing is lost, but a message may be delivered again.

    With `final_acks`, it must not be delivered again once the store has confirmed its acknowledgement.
    """

    final_acks: bool = False

    def check(self, read: ReadBack) -> Sequence[PlaceVerdict]:
        """Return a verdict for each replica or queue: broken if it has lost, altered or unexpected messages.

        If `self.final_acks` is set, also check that no message was redelivered after a consumer acknowledged it.
        """
        results = list(NothingLost.check(self, read))
        if self.final_acks:
            results.append((CONSUMERS, _judge_final_acks(read)))
        return results


@dataclass(frozen=True, slots=True)
class Converged(Checker):
    """Checks that all replicas end up with the same writes, including those whose outcome no client knows."""

    def check(self, read: ReadBack) -> Sequence[PlaceVerdict]:
        """Return a verdict for each replica: broken if it lacks a write that another replica has."""
        rows_by_place = {}
        for reading in read.readings:
            if not reading.drained:
                rows_by_place[reading.place] = {(row.key, row.checksum) for row in reading.rows}
        all_rows = set().union(*rows_by_place.values())
        if len(rows_by_place) < 2 or not all_rows:
            reason = "comparing replicas requires at least two of them and one stored write"
            return [(WHOLE_STORE, Verdict("inconclusive", reason))]

        results = []
        for place, rows in rows_by_place.items():
            missing = format_write_ids({write_id for write_id, _ in all_rows - rows})
            if missing:
                difference = f"it lacks {len(missing)} writes that other members have{format_examples(missing)}"
                verdict = Verdict("broken", f"{place} has not converged: {difference}")
            else:
                verdict = Verdict("kept", f"{place} has the same {len(rows)} writes as the others")
            results.append((place, verdict))
        return results


EXACTLY_ONCE: Sequence[Checker] = (NothingLost(), Unique())


def run_checkers(
    read: ReadBack,
    checkers: Iterable[Checker] = EXACTLY_ONCE,
    needed_before: int = MIN_BASELINE,
    needed_after: int = MIN_SUCCESSES,
) -> list[PlaceVerdict]:
    """Run consistency checks on the data read back from a store. Return (location, verdict) pairs, worst first.

    One bad write makes the result "broken". To pass, at least `needed_before` writes must have been confirmed before
    the fault and `needed_after` after it, and one of the checkers must look for lost writes.
    """
    checkers = list(checkers)
    results: list[PlaceVerdict] = []
    for tally in read.verdicts:
        before = tally.confirmed_before
        after = tally.confirmed - before
        if before < needed_before or after < needed_after:
            counts = f"{before} before the fault ({needed_before} needed) and {after} after it ({needed_after} needed)"
            results.append((tally.place, Verdict("inconclusive", f"too few confirmed writes: {counts}")))
    if not any(isinstance(checker, NothingLost) for checker in checkers):
        reason = "nothing checks for lost writes: add NothingLost or AtLeastOnce to the store's checkers"
        results.append((WHOLE_STORE, Verdict("inconclusive", reason)))
    for checker in checkers:
        verdicts = checker.check(read)
        if verdicts:
            results.extend(verdicts)
        else:
            results.append((WHOLE_STORE, Verdict("inconclusive", f"the checker {checker} returned no verdict")))

    place_order = {tally.place: index for index, tally in enumerate(read.verdicts)}

    def worst_first(result: PlaceVerdict) -> tuple[int, float]:
        place, verdict = result
        return verdict.rank, place_order.get(place, inf)

    distinct_results = dict.fromkeys(results)
    return sorted(distinct_results, key=worst_first)


def _judge_place(tally: LedgerVerdict, wrong_writes: Sequence[str]) -> Verdict:
    """Turn the write counts (`tally`) of one replica or queue into a verdict.

    It is "broken" if `wrong_writes`, the ids of lost or duplicated writes, is not empty. Otherwise it is "kept", or
    inconclusive if no write was confirmed at all.
    """
    if wrong_writes:
        return Verdict("broken", tally.failure_summary)
    if not tally.confirmed:
        return Verdict("inconclusive", "no write was confirmed")
    return Verdict("kept", str(tally))


def _judge_wrong_deliveries(delivered: LedgerVerdict) -> PlaceVerdict:
    """Return the "broken" verdict for consumers that received duplicated, altered or unexpected messages."""
    without_undelivered = replace(delivered, lost=[])  # a message that was not delivered yet is not lost
    return CONSUMERS, Verdict("broken", without_undelivered.failure_summary)


def _judge_final_acks(read: ReadBack) -> Verdict:
    """Check that no message was redelivered or left in the queue after the broker confirmed its acknowledgement."""
    acked_at: dict[WriteKey, float] = {}
    for operation in read.history.consumed:
        if operation.kind == "ack" and operation.outcome == "ok":
            acked_at[operation.write] = min(operation.end, acked_at.get(operation.write, inf))
    if not acked_at:
        return Verdict("inconclusive", "the broker confirmed no acknowledgement from a consumer")

    redelivered: set[WriteKey] = set()
    for delivery in read.history.deliveries:
        if delivery.start > acked_at.get(delivery.write, inf):
            redelivered.add(delivery.write)
    for reading in read.readings:
        if reading.drained:
            redelivered.update(row.key for row in reading.rows if row.key in acked_at)
    if redelivered:
        names = format_write_ids(redelivered)
        return Verdict(
            "broken", f"{len(names)} messages were redelivered after their acknowledgement{format_examples(names)}"
        )
    return Verdict("kept", f"none of {len(acked_at)} acknowledged messages was redelivered")
