"""The events that the console displays, and the file through which a worker sends them to its parent."""

from __future__ import annotations

import contextlib
import json
import os
import tempfile
from dataclasses import dataclass
from typing import Literal

from holdfast.base.explanation import Explanation
from holdfast.report.stored_explanation import from_json, to_json

EventKind = Literal["retry", "begin", "step", "step_end", "end", "activity", "served", "stop", "output"]


@dataclass(frozen=True)
class Event:
    """An update for the console. The sending process redacts the texts, because only it knows the secrets."""

    kind: EventKind
    text: str = ""  # the title of a scenario, step or activity, or a message about availability
    status: str = ""  # behave's status of a step, Allure's status of a scenario, or an `AvailabilityState`
    seconds: float = 0.0
    message: Explanation | str = ""  # why it failed or was skipped, or why the run was stopped
    place: str = ""  # a scenario's file and line
    below: str = ""  # printed below a scenario's result: its outages and its captured output


class EventFile:
    """A temporary file that carries events from a worker to its parent. Create it before the fork.

    Unlike a pipe, it never blocks the worker, however slowly the console is read.
    """

    def __init__(self) -> None:
        self._file = tempfile.TemporaryFile("ab+", buffering=0)  # noqa: SIM115 (lives as long as the worker)
        self._offset = 0

    def send(self, event: Event) -> None:
        """Append an event to the file. Any thread of the worker may call this."""
        document = dict(vars(event))
        if isinstance(event.message, Explanation):
            document["message"] = to_json(event.message)
        with contextlib.suppress(OSError):  # a full disk must not fail a scenario here
            self._file.write(json.dumps(document).encode() + b"\n")

    def read_new_events(self) -> list[Event]:
        """Return the events that were appended since the last call. The parent process calls this."""
        descriptor = self._file.fileno()
        data = os.pread(descriptor, os.fstat(descriptor).st_size - self._offset, self._offset)
        complete_lines = data[: data.rfind(b"\n") + 1]
        self._offset += len(complete_lines)
        events = []
        for line in complete_lines.splitlines():
            with contextlib.suppress(ValueError):  # cut short by a full disk
                document = json.loads(line)
                if isinstance(document["message"], dict):
                    document["message"] = from_json(document["message"])
                events.append(Event(**document))
        return events

    def close(self) -> None:
        self._file.close()
