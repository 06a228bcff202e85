"""What a process that runs scenarios tells the console, and the file by which a worker does so."""

from __future__ import annotations

import contextlib
import json
import os
import tempfile
from dataclasses import dataclass
from typing import Literal

from holdfast.base.explanation import Explanation
from holdfast.report.stored_explanation import from_json, to_json

Kind = Literal["retry", "begin", "step", "step_end", "end", "activity", "served", "stop"]


@dataclass(frozen=True)
class Event:
    """Its texts are redacted by the process that makes it, which alone knows the secrets."""

    kind: Kind
    text: str = ""  # the title of a scenario, step or activity, or a sentence
    status: str = ""  # of a step as behave has it, of a scenario as Allure has it, or a `served.State`
    seconds: float = 0.0
    message: Explanation | str = ""  # why it is red or skipped, or why the run was stopped
    place: str = ""  # of a scenario: file and line
    below: str = ""  # of a scenario: its outages, and what it has printed


class EventFile:
    """Made before the fork. Unlike a pipe it never blocks a worker, however slowly the console is read."""

    def __init__(self) -> None:
        self._file = tempfile.TemporaryFile("ab+", buffering=0)  # noqa: SIM115 (lives as long as the worker)
        self._read = 0

    def send(self, event: Event) -> None:
        """From any thread of the worker."""
        document = dict(vars(event))
        if isinstance(event.message, Explanation):
            document["message"] = to_json(event.message)
        with contextlib.suppress(OSError):  # a full disk must not fail a scenario here
            self._file.write(json.dumps(document).encode() + b"\n")

    def take(self) -> list[Event]:
        """In the parent: those that have come since the last time."""
        number = self._file.fileno()
        data = os.pread(number, os.fstat(number).st_size - self._read, self._read)
        whole = data[: data.rfind(b"\n") + 1]
        self._read += len(whole)
        events = []
        for line in whole.splitlines():
            with contextlib.suppress(ValueError):  # cut short by a full disk
                document = json.loads(line)
                if isinstance(document["message"], dict):
                    document["message"] = from_json(document["message"])
                events.append(Event(**document))
        return events

    def close(self) -> None:
        self._file.close()
