"""Makes lines of a run's events: those that stay, and those that show what runs now. No I/O."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from time import monotonic
from typing import Literal, NamedTuple

from holdfast.base.stops import BECAUSE
from holdfast.base.terminal import words
from holdfast.report import advice
from holdfast.runner.console.events import Event

Colour = Literal["", "green", "red", "yellow", "dim", "bold"]
_ENDS: dict[str, tuple[str, Colour]] = {
    "passed": ("passed", "green"),
    "failed": ("FAILED", "red"),
    "broken": ("NOT JUDGED", "yellow"),
    "skipped": ("skipped", "dim"),
}
_SERVED: dict[str, Colour] = {"served": "green", "not served": "red"}
_INDENT = "    "
_ENTRY = re.compile(r"\n(?! )")  # an indented line belongs to the one above it
_NOT_ENDED = "A fault could NOT be ended."
_BAR = 20  # characters


class Line(NamedTuple):
    text: str
    colour: Colour = ""


@dataclass(slots=True)
class _Scenario:
    number: int
    title: str
    place: str
    begun: float
    since: float  # when its step began or ended
    step: str = "preparing"
    served: Event | None = None
    trouble: str = ""  # the first line of its first red step
    shown: bool = False  # whether its title was printed
    steps: list[Line] = field(default_factory=list)
    said: set[str] = field(default_factory=set)  # entries of messages
    held: str = ""  # the message of a red step, where that is printed only at the end


class Board:
    """`live`: a scenario is printed when it has ended, and `now` shows the rest. Otherwise each step, as it ends."""

    def __init__(self, *, live: bool, clock: Callable[[], float] = monotonic) -> None:
        self.total = 0  # scenarios; 0: not known
        self._live, self._clock, self._begun = live, clock, clock()
        self._running: dict[int, _Scenario] = {}  # by worker
        self._activities: dict[int, str] = {}
        self._numbers = self._ended = self._red = 0
        self._messages: dict[str, str] = {}  # -> the scenario below which it was printed
        self._changes: dict[str, str] = {}  # the same of each change
        self._of_stop: set[str] = set()  # entries that were printed

    def take(self, worker: int, event: Event) -> list[Line]:
        """The lines that stay."""
        if event.kind == "activity":
            self._activities[worker] = event.text
            return []
        if event.kind == "retry":  # each attempt is numbered
            self.total += bool(self.total)
            return []
        if event.kind == "stop":
            return [Line(one, "yellow") for one in self._stop(event.text, again="")]
        if event.kind == "begin" or (event.kind == "end" and worker not in self._running):
            self._numbers += bool(event.place)
            number = self._numbers if event.place else 0  # 0: trouble around scenarios
            self._running[worker] = _Scenario(number, event.text, event.place, self._clock(), self._clock())
        if (scenario := self._running.get(worker)) is None or event.kind == "begin":
            return []
        if event.kind == "end":
            del self._running[worker]
            return self._end(scenario, event)
        if event.kind == "served":
            before, scenario.served = scenario.served, event if event.status else None
            news = event.status and event.status != (before and before.status) and not self._live
            return [Line(f"{self._mark(scenario)}  now: {event.text}")] if news else []
        scenario.step, scenario.since = event.text if event.kind == "step" else "cleaning up", self._clock()
        return self._title(scenario) if event.kind == "step" else self._step_end(scenario, event)

    def now(self, *, ascii_only: bool = False) -> list[Line]:
        """For a terminal: the progress, and each running scenario with its step."""
        done = _BAR * min(self._ended, self.total) // (self.total or 1)
        full, empty = "#-" if ascii_only else "█░"
        bar = f"{full * done}{empty * (_BAR - done)} " if self.total else ""
        lines = [Line(f"{self._progress()} {bar}".rstrip(), "bold")]
        for worker, one in self._running.items():
            lines += [Line(one.title), Line(f"  {words(self._clock() - one.since):>10}  {self._step(worker)}", "dim")]
            lines += [Line(f"{'':14}{one.served.text}", _SERVED.get(one.served.status, "yellow"))] if one.served else []
            lines += [Line(f"{'':14}{one.trouble}", "red")] if one.trouble else []
        return lines + [Line(one, "dim") for one in self._beside()]

    def still(self) -> list[Line]:
        """For a log that has been quiet: what each scenario is at."""
        lines = []
        for worker, one in self._running.items():
            served = f"; {one.served.text}" if one.served else ""
            told = f"... {words(self._clock() - one.since)} so far: {self._step(worker)}{served}"
            lines += [*self._title(one), Line(f"{self._mark(one)}  {told}")]
        return lines or [Line("; ".join([f"... {self._progress()}", *self._beside()]))]

    def _progress(self) -> str:
        of, red = f" of {self.total}" if self.total else "", f", {self._red} red" if self._red else ""
        return f"{self._ended}{of} done{red}, {words(self._clock() - self._begun)}"

    def _step(self, worker: int) -> str:
        activity, step = self._activities.get(worker), self._running[worker].step
        return f"{step} ({activity})" if activity else step

    def _beside(self) -> Iterable[str]:
        return dict.fromkeys(text for worker, text in self._activities.items() if text and worker not in self._running)

    def _mark(self, scenario: _Scenario) -> str:
        return f"[{scenario.number}/{self.total}] " if self.total else f"[{scenario.number}] "

    def _title(self, scenario: _Scenario) -> list[Line]:
        if scenario.shown or self._live:
            return []
        scenario.shown = True
        return [Line(f"{self._mark(scenario)}Scenario: {scenario.title}")]

    def _step_end(self, scenario: _Scenario, event: Event) -> list[Line]:
        line = f"{event.text} ... {event.status} in {event.seconds:.1f}s"
        message = advice.split(event.message)[0]  # what to change is known only after the diagnosis
        if not self._live:
            return [*self._title(scenario), Line(f"{self._mark(scenario)}  {line}"), *self._new(scenario, message)]
        scenario.steps.append(Line(_INDENT + line, "red" if message else "dim"))
        scenario.held = scenario.held or message
        scenario.trouble = "" if BECAUSE in scenario.held else scenario.held.partition("\n")[0]
        return []

    def _end(self, scenario: _Scenario, event: Event) -> list[Line]:
        red = event.status in ("failed", "broken")
        self._ended += bool(scenario.number)
        self._red += red and bool(scenario.number)
        if event.status == "skipped" and not scenario.shown:
            return []  # the end of the run lists it with its reason
        word, colour = _ENDS[event.status]
        took = words(event.seconds or self._clock() - scenario.begun)
        if not scenario.number:
            lines = [Line(f"{word}  {scenario.title}", colour)]
        elif self._live:
            lines = [Line(f"{word}  {scenario.title}, {took}", colour)]
            lines += [*_indented(scenario.place), *scenario.steps] if red else []
        else:
            where = f": {scenario.place}" if red else ""
            lines = [*self._title(scenario), Line(f"{self._mark(scenario)}{word} after {took}{where}")]
        lost = scenario.held if event.seconds == 0 else ""  # its process has died, and left no message of its own
        message = "" if event.status == "skipped" else event.message
        return [*lines, *self._new(scenario, lost), *self._new(scenario, message), *_indented(event.below)]

    def _new(self, scenario: _Scenario, message: str) -> list[Line]:
        """What has not been printed of a message: neither for this scenario, nor word for word for another."""
        entries = [one for one in _ENTRY.split(message) if one and one not in scenario.said]
        scenario.said.update(entries)
        if not entries:
            return []
        text = "\n".join(entries)
        if BECAUSE in message.partition("\n")[0]:
            return _indented("\n".join(self._stop(text, again="Not judged: the run was stopped.")))
        name = f'"{scenario.title}"' if self._live or not scenario.number else self._mark(scenario).strip()
        first = self._messages.setdefault(text, name)
        if first != name:
            return _indented(f"The same as for {first}.")
        return _indented("\n".join(dict.fromkeys(self._change_once(one, name) for one in entries)))

    def _change_once(self, entry: str, name: str) -> str:
        first = self._changes.setdefault(entry, name) if entry.startswith(advice.CHANGE) else name
        short = first != name and advice.same_as(entry.removeprefix(advice.CHANGE), f"for {first}")
        return advice.CHANGE + short if short else entry

    def _stop(self, text: str, again: str) -> list[str]:
        """Every scenario that a stop has met tells why; once is enough."""
        found = []
        for entry in _ENTRY.split(text):
            key = BECAUSE + _NOT_ENDED * (_NOT_ENDED in entry) if BECAUSE in entry else entry
            found.append(entry if key not in self._of_stop else again if BECAUSE in entry else "")
            self._of_stop.add(key)
        return list(filter(None, found))


def _indented(text: str) -> list[Line]:
    return [Line(_INDENT + line) for line in text.split("\n") if text]
