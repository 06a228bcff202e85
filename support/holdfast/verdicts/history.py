"""The input of the checkers: what a store's clients did, and what was read back from the store afterwards.

A `History` has the clients' writes, deliveries and acknowledgements. A `Reading` has the rows found at one place,
such as a replica or a queue. `ReadBack` joins the two, and a `Checker` judges that.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from math import inf
from typing import Literal

from holdfast.observer.agent.ledger_ids import read_note
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import LedgerVerdict, StoredRow, WriteKey, compare_writes
from holdfast.verdicts.verdict import Verdict

CONSUMERS = "the consumers"  # the place at which deliveries are compared with the writes
_UNREADABLE = "unreadable"  # stands for the client of a delivered message that has no ledger ID


@dataclass(frozen=True, slots=True)
class ObservedAttempts:
    """The attempts of one observer on the history's clock, accurate to within `uncertainty` seconds."""

    attempts: Sequence[Attempt]
    uncertainty: float


@dataclass(slots=True)
class Operation:
    """One write, or a delivery or an acknowledgement of it. It took effect between `start` and `end`, if at all.

    The outcome is `ok` if it took effect, `fail` if it certainly did not, and `info` if it may have, even after `end`.
    """

    kind: Literal["write", "deliver", "ack"]
    write: WriteKey
    checksum: str
    outcome: Literal["ok", "fail", "info"]
    start: float
    end: float
    key: str = ""  # the partition or key within which the store keeps order
    position: int | None = None  # rises within a key, as an offset does


@dataclass(frozen=True)
class History:
    """Everything that the clients of one store did. `fault` divides it into before and after."""

    observed: Sequence[ObservedAttempts] = ()
    fault: float = inf
    ledger: str = ""  # if given, messages of other ledgers are left out: an earlier scenario may have left some

    @property
    def attempts(self) -> Iterator[Attempt]:
        """The attempts of all observers."""
        for observer in self.observed:
            yield from observer.attempts

    def writes(self) -> Iterator[Operation]:
        """Yield the writes, with their times widened by the uncertainty of their observer's clock."""
        for attempt, start, end in self._with_widened_times():
            if attempt.checksum:
                write_id = (attempt.probe, attempt.seq)
                outcome = attempt.outcome if attempt.outcome in ("ok", "fail") else "info"
                yield Operation("write", write_id, attempt.checksum, outcome, start, end, attempt.key, attempt.position)

    @cached_property
    def consumed(self) -> Sequence[Operation]:
        """The consumers' message deliveries and acknowledgements, each timed by the request in which it happened."""
        operations: list[Operation] = []
        for attempt, start, end in self._with_widened_times():
            for kind, text, outcome, key, position in attempt.consumed:
                note = read_note(text)
                if note is None:
                    write_id = (_UNREADABLE, len(operations))
                    checksum = text
                elif self.ledger and note.ledger != self.ledger:
                    continue
                else:
                    write_id = (note.client, note.seq)
                    checksum = note.checksum
                operations.append(Operation(kind, write_id, checksum, outcome, start, end, key, position))
        return operations

    @property
    def deliveries(self) -> list[Operation]:
        """The successful deliveries."""
        return [operation for operation in self.consumed if operation.kind == "deliver" and operation.outcome == "ok"]

    @cached_property
    def delivered(self) -> LedgerVerdict | None:
        """The result of comparing the messages that consumers received with those sent, or None if they received none.

        Its `lost` field lists the undelivered messages, which may still be in the queue.
        """
        rows = [StoredRow(*delivery.write, delivery.checksum) for delivery in self.deliveries]
        return compare_writes(self.attempts, rows, CONSUMERS, self.fault) if rows else None

    @property
    def unrecorded_consumer_attempts(self) -> int:
        """The number of consumers' attempts that may have removed messages without recording which."""
        return sum(not attempt.checksum and attempt.outcome in ("info", "open") for attempt in self.attempts)

    def _with_widened_times(self) -> Iterator[tuple[Attempt, float, float]]:
        """Yield each attempt with its earliest possible start and latest possible end, allowing for clock error."""
        for observer in self.observed:
            for attempt in observer.attempts:
                yield attempt, attempt.start - observer.uncertainty, attempt.end + observer.uncertainty


@dataclass(frozen=True, slots=True)
class Reading:
    """The rows that were read back from one replica or queue, in the store's order.

    `drained` means that reading removed the messages. The rows are then only those that no consumer had acknowledged.
    """

    place: str
    rows: Sequence[StoredRow]
    drained: bool = False


@dataclass(frozen=True, slots=True)
class ReadBack:
    """The test data as read back after a fault, with the counts of lost and wrong writes on each replica or queue."""

    verdicts: Sequence[LedgerVerdict]
    damage: Sequence[str] = ()  # what is wrong with the stored data itself
    history: History = field(default_factory=History)
    readings: Sequence[Reading] = ()

    @classmethod
    def of(cls, history: History, readings: Sequence[Reading]) -> ReadBack:
        """Compare the rows read from each replica or queue with what the clients wrote."""
        verdicts = []
        for reading in readings:
            rows = _rows_accounted_for(history, reading)
            verdicts.append(compare_writes(history.attempts, rows, reading.place, history.fault))
        return cls(verdicts, (), history, readings)

    def __str__(self) -> str:
        return "; ".join(map(str, self.verdicts)) or "nothing was read back"


def _rows_accounted_for(history: History, reading: Reading) -> Iterable[StoredRow]:
    """Return the rows that were read back. For a drained queue, add the messages that consumers took from it earlier.

    A message that was delivered but never acknowledged must come again. So it counts only if the drain has it too.
    """
    if not reading.drained:
        return reading.rows
    accounted_for = {row.key for row in reading.rows}
    for operation in history.consumed:
        if operation.kind == "ack" and operation.outcome != "fail":
            accounted_for.add(operation.write)
    consumed_rows = []
    for delivery in history.deliveries:
        if delivery.write in accounted_for:
            consumed_rows.append(StoredRow(*delivery.write, delivery.checksum))
    return [*consumed_rows, *reading.rows]


PlaceVerdict = tuple[str, Verdict]  # a place, and the verdict about it


class Checker(ABC):
    """One property that a store promises of its history."""

    @abstractmethod
    def check(self, read: ReadBack) -> Sequence[PlaceVerdict]:
        """Check the data, and return one or more (location, verdict) pairs. Too little data is "inconclusive"."""
