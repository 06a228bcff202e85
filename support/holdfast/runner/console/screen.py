"""Writes a run's console. A terminal gets a status area at the bottom that is redrawn; a log gets plain lines.

The cursor rests at the top of that area and stays visible. So the terminal is usable however the process ends, and
what another program writes there is not erased by the next redraw.
"""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, redirect_stderr, redirect_stdout
from time import monotonic
from typing import Any, TextIO, cast

from holdfast.base.terminal import HEARTBEAT, QUIET_S, escape_for_terminal, is_interactive_terminal, write
from holdfast.facts.redaction import redact
from holdfast.runner.console.board import ConsoleLine, ProgressBoard
from holdfast.runner.console.events import Event

TICK_S = 0.25
_QUIET_S = QUIET_S - 5  # so that the caller's heartbeat stays silent, also when these lines come from a pod
_COLOURS = {"green": 32, "red": 31, "yellow": 33, "dim": 2, "bold": 1}
_ERASE, _NO_WRAP, _WRAP = "\r\x1b[J", "\x1b[?7l", "\x1b[?7h"
_ABORTED = "\nABORTED: By user.\n"  # behave prints this in every worker


def is_coloured(stream: TextIO, config: Any) -> bool:
    """Return whether to use colours: the stream is a terminal, and neither NO_COLOR nor --no-color is set."""
    return is_interactive_terminal(stream) and not os.environ.get("NO_COLOR") and bool(config.has_colored_mode(stream))


def colourize(text: str, colour: str) -> str:
    """Wrap a text in the ANSI codes for a colour. An empty colour leaves it unchanged."""
    return f"\x1b[{_COLOURS[colour]}m{text}\x1b[0m" if colour else text


def terminal_size_of(stream: TextIO) -> os.terminal_size:
    """Return the size of the stream's terminal, or 80 by 24 if it has none."""
    try:
        columns, lines = os.get_terminal_size(stream.fileno())
    except OSError, ValueError:
        columns = lines = 0
    return os.terminal_size((columns or 80, lines or 24))


def fit_to_width(text: str, width: int, stream: TextIO) -> str:
    """Return the text as one line of at most `width` columns, without control or unencodable characters."""
    from rich.cells import cell_len, set_cell_size

    encoding = stream.encoding or "ascii"
    text = (
        escape_for_terminal(text).replace("\n", " ").expandtabs(1).encode(encoding, "backslashreplace").decode(encoding)
    )
    return text if cell_len(text) <= width else set_cell_size(text, max(0, width - 3)) + "..."[:width]


class Screen:
    """Displays console events on a stream. It is thread-safe.

    `shared` says that the stream is standard output, to which other code writes too.
    """

    def __init__(self, stream: TextIO, config: Any, *, shared: bool = True) -> None:
        self.pipe_closed = False  # whether the reader has closed the pipe
        self._stream, self._shared = stream, shared
        self._live, self._coloured = is_interactive_terminal(stream), is_coloured(stream, config)
        self.board = ProgressBoard(live=self._live)
        self._lock = threading.RLock()
        self._exit_stack = ExitStack()
        self._drawn_area = ""
        self._last_write_at = monotonic()
        self._line_unfinished = self._abort_printed = False

    def open(self) -> None:
        """Start the redraw thread. If the stream is shared, route stdout and stderr through this screen."""
        if self._shared:
            self._exit_stack.enter_context(HEARTBEAT.muted())
            self._exit_stack.enter_context(redirect_stdout(cast(TextIO, _RedirectedStream(self, sys.stdout))))
            self._exit_stack.enter_context(redirect_stderr(cast(TextIO, _RedirectedStream(self, sys.stderr))))
        closing = threading.Event()
        thread = threading.Thread(target=self._tick_until, args=(closing,), name="console", daemon=True)
        thread.start()
        self._exit_stack.callback(self._erase_status_area)
        self._exit_stack.callback(thread.join)
        self._exit_stack.callback(closing.set)

    def close(self) -> None:
        """Stop the redraw thread and erase the status area. It is safe to call this twice."""
        self._exit_stack.close()

    @contextmanager
    def suspended(self) -> Iterator[None]:
        """Close the screen during the block, so that the process can fork while no thread is running."""
        self.close()
        try:
            yield
        finally:
            self.open()

    def show(self, event: Event, worker: int = 0) -> None:
        """Update the run's progress with an event, and print any log lines that result."""
        with self._lock:
            if lines := self.board.handle_event(worker, event):
                self._print(lines)

    def write_beside(self, stream: TextIO, text: str) -> None:
        """Write other code's output to `stream`, above the status area and with secrets masked."""
        with self._lock:
            if _ABORTED in text:
                if self._abort_printed:
                    text = text.replace(_ABORTED, "")
                self._abort_printed = True
            if text:
                self._erase_status_area()
                self._write(stream, escape_for_terminal(redact(text)))

    def tick(self) -> None:
        """Redraw the status area on a terminal, or print a heartbeat to a log that has been quiet for too long."""
        with self._lock:
            quiet_s = monotonic() - self._last_write_at
            if not self._live and quiet_s >= _QUIET_S:
                self._print(self.board.heartbeat_lines())
            # Do not redraw right after other output, which may be a fatal error that ends the process at once.
            elif self._live and not self._line_unfinished and quiet_s > TICK_S / 2:
                self._draw_status_area()

    def _tick_until(self, closing: threading.Event) -> None:
        """Refresh the screen every `TICK_S` seconds until the event is set."""
        while not closing.wait(TICK_S):
            self.tick()

    def _print(self, lines: Sequence[ConsoleLine]) -> None:
        """Erase the status area, and add these lines to the permanent log."""
        self._erase_status_area()
        text = "".join(f"{self._paint(escape_for_terminal(line.text), line.colour)}\n" for line in lines)
        if self._line_unfinished:
            text = "\n" + text
        self._write(self._stream, text)

    def _write(self, stream: TextIO, text: str) -> None:
        """Write to a stream. Remember when, whether the line is unfinished, and whether the pipe is closed."""
        self._last_write_at, self._line_unfinished = monotonic(), not text.endswith("\n")
        self.pipe_closed |= not write(stream, text)

    def _paint(self, text: str, colour: str) -> str:
        """Colour a text if this screen uses colours."""
        return colourize(text, colour) if self._coloured else text

    def _draw_status_area(self) -> None:
        """Redraw the status area if it has changed, and move the cursor back to its top."""
        columns, height = terminal_size_of(self._stream)
        lines = self.board.status_lines(ascii_only=not (self._stream.encoding or "").lower().startswith("utf"))
        rows = [
            self._paint(fit_to_width(line.text, columns - 1, self._stream), line.colour) for line in lines[: height - 2]
        ]
        area = "".join(f"\n{row}" for row in rows)
        if rows and area != self._drawn_area:
            self._drawn_area = area
            self.pipe_closed |= not write(self._stream, f"{_ERASE}{_NO_WRAP}{area}{_WRAP}\r\x1b[{len(rows)}A")

    def _erase_status_area(self) -> None:
        with self._lock:
            if self._drawn_area:
                self._drawn_area = ""
                write(self._stream, _ERASE)


class _RedirectedStream:
    """Stands in for sys.stdout or sys.stderr while the screen is open."""

    def __init__(self, screen: Screen, stream: TextIO) -> None:
        self._screen, self._stream = screen, stream

    def write(self, text: str) -> int:
        self._screen.write_beside(self._stream, text)
        return len(text)

    def isatty(self) -> bool:
        """Return False, so that no other code draws on the terminal."""
        return False

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)
