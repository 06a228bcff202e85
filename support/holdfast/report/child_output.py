"""Masks secrets in what child processes print, for a run without workers. A worker's output is masked as a whole."""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import Literal

from holdfast.facts.redaction import redact
from holdfast.report.console import RedactingStream

_DRAIN_TIMEOUT_S = 2.0  # a background process that a hook has left running keeps the pipe open for ever


@contextmanager
def redacted_descriptor(name: Literal["stdout", "stderr"]) -> Iterator[None]:
    """Route a standard file descriptor through the redactor. `sys.stdout` or `sys.stderr` stays on the terminal."""
    original = getattr(sys, name)
    original.flush()
    descriptor = original.fileno()
    # Never closed: formatters and logging handlers keep references to it.
    terminal = os.fdopen(os.dup(descriptor), "w", buffering=1, encoding=original.encoding, errors="backslashreplace")
    read_end, write_end = os.pipe()

    def forward_redacted_lines() -> None:
        with open(read_end, encoding=original.encoding, errors="replace") as pipe:
            for line in pipe:
                with suppress(BrokenPipeError):  # keep reading, or the writers would block
                    terminal.write(redact(line))

    forwarder = threading.Thread(target=forward_redacted_lines, name=f"redacting {name}", daemon=True)
    forwarder.start()
    os.dup2(write_end, descriptor)
    os.close(write_end)
    setattr(sys, name, RedactingStream(terminal))
    try:
        yield
    finally:
        original.flush()
        os.dup2(terminal.fileno(), descriptor)
        forwarder.join(_DRAIN_TIMEOUT_S)
        setattr(sys, name, original)
