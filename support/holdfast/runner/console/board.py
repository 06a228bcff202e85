"""Turns a run's events into console lines: the permanent log, and the status of what is running. It does no I/O."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from time import monotonic
from typing import Literal, NamedTuple

from holdfast.base.explanation import FIX, Advice, Explanation, RunStop, Suggestion, as_explanation
from holdfast.base.terminal import format_elapsed
from holdfast.report.advice import refer_back
from holdfast.runner.console.events import Event

Colour = Literal["", "green", "red", "yellow", "dim", "bold"]
_RESULT_LABELS: dict[str, tuple[str, Colour]] = {
    "passed": ("passed", "green"),
    "failed": ("FAILED", "red"),
    "broken": ("INCONCLUSIVE", "yellow"),
    "skipped": ("skipped", "dim"),
}
_AVAILABILITY_COLOURS: dict[str, Colour] = {"served": "green", "not served": "red"}
_INDENT = "    "
_BAR_WIDTH = 20  # characters


class ConsoleLine(NamedTuple):
    text: str
    colour: Colour = ""


@dataclass(slots=True)
class _RunningScenario:
    """What the console remembers about a scenario until it ends."""

    number: int  # 0 for an error outside any scenario
    title: str
    location: str
    started_at: float
    step_changed_at: float
    step: str = "preparing"
    availability: Event | None = None
    failure_headline: str = ""  # of the first failed step
    title_printed: bool = False
    steps: list[ConsoleLine] = field(default_factory=list)
    printed_entries: set[str] = field(default_factory=set)
    deferred_failure: Explanation | None = None  # of the first failed step, if that is printed only at the end


class ProgressBoard:
    """Tracks the progress of a run, and renders it as lines.

    If `live` is true, as on a terminal, a scenario is printed when it ends, and `status_lines` shows those that are
    running. Otherwise each step is printed as it ends.
    """

    def __init__(self, *, live: bool, clock: Callable[[], float] = monotonic) -> None:
        self.total = 0  # the number of scenarios, or 0 if it is not known
        self._live, self._clock, self._started_at = live, clock, clock()
        self._running: dict[int, _RunningScenario] = {}  # by worker
        self._activities: dict[int, str] = {}
        self._started_count = self._finished_count = self._not_passed_count = 0
        self._messages: dict[str, str] = {}  # -> the scenario below which it was printed
        self._changes: dict[Suggestion, str] = {}  # -> the scenario below which it was printed in full
        self._stop_endings: set[bool] = set()  # `faults_ended` of the stops whose headline was printed
        self._stop_entries: set[str] = set()  # what was printed below those headlines

    def handle_event(self, worker: int, event: Event) -> list[ConsoleLine]:
        """Process an event from a worker, and return the lines to add to the permanent log."""
        if event.kind == "activity":
            self._activities[worker] = event.text
            return []
        if event.kind == "output":
            return [ConsoleLine(f"{_INDENT}| {line}") for line in event.text.splitlines()]
        if event.kind == "retry":
            if self.total:
                self.total += 1  # each attempt gets its own number
            return []
        if event.kind == "stop":
            stop = as_explanation(event.message).stop or RunStop(event.text)
            return [ConsoleLine(stop.summary, "yellow")] if self._record_stop(stop) else []
        if event.kind == "begin" or (event.kind == "end" and worker not in self._running):
            self._begin_scenario(worker, event)
        if event.kind == "begin" or worker not in self._running:
            return []
        return self._update_scenario(worker, event)

    def _begin_scenario(self, worker: int, event: Event) -> None:
        """Start to track a worker's scenario. An event without a location is an error outside any scenario."""
        number = 0
        if event.place:
            self._started_count += 1
            number = self._started_count
        self._running[worker] = _RunningScenario(number, event.text, event.place, self._clock(), self._clock())

    def _update_scenario(self, worker: int, event: Event) -> list[ConsoleLine]:
        """Apply an event to a worker's running scenario, and return the lines to print."""
        scenario = self._running[worker]
        if event.kind == "end":
            del self._running[worker]
            return self._end_scenario(scenario, event)
        if event.kind == "served":
            previous_status = scenario.availability.status if scenario.availability else ""
            scenario.availability = event if event.status else None
            if event.status and event.status != previous_status and not self._live:
                return [ConsoleLine(f"{self._prefix(scenario)}  now: {event.text}")]
            return []
        scenario.step_changed_at = self._clock()
        if event.kind == "step":
            scenario.step = event.text
            return self._title_once(scenario)
        scenario.step = "cleaning up"
        return self._end_step(scenario, event)

    def status_lines(self, *, ascii_only: bool = False) -> list[ConsoleLine]:
        """Return the status area for a terminal: a progress bar, and each running scenario with its current step."""
        bar = ""
        if self.total:
            filled = _BAR_WIDTH * min(self._finished_count, self.total) // self.total
            full, empty = "#-" if ascii_only else "█░"
            bar = (full * filled).ljust(_BAR_WIDTH, empty)
        lines = [ConsoleLine(f"{self._describe_progress()} {bar}".rstrip(), "bold")]
        for worker, scenario in self._running.items():
            elapsed = format_elapsed(self._clock() - scenario.step_changed_at)
            lines += [
                ConsoleLine(scenario.title),
                ConsoleLine(f"  {elapsed:>10}  {self._describe_step(worker)}", "dim"),
            ]
            if availability := scenario.availability:
                lines.append(
                    ConsoleLine(f"{'':14}{availability.text}", _AVAILABILITY_COLOURS.get(availability.status, "yellow"))
                )
            if scenario.failure_headline:
                lines.append(ConsoleLine(f"{'':14}{scenario.failure_headline}", "red"))
        return lines + [ConsoleLine(activity, "dim") for activity in self._activities_outside_scenarios()]

    def heartbeat_lines(self) -> list[ConsoleLine]:
        """Return heartbeat lines for a log that has been quiet: the current step of each running scenario."""
        lines = []
        for worker, scenario in self._running.items():
            status = (
                f"... {format_elapsed(self._clock() - scenario.step_changed_at)} so far: {self._describe_step(worker)}"
            )
            if scenario.availability:
                status += f"; {scenario.availability.text}"
            lines += [*self._title_once(scenario), ConsoleLine(f"{self._prefix(scenario)}  {status}")]
        return lines or [
            ConsoleLine("; ".join([f"... {self._describe_progress()}", *self._activities_outside_scenarios()]))
        ]

    def _describe_progress(self) -> str:
        """Return how many scenarios are done, how many of them failed or were inconclusive, and the elapsed time."""
        total = f" of {self.total}" if self.total else ""
        not_passed = f", {self._not_passed_count} did not pass" if self._not_passed_count else ""
        return f"{self._finished_count}{total} done{not_passed}, {format_elapsed(self._clock() - self._started_at)}"

    def _describe_step(self, worker: int) -> str:
        """Return a worker's current step, with any activity such as "installing the observer" in brackets."""
        activity, step = self._activities.get(worker), self._running[worker].step
        return f"{step} ({activity})" if activity else step

    def _activities_outside_scenarios(self) -> Iterable[str]:
        """Return what the workers without a running scenario are busy with, without duplicates."""
        return dict.fromkeys(text for worker, text in self._activities.items() if text and worker not in self._running)

    def _prefix(self, scenario: _RunningScenario) -> str:
        """Return the prefix of a scenario's log lines, such as "[3/12] "."""
        return f"[{scenario.number}/{self.total}] " if self.total else f"[{scenario.number}] "

    def _title_once(self, scenario: _RunningScenario) -> list[ConsoleLine]:
        """Return a scenario's title line on the first call. Return nothing on later calls, or on a terminal."""
        if scenario.title_printed or self._live:
            return []
        scenario.title_printed = True
        return [ConsoleLine(f"{self._prefix(scenario)}Scenario: {scenario.title}")]

    def _end_step(self, scenario: _RunningScenario, event: Event) -> list[ConsoleLine]:
        """Return the lines for a finished step. On a terminal, save them for the end of the scenario instead."""
        line = f"{event.text} ... {event.status} in {event.seconds:.1f}s"
        explanation = as_explanation(event.message)
        if explanation.advice:  # it is complete only after the diagnosis
            explanation = replace(explanation, advice=Advice())
        if not self._live:
            step = ConsoleLine(f"{self._prefix(scenario)}  {line}")
            return [*self._title_once(scenario), step, *self._unprinted_lines(scenario, explanation)]
        failed = bool(str(explanation))
        scenario.steps.append(ConsoleLine(_INDENT + line, "red" if failed else "dim"))
        if failed and scenario.deferred_failure is None:
            scenario.deferred_failure = explanation
            scenario.failure_headline = "" if explanation.stop else explanation.headline
        return []

    def _end_scenario(self, scenario: _RunningScenario, event: Event) -> list[ConsoleLine]:
        """Count a finished scenario, and return the lines with its result and explanation."""
        failed = event.status in ("failed", "broken")
        if scenario.number:
            self._finished_count += 1
            if failed:
                self._not_passed_count += 1
        if event.status == "skipped" and not scenario.title_printed:
            return []  # it is listed with its reason at the end of the run
        label, colour = _RESULT_LABELS[event.status]
        duration = format_elapsed(event.seconds or self._clock() - scenario.started_at)
        if not scenario.number:
            lines = [ConsoleLine(f"{label}  {scenario.title}", colour)]
        elif self._live:
            lines = [ConsoleLine(f"{label}  {scenario.title}, {duration}", colour)]
            if failed:
                lines += [*_indented(scenario.location), *scenario.steps]
        else:
            location = f": {scenario.location}" if failed else ""
            lines = [
                *self._title_once(scenario),
                ConsoleLine(f"{self._prefix(scenario)}{label} after {duration}{location}"),
            ]
        if scenario.deferred_failure and event.seconds == 0:  # the worker died before it could send its message
            lines += self._unprinted_lines(scenario, scenario.deferred_failure)
        if event.status != "skipped":
            lines += self._unprinted_lines(scenario, as_explanation(event.message))
        return [*lines, *_indented(event.below)]

    def _unprinted_lines(self, scenario: _RunningScenario, explanation: Explanation) -> list[ConsoleLine]:
        """Return the lines of an explanation that are not printed yet. Refer back to those of an earlier scenario."""
        entries = [entry for entry in _rendered_entries(explanation) if entry not in scenario.printed_entries]
        scenario.printed_entries.update(entries)
        if not entries:
            return []
        if explanation.stop:
            return _indented("\n".join(self._unprinted_stop_entries(explanation.stop, explanation.headline, entries)))

        name = f'"{scenario.title}"' if self._live or not scenario.number else self._prefix(scenario).strip()
        first_name = self._messages.setdefault("\n".join(entries), name)
        if first_name != name:
            return _indented(f"The same as for {first_name}.")

        references = {}
        for change in explanation.advice.changes:
            first_name = self._changes.setdefault(change, name)
            if first_name != name:
                references[str(change.entry(FIX))] = str(refer_back(change, f"for {first_name}").entry(FIX))
        return _indented("\n".join(dict.fromkeys(references.get(entry, entry) for entry in entries)))

    def _unprinted_stop_entries(self, stop: RunStop, headline: str, entries: list[str]) -> list[str]:
        """Return the entries about a stopped run that are not printed yet.

        All interrupted scenarios give the same reason.
        """
        new_entries = []
        for entry in entries:
            if entry == headline:
                new_entries.append(entry if self._record_stop(stop) else "Inconclusive: the run was stopped.")
            elif entry not in self._stop_entries:
                self._stop_entries.add(entry)
                new_entries.append(entry)
        return new_entries

    def _record_stop(self, stop: RunStop) -> bool:
        """Record that the run was stopped, and return whether to print that.

        It is printed once, and once more if a fault could not be reverted.
        """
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


def _indented(text: str) -> list[ConsoleLine]:
    """Split a text into indented lines. An empty text has none."""
    return [ConsoleLine(_INDENT + line) for line in text.split("\n") if text]
