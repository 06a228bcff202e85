"""Progress of long commands: a live line on a terminal, plain lines elsewhere."""

from __future__ import annotations

import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import TYPE_CHECKING, TextIO, cast

from holdfast.base.terminal import HEARTBEAT, escape_for_terminal, format_elapsed, is_interactive_terminal, write

if TYPE_CHECKING:
    from rich.console import Console


@dataclass
class ProgressReporter:
    """Shows which step runs, how long it usually takes and, when it is done, how long it took."""

    console: Console | None = None  # replaces stderr

    def __post_init__(self) -> None:
        self._live_console: Console | None = None

    @property
    def _stream(self) -> TextIO:
        """The current output stream. It is looked up each time, because a run's console takes over stderr."""
        if console := self._live_console or self.console:
            return cast(TextIO, console.file)
        return cast(TextIO, getattr(sys.stderr, "rich_proxied_file", sys.stderr))

    def say(self, text: str) -> None:
        """Print a permanent line, above the progress bar if there is one."""
        if console := self._live_console or self.console:
            console.print(escape_for_terminal(text), markup=False)
        else:
            write(sys.stderr, f"{escape_for_terminal(text)}\n")  # `rich` redirects stderr while another bar is shown

    @contextmanager
    def step(self, title: str, usually_s: float) -> Iterator[None]:
        """Show progress while the block runs, then its duration. `usually_s` is its typical duration on two cores."""
        started = time.monotonic()
        try:
            # A terminal has one live line: background threads print plain lines above it.
            if is_interactive_terminal(self._stream) and threading.current_thread() is threading.main_thread():
                with self._show_progress_bar(title, usually_s):
                    yield
            else:
                self.say(f"... {title} (usually {format_elapsed(usually_s)})")
                with HEARTBEAT.during(title):
                    yield
        except BaseException:
            self.say(f"  x {title}: failed after {format_elapsed(time.monotonic() - started)}")
            raise
        self.say(f" ok {title} ({format_elapsed(time.monotonic() - started)})")

    @contextmanager
    def _show_progress_bar(self, title: str, usually_s: float) -> Iterator[None]:
        """Show an animated progress bar with the elapsed time during the block."""
        from rich.console import Console
        from rich.progress import BarColumn, Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

        outer = self._live_console
        console = outer or self.console or Console(file=self._stream, highlight=False, soft_wrap=True)
        columns = (
            SpinnerColumn("dots" if console.encoding.startswith("utf") else "line"),
            TextColumn("{task.description}"),
            BarColumn(bar_width=None, pulse_style="cyan"),
            TimeElapsedColumn(),
            TextColumn(f"usually {format_elapsed(usually_s)}"),
        )
        self._live_console = console
        try:
            with Progress(*columns, console=console, transient=True) as progress:
                progress.add_task(escape_for_terminal(title), total=None)
                yield
        finally:
            self._live_console = outer
