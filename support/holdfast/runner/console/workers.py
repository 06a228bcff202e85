"""The console of a parallel run, in the parent: one screen for the events of all workers."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import Any

from holdfast.base.terminal import write
from holdfast.runner import workspace
from holdfast.runner.console.events import Event, EventFile
from holdfast.runner.console.formatter import scenario_title
from holdfast.runner.console.screen import TICK_S, Screen


class WorkersConsole:
    """Displays the events of all workers.

    If `shown` is false it is idle, and behave's own formatters print instead.
    """

    def __init__(self, config: Any, total: int, *, shown: bool) -> None:
        self._screen = Screen(sys.stdout, config) if shown else None
        self._files: dict[int, EventFile] = {}
        self.poll_interval_s = TICK_S if shown else None  # how often `show_new_events` is due
        if self._screen:
            self._screen.board.total = total

    @contextmanager
    def opened(self) -> Iterator[None]:
        """Keep the screen open during the block."""
        if self._screen is None:
            yield
            return
        self._screen.open()
        with closing(self._screen):
            yield

    @contextmanager
    def forking(self, worker: int) -> Iterator[EventFile | None]:
        """Pause the screen's thread while a worker is forked.

        Yield the worker's event file, or None without a screen.
        """
        sys.stdout.flush()
        if self._screen is None:
            yield None
            return
        with self._screen.suspended():
            yield self._files.setdefault(worker, EventFile())

    def show_new_events(self) -> bool:
        """Display the workers' new events. Return False if the reader of the output has closed the pipe."""
        if self._screen is None:
            return True
        for worker, file in self._files.items():
            for event in file.read_new_events():
                self._screen.show(event, worker)
        return not self._screen.pipe_closed

    def remove_worker(self, worker: int) -> None:
        """Display the last events of a worker that has exited, and close its event file."""
        self.show_new_events()
        if self._screen and (file := self._files.pop(worker, None)):
            file.close()
            self._screen.show(Event("activity"), worker)

    def show_lost_scenario(self, worker: int, scenario: Any, message: str) -> None:
        """Display a scenario as inconclusive because its worker has died."""
        if self._screen is None:
            write(sys.stdout, f"{scenario.name}: {message}\n")
            return
        self.show_new_events()
        location = workspace.display_location(scenario.location)
        self._screen.show(Event("end", scenario_title(scenario), "broken", message=message, place=location), worker)
