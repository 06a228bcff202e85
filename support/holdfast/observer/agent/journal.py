"""A run's NDJSON journal. A thread writes it: a disk busy with a failover can block for half a second."""

from __future__ import annotations

import json
import os
import threading
import time
from pathlib import Path
from queue import SimpleQueue
from typing import Any

_CHUNK_BYTES = 1024 * 1024  # per response; the client requests the rest afterwards
_BATCH_S = 0.02  # waking for each line would take the GIL away from the attempts
_TIME_DIGITS = 6  # microseconds


class JournalFile:
    """Appends the events of one run to a file, in order. Readers use byte offsets, so nothing stays in memory."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._file = path.open("ab")
        self._lines: SimpleQueue[bytes | int | None] = SimpleQueue()  # a line, an offset to discard up to, or the end
        self._writer = threading.Thread(target=self._write_all, name="journal", daemon=True)
        self._writer.start()

    def write(self, event: str, **fields: Any) -> None:
        """Queue one event, to be written as a line of JSON."""
        rounded = {name: _round_if_float(value) for name, value in fields.items()}
        self._lines.put(json.dumps({"event": event, **rounded}, separators=(",", ":")).encode() + b"\n")

    def discard_before(self, offset: int) -> None:
        """Free the disk space of the lines before this byte offset. Later lines keep their offsets."""
        self._lines.put(offset)

    def close(self) -> None:
        """Make the writer thread close the file after the queued lines, without waiting for it."""
        self._lines.put(None)

    def wait_flushed(self, within: float) -> None:
        """Wait up to `within` seconds for the queued lines to be written. Call `close` first."""
        self._writer.join(within)

    def _write_all(self) -> None:
        """Write queued lines to the file until `close` is called. This runs in the writer thread."""
        try:
            while (line := self._lines.get()) is not None:
                if isinstance(line, int):
                    self._replace_with_tail(line)
                else:
                    self._file.write(line)
                if self._lines.empty():
                    self._file.flush()
                    time.sleep(_BATCH_S)
        finally:
            self._file.close()

    def _replace_with_tail(self, offset: int) -> None:
        """Replace the file with a sparse one, in which everything before `offset` is a hole."""
        offset = min(offset, self._file.tell())
        self._file.close()
        sparse = self._path.with_suffix(".tail")
        with self._path.open("rb") as old, sparse.open("wb") as new:
            new.truncate(offset)
            old.seek(offset)
            new.seek(offset)
            new.write(old.read())
        sparse.replace(self._path)
        self._file = self._path.open("ab")


def read_lines(path: Path, start: int) -> bytes:
    """Return up to 1 MiB of complete lines, from byte offset `start`."""
    with path.open("rb") as file:
        file.seek(start)
        chunk = file.read(_CHUNK_BYTES)
    return chunk[: chunk.rfind(b"\n") + 1]


def has_ended(path: Path) -> bool:
    """Return whether the journal file has the event that ends a run."""
    with path.open("rb") as file:
        file.seek(max(0, file.seek(0, os.SEEK_END) - _CHUNK_BYTES))
        return b'"event":"end"' in file.read()


def _round_if_float(value: Any) -> Any:
    """Round a float to six decimal places. Return any other value unchanged."""
    return round(value, _TIME_DIGITS) if isinstance(value, float) else value
