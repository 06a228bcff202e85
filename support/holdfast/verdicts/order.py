"""The checker of order. Writers are open-loop and overlap, so only an order that is proved can be broken."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import inf

from holdfast.verdicts.checkers import EVERYWHERE
from holdfast.verdicts.history import CONSUMERS, Checked, Checker, Operation, ReadBack
from holdfast.verdicts.ledger import Key, examples, name_of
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
    return ("", -inf, inf) if write.position is None or write.outcome != "ok" else ("", write.position, write.position)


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
        listed = {**dict(_listed(read)), _POSITIONS: _by_their_positions(confirmed)}
        compared = {place: self._compare(entries, writes) for place, entries in listed.items()}
        if broken := [(place, _out_of_order(place, result.late)) for place, result in compared.items() if result.late]:
            return broken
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


def _listed(read: ReadBack) -> Iterator[tuple[str, list[_Entry]]]:
    """Each place with its writes in its order. Consumers overlap, so only positions give deliveries an order."""
    deliveries = read.history.deliveries
    delivered = {delivery.write for delivery in deliveries}
    for reading in read.readings:
        rows = (row for row in reading.rows if not (reading.drained and row.key in delivered))  # not the redelivered
        yield reading.place, [(row.partition, row.key) for row in rows]
    yield CONSUMERS, _by_their_positions(deliveries)


def _by_their_positions(operations: Iterable[Operation]) -> list[_Entry]:
    placed = sorted(
        (step.position, step.start, step.key, step.write) for step in operations if step.position is not None
    )
    return [(key, write) for _, _, key, write in placed]


def _out_of_order(place: str, late: Mapping[Key, Key]) -> Verdict:
    pairs = [f"{name_of(*write)} behind {name_of(*overtaker)}" for write, overtaker in sorted(late.items())]
    return Verdict("broken", f"{place}: {len(late)} confirmed writes are out of order{examples(pairs)}")
