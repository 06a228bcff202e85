"""The sorted hashes of any number of rows, in a temporary file that has no name."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from functools import partial

from holdfast.scenario.platform.row_queries import ENTRY_LENGTH, HASH_DIGITS


class RowHashes:
    """Sorted pairs of a hash and a count, each of a fixed width."""

    def __init__(self) -> None:
        self._file = tempfile.TemporaryFile()  # noqa: SIM115 - see `close`
        self.length = 0

    def append(self, page: str) -> None:
        """Add entries whose hashes are above all earlier ones."""
        self.length += self._file.write(page.encode())

    def close(self) -> None:
        """Discard the hashes."""
        self._file.close()

    def __iter__(self) -> Iterator[tuple[bytes, int]]:
        """Yield each hash in ascending order, with the number of rows that have it."""
        self._file.seek(0)
        for entry in iter(partial(self._file.read, ENTRY_LENGTH), b""):
            yield entry[:HASH_DIGITS], int(entry[HASH_DIGITS:], 16)

    def count_missing_in(self, later: RowHashes) -> int:
        """Return how many of these rows `later` lacks. Each copy of a repeated row counts."""
        missing = 0
        later_entries = iter(later)
        candidate = next(later_entries, None)
        for row_hash, copies in self:
            while candidate and candidate[0] < row_hash:
                candidate = next(later_entries, None)
            remaining = candidate[1] if candidate and candidate[0] == row_hash else 0
            missing += max(0, copies - remaining)
        return missing
