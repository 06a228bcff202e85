"""behave's formatter for the report: `format = ["holdfast.report.formatter:HoldfastFormatter"]`.

It does what allure-behave's formatter does and what that one leaves out in behave 1.3: scenarios inside a Rule, errors
in hooks and clean-ups, reasons of skips, descriptions and tags of rules, trouble outside of any scenario. It chooses
its folder itself (see folders.results_dir), writes nothing in a dry run and leaves the console to the next formatter.
"""
# allure-python has no annotations.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any, TextIO, cast

import allure_commons
from allure_behave.formatter import AllureFormatter
from behave.formatter.base import Formatter

from holdfast.base.explanation import Explanation
from holdfast.base.terminal import inert
from holdfast.report import result_files, scenario_runs
from holdfast.report.console import RedactingStream, redact_statement
from holdfast.report.folders import RUN_DIR_VARIABLE, results_dir
from holdfast.report.labels import WHOLE
from holdfast.report.listener import HoldfastListener, RedactingLogger, report_globally
from holdfast.report.outcome import (
    BROKEN,
    Outcome,
    container_outcome,
    diagnosis_entries,
    explain_error,
    tell_error,
    trace_of,
)
from holdfast.report.redaction import redact

_active: HoldfastFormatter | None = None
_prints = True  # causes and outages, which behave's own formatters do not know of


@contextmanager
def told_by_console() -> Iterator[None]:
    """While holdfast's console shows causes and outages itself."""
    global _prints
    _prints = False
    try:
        yield
    finally:
        _prints = True


def is_written() -> bool:
    """Whether this process writes results."""
    return _active is not None


def hears_of_clean_ups() -> bool:
    """Whether results will have a failed clean-up: from this process's first rule or scenario on."""
    return _active is not None and _active.hears_of_clean_ups


def outage_lines() -> Sequence[str]:
    """Of the scenario that has ended last."""
    return _active.listener.outages if _active is not None else ()


def _print(lines: Iterable[str]) -> None:
    """To the real stdout, because behave captures the output of hooks."""
    for line in lines if _prints else ():
        print(inert(redact(line)), file=sys.__stdout__, flush=True)


def explain(causes: Sequence[str], meanwhile: Sequence[str] = ()) -> None:
    """Adds diagnosed causes to the running scenario's failure message, and prints them."""
    if _active is not None:
        _active.listener.causes.extend(causes)
        _active.listener.meanwhile.extend(meanwhile)
    _print(str(entry) for entry in diagnosis_entries(causes, meanwhile))


def expect_red(known: Iterable[str]) -> None:
    """Adds known defects to the running scenario's failure message."""
    if _active is not None:
        _active.listener.known.extend(known)


def contradiction(platform: Callable[[], str]) -> Explanation | str:
    """The message for a flaky pass: the scenario was red before and nothing has changed. Otherwise empty.

    `platform` describes the system's configuration; it is called only when a report is written.
    """
    return _active.listener.contradiction(platform()) if _active is not None else ""


def also_checked(promises: Iterable[str]) -> None:
    """Counts the running scenario's result for these promises, too."""
    if _active is not None:
        _active.listener.file_under(promises)


class HoldfastFormatter(AllureFormatter):  # type: ignore[misc]
    """Writes Allure results; must stand before the console's formatter, so that both show redacted messages."""

    def __init__(self, stream_opener: Any, config: Any) -> None:
        global _active  # behave creates its formatters and does not expose them
        Formatter.__init__(self, stream_opener, config)
        self.writes = not config.dry_run
        self.listener = HoldfastListener(config)
        self._feature: Any = None
        self._rule: Any = None
        self._runner: Any = None
        self._begun = self.hears_of_clean_ups = False
        self._reported = 0
        self._wrapping = ExitStack()
        if not self.writes:
            return
        folder = results_dir()
        if RUN_DIR_VARIABLE not in os.environ:
            result_files.clear(folder)  # of the last plain `behave`; a run folder is shared by workers
        self.file_logger = RedactingLogger(folder)
        allure_commons.plugin_manager.register(self.listener)
        allure_commons.plugin_manager.register(self.file_logger)
        sys.stdout = cast("TextIO", RedactingStream(sys.stdout))  # behave prints errors of hooks there
        self._wrapping.enter_context(scenario_runs.wrapped_by(self._run))
        _active = self

    def uri(self, _uri: str) -> None:
        if self._feature is not None:  # behave does not call `eof` for a feature that a hook has skipped
            self.eof()
        self._begun = True

    def feature(self, feature: Any) -> None:
        """A feature begins: from here on its scenarios report themselves, wherever in it they stand."""
        self._feature = feature
        self.listener.start_file()
        if self.writes:
            for rule in (item for item in feature.run_items if item.type == "rule"):  # not `rules`: these may be copies
                rule.run = partial(self._run_rule, rule.run)

    def rule(self, rule: Any) -> None:
        self._rule = rule

    def rule_finished(self) -> None:
        """A rule, its hooks and clean-ups are over."""
        self._report_container(self._rule, "rule")
        self._rule = None

    def match(self, match: Any) -> None:
        if self.writes:
            super().match(match)

    def result(self, step: Any) -> None:
        tell_error(step)
        redact_statement(step)
        if self.writes:
            super().result(step)

    def eof(self) -> None:
        """A feature, its hooks and clean-ups are over."""
        self._report_container(self._feature, "capability")
        self._feature = None
        self.listener.stop_feature()

    def close(self) -> None:
        global _active
        if self.writes:
            self._wrapping.close()
            if self._feature is not None:
                self.eof()
            self._report_rest()
            self.listener.stop_session()
            _active = None
            for plugin in (self.file_logger, self.listener):
                allure_commons.plugin_manager.unregister(plugin)
            if isinstance(sys.stdout, RedactingStream):
                sys.stdout = sys.stdout.stream
        self.close_stream()

    def close_stream(self) -> None:
        """The stream that behave offers was never opened."""
        self.stream = None

    def report_run_error(self, where: str, error: BaseException) -> None:
        self._report_run(f"{WHOLE}: {where}", Outcome(BROKEN, explain_error(error), trace_of(error), error))

    def _report_run(self, name: str, outcome: Outcome) -> None:
        self._reported += 1
        report_globally(outcome.message, outcome.trace)
        self.listener.report_around(name, outcome)

    def _run_rule(self, run: Any, runner: Any) -> bool:
        """If its hook fails, none of its scenarios runs, but the clean-ups do."""
        self._listen_to_clean_ups(runner.context)
        return bool(run(runner))

    def _run(self, scenario: Any, run: Any, runner: Any) -> bool:
        if self._feature is None:  # behave also walks through features of which nothing is selected
            return bool(run(runner))
        self._runner = runner
        self._listen_to_clean_ups(runner.context)
        failed = self.listener.run_scenario(scenario, run, runner)
        _print(self.listener.outages)
        tell_error(scenario)
        redact_statement(scenario)
        return failed

    def _listen_to_clean_ups(self, context: Any) -> None:
        """Wraps the context's on_cleanup_error handler, the only place where behave exposes a clean-up's error."""
        handler = getattr(context, "on_cleanup_error", context.print_cleanup_error)
        if getattr(handler, "holdfast", False):
            return

        def note(context: Any, function: Any, error: BaseException) -> None:
            self.listener.clean_ups.add(_name_of(function), error)
            handler(context, function, error)

        note.holdfast = True  # type: ignore[attr-defined]
        context._set_root_attribute("on_cleanup_error", note)
        self.hears_of_clean_ups = True

    def _report_container(self, entity: Any, kind: str) -> None:
        if not self.writes or entity is None:
            return
        outcome = container_outcome(entity, self.listener.clean_ups.take())
        if outcome is not None:
            self._reported += 1
            rule = entity if kind == "rule" else None
            self.listener.report_around(f"Around the {kind}: {entity.name}", outcome, self._feature, rule)

    def _report_rest(self) -> None:
        """What behave counts as failed, but nothing has reported: the report must not be greener than the exit code."""
        for name, error in self.listener.clean_ups.take():
            self.report_run_error(f"clean-up {name}", error)
        runner = self._runner
        if not self._begun and not self._reported:
            missed = Explanation("The run ended before its first feature.").with_note("", "The console says why.")
        elif runner is not None and runner.aborted and not self._reported:
            missed = Explanation("The run was stopped before its end.").with_note("", "The console says by what.")
        elif runner is not None and runner.hook_failures and not self.listener.red:
            missed = Explanation("A hook of the run failed.").with_note("", "The console says which.")
        else:
            return
        self._report_run(WHOLE, Outcome(BROKEN, missed))


def _name_of(function: Any) -> str:
    """The name of the function that was registered, behind the wrapper that behave puts around its arguments."""
    for cell in getattr(function, "__closure__", None) or ():
        inner = cell.cell_contents
        if callable(inner):
            return str(getattr(inner, "__qualname__", inner))
    return str(getattr(function, "__qualname__", function))
