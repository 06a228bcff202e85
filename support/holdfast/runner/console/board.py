"""Makes lines of a run's events: those that stay, and those that show what runs now. No I/O."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from time import monotonic
from typing import Literal, NamedTuple

from holdfast.base.explanation import CHANGE, Advice, Explanation, RunStop, Suggestion
from holdfast.base.plain_text import as_explanation
from holdfast.base.terminal import words
from holdfast.report.advice import refer_back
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
    printed: set[str] = field(default_factory=set)  # entries of messages
    held: Explanation | None = None  # of its first red step, if that is printed only at the end


class Board:
    """`live`: a scenario is printed when it has ended, and `now` shows the rest. Otherwise each step, as it ends."""

    def __init__(self, *, live: bool, clock: Callable[[], float] = monotonic) -> None:
        self.total = 0  # scenarios; 0: not known
        self._live, self._clock, self._begun = live, clock, clock()
        self._running: dict[int, _Scenario] = {}  # by worker
        self._activities: dict[int, str] = {}
        self._numbers = self._ended = self._red = 0
        self._messages: dict[str, str] = {}  # -> the scenario below which it was printed
        self._changes: dict[Suggestion, str] = {}  # -> the scenario below which it was printed in full
        self._stop_endings: set[bool] = set()  # `faults_ended` of the stops whose headline was printed
        self._stop_entries: set[str] = set()  # what was printed below those headlines

    def take(self, worker: int, event: Event) -> list[Line]:
        """The lines that stay."""
        if event.kind == "activity":
            self._activities[worker] = event.text
            return []
        if event.kind == "retry":  # each attempt is numbered
            self.total += bool(self.total)
            return []
        if event.kind == "stop":
            stop = as_explanation(event.message).stop or RunStop(event.text)
            return [Line(stop.summary, "yellow")] if self._note_stop(stop) else []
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
        # What to change is known only after the diagnosis.
        explanation = replace(as_explanation(event.message), advice=Advice())
        if not self._live:
            step = Line(f"{self._mark(scenario)}  {line}")
            return [*self._title(scenario), step, *self._unprinted(scenario, explanation)]
        is_red = bool(str(explanation))
        scenario.steps.append(Line(_INDENT + line, "red" if is_red else "dim"))
        if is_red and scenario.held is None:
            scenario.held = explanation
            scenario.trouble = "" if explanation.stop else explanation.headline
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
        if scenario.held and event.seconds == 0:  # its process has died, and left no message of its own
            lines += self._unprinted(scenario, scenario.held)
        if event.status != "skipped":
            lines += self._unprinted(scenario, as_explanation(event.message))
        return [*lines, *_indented(event.below)]

    def _unprinted(self, scenario: _Scenario, explanation: Explanation) -> list[Line]:
        """Return the lines of an explanation that were printed neither for this scenario nor, alike, for another."""
        entries = [entry for entry in _rendered_entries(explanation) if entry not in scenario.printed]
        scenario.printed.update(entries)
        if not entries:
            return []
        if explanation.stop:
            return _indented("\n".join(self._stop_once(explanation.stop, explanation.headline, entries)))

        name = f'"{scenario.title}"' if self._live or not scenario.number else self._mark(scenario).strip()
        first_name = self._messages.setdefault("\n".join(entries), name)
        if first_name != name:
            return _indented(f"The same as for {first_name}.")

        references = {}
        for change in explanation.advice.changes:
            first_name = self._changes.setdefault(change, name)
            if first_name != name:
                references[str(change.entry(CHANGE))] = str(refer_back(change, f"for {first_name}").entry(CHANGE))
        return _indented("\n".join(dict.fromkeys(references.get(entry, entry) for entry in entries)))

    def _stop_once(self, stop: RunStop, headline: str, entries: list[str]) -> list[str]:
        """Return the entries that are new. Every scenario that a stop has interrupted gives the same reason."""
        new_entries = []
        for entry in entries:
            if entry == headline:
                new_entries.append(entry if self._note_stop(stop) else "Not judged: the run was stopped.")
            elif entry not in self._stop_entries:
                self._stop_entries.add(entry)
                new_entries.append(entry)
        return new_entries

    def _note_stop(self, stop: RunStop) -> bool:
        """Remember a stop, and return whether it is news. A fault that could not be ended makes it news again."""
        is_new = stop.faults_ended not in self._stop_endings
        self._stop_endings.add(stop.faults_ended)
        return is_new


def _rendered_entries(explanation: Explanation) -> list[str]:
    """Return the headline and each entry as text. An indented line stays with the one above it."""
    rendered = [explanation.headline]
    for entry in explanation.entries():
        if not entry.label and entry.text.startswith(" "):
            rendered[-1] += f"\n{entry.text}"
        else:
            rendered.append(str(entry))
    return [text for text in rendered if text]


def _indented(text: str) -> list[Line]:
    return [Line(_INDENT + line) for line in text.split("\n") if text]
