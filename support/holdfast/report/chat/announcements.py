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

from holdfast.base.files import write_atomically
from holdfast.facts.folders import results_dir
from holdfast.facts.redaction import redact

_NOTE_SUFFIX = ".faults"
_POLL_INTERVAL_S = 0.2


def queue_message(message: str) -> None:
    """Queue a chat message as a file in the results folder. Identical messages are sent only once."""
    write_atomically(results_dir() / f"{hashlib.sha256(message.encode()).hexdigest()}{_NOTE_SUFFIX}", redact(message))


@contextmanager
def forwarding_messages(results: Path, send: Callable[[str], object]) -> Iterator[None]:
    """Call `send` with each chat message that is queued in the results folder while the block runs."""
    handled = set(results.glob(f"*{_NOTE_SUFFIX}"))
    stopped = threading.Event()

    def send_new_notes() -> None:
        for file in sorted(set(results.glob(f"*{_NOTE_SUFFIX}")) - handled):
            handled.add(file)
            send(file.read_text(encoding="utf-8"))

    def poll_until_stopped() -> None:
        while not stopped.wait(_POLL_INTERVAL_S):
            send_new_notes()
        send_new_notes()

    poller = threading.Thread(target=poll_until_stopped, name="chat", daemon=True)
    poller.start()
    try:
        yield
    finally:
        stopped.set()
        poller.join()
