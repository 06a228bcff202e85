"""Announces the start of fault injection in the chat.

The process that injects faults may run in a pod and does not know the webhook URL, which is a secret. It writes a note
into the results folder, and `holdfast test` forwards it.
"""

from __future__ import annotations

import hashlib
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from holdfast.base.files import write_whole
from holdfast.report.folders import results_dir
from holdfast.report.redaction import redact

_NOTE = ".faults"  # ends the name of such a note
_EVERY_S = 0.2  # seconds between two looks


def note(words: str) -> None:
    """Writes a note to be forwarded; repeated notes are sent once."""
    write_whole(results_dir() / f"{hashlib.sha256(words.encode()).hexdigest()}{_NOTE}", redact(words))


@contextmanager
def passed_on(results: Path, tell: Callable[[str], object]) -> Iterator[None]:
    """Calls `tell` with each note that appears in the results folder while the block runs."""
    seen, over = set(results.glob(f"*{_NOTE}")), threading.Event()

    def look() -> None:
        for file in sorted(set(results.glob(f"*{_NOTE}")) - seen):
            seen.add(file)
            tell(file.read_text(encoding="utf-8"))

    def watch() -> None:
        while not over.wait(_EVERY_S):
            look()
        look()

    watcher = threading.Thread(target=watch, name="chat", daemon=True)
    watcher.start()
    try:
        yield
    finally:
        over.set()
        watcher.join()
