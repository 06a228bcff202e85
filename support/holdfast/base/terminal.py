"""Safe output to terminals and CI logs: escapes control sequences, survives closed pipes, and prints a heartbeat."""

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
QUIET_S = 20.0  # CI systems and people mistake half a minute without output for a hang
_POLL_INTERVAL_S = 1.0
# Control characters except tab and newline, Unicode line breaks, and bidirectional overrides.
_CONTROL_CHARACTERS = re.compile("[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")
# GitHub reads `::name::` at the start of a line; it, Azure and TeamCity read `##name[` anywhere.
# A hook's `::add-mask::` is not escaped, because that would print the secret that it should hide.
_CI_COMMANDS = re.compile(r"^(?!::add-mask::)([^\S\n]*:)(?=:)|(#)(?=#\w*\[)", re.MULTILINE)
_activities: list[str] = []


def format_elapsed(seconds: float) -> str:
    """Format a duration as `4 s` or `5 min 12 s`."""
    rounded = round(seconds)
    return f"{rounded} s" if rounded < 60 else f"{rounded // 60} min {rounded % 60} s"


def escape_for_terminal(text: str) -> str:
    """Escape text so that neither a terminal nor a CI system interprets any of it as a command."""
    escaped = _CONTROL_CHARACTERS.sub(lambda match: ascii(match[0])[1:-1], text.replace("\r\n", "\n"))
    return _CI_COMMANDS.sub(r"\g<0> ", escaped)


def is_interactive_terminal(stream: TextIO) -> bool:
    """Return whether the stream is an interactive terminal that can redraw a line, outside of CI."""
    in_ci = os.environ.get("CI", "").lower() not in ("", "0", "false")
    return stream.isatty() and not in_ci and os.environ.get("TERM", "") not in ("", "dumb", "unknown")


def write(stream: TextIO, text: str) -> bool:
    """Write and flush text. Return False if that fails, as after `| head`; later output is then discarded."""
    HEARTBEAT.record_output()
    with contextlib.suppress(OSError, AttributeError):  # not every stream is a file
        os.set_blocking(stream.fileno(), True)  # another program may have changed that; a slow reader would lose lines
    try:
        stream.write(text)
        stream.flush()
    except BlockingIOError:  # another program has just made the stream non-blocking again
        pass
    except OSError:
        with contextlib.suppress(OSError), open(os.devnull, "wb") as devnull:
            os.dup2(devnull.fileno(), stream.fileno())
        return False
    return True


@contextmanager
def activity(title: str) -> Iterator[None]:
    """Set the title of the current activity during the block, for the console and the heartbeat to show."""
    _activities.append(title)
    try:
        yield
    finally:
        _activities.remove(title)


def current_activity() -> str:
    """Return the title of the most recently started activity, or "" if there is none."""
    return "".join(_activities[-1:])


class Heartbeat:
    """Prints a line to stderr after a long time without output, unless stderr is an interactive terminal."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._active_blocks = self._muted = 0
        self._last_output_at = time.monotonic()
        self._thread: tuple[threading.Thread, threading.Event] | None = None

    def record_output(self) -> None:
        """Record that output was just written, which postpones the next heartbeat line."""
        self._last_output_at = time.monotonic()

    @contextmanager
    def during(self, title: str) -> Iterator[None]:
        """Print heartbeat lines with this title during the block.

        The background thread stops when the last such block ends, so that the process can then fork safely.
        """
        with self._lock:
            self._active_blocks += 1
            if self._thread is None and not is_interactive_terminal(sys.stderr):
                self.record_output()
                stop = threading.Event()
                thread = threading.Thread(
                    target=self._print_when_quiet, args=(stop,), name=HEARTBEAT_THREAD, daemon=True
                )
                self._thread = (thread, stop)
                thread.start()
        try:
            with activity(title):
                yield
        finally:
            with self._lock:
                self._active_blocks -= 1
                if self._thread and not self._active_blocks:
                    thread, stop = self._thread
                    self._thread = None
                    stop.set()
                    thread.join()

    @contextmanager
    def muted(self) -> Iterator[None]:
        """Suppress heartbeat lines during the block, while a child process or a run's console is printing."""
        self._muted += 1
        try:
            yield
        finally:
            self.record_output()
            self._muted -= 1

    def _print_when_quiet(self, stop: threading.Event) -> None:
        """Print "... still <activity>" after each long period without output, until `stop` is set."""
        while not stop.wait(_POLL_INTERVAL_S):
            if not self._muted and time.monotonic() - self._last_output_at >= QUIET_S:
                write(sys.stderr, escape_for_terminal(f"... still {current_activity() or 'working'}\n"))


HEARTBEAT = Heartbeat()
