"""behave's formatter for the report: `format = ["holdfast.report.formatter:HoldfastFormatter"]`.

It extends allure-behave's formatter with what that omits in behave 1.3: scenarios inside a Rule, errors in hooks and
clean-ups, skip reasons, the descriptions and tags of rules, and errors outside any scenario. It chooses its own folder
(see `folders.results_dir`), writes nothing in a dry run, and leaves the console to the next formatter.
"""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any, TextIO, cast

import allure_commons
from allure_behave.formatter import AllureFormatter
from behave.formatter.base import Formatter

from holdfast.base.errors import ExitCode
from holdfast.base.explanation import Complaint, Explanation
from holdfast.base.os_errors import is_disk_full
from holdfast.base.terminal import escape_for_terminal
from holdfast.facts.folders import results_dir
from holdfast.facts.redaction import redact
from holdfast.report.console import RedactingStream, redact_statement
from holdfast.report.labels import RUN_ERROR_NAME
from holdfast.report.listener import HoldfastListener, RedactingLogger, report_globally
from holdfast.report.outcome import (
    BROKEN,
    AllureOutcome,
    container_outcome,
    diagnosis_entries,
    explain_error,
    simplify_behave_error,
    trace_of,
)
lazy from holdfast.report import behave_record, scenario_runs

_active: HoldfastFormatter | None = None
_prints_details = True  # whether to print causes and outages, which behave's own formatters do not show


@contextmanager
def suppress_console_details() -> Iterator[None]:
    """Stop this formatter from printing causes and outages inside the block, because holdfast's console shows them."""
    global _prints_details
    _prints_details = False
    try:
        yield
    finally:
        _prints_details = True


def is_writing_results() -> bool:
    """Return whether this process writes Allure results."""
    return _active is not None


def records_clean_up_errors() -> bool:
    """Return whether a failed clean-up would appear in the results. That is so from the first rule or scenario on."""
    return _active is not None and _active.records_clean_up_errors


def outage_lines() -> Sequence[str]:
    """Return the console lines that describe the outages of the most recently finished scenario."""
    return _active.listener.outages if _active is not None else ()


def _print_details(lines: Iterable[str]) -> None:
    """Print lines with secrets masked, unless holdfast's console shows them.

    They go to the real stdout, because behave captures the output of hooks.
    """
    if not _prints_details:
        return
    for line in lines:
        print(escape_for_terminal(redact(line)), file=sys.__stdout__, flush=True)


def add_diagnosed_causes(causes: Sequence[Complaint], meanwhile: Sequence[Complaint] = ()) -> None:
    """Add diagnosed causes to the running scenario's failure message, and print them.

    `meanwhile` lists events that happened at the same time but may be unrelated.
    """
    if _active is not None:
        _active.listener.causes.extend(map(str, causes))
        _active.listener.meanwhile.extend(map(str, meanwhile))
    _print_details(str(entry) for entry in diagnosis_entries(causes, meanwhile))


def add_known_defects(defects: Iterable[str]) -> None:
    """Add known defects to the running scenario's failure message."""
    if _active is not None:
        _active.listener.known_defects.extend(defects)


def flaky_pass_message(describe_platform: Callable[[], str]) -> Explanation | str:
    """Return a message if the running scenario failed before and nothing has changed, so that a pass is flaky.

    Otherwise return "". `describe_platform` returns the platform's configuration, and is called only if a report is
    written.
    """
    return _active.listener.flaky_pass_message(describe_platform()) if _active is not None else ""


def resolve_earlier_failure() -> None:
    """Let the running scenario's promises pass although they failed in an earlier attempt."""
    if _active is not None:
        _active.listener.resolve_earlier_failure()


def settings_at_last_failure(scenario: Any) -> str | None:
    """Return the settings that were recorded when this scenario last failed in this run's results folder, if any."""
    return _active.listener.settings_at_last_failure(scenario) if _active is not None else None


def add_checked_promises(promises: Iterable[str]) -> None:
    """Count the running scenario's result for these promise ids, in addition to those in its tags."""
    if _active is not None:
        _active.listener.add_promise_labels(promises)


class _FullDiskTolerantLogger(RedactingLogger):
    """Keeps the error of a full disk for the end of the run. Raising it at once would skip the run's clean-up."""

    error: OSError | None = None

    def _report_item(self, item: Any) -> None:
        with self._keeping_error():
            super()._report_item(item)

    @allure_commons.hookimpl
    def report_attached_data(self, body: str | bytes, file_name: str) -> None:
        with self._keeping_error():
            super().report_attached_data(body, file_name)

    @allure_commons.hookimpl
    def report_attached_file(self, source: str, file_name: str) -> None:
        with self._keeping_error():
            super().report_attached_file(source, file_name)

    @contextmanager
    def _keeping_error(self) -> Iterator[None]:
        try:
            yield
        except OSError as error:
            if not is_disk_full(error):
                raise
            error.filename = error.filename or str(self._report_dir)
            self.error = self.error or error


class HoldfastFormatter(AllureFormatter):  # type: ignore[misc]
    """Writes Allure results. It must be listed before the console's formatter, so that both show redacted messages."""

    def __init__(self, stream_opener: Any, config: Any) -> None:
        global _active  # behave creates its formatters and does not expose them
        Formatter.__init__(self, stream_opener, config)
        self.writes = not config.dry_run
        self.listener = HoldfastListener(config)
        self._feature: Any = None
        self._rule: Any = None
        self._runner: Any = None
        self._has_started = self.records_clean_up_errors = False
        self._reported_errors = 0
        self._wrapping, self._recording = ExitStack(), ExitStack()
        if not self.writes:
            return
        # Under holdfast's runner, the run is being recorded already. behave's own runner writes its own JUnit files.
        with behave_record.errors_as_exit_codes():
            self._record = self._recording.enter_context(behave_record.recording(config, junit=False))
        self.file_logger = _FullDiskTolerantLogger(results_dir())
        allure_commons.plugin_manager.register(self.listener)
        allure_commons.plugin_manager.register(self.file_logger)
        sys.stdout = cast("TextIO", RedactingStream(sys.stdout))  # behave prints errors of hooks there
        self._wrapping.enter_context(scenario_runs.wrapped_by(self._run_scenario))
        _active = self

    def uri(self, _uri: str) -> None:
        """Finish the previous feature, if it is still open, when behave starts a new feature file."""
        if self._feature is not None:  # behave does not call `eof` for a feature that a hook has skipped
            self.eof()
        self._has_started = True

    def feature(self, feature: Any) -> None:
        """Start reporting a feature and all its scenarios, including those inside rules."""
        self._feature = feature
        self.listener.start_file()
        if self.writes:
            for rule in (item for item in feature.run_items if item.type == "rule"):  # not `rules`: these may be copies
                rule.run = partial(self._run_rule, rule.run)

    def rule(self, rule: Any) -> None:
        """Remember the Gherkin rule that behave is starting."""
        self._rule = rule

    def rule_finished(self) -> None:
        """Report any errors in the hooks and clean-ups of the rule that has just finished."""
        self._report_hook_errors(self._rule, "rule")
        self._rule = None

    def match(self, match: Any) -> None:
        """Start the Allure result of the step that behave has matched, except in a dry run."""
        if self.writes:
            super().match(match)

    def result(self, step: Any) -> None:
        """Record a finished step, and mask secrets in its error and output for the formatters that follow."""
        simplify_behave_error(step)
        redact_statement(step)
        if self.writes:
            super().result(step)

    def eof(self) -> None:
        """Finish the current feature, and report any errors in its hooks and clean-ups."""
        self._report_hook_errors(self._feature, "feature")
        self._feature = None
        self.listener.stop_feature()

    def close(self) -> None:
        """Report any remaining errors at the end of the run, unregister from Allure, and restore stdout."""
        global _active
        if self.writes:
            self._wrapping.close()
            if self._feature is not None:
                self.eof()
            self._report_remaining_errors()
            self.listener.stop_session()
            _active = None
            for plugin in (self.file_logger, self.listener):
                allure_commons.plugin_manager.unregister(plugin)
            if isinstance(sys.stdout, RedactingStream):
                sys.stdout = sys.stdout.stream
            with self._recording:
                if self.file_logger.error:
                    raise self.file_logger.error
                if self._record:
                    behave_record.end(self._record, self.config, ExitCode.OK)  # every error has its result by now
        self.close_stream()

    def close_stream(self) -> None:
        """Drop behave's output stream without closing it, because this formatter never opens it."""
        self.stream = None

    def report_run_error(self, where: str, error: BaseException) -> None:
        """Report an error that belongs to no scenario. `where` names the hook or clean-up that raised it."""
        self._report_run(
            f"{RUN_ERROR_NAME}: {where}", AllureOutcome(BROKEN, explain_error(error), trace_of(error), error)
        )

    def _report_run(self, name: str, outcome: AllureOutcome) -> None:
        """Report a run-level error both as a global Allure error and as a separate result."""
        self._reported_errors += 1
        report_globally(outcome.message, outcome.trace)
        self.listener.report_outside_scenario(name, outcome)

    def _run_rule(self, run: Any, runner: Any) -> bool:
        """Run a rule, recording errors in its clean-ups, and return whether it failed.

        The clean-ups run even if the rule's hook fails and none of its scenarios starts.
        """
        self._record_clean_up_errors(runner.context)
        return bool(run(runner))

    def _run_scenario(self, scenario: Any, run: Any, runner: Any) -> bool:
        """Run a scenario with behave's `run` method, write its result, and return whether it failed."""
        if self._feature is None:  # behave also walks through features of which nothing is selected
            return bool(run(runner))
        self._runner = runner
        self._record_clean_up_errors(runner.context)
        failed = self.listener.run_scenario(scenario, run, runner)
        _print_details(self.listener.outages)
        simplify_behave_error(scenario)
        redact_statement(scenario)
        if self.file_logger.error:  # further results would be lost too
            runner.config.stop = failed = True
        return failed

    def _record_clean_up_errors(self, context: Any) -> None:
        """Wrap the context's `on_cleanup_error` handler, the only place where behave exposes a clean-up's error."""
        handler = getattr(context, "on_cleanup_error", context.print_cleanup_error)
        if getattr(handler, "holdfast", False):
            return

        def record_error(context: Any, function: Any, error: BaseException) -> None:
            self.listener.clean_ups.add(_clean_up_name(function), error)
            handler(context, function, error)

        record_error.holdfast = True  # type: ignore[attr-defined]
        context._set_root_attribute("on_cleanup_error", record_error)
        self.records_clean_up_errors = True

    def _report_hook_errors(self, entity: Any, kind: str) -> None:
        """Write a separate result if a hook or clean-up of this feature or rule has failed."""
        if not self.writes or entity is None:
            return
        outcome = container_outcome(entity, self.listener.clean_ups.take())
        if outcome is not None:
            self._reported_errors += 1
            rule = entity if kind == "rule" else None
            self.listener.report_outside_scenario(
                f"Set-up or clean-up of the {kind}: {entity.name}", outcome, self._feature, rule
            )

    def _report_remaining_errors(self) -> None:
        """Report failures that behave counts but no result shows yet, so that the report agrees with the exit code."""
        for name, error in self.listener.clean_ups.take():
            self.report_run_error(f"clean-up {name}", error)
        runner = self._runner
        hint = "See the console output for the reason."
        if not self._has_started and not self._reported_errors:
            headline = "The run ended before its first feature."
        elif runner is not None and runner.aborted and not self._reported_errors:
            headline = "The run was stopped before its end."
        elif runner is not None and runner.hook_failures and not self.listener.failure_count:
            headline = "A hook of the run failed."
            hint = "See the console output for its name and error."
        else:
            return
        self._report_run(RUN_ERROR_NAME, AllureOutcome(BROKEN, Explanation(headline).with_note("", hint)))


def _clean_up_name(function: Any) -> str:
    """Return the name of a clean-up function, looking through the wrapper in which behave binds its arguments."""
    for cell in getattr(function, "__closure__", None) or ():
        inner = cell.cell_contents
        if callable(inner):
            return str(getattr(inner, "__qualname__", inner))
    return str(getattr(function, "__qualname__", function))
