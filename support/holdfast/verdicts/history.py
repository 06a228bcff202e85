"""The history of a scenario: what clients wrote, were delivered and acknowledged, and what was read back afterwards."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from math import inf
from typing import Literal

from holdfast.observer.agent.ledger_ids import read_note
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.ledger import Key, LedgerVerdict, StoredRow, compare
from holdfast.verdicts.verdict import Verdict

CONSUMERS = "the consumers"  # the place at which deliveries are compared with the writes
_UNREADABLE = "unreadable"  # stands for the client of a delivered message that is no ledger ID


@dataclass(frozen=True, slots=True)
class Seen:
    """The attempts of one observer on the history's clock, right to within `uncertainty` seconds."""

    attempts: Sequence[Attempt]
    uncertainty: float


@dataclass(slots=True)
class Operation:
    """One write, or a delivery or an acknowledgement of it. It took effect between `start` and `end`, if at all.

    `ok`: it took effect. `fail`: it certainly did not. `info`: it may have, also after `end`.
    """

    kind: Literal["write", "deliver", "ack"]
    write: Key
    checksum: str
    outcome: Literal["ok", "fail", "info"]
    start: float
    end: float
    key: str = ""  # the partition or key within which the store keeps order
    position: int | None = None  # rises within a key, as an offset does


@dataclass(frozen=True)
class History:
    """Everything that the clients of one store did. `fault` divides it into before and after."""

    observed: Sequence[Seen] = ()
    fault: float = inf
    ledger: str = ""  # if given, messages of other ledgers are left out: a queue may hold some of an earlier scenario

    @property
    def attempts(self) -> Iterator[Attempt]:
        return (attempt for seen in self.observed for attempt in seen.attempts)

    def writes(self) -> Iterator[Operation]:
        """The writes, with times that are widened by the uncertainty of their observer's clock."""
        for attempt, start, end in self._timed():
            if attempt.checksum:
                write, key, position = (attempt.probe, attempt.seq), attempt.key, attempt.position
                outcome = attempt.outcome if attempt.outcome in ("ok", "fail") else "info"
                yield Operation("write", write, attempt.checksum, outcome, start, end, key, position)

    @cached_property
    def consumed(self) -> Sequence[Operation]:
        """The deliveries and acknowledgements. Each has the times of the attempt that reported it."""
        operations: list[Operation] = []
        for attempt, start, end in self._timed():
            for kind, text, outcome, key, position in attempt.consumed:
                note = read_note(text)
                if note and self.ledger not in ("", note.ledger):
                    continue
                write = (note.client, note.seq) if note else (_UNREADABLE, len(operations))
                operations.append(
                    Operation(kind, write, note.checksum if note else text, outcome, start, end, key, position)
                )
        return operations

    @property
    def deliveries(self) -> list[Operation]:
        return [step for step in self.consumed if step.kind == "deliver" and step.outcome == "ok"]

    @cached_property
    def delivered(self) -> LedgerVerdict | None:
        """The deliveries compared with the writes; None without any. What it calls lost was only not delivered."""
        rows = [StoredRow(*delivery.write, delivery.checksum) for delivery in self.deliveries]
        return compare(self.attempts, rows, CONSUMERS, self.fault) if rows else None

    @property
    def unrecorded(self) -> int:
        """The number of consumers' attempts that may have removed messages without saying which."""
        return sum(not attempt.checksum and attempt.outcome in ("info", "open") for attempt in self.attempts)

    def _timed(self) -> Iterator[tuple[Attempt, float, float]]:
        for seen in self.observed:
            for attempt in seen.attempts:
                yield attempt, attempt.start - seen.uncertainty, attempt.end + seen.uncertainty


@dataclass(frozen=True, slots=True)
class Reading:
    """What one place has, in the store's order. A `drained` place has only what consumers have not acknowledged."""

    place: str
    rows: Sequence[StoredRow]
    drained: bool = False


@dataclass(frozen=True, slots=True)
class ReadBack:
    """What checkers read: the ledger at several places, with the history and the readings that it was made of."""

    verdicts: Sequence[LedgerVerdict]
    damage: Sequence[str] = ()  # what is wrong with the stored data itself
    history: History = field(default_factory=History)
    readings: Sequence[Reading] = ()

    @classmethod
    def of(cls, history: History, readings: Sequence[Reading]) -> ReadBack:
        """Compares each reading with the history."""
        ledgers = [
            compare(history.attempts, _accounted(history, reading), reading.place, history.fault)
            for reading in readings
        ]
        return cls(ledgers, (), history, readings)

    def __str__(self) -> str:
        return "; ".join(map(str, self.verdicts)) or "read nowhere"


def _accounted(history: History, reading: Reading) -> Iterable[StoredRow]:
    """A drain together with the deliveries. A message that was delivered and never acknowledged must come again."""
    if not reading.drained:
        return reading.rows
    settled = {step.write for step in history.consumed if step.kind == "ack" and step.outcome != "fail"}
    settled |= {row.key for row in reading.rows}
    taken = [StoredRow(*step.write, step.checksum) for step in history.deliveries if step.write in settled]
    return [*taken, *reading.rows]


Checked = tuple[str, Verdict]  # a place, and the verdict about it


class Checker(ABC):
    """One property that a store promises of its history."""

    @abstractmethod
    def check(self, read: ReadBack) -> Sequence[Checked]:
        """Returns at least one verdict. Without the data to decide, that is unknown and never kept."""
