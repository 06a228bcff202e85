"""behave's formatter for the console: `default_format = holdfast.runner.console.formatter:ConsoleFormatter`.

It stands after the report's formatter, and shows each scenario's result as the report has it.
"""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

import os
import re
import sys
import threading
from collections import deque
from collections.abc import Callable
from contextlib import ExitStack, redirect_stdout
from pathlib import Path
from time import monotonic
from typing import Any, ClassVar, TextIO, cast

import allure_commons
from behave.formatter.base import Formatter

from holdfast.base.explanation import Explanation, RunStop, labelled
from holdfast.base.plain_text import as_explanation
from holdfast.base.terminal import HEARTBEAT, current_activity, inert, write
from holdfast.report import formatter as report
from holdfast.report import scenario_runs
from holdfast.report.labels import AROUND, WHOLE, name_of
from holdfast.report.outcome import BROKEN, Outcome, explain_error, scenario_outcome, step_outcome
from holdfast.report.redaction import redact
from holdfast.report.stored_explanation import explanation_in_details, redact_explanation
from holdfast.runner import workspace
from holdfast.runner.console.events import Event, EventFile, Kind
from holdfast.runner.console.screen import Screen
from holdfast.runner.console.served import EVERY_S, Served
from holdfast.runner.context_state import world_of
from holdfast.runner.order import is_chosen
from holdfast.runner.subjects import subject_of
from holdfast.runner.tags import promise_ids

_BEHAVES_OWN = re.compile(r"^(?:HOOK-ERROR in (?!\w+_all)|CLEANUP-ERROR in ).*", re.MULTILINE | re.DOTALL)
_FRAME = re.compile(r'^  File "(.*)", line (\d+)', re.MULTILINE)
_OUTPUT_LINES = 20  # the last ones of what a red scenario has printed; the report has more


def tell_stop(words: RunStop | str) -> None:
    """Print at once that a stop condition has tripped. Any thread may call this."""
    stop = words if isinstance(words, RunStop) else RunStop(words)
    if ConsoleFormatter.active:
        ConsoleFormatter.active.send("stop", message=Explanation(stop.summary, stop=stop))


def title_of(scenario: Any) -> str:
    """Its name, its promises, and of whom it speaks where that may be several."""
    subject = subject_of(scenario.feature)
    about = [*promise_ids(set(map(str, scenario.effective_tags))), *([subject.title] if subject.named else [])]
    return name_of(scenario) + (f" ({', '.join(about)})" if about else "")


class ConsoleFormatter(Formatter):  # type: ignore[misc]
    """Makes events of what behave does: for a screen of its own, or in a worker for the parent's."""

    description = "Progress, running steps, and whether customers are served."
    active: ClassVar[ConsoleFormatter | None] = None
    to_parent: ClassVar[EventFile | None] = None  # set in a worker

    def __init__(self, stream_opener: Any, config: Any) -> None:
        super().__init__(stream_opener, config)
        self.screen: Screen | None = None
        self._open = ExitStack()
        self._runner: Any = None  # while a scenario runs
        self._world: Any = None
        self._last_scenario: Any = None
        self._result: Any = None
        self._steps: deque[Any] = deque()
        self._lock = threading.Lock()  # so that no news of a scenario comes after its end
        self._show: Callable[[Event], None] = lambda _: None
        if not config.dry_run:
            self._start()

    def _start(self) -> None:
        if self.to_parent:
            self._show = self.to_parent.send
            self._open.enter_context(HEARTBEAT.muted())
        else:
            self.screen = Screen(self.open(), self.config, shared=self.stdout_mode)
            self._show = self.screen.show
            self.screen.open()
            self._open.callback(self.screen.close)
        if self.stdout_mode:
            self._open.enter_context(report.told_by_console())
            self._open.enter_context(redirect_stdout(cast(TextIO, _WithoutHookErrors(sys.stdout, self._is_in_results))))
        self._open.enter_context(scenario_runs.wrapped_by(self._run))
        allure_commons.plugin_manager.register(self)
        self._open.callback(allure_commons.plugin_manager.unregister, self)
        over = threading.Event()  # not joined: it may be waiting for an observer that does not answer
        threading.Thread(target=self._watch, args=(over,), name="served", daemon=True).start()
        self._open.callback(over.set)
        ConsoleFormatter.active = self

    def send(
        self, kind: Kind, text: str = "", seconds: float = 0.0, message: Explanation | str = "", **texts: str
    ) -> None:
        """Show an event, without secrets."""
        redacted = {name: redact(value) for name, value in texts.items()}
        if message:
            message = redact_explanation(as_explanation(message))
        self._show(Event(kind, redact(text), seconds=seconds, message=message, **redacted))

    def feature(self, feature: Any) -> None:
        self._list(f"Feature: {feature.name}")

    def scenario(self, scenario: Any) -> None:
        self._steps.clear()
        self._list(f"  Scenario: {title_of(scenario)}")

    def step(self, step: Any) -> None:
        self._steps.append(step)
        self._list(f"    {step.keyword} {step.name}")

    def match(self, _match: Any) -> None:
        """A step begins."""
        if self._runner and self._steps:
            step, self._world = self._steps.popleft(), world_of(self._runner.context)
            self.send("step", f"{step.keyword} {step.name}")

    def result(self, step: Any) -> None:
        if self._runner:
            message = explain_error(step.exception) if step.exception else step_outcome(step).explanation
            self.send(
                "step_end", f"{step.keyword} {step.name}", step.duration, status=step.status.name, message=message
            )

    @allure_commons.hookimpl
    def report_result(self, result: Any) -> None:
        """The report has a result: of the scenario that runs, or of trouble around scenarios."""
        self._result = result
        if not self._runner and result.titlePath[:1] == [AROUND] and result.name != WHOLE:
            self.send("end", result.name, status=result.status, message=explanation_in_details(result.statusDetails))

    def _is_in_results(self, error: str) -> bool:
        return bool(self._runner) or (report.is_written() if error.startswith("HOOK") else report.hears_of_clean_ups())

    def close(self) -> None:
        """Idempotent."""
        ConsoleFormatter.active = None
        self._open.close()
        self.close_stream()

    def _list(self, line: str) -> None:
        """A dry run lists what it would run."""
        if self.config.dry_run:
            write(self.open(), f"{inert(redact(line))}\n")

    def _run(self, scenario: Any, run: Callable[[Any], bool], runner: Any) -> bool:
        if not is_chosen(scenario, self.config) or subject_of(scenario.feature).missing:
            return run(runner)
        if scenario is self._last_scenario:
            self.send("retry")
        self._last_scenario = scenario
        self._runner, self._result, begun = runner, None, monotonic()
        self.send("begin", title_of(scenario), place=workspace.shown(scenario.location))
        try:
            failed = run(runner)
        finally:
            with self._lock:
                self._runner = self._world = None
            outcome = self._outcome(scenario)
            below = list(report.outage_lines())
            if outcome.is_red:
                below += [*_raised_at(outcome), *_output(scenario, outcome.message)]
            seconds = monotonic() - begun
            self.send("end", "", seconds, outcome.explanation, status=outcome.status, below="\n".join(below))
        if self.screen and self.screen.unread:  # as after `| head`: this scenario is the last
            runner.aborted = failed = True
        return failed

    def _outcome(self, scenario: Any) -> Outcome:
        if self._result is None:  # no report is written
            return scenario_outcome(scenario, ())
        details = self._result.statusDetails
        return Outcome(self._result.status, explanation_in_details(details), (details and details.trace) or "")

    def _watch(self, over: threading.Event) -> None:
        """Tells what the process is busy with and, from a fault on, whether customers are served."""
        activity, served = "", cast("Served | None", None)
        while not over.wait(EVERY_S):
            if activity != (activity := current_activity()):
                self.send("activity", activity)
            world = self._world
            traffic = world.find_traffic() if hasattr(world, "find_traffic") else None
            if traffic is None or not traffic.fault_watch.fault_began or traffic.running_probes.stopped:
                news, served = ("", "") if served else None, None
            else:
                served = served if served and served.traffic is traffic else Served(traffic)
                news = served.look()
            with self._lock:
                if news and world is self._world:
                    self.send("served", news[1], status=news[0])


class _WithoutHookErrors:
    """Stands in for sys.stdout and drops what behave prints of a failed hook, while results have that error."""

    def __init__(self, stream: TextIO, in_results: Callable[[str], bool]) -> None:
        self._stream, self._in_results, self._dropped = stream, in_results, False

    def write(self, text: str) -> int:
        its_end = self._dropped and text == "\n"
        self._dropped = bool((error := _BEHAVES_OWN.search(text)) and self._in_results(error[0]))
        return len(text) if self._dropped or its_end else self._stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


def _raised_at(outcome: Outcome) -> list[str]:
    """Of an unexpected error, the last place in the user's own code."""
    frames = _FRAME.findall(outcome.trace) if outcome.status == BROKEN else []
    places = [f"{os.path.relpath(file)}:{line}" for file, line in frames if not _is_installed(Path(file))]
    return [labelled("Raised at", places[-1])] if places else []


def _is_installed(file: Path) -> bool:
    return "site-packages" in file.parts or file.is_relative_to(Path(os.__file__).parent) or not file.is_file()


def _output(scenario: Any, message: str) -> list[str]:
    """Return the last lines that a scenario's steps and hooks have printed or logged, beyond those of its message."""
    lines: list[str] = []
    for capture in scenario.captured.captures:
        for text in (capture.stdout, capture.stderr, capture.log):
            lines += _BEHAVES_OWN.sub("", redact(text or "")).splitlines()
    in_message = redact(message).splitlines()
    new_lines = [line for line in dict.fromkeys(lines) if line.strip() and line not in in_message]
    return [labelled("Output", line) for line in new_lines[-_OUTPUT_LINES:]]
