"""Ledger IDs, which probes write into the system under test: `lg:<ledger>:<client>:<seq>:<checksum>`."""

from __future__ import annotations

import hashlib
from dataclasses import dataclass

_PREFIX = "lg"
_SEQ_DIGITS = 6  # of the sequence number; a run of hours at 50 per second stays below a million
_CHECKSUM_DIGITS = 8  # hexadecimal digits: one altered row in four thousand million would go unnoticed


@dataclass(frozen=True, slots=True)
class LedgerId:
    """The ID of one write: ledger, client, sequence number, and a checksum over these and the content."""

    ledger: str
    client: str
    seq: int
    checksum: str

    def __str__(self) -> str:
        return f"{_PREFIX}:{self.ledger}:{self.client}:{self.seq:0{_SEQ_DIGITS}d}:{self.checksum}"


def checksum(ledger: str, client: str, seq: int, *content: str) -> str:
    """Return the checksum of one test write, over its ID and content."""
    text = "\n".join((ledger, client, str(seq), *content))
    return hashlib.sha256(text.encode()).hexdigest()[:_CHECKSUM_DIGITS]


def make_ledger_id(ledger: str, client: str, seq: int, *content: str) -> LedgerId:
    """Return the unique ID that is stored with a test write, so that the write can be found and verified later.

    It consists of the ledger's name, the writing client, the write's number `seq`, and a checksum that covers
    `content`.
    """
    return LedgerId(ledger, client, seq, checksum(ledger, client, seq, *content))


def read_note(text: str) -> LedgerId | None:
    """Parse the ledger ID that was stored with a test write. Return None if the text is not such an ID."""
    parts = text.split(":")
    if len(parts) != 5 or parts[0] != _PREFIX or not parts[3].isdigit():  # prefix, ledger, client, number, checksum
        return None
    return LedgerId(parts[1], parts[2], int(parts[3]), parts[4])
