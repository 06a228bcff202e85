"""The checker of order. Writers are open-loop and overlap, so only an order that is proved can be broken."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import inf

from holdfast.verdicts.checkers import EVERYWHERE
from holdfast.verdicts.history import CONSUMERS, Checked, Checker, Operation, ReadBack
from holdfast.verdicts.ledger import Key, examples, name_of, named
from holdfast.verdicts.verdict import Verdict

_POSITIONS = "the confirmed positions"
_LEAST_PROVED = 0.5  # share of the confirmed writes that must be seen behind one that certainly came before them

# A proof puts a write on a scale: the scale's name, and the earliest and the latest point at which it took effect.
# Of two writes on one scale, one came first if its latest point is below the other's earliest.
_Proof = Callable[[Operation], tuple[str, float, float]]
_Entry = tuple[str, Key]  # a write as a place lists it: the partition, if the place names one, and the write


def _by_real_time(write: Operation) -> tuple[str, float, float]:
    return "", write.start, write.end if write.outcome == "ok" else inf


def _by_writer(write: Operation) -> tuple[str, float, float]:
    client, seq = write.write
    return client, seq, seq if write.outcome == "ok" else inf


def _by_position(write: Operation) -> tuple[str, float, float]:
    if write.position is None or write.outcome != "ok":
        return write.key, -inf, inf
    return write.key, write.position, write.position


@dataclass(slots=True)
class _Comparison:
    """The writes at one place, compared with what is proved of their order."""

    late: dict[Key, Key] = field(default_factory=dict)  # write -> a later one that stands before it
    proved: set[Key] = field(default_factory=set)  # the writes that stand behind an earlier one

    def scan(self, writes: Iterable[Operation], proof: _Proof) -> None:
        newest: dict[str, tuple[float, Key]] = {}
        oldest: dict[str, float] = {}
        for write in writes:
            scale, earliest, latest = proof(write)
            begun, overtaker = newest.get(scale, (-inf, write.write))
            if latest < begun:
                self.late.setdefault(write.write, overtaker)
            if oldest.get(scale, inf) < earliest:
                self.proved.add(write.write)
            newest[scale] = max((begun, overtaker), (earliest, write.write))
            oldest[scale] = min(oldest.get(scale, inf), latest)


@dataclass(frozen=True, slots=True)
class InOrder(Checker):
    """Within each partition or key, a write stands behind every write that certainly came before it.

    A write came before another if it was confirmed before the other began, or at a lower position. With `pipelined`,
    also if the same writer sent it earlier: only for writers that send everything in turn over one connection.
    Of a write that is there twice, the first counts.
    """

    pipelined: bool = False

    def check(self, read: ReadBack) -> Sequence[Checked]:
        writes = {write.write: write for write in read.history.writes()}
        confirmed = [write for write in writes.values() if write.outcome == "ok"]
        listed = {**dict(_listed(read, writes)), _POSITIONS: _by_their_positions(confirmed, writes)}
        compared = {place: self._compare(entries, writes) for place, entries in listed.items()}
        if wrong := [(at, _out_of_order(read, at, result.late)) for at, result in compared.items() if result.late]:
            return wrong
        only_drains = all(reading.drained for reading in read.readings)  # then no place shows the order of the consumed
        if only_drains and (late := named(_overtaken(listed[CONSUMERS], read.history.deliveries))):
            doubt = "the store has reordered them, or an earlier delivery never reached a consumer"
            reason = f"{len(late)} messages were first delivered after a later one{examples(late)}: {doubt}"
            return [(CONSUMERS, Verdict("unknown", reason))]
        del compared[_POSITIONS]  # what a store says of its order does not show that it keeps it
        proved = set().union(*(result.proved for result in compared.values()))
        count = sum(write.write in proved for write in confirmed)
        evidence = f"the order of {count} of {len(confirmed)} confirmed writes is proved"
        if not count or count < _LEAST_PROVED * len(confirmed):
            return [
                (EVERYWHERE, Verdict("unknown", f"{evidence}, which is too few: use fewer keys, or give positions"))
            ]
        return [(EVERYWHERE, Verdict("kept", f"{evidence}, and all of them are in order"))]

    def _compare(self, entries: Sequence[_Entry], writes: Mapping[Key, Operation]) -> _Comparison:
        copies, by_key = Counter(write for _, write in entries), defaultdict[str, dict[Key, Operation]](dict)
        for partition, name in entries:
            if write := writes.get(name):  # any other is a phantom, which NothingLost reports
                by_key[partition or write.key].setdefault(name, write)
        comparison = _Comparison()
        for ordered in by_key.values():
            comparison.scan(ordered.values(), _by_real_time)
            # A confirmed position may be that of any copy.
            comparison.scan((write for name, write in ordered.items() if copies[name] == 1), _by_position)
            comparison.scan(ordered.values() if self.pipelined else (), _by_writer)
        return comparison


def _listed(read: ReadBack, writes: Mapping[Key, Operation]) -> Iterator[tuple[str, list[_Entry]]]:
    """Each place with its writes in its order. Consumers overlap, so only positions give deliveries an order."""
    deliveries = read.history.deliveries
    delivered, stored_twice = {delivery.write for delivery in deliveries}, set[Key]()
    for reading in read.readings:
        stored_twice |= {write for write, copies in Counter(row.key for row in reading.rows).items() if copies > 1}
        rows = (row for row in reading.rows if not (reading.drained and row.key in delivered))  # not the redelivered
        yield reading.place, [(row.partition, row.key) for row in rows]
    # A consumer may have been delivered only the later copy.
    yield CONSUMERS, _by_their_positions((step for step in deliveries if step.write not in stored_twice), writes)


def _by_their_positions(operations: Iterable[Operation], writes: Mapping[Key, Operation]) -> list[_Entry]:
    """Writes that share a position are listed in the order in which they began."""
    placed = sorted(
        (step.position, write.start, step.key or write.key, step.write)
        for step in operations
        if step.position is not None and (write := writes.get(step.write))
    )
    return [(key, write) for _, _, key, write in placed]


def _overtaken(entries: Sequence[_Entry], deliveries: Sequence[Operation]) -> Iterator[Key]:
    """The writes whose first delivery came after that of one behind them: in a later attempt, or later in the same."""
    first: dict[Key, tuple[int, Operation]] = {}
    for number, delivery in sorted(enumerate(deliveries), key=lambda pair: pair[1].start):
        first.setdefault(delivery.write, (number, delivery))
    # Of the writes behind the current one: the earliest end by key, and the lowest number by key and attempt.
    ends, numbers = dict[str, float](), dict[tuple[str, float], float]()
    for key, write in reversed(dict.fromkeys(entries)):
        number, delivery = first[write]
        attempt = (key, delivery.start)
        if ends.get(key, inf) < delivery.start or numbers.get(attempt, inf) < number:
            yield write
        ends[key], numbers[attempt] = min(delivery.end, ends.get(key, inf)), min(number, numbers.get(attempt, inf))


def _out_of_order(read: ReadBack, place: str, late: Mapping[Key, Key]) -> Verdict:
    pairs = [f"{name_of(*write)} behind {name_of(*overtaker)}" for write, overtaker in sorted(late.items())]
    reason = f"{place}: {len(late)} confirmed writes are out of order{examples(pairs)}"
    drained = any(reading.drained and reading.place == place for reading in read.readings)
    if drained and (unrecorded := read.history.unrecorded):
        doubt = f"{unrecorded} attempts of consumers may have had messages requeued without recording them"
        return Verdict("unknown", f"{reason}, but {doubt}")
    return Verdict("broken", reason)
