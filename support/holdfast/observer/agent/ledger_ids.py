"""Ledger IDs, which probes write into the system under test: `lg:<ledger>:<client>:<seq>:<checksum>`."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass

NO_ROOM = 507  # the status of the last write before a writer stops because its store is nearly full
KEY_LIFE_S = 3600  # a key that a writer has stored expires after this
_PREFIX = "lg"
_DIGITS = 6  # of the sequence number; a run of hours at 50 per second stays below a million
_CHECKSUM = 8  # hexadecimal digits: one altered row in four thousand million would go unnoticed


@dataclass(frozen=True, slots=True)
class Note:
    """The ID of one write: ledger, client, sequence number, and a checksum over these and the content."""

    ledger: str
    client: str
    seq: int
    checksum: str

    def __str__(self) -> str:
        return f"{_PREFIX}:{self.ledger}:{self.client}:{self.seq:0{_DIGITS}d}:{self.checksum}"


def checksum(ledger: str, client: str, seq: int, *content: str) -> str:
    """The checksum of one write, over its ID and content."""
    whole = "\n".join((ledger, client, str(seq), *content))
    return hashlib.sha256(whole.encode()).hexdigest()[:_CHECKSUM]


def note(ledger: str, client: str, seq: int, *content: str) -> Note:
    return Note(ledger, client, seq, checksum(ledger, client, seq, *content))


def read_note(text: str) -> Note | None:
    """Parses a ledger ID; None if the text is not one."""
    parts = text.split(":")
    if len(parts) != 5 or parts[0] != _PREFIX or not parts[3].isdigit():  # prefix, ledger, client, number, checksum
        return None
    return Note(parts[1], parts[2], int(parts[3]), parts[4])
