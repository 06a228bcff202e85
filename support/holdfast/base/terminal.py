"""What every writer to a terminal or a CI log shares: inert text, a reader that may be gone, and no long silence."""

from __future__ import annotations

import contextlib
import os
import re
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TextIO

HEARTBEAT_THREAD = "heartbeat"
QUIET_S = 20.0  # CI systems and people take half a minute of silence for a hang
_LOOK_S = 1.0
# Control characters but tab and newline, other line breaks, and what reverses the direction of text.
_CONTROLS = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")
# GitHub reads `::name::` at the start of a line; it, Azure and TeamCity read `##name[` anywhere.
# A hook's `::add-mask::` stays: defused, it would show the secret that it is to hide.
_COMMANDS = re.compile(r"^(?!::add-mask::)([^\S\n]*:)(?=:)|(#)(?=#\w*\[)", re.MULTILINE)
_activities: list[str] = []


def words(seconds: float) -> str:
    """A duration as people say it: `4 s`, `5 min 12 s`."""
    whole = round(seconds)
    # A minute has 60 seconds.
    return f"{whole} s" if whole < 60 else f"{whole // 60} min {whole % 60} s"


def inert(text: str) -> str:
    """The text such that neither a terminal nor a CI system takes any of it for a command."""
    shown = _CONTROLS.sub(lambda found: ascii(found[0])[1:-1], text.replace("\r\n", "\n"))
    return _COMMANDS.sub(r"\g<0> ", shown)


def is_live(stream: TextIO) -> bool:
    """Whether a person watches it, on a terminal that can redraw a line."""
    in_ci = os.environ.get("CI", "").lower() not in ("", "0", "false")
    return stream.isatty() and not in_ci and os.environ.get("TERM", "") not in ("", "dumb", "unknown")


def write(stream: TextIO, text: str) -> bool:
    """Writes at once; False when that fails, as after `| head`. The stream then discards all that follows."""
    HEARTBEAT.heard()
    with contextlib.suppress(OSError, AttributeError):  # not every stream is a file
        os.set_blocking(stream.fileno(), True)  # another program may have changed that; a slow reader would lose lines
    try:
        stream.write(text)
        stream.flush()
    except BlockingIOError:  # it has done so again just now
        pass
    except OSError:
        with contextlib.suppress(OSError), open(os.devnull, "wb") as nowhere:
            os.dup2(nowhere.fileno(), stream.fileno())
        return False
    return True


@contextmanager
def activity(title: str) -> Iterator[None]:
    """Names what this process is busy with, for the console and the heartbeat."""
    _activities.append(title)
    try:
        yield
    finally:
        _activities.remove(title)


def current_activity() -> str:
    """The one that began last; empty without any."""
    return "".join(_activities[-1:])


class Heartbeat:
    """Writes a line to standard error when this process has been quiet for long, unless that is a live terminal."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._users = self._muted = 0
        self._heard = time.monotonic()
        self._thread: tuple[threading.Thread, threading.Event] | None = None

    def heard(self) -> None:
        """Something was written."""
        self._heard = time.monotonic()

    @contextmanager
    def during(self, title: str) -> Iterator[None]:
        """An `activity` with a heartbeat. The thread ends with the last of them, so that a fork may follow."""
        with self._lock:
            self._users += 1
            if self._thread is None and not is_live(sys.stderr):
                self.heard()
                over = threading.Event()
                self._thread = (
                    threading.Thread(target=self._beat, args=(over,), name=HEARTBEAT_THREAD, daemon=True),
                    over,
                )
                self._thread[0].start()
        try:
            with activity(title):
                yield
        finally:
            with self._lock:
                self._users -= 1
                if self._thread and not self._users:
                    (thread, over), self._thread = self._thread, None
                    over.set()
                    thread.join()

    @contextmanager
    def muted(self) -> Iterator[None]:
        """For a time in which something else speaks: a child process, or the console of a run."""
        self._muted += 1
        try:
            yield
        finally:
            self.heard()
            self._muted -= 1

    def _beat(self, over: threading.Event) -> None:
        while not over.wait(_LOOK_S):
            if not self._muted and time.monotonic() - self._heard >= QUIET_S:
                write(sys.stderr, inert(f"... still {current_activity() or 'at work'}\n"))


HEARTBEAT = Heartbeat()
