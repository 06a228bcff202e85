"""A run's NDJSON journal. A thread writes it: a disk busy with a failover can block for half a second."""

from __future__ import annotations

import json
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
        self._file = path.open("ab")
        self._lines: SimpleQueue[bytes | None] = SimpleQueue()
        self._writer = threading.Thread(target=self._write_all, name="journal", daemon=True)
        self._writer.start()

    def write(self, event: str, **fields: Any) -> None:
        """Queue one event, to be written as a line of JSON."""
        rounded = {name: _round_if_float(value) for name, value in fields.items()}
        self._lines.put(json.dumps({"event": event, **rounded}, separators=(",", ":")).encode() + b"\n")

    def close(self) -> None:
        """Make the writer thread close the file after the queued lines, without waiting for it."""
        self._lines.put(None)

    def wait_flushed(self, within: float) -> None:
        """Wait up to `within` seconds for the queued lines to be written. Call `close` first."""
        self._writer.join(within)

    def _write_all(self) -> None:
        """Write queued lines to the file until `close` is called. This runs in the writer thread."""
        with self._file:
            while (line := self._lines.get()) is not None:
                self._file.write(line)
                if self._lines.empty():
                    self._file.flush()
                    time.sleep(_BATCH_S)


def read_lines(path: Path, start: int) -> bytes:
    """Return up to 1 MiB of complete lines, from byte offset `start`."""
    with path.open("rb") as file:
        file.seek(start)
        chunk = file.read(_CHUNK_BYTES)
    return chunk[: chunk.rfind(b"\n") + 1]


def has_ended(path: Path) -> bool:
    """Return whether the journal file has the event that ends a run."""
    return b'"event":"end"' in path.read_bytes()[-_CHUNK_BYTES:]


def _round_if_float(value: Any) -> Any:
    """Round a float to six decimal places. Return any other value unchanged."""
    return round(value, _TIME_DIGITS) if isinstance(value, float) else value
