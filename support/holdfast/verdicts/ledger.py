"""Compares the writes that clients attempted with the rows that one replica or queue (a "place") has.

The ledger is the set of writes of one scenario. Each write carries the ledger's name, its client, a sequence number and
a checksum, so it can be recognised when it is read back. The response to the client decides what must be there:

    the write was           stored     not stored
    confirmed               correct    lost
    rejected or never sent  phantom    correct
    indeterminate           allowed    allowed

A stored write can also be duplicated or altered. This module only counts. The checkers decide what breaks a promise.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from math import inf
from struct import Struct

from holdfast.observer.agent.ledger_ids import checksum, read_note
from holdfast.verdicts.attempts import Attempt, AttemptOutcome

_MAX_EXAMPLES = 5  # writes named in a message; the full list belongs in an attachment

WriteKey = tuple[str, int]  # identifies a write by its client (the probe's name) and its sequence number


@dataclass(slots=True)  # not frozen: one verdict can create a million, and freezing would double the time
class StoredRow:
    """One write as it was read back. `facts` has its other columns, such as item, quantity and total."""

    client: str
    seq: int
    checksum: str
    facts: Mapping[str, str] = field(default_factory=dict)
    partition: str = ""  # set if the place has several partitions, each in its own order

    @property
    def key(self) -> WriteKey:
        """The write's id: its client and sequence number."""
        return self.client, self.seq


@dataclass(frozen=True, slots=True)
class LedgerVerdict:
    """The counts from comparing a scenario's writes with what one replica or queue has stored."""

    place: str  # such as "the primary" or "db-2 after its return"
    confirmed: int  # acknowledged writes
    confirmed_before: int  # of these, before the fault
    stored: int
    lost: Sequence[str]  # confirmed, not stored
    phantom: Sequence[str]  # stored, although certainly rejected or never sent
    duplicates: Sequence[str]  # stored more than once
    altered: Sequence[str]  # stored with other content than was confirmed
    unknown_stored: int  # outcome unknown to the client, stored
    unknown_absent: int  # outcome unknown to the client, not stored

    @property
    def clean(self) -> bool:
        """Whether no write was lost, duplicated, altered, or stored although it was rejected or never sent."""
        return not (self.lost or self.phantom or self.duplicates or self.altered)

    @property
    def defects(self) -> dict[str, Sequence[str]]:
        """The ids of the faulty writes, grouped under labels such as "missing" and "duplicated"."""
        kinds = {
            "missing": self.lost,
            "duplicated": self.duplicates,
            "changed": self.altered,
            "stored although rejected or never sent": self.phantom,
        }
        return {defect: writes for defect, writes in kinds.items() if writes}

    @property
    def defect_summary(self) -> str:
        """A summary of the defects, such as "2 are missing, 1 is duplicated"."""
        parts = []
        for defect, writes in self.defects.items():
            verb = "is" if len(writes) == 1 else "are"
            parts.append(f"{len(writes)} {verb} {defect}")
        return ", ".join(parts)

    @property
    def failure_summary(self) -> str:
        """A one-line summary of the lost and wrong writes, without their ids, for a failure message."""
        return f"{self.place}: {self.confirmed} confirmed, {self.defect_summary}"

    def format_details(self) -> str:
        """Return all counts and the id of every wrong write, for an attachment."""
        lines = [str(self)]
        for defect, writes in self.defects.items():
            lines.append(f"  {defect}: {' '.join(writes)}")
        return "\n".join(lines)

    def __str__(self) -> str:
        kinds = {"lost": self.lost, "phantom": self.phantom, "duplicated": self.duplicates, "altered": self.altered}
        counts = [f"{len(writes)} {defect}{format_examples(writes)}" for defect, writes in kinds.items()]
        unknown = f"{self.unknown_stored + self.unknown_absent} with unknown outcome ({self.unknown_stored} stored)"
        return f"{self.place}: {self.confirmed} confirmed, {', '.join(counts)}, {unknown}"


def compare_writes(
    attempts: Iterable[Attempt], rows: Iterable[StoredRow], place: str, fault: float = inf
) -> LedgerVerdict:
    """Count the lost, duplicated, altered and unexpected writes in one replica or queue, named `place`.

    `attempts` are the writes that clients sent, and `rows` were read back. Fields that only one side has are not
    compared. `fault` is the time of the fault, used to count the writes confirmed before it.
    """
    writes = _PackedWrites()
    for attempt in attempts:
        if attempt.checksum:
            writes.add(attempt, before_fault=attempt.end <= fault)

    stored: dict[str, set[int]] = defaultdict(set)  # client -> sequence numbers
    phantom: set[WriteKey] = set()
    duplicates: set[WriteKey] = set()
    altered: set[WriteKey] = set()
    for row in rows:
        if row.seq in stored[row.client]:
            duplicates.add(row.key)
        stored[row.client].add(row.seq)
        if writes.outcome_of(row) in (None, _REJECTED):
            phantom.add(row.key)
        if writes.differs_from(row):
            altered.add(row.key)

    lost: list[WriteKey] = []
    confirmed = confirmed_before = unknown_stored = unknown_absent = 0
    for client, seq, outcome, before_fault in writes:
        is_stored = seq in stored[client]
        if outcome == _CONFIRMED:
            confirmed += 1
            if before_fault:
                confirmed_before += 1
            if not is_stored:
                lost.append((client, seq))
        elif outcome == _INDETERMINATE and is_stored:
            unknown_stored += 1
        elif outcome == _INDETERMINATE:
            unknown_absent += 1

    return LedgerVerdict(
        place=place,
        confirmed=confirmed,
        confirmed_before=confirmed_before,
        stored=sum(len(numbers) for numbers in stored.values()),
        lost=format_write_ids(lost),
        phantom=format_write_ids(phantom),
        duplicates=format_write_ids(duplicates),
        altered=format_write_ids(altered),
        unknown_stored=unknown_stored,
        unknown_absent=unknown_absent,
    )


_CONFIRMED, _REJECTED, _INDETERMINATE = range(3)
_OUTCOME_CODES: Mapping[AttemptOutcome, int] = {
    "ok": _CONFIRMED,
    "fail": _REJECTED,
    "info": _INDETERMINATE,
    "uncopied": _CONFIRMED,
    "open": _INDETERMINATE,
}
# A record starts with its outcome code, whether it ended before the fault, its layout's index and its checksum's hash.
_HEADER = Struct("<B?Iq")


class _PackedWrites:
    """The attempted writes, packed into bytes: a million with five facts each take 200 MB instead of 1700.

    A record is a header, followed by one hash for each fact. The names of the facts are stored once, as a layout.
    Checksums and facts are only ever compared, so a 64-bit hash is enough: two different texts have the same hash once
    in 10^19 comparisons.
    """

    def __init__(self) -> None:
        self._records: dict[str, dict[int, bytes]] = defaultdict(dict)  # client -> sequence number -> record
        self._layouts: list[tuple[tuple[str, ...], Struct]] = []  # the names of the facts, and their hashes' format
        self._layout_indexes: dict[tuple[str, ...], int] = {}

    def add(self, attempt: Attempt, *, before_fault: bool) -> None:
        """Record an attempted write, replacing any earlier record of it."""
        outcome = _OUTCOME_CODES[attempt.outcome]
        facts = attempt.facts if outcome == _CONFIRMED else {}
        names = tuple(facts)
        layout_index = self._layout_indexes.get(names)
        if layout_index is None:
            layout_index = self._layout_indexes[names] = len(self._layouts)
            self._layouts.append((names, Struct(f"<{len(names)}q")))
        _, hash_format = self._layouts[layout_index]
        header = _HEADER.pack(outcome, before_fault, layout_index, hash(attempt.checksum))
        self._records[attempt.probe][attempt.seq] = header + hash_format.pack(*map(hash, facts.values()))

    def __iter__(self) -> Iterator[tuple[str, int, int, bool]]:
        """Yield each write's client, sequence number and outcome code, and whether it ended before the fault."""
        for client, records in self._records.items():
            for seq, record in records.items():
                outcome, before_fault, _, _ = _HEADER.unpack_from(record)
                yield client, seq, outcome, before_fault

    def outcome_of(self, row: StoredRow) -> int | None:
        """Return whether this row's write was `_CONFIRMED`, `_REJECTED` or `_INDETERMINATE`; None if it was
        never sent.
        """
        record = self._records[row.client].get(row.seq)
        return None if record is None else record[0]

    def differs_from(self, row: StoredRow) -> bool:
        """Return whether a stored row differs from what the client wrote, in its checksum or in a column's value.

        Columns that only one side has are ignored. Return False for a row that no client wrote.
        """
        record = self._records[row.client].get(row.seq)
        if record is None:
            return False
        _, _, layout_index, checksum_hash = _HEADER.unpack_from(record)
        if checksum_hash != hash(row.checksum):
            return True
        names, hash_format = self._layouts[layout_index]
        fact_hashes = hash_format.unpack_from(record, _HEADER.size)
        for name, fact_hash in zip(names, fact_hashes, strict=True):
            if name in row.facts and hash(row.facts[name]) != fact_hash:
                return True
        return False


def row_of_write(
    note: str, ledger: str, written_facts: Mapping[str, str], response_facts: Mapping[str, str] | None = None
) -> StoredRow | None:
    """Convert a stored test record to a StoredRow. Return None if this scenario (`ledger`) did not write it.

    `note` is the tag that the `WriteProbe` put into the record: "lg:<ledger>:<client>:<seq>:<checksum>".
    `written_facts` has the stored values of the fields that the probe sent, in the probe's order. `response_facts` has
    those of the fields that the server returned.
    """
    # This repeats `read_note`, to avoid creating one more object for each of a million rows.
    parts = note.split(":")
    if len(parts) != 5:
        return None
    prefix, row_ledger, client, digits, stored_checksum = parts
    if prefix != "lg" or row_ledger != ledger or not digits.isdigit():
        return None
    seq = int(digits)
    all_facts = dict(written_facts)
    if response_facts:
        all_facts.update(response_facts)
    verified = _verify_checksum(stored_checksum, ledger, client, seq, *written_facts.values())
    return StoredRow(client, seq, verified, all_facts)


def row_of_table(ledger: str, client: str, seq: int, payload: str, proof: str) -> StoredRow:
    """Build a `StoredRow` from the columns of holdfast's test table.

    The row will count as altered if its content does not match the stored checksum, `proof`.
    """
    return StoredRow(client, seq, _verify_checksum(proof, ledger, client, seq, payload))


def row_of_note(ledger: str, client: str, seq: int, value: str) -> StoredRow:
    """Build a `StoredRow` from a key-value entry whose key consists of `ledger`, `client` and `seq`.

    The `value` should repeat those three. If it does not, the row will count as altered.
    """
    note = read_note(value)
    if note is not None and (note.ledger, note.client, note.seq) == (ledger, client, seq):
        return StoredRow(client, seq, note.checksum)
    return StoredRow(client, seq, f"of another key: {value}")


def _verify_checksum(stored_checksum: str, ledger: str, client: str, seq: int, *content: str) -> str:
    """Return `stored_checksum` if it matches the row's content, or else a marker that makes the row count
    as altered.
    """
    if checksum(ledger, client, seq, *content) == stored_checksum:
        return stored_checksum
    return f"content differs from {stored_checksum}"


def format_write_id(client: str, seq: int) -> str:
    """Return the id of a write as verdicts and attachments show it, such as "direct-000042"."""
    return f"{client}-{seq:06d}"


def client_of(name: str) -> str:
    """Return the client part of a write's id: "direct" for "direct-000042"."""
    return name.rpartition("-")[0]


def format_write_ids(keys: Iterable[WriteKey]) -> list[str]:
    """Return the ids of these writes as text, sorted by client and sequence number."""
    return [format_write_id(client, seq) for client, seq in sorted(keys)]


def format_examples(names: Sequence[str]) -> str:
    """Return the first few names in parentheses, to follow a count. Return an empty string if there are none."""
    if not names:
        return ""
    shown = ", ".join(names[:_MAX_EXAMPLES])
    if len(names) > _MAX_EXAMPLES:
        shown += f" and {len(names) - _MAX_EXAMPLES} more"
    return f" ({shown})"
