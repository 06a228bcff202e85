"""Checks that a store keeps its writes in order.

Writers do not wait for one response before they send the next write, so two writes can overlap, and then either order
is correct. Only an order that is proved can be violated. A proof places each write in an interval on some scale: real
time, the store's positions, or one writer's sequence numbers. Of two writes on the same scale, one certainly came first
if its interval ends before the other's begins.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from holdfast.verdicts.checkers import WHOLE_STORE
from holdfast.verdicts.history import CONSUMERS, Checker, Operation, PlaceVerdict, ReadBack
from holdfast.verdicts.ledger import WriteKey, format_examples, format_write_id, format_write_ids
from holdfast.verdicts.verdict import Verdict

_POSITIONS = "the offsets that the store confirmed"
_MIN_PROVED_SHARE = 0.5  # of the confirmed writes, which must be listed after one that certainly came before them

_Entry = tuple[str, WriteKey]  # a write as a place lists it: the partition, if the place names one, and the write


@dataclass(frozen=True, slots=True)
class InOrder(Checker):
    """Within each partition or key, a write is listed after every write that certainly came before it.

    A write came before another if it was confirmed before the other started, or at a lower position. With `pipelined`,
    it also did if the same writer sent it earlier. Use that only for writers that send everything in turn over one
    connection. If a write is stored twice, its first copy counts.
    """

    pipelined: bool = False

    def check(self, read: ReadBack) -> Sequence[PlaceVerdict]:
        """Return a verdict for each location with writes out of order, or else one verdict for the whole store."""
        writes = {operation.write: operation for operation in read.history.writes()}
        confirmed = [operation for operation in writes.values() if operation.outcome == "ok"]
        entries_by_place = _entries_by_place(read, writes)
        entries_by_place[_POSITIONS] = _sort_by_position(confirmed, writes)

        violations = []
        proved: set[WriteKey] = set()
        for place, entries in entries_by_place.items():
            comparison = self._compare(entries, writes)
            if comparison.overtaken_by:
                violations.append((place, _judge_violations(read, place, comparison.overtaken_by)))
            if place != _POSITIONS:  # the positions that a store reports do not show that it keeps that order
                proved |= comparison.proved
        if violations:
            return violations

        if all(reading.drained for reading in read.readings):  # then no place shows the order of consumed messages
            late = format_write_ids(_delivered_late(entries_by_place[CONSUMERS], read.history.deliveries))
            if late:
                doubt = "the store has reordered them, or an earlier delivery never reached a consumer"
                reason = f"{len(late)} messages were first delivered after a later one{format_examples(late)}: {doubt}"
                return [(CONSUMERS, Verdict("inconclusive", reason))]

        proved_count = sum(operation.write in proved for operation in confirmed)
        evidence = f"the order could be verified for {proved_count} of {len(confirmed)} confirmed writes"
        if proved_count == 0 or proved_count < _MIN_PROVED_SHARE * len(confirmed):
            reason = f"{evidence}, which is too few: make the writer use fewer keys, or report the offset of each write"
            return [(WHOLE_STORE, Verdict("inconclusive", reason))]
        return [(WHOLE_STORE, Verdict("kept", f"{evidence}, and all of them are in order"))]

    def _compare(self, entries: Sequence[_Entry], writes: Mapping[WriteKey, Operation]) -> _Comparison:
        """Find the writes that are stored out of order within their partition.

        `entries` is the stored order. It is compared with the times and confirmed offsets of the clients' `writes`.
        """
        copies = Counter(write_id for _, write_id in entries)
        partitions: dict[str, dict[WriteKey, Operation]] = defaultdict(dict)
        for partition, write_id in entries:
            write = writes.get(write_id)
            if write:  # anything else is a phantom, which NothingLost reports
                partitions[partition or write.key].setdefault(write_id, write)

        comparison = _Comparison()
        for listed in partitions.values():
            comparison.scan(listed.values(), _time_interval)
            # The confirmed position of a duplicated write may be that of any copy.
            stored_once = [write for write_id, write in listed.items() if copies[write_id] == 1]
            comparison.scan(stored_once, _offset_interval)
            if self.pipelined:
                comparison.scan(listed.values(), _sequence_interval)
        return comparison


class _Interval(NamedTuple):
    """Where on a scale a write took effect. An unconfirmed write can take effect at any later point."""

    scale: str
    earliest: float
    latest: float


def _time_interval(write: Operation) -> _Interval:
    """Return the period in which the write can have taken effect."""
    return _Interval("", write.start, write.end if write.outcome == "ok" else inf)


def _sequence_interval(write: Operation) -> _Interval:
    """Return the write's position in its client's send order, as an interval for the ordering check.

    It is [seq, seq] for a confirmed write, and [seq, infinity] for an unconfirmed one, which may be applied later.
    """
    client, seq = write.write
    return _Interval(client, seq, seq if write.outcome == "ok" else inf)


def _offset_interval(write: Operation) -> _Interval:
    """Return the write's offset in its partition, as an interval for the ordering check.

    It is [offset, offset] if the store confirmed an offset. Otherwise it is unbounded: the write could be anywhere.
    """
    if write.position is None or write.outcome != "ok":
        return _Interval(write.key, -inf, inf)
    return _Interval(write.key, write.position, write.position)


@dataclass(slots=True)
class _Comparison:
    """The writes at one place, compared with what is proved about their order."""

    # write -> a later write that is listed before it
    overtaken_by: dict[WriteKey, WriteKey] = field(default_factory=dict)
    proved: set[WriteKey] = field(default_factory=set)  # the writes that are listed after a certainly earlier one

    def scan(self, writes: Iterable[Operation], interval_of: Callable[[Operation], _Interval]) -> None:
        """Go through `writes` in their stored order, and record which are out of order and which are provably in order.

        `interval_of` gives the range, in time or offsets, in which a write really happened. A write is out of order if
        it is stored after one whose range is entirely later.
        """
        newest: dict[str, tuple[float, WriteKey]] = {}  # scale -> the highest start of an interval, and its write
        oldest: dict[str, float] = {}  # scale -> the lowest end of an interval
        for operation in writes:
            scale, earliest, latest = interval_of(operation)
            newest_start, newest_write = newest.get(scale, (-inf, operation.write))
            oldest_end = oldest.get(scale, inf)
            if latest < newest_start:
                self.overtaken_by.setdefault(operation.write, newest_write)
            if oldest_end < earliest:
                self.proved.add(operation.write)
            newest[scale] = max((newest_start, newest_write), (earliest, operation.write))
            oldest[scale] = min(oldest_end, latest)


def _entries_by_place(read: ReadBack, writes: Mapping[WriteKey, Operation]) -> dict[str, list[_Entry]]:
    """Return the writes in the order in which each replica or queue has stored them, by its name.

    One more entry lists what the consumers received. It is sorted by offset, because their requests overlap in time.
    """
    deliveries = read.history.deliveries
    delivered = {delivery.write for delivery in deliveries}
    duplicated: set[WriteKey] = set()
    entries_by_place = {}
    for reading in read.readings:
        copies = Counter(row.key for row in reading.rows)
        duplicated.update(write_id for write_id, count in copies.items() if count > 1)
        rows = reading.rows
        if reading.drained:  # leave out the redelivered messages
            rows = [row for row in rows if row.key not in delivered]
        entries_by_place[reading.place] = [(row.partition, row.key) for row in rows]
    # A consumer may have received only the later copy of a duplicated write.
    unambiguous = [delivery for delivery in deliveries if delivery.write not in duplicated]
    entries_by_place[CONSUMERS] = _sort_by_position(unambiguous, writes)
    return entries_by_place


def _sort_by_position(operations: Iterable[Operation], writes: Mapping[WriteKey, Operation]) -> list[_Entry]:
    """Return the partition and id of each operation that has an offset, sorted by offset and then by start time."""
    positioned = []
    for operation in operations:
        write = writes.get(operation.write)
        if write and operation.position is not None:
            entry = (operation.key or write.key, operation.write)
            positioned.append((operation.position, write.start, entry))
    return [entry for _, _, entry in sorted(positioned)]


def _delivered_late(entries: Sequence[_Entry], deliveries: Sequence[Operation]) -> Iterator[WriteKey]:
    """Yield the id of each message that reached the consumers later than a message with a higher offset.

    `entries` lists the messages in offset order. Redeliveries are ignored.
    """
    first_delivery: dict[WriteKey, tuple[int, Operation]] = {}
    for index, delivery in sorted(enumerate(deliveries), key=lambda pair: pair[1].start):
        first_delivery.setdefault(delivery.write, (index, delivery))

    # The loop runs backwards, so these describe the writes with higher positions than the current one.
    earliest_end_by_partition: dict[str, float] = {}
    lowest_index_by_batch: dict[tuple[str, float], float] = {}
    for partition, write_id in reversed(dict.fromkeys(entries)):
        index, delivery = first_delivery[write_id]
        batch = (partition, delivery.start)
        earliest_end = earliest_end_by_partition.get(partition, inf)
        lowest_index = lowest_index_by_batch.get(batch, inf)
        if earliest_end < delivery.start or lowest_index < index:
            yield write_id
        earliest_end_by_partition[partition] = min(delivery.end, earliest_end)
        lowest_index_by_batch[batch] = min(index, lowest_index)


def _judge_violations(read: ReadBack, place: str, overtaken_by: Mapping[WriteKey, WriteKey]) -> Verdict:
    """Return the "broken" verdict for a replica or queue (`place`) that has writes out of order.

    `overtaken_by` maps each such write to a later one that is stored before it. The verdict is inconclusive instead if
    a consumer request with an unknown result may have requeued them.
    """
    pairs = [
        f"{format_write_id(*earlier)} after {format_write_id(*later)}"
        for earlier, later in sorted(overtaken_by.items())
    ]
    reason = f"{place}: {len(pairs)} confirmed writes are out of order{format_examples(pairs)}"
    is_drained = any(reading.drained and reading.place == place for reading in read.readings)
    if is_drained and read.history.unrecorded_consumer_attempts:
        unrecorded = read.history.unrecorded_consumer_attempts
        doubt = f"{unrecorded} consumer requests may have requeued messages without recording them"
        return Verdict("inconclusive", f"{reason}, but {doubt}")
    return Verdict("broken", reason)
