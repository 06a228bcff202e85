"""What a store is asked about the rows of a team's query, and what it reports. No row's content leaves its server.

A row's hash is the first 15 hex digits of a SHA-256 of its values. A store must compute it in the same way every time.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

HASH_DIGITS = 15  # 60 bits, which fit a signed 64-bit integer
COUNT_DIGITS = 9
ENTRY_LENGTH = HASH_DIGITS + COUNT_DIGITS
PAGE_ENTRIES = 250_000  # 6 MB, which pass through the observer's memory. Each page runs the query again.


@dataclass(frozen=True, slots=True)
class RowQuery:
    """A team's SELECT statement, and the summary that is wanted of its rows.

    - "count" is their number.
    - "checksum" is their number, and the sum of their hashes as the digest.
    - "page" covers the `PAGE_ENTRIES` lowest hashes above `after`. Its digest has an entry for each, in order: the hash
      and the number of rows that have it, both in lowercase hex and padded with zeros.
    """

    sql: str
    database: str  # empty for that of holdfast's account
    summary: Literal["count", "checksum", "page"]
    after: int = -1


@dataclass(frozen=True, slots=True)
class RowSummary:
    """The number of rows that a summary covers, and their digest."""

    rows: int
    digest: str = ""


class RowsUnreadable(Exception):
    """The rows could not be read. `reason` must never quote one."""

    def __init__(self, reason: str, remedy: str = "") -> None:
        super().__init__(reason)
        self.reason = reason
        self.remedy = remedy


class RowsGone(RowsUnreadable):
    """The database, table, column or URL that holds the rows does not exist."""


class RowsUnavailable(RowsUnreadable):
    """The server is unavailable, perhaps only for a moment."""


class RowsTimedOut(RowsUnreadable):
    """The query took longer than its timeout."""

    def __init__(self) -> None:
        remedy = "Select fewer rows or columns, or raise its `timeout_s`. Also check whether a table is locked."
        super().__init__("the query timed out", remedy)
