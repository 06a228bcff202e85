"""behave's formatter for the console: `default_format = holdfast.runner.console.formatter:ConsoleFormatter`.

It runs after the report's formatter, so that it shows the same result for each scenario as the report does.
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

from holdfast.base.explanation import NO_EXPLANATION, Explanation, RunStop, as_explanation, labelled
from holdfast.base.terminal import HEARTBEAT, current_activity, escape_for_terminal, write
from holdfast.facts.redaction import redact
from holdfast.language.context_state import world_of
from holdfast.report import formatter as report
from holdfast.report import scenario_runs
from holdfast.report.labels import RUN_ERROR_NAME, RUN_ERRORS_GROUP, name_of
from holdfast.report.outcome import BROKEN, AllureOutcome, explain_error, scenario_outcome, step_outcome
from holdfast.report.stored_explanation import explanation_in_details, redact_explanation
from holdfast.runner import workspace
from holdfast.runner.console.availability import POLL_INTERVAL_S, AvailabilityMonitor
from holdfast.runner.console.events import Event, EventFile, EventKind
from holdfast.runner.feature_targets import target_of_feature
from holdfast.runner.order import is_scenario_selected
from holdfast.runner.tags import promise_ids
lazy from holdfast.runner.console.screen import Screen

_BEHAVE_HOOK_ERROR = re.compile(r"^(?:HOOK-ERROR in (?!\w+_all)|CLEANUP-ERROR in ).*", re.MULTILINE | re.DOTALL)
_FRAME = re.compile(r'^  File "(.*)", line (\d+)', re.MULTILINE)
_OUTPUT_LINES = 20  # the tail of a failed scenario's output; the report has more


def print_run_stop(reason: RunStop | str) -> None:
    """Print at once that a stop condition has tripped. Any thread may call this."""
    stop = reason if isinstance(reason, RunStop) else RunStop(reason)
    if ConsoleFormatter.active:
        ConsoleFormatter.active.send("stop", message=Explanation(stop.summary, stop=stop))


def scenario_title(scenario: Any) -> str:
    """Return a scenario's name with its promise ids, and with its target if it can run against several."""
    target = target_of_feature(scenario.feature)
    details = promise_ids(set(map(str, scenario.effective_tags)))
    if target.shown_in_name:
        details.append(target.title)
    if target.dependency:
        details.append(f"with {target.dependency}")
    name = name_of(scenario)
    return f"{name} ({', '.join(details)})" if details else name


class ConsoleFormatter(Formatter):  # type: ignore[misc]
    """Turns behave's callbacks into console events. It displays them or, in a worker, sends them to the parent."""

    description = "Progress, running steps, and whether customers are served."
    active: ClassVar[ConsoleFormatter | None] = None
    to_parent: ClassVar[EventFile | None] = None  # set in a worker

    def __init__(self, stream_opener: Any, config: Any) -> None:
        super().__init__(stream_opener, config)
        self.screen: Screen | None = None
        self._exit_stack = ExitStack()
        self._runner: Any = None  # while a scenario runs
        self._world: Any = None
        self._last_scenario: Any = None
        self._result: Any = None
        self._steps: deque[Any] = deque()
        self._lock = threading.Lock()  # so that no update about a scenario is sent after its end
        self._show: Callable[[Event], None] = lambda _: None
        if not config.dry_run:
            self._start()

    def _start(self) -> None:
        """Connect to the screen or the parent, subscribe to Allure's results, and start the polling thread."""
        if self.to_parent:
            self._show = self.to_parent.send
            self._exit_stack.enter_context(HEARTBEAT.muted())
        else:
            self.screen = Screen(self.open(), self.config, shared=self.stdout_mode)
            self._show = self.screen.show
            self.screen.open()
            self._exit_stack.callback(self.screen.close)
        if self.stdout_mode:
            self._exit_stack.enter_context(report.suppress_console_details())
            self._exit_stack.enter_context(
                redirect_stdout(cast(TextIO, _WithoutHookErrors(sys.stdout, self._is_in_results)))
            )
        self._exit_stack.enter_context(scenario_runs.wrapped_by(self._run_scenario))
        allure_commons.plugin_manager.register(self)
        self._exit_stack.callback(allure_commons.plugin_manager.unregister, self)
        closed = threading.Event()  # the thread is not joined: it may be waiting for an unresponsive observer
        threading.Thread(target=self._poll_status, args=(closed,), name="served", daemon=True).start()
        self._exit_stack.callback(closed.set)
        ConsoleFormatter.active = self

    def send(
        self, kind: EventKind, text: str = "", seconds: float = 0.0, message: Explanation | str = "", **texts: str
    ) -> None:
        """Mask the secrets in these texts, and send them to the console as an event."""
        redacted = {name: redact(value) for name, value in texts.items()}
        explanation = as_explanation(message)
        message = "" if explanation == NO_EXPLANATION else redact_explanation(explanation)
        self._show(Event(kind, redact(text), seconds=seconds, message=message, **redacted))

    def feature(self, feature: Any) -> None:
        """List a feature in a dry run."""
        self._print_in_dry_run(f"Feature: {feature.name}")

    def scenario(self, scenario: Any) -> None:
        """Forget the previous scenario's steps. In a dry run, list the new scenario."""
        self._steps.clear()
        self._print_in_dry_run(f"  Scenario: {scenario_title(scenario)}")

    def step(self, step: Any) -> None:
        """Queue a step that behave will run later. In a dry run, list it."""
        self._steps.append(step)
        self._print_in_dry_run(f"    {step.keyword} {step.name}")

    def match(self, _match: Any) -> None:
        """Tell the console that the next step is starting. behave calls this once it has matched the step."""
        if self._runner and self._steps:
            step, self._world = self._steps.popleft(), world_of(self._runner.context)
            self.send("step", f"{step.keyword} {step.name}")

    def result(self, step: Any) -> None:
        """Send the result of a finished step to the console."""
        if self._runner:
            message = explain_error(step.exception) if step.exception else step_outcome(step).explanation
            self.send(
                "step_end", f"{step.keyword} {step.name}", step.duration, status=step.status.name, message=message
            )

    @allure_commons.hookimpl
    def report_result(self, result: Any) -> None:
        """Keep the result that Allure has just recorded. Display it now if it is an error outside any scenario."""
        self._result = result
        if not self._runner and result.titlePath[:1] == [RUN_ERRORS_GROUP] and result.name != RUN_ERROR_NAME:
            self.send("end", result.name, status=result.status, message=explanation_in_details(result.statusDetails))

    def _is_in_results(self, error: str) -> bool:
        """Return whether the results already include this hook or clean-up error, so that behave need not print it."""
        if self._runner:  # a scenario is running, and its result will include the error
            return True
        return report.is_writing_results() if error.startswith("HOOK") else report.records_clean_up_errors()

    def close(self) -> None:
        """Stop the console and restore standard output. It is safe to call this twice."""
        ConsoleFormatter.active = None
        self._exit_stack.close()
        self.close_stream()

    def _print_in_dry_run(self, line: str) -> None:
        """Print a line of the list that a dry run shows. Do nothing in a real run."""
        if self.config.dry_run:
            write(self.open(), f"{escape_for_terminal(redact(line))}\n")

    def _run_scenario(self, scenario: Any, run: Callable[[Any], bool], runner: Any) -> bool:
        """Run a scenario between a "begin" and an "end" event, and return whether it failed."""
        if not is_scenario_selected(scenario, self.config) or target_of_feature(scenario.feature).skip_reason:
            return run(runner)
        if scenario is self._last_scenario:
            self.send("retry")
        self._last_scenario = scenario
        self._runner, self._result, started_at = runner, None, monotonic()
        self.send("begin", scenario_title(scenario), place=workspace.display_location(scenario.location))
        try:
            failed = run(runner)
        finally:
            with self._lock:
                self._runner = self._world = None
            outcome = self._outcome(scenario)
            footer = list(report.outage_lines())
            if outcome.is_red:
                footer += [*_raised_at(outcome), *_captured_output_lines(scenario, outcome.message)]
            seconds = monotonic() - started_at
            self.send("end", "", seconds, outcome.explanation, status=outcome.status, below="\n".join(footer))
        if self.screen and self.screen.pipe_closed:  # as after `| head`: this scenario is the last
            runner.aborted = failed = True
        return failed

    def _outcome(self, scenario: Any) -> AllureOutcome:
        """Return a scenario's outcome from its Allure result, or from behave if no report is written."""
        if self._result is None:  # no report is written
            return scenario_outcome(scenario, ())
        details = self._result.statusDetails
        trace = details.trace if details else None
        return AllureOutcome(self._result.status, explanation_in_details(details), trace or "")

    def _poll_status(self, closed: threading.Event) -> None:
        """Keep sending the current activity and, once a fault has begun, whether requests succeed, until `closed`."""
        last_activity = ""
        monitor: AvailabilityMonitor | None = None
        while not closed.wait(POLL_INTERVAL_S):
            activity = current_activity()
            if activity != last_activity:
                last_activity = activity
                self.send("activity", activity)
            world = self._world
            traffic = world.find_traffic() if hasattr(world, "find_traffic") else None
            if traffic is None or not traffic.fault_watch.fault_began or traffic.running_probes.stopped:
                update = ("", "") if monitor else None  # an empty update clears the line
                monitor = None
            else:
                if monitor is None or monitor.traffic is not traffic:
                    monitor = AvailabilityMonitor(traffic)
                update = monitor.poll()
            with self._lock:
                if update and world is self._world:
                    state, message = update
                    self.send("served", message, status=state)


class _WithoutHookErrors:
    """A wrapper for sys.stdout that drops behave's output about a failed hook if the results have that error."""

    def __init__(self, stream: TextIO, in_results: Callable[[str], bool]) -> None:
        self._stream, self._in_results, self._dropped = stream, in_results, False

    def write(self, text: str) -> int:
        """Write the text, unless it is an already reported hook error or the newline after one."""
        ends_dropped_line = self._dropped and text == "\n"
        self._dropped = bool((error := _BEHAVE_HOOK_ERROR.search(text)) and self._in_results(error[0]))
        return len(text) if self._dropped or ends_dropped_line else self._stream.write(text)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


def _raised_at(outcome: AllureOutcome) -> list[str]:
    """Return a "Raised at" line with the user's innermost frame of an unexpected error, or no line."""
    frames = _FRAME.findall(outcome.trace) if outcome.status == BROKEN else []
    locations = [f"{os.path.relpath(file)}:{line}" for file, line in frames if not _is_library_file(Path(file))]
    return [labelled("Raised at", locations[-1])] if locations else []


def _is_library_file(file: Path) -> bool:
    """Return whether a file in a traceback belongs to Python or an installed package, or does not exist."""
    return "site-packages" in file.parts or file.is_relative_to(Path(os.__file__).parent) or not file.is_file()


def _captured_output_lines(scenario: Any, message: str) -> list[str]:
    """Return the last lines that a scenario's steps and hooks have printed or logged, beyond those of its message."""
    lines: list[str] = []
    for capture in scenario.captured.captures:
        for text in (capture.stdout, capture.stderr, capture.log):
            lines += _BEHAVE_HOOK_ERROR.sub("", redact(text or "")).splitlines()
    in_message = redact(message).splitlines()
    new_lines = [line for line in dict.fromkeys(lines) if line.strip() and line not in in_message]
    return [labelled("Output", line) for line in new_lines[-_OUTPUT_LINES:]]
