"""The runner that `pyproject.toml` names: behave's own, with a sentence for what it cannot read, and our exit codes."""

from __future__ import annotations

import re
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

from behave import parser
from behave.reporter.junit import JUnitReporter
from behave.reporter.summary import SummaryReporter
from behave.runner import Runner, the_step_registry

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import read
from holdfast.base.interrupts import end_with_caller
from holdfast.base.limits import Limits
from holdfast.base.paths import workspace_dir
from holdfast.clusters import choice
from holdfast.report import junit
from holdfast.report.console import print_anything
from holdfast.runner.order import is_chosen
from holdfast.runner.reading import mistakes, selection
from holdfast.runner.reading.spelling import respell
from holdfast.runner.rerun import leave_out
from holdfast.runner.scenario_checks import (
    refuse_foreign_parts,
    refuse_hidden_harm,
    unknown_sentences,
)
from holdfast.runner.subjects import subject_of
from holdfast.runner.tags import refuse_unknown, refuse_unknown_tags, spelt_out, tags_in

# behave has no setting for how it reads a file, and knows neither byte order marks nor no-break spaces.
parser.parse_file = lambda filename, language=None: read(Path(filename), language)

_PUT_OFF = re.compile(r"wip|quarantine\..*")  # tags of scenarios that are skipped whatever the selection says
_UNKNOWN = "a sentence does not exist."


class TimedSummary(SummaryReporter):  # type: ignore[misc]
    """behave's own, which begins to count when the first feature has ended, and adds some scenarios twice."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self._begun = time.monotonic()

    @property
    def duration(self) -> float:
        """Seconds since the run began."""
        return time.monotonic() - self._begun

    @duration.setter
    def duration(self, _: float) -> None:
        """behave adds the length of each feature here."""


_OURS = {JUnitReporter: junit.JUnit, SummaryReporter: TimedSummary}  # in the place of behave's own reporters


class HoldfastRunner(Runner):  # type: ignore[misc]
    """Runs as behave does, and ends with the exit codes that README lists."""

    features: list[Any]
    undefined_steps: list[Any]

    def run(self) -> bool:
        """Whether the run has failed. A refusal ends the program with its sentence and its own exit code."""
        print_anything()
        end_with_caller()
        self._until_the_end("The run ended before its results were written.\nThe console says why.")
        try:
            failed = bool(super().run())
        except Refusal as refusal:
            self._until_the_end(f"The tests could not begin: {refusal}")
            sys.stdout.flush()
            sys.stderr.write(f"{refusal}\n")
            raise SystemExit(int(refusal.exit_code)) from refusal
        self._tell_unknown_sentences()
        if self.config.dry_run and self.undefined_steps and self._is_ours():
            raise SystemExit(int(ExitCode.USAGE))
        code = ExitCode.PROMISE_BROKEN if self.aborted else exit_code(self.features)
        if failed and code != ExitCode.PROMISE_BROKEN:
            raise SystemExit(int(code))  # behave itself has only 0 and 1 to say
        return failed

    def _until_the_end(self, words: str) -> None:
        """CI must not find the JUnit file of an earlier run, however this one ends."""
        if self.config.junit and not self.config.dry_run:
            junit.write_trouble(words, Path(self.config.junit_directory) / junit.FILE)

    def run_with_paths(self) -> bool:
        """Refuses what cannot be meant before hooks and steps are loaded: that takes most of five seconds."""
        if self._is_ours():
            refuse_unknown_tags(self.config.tags or [])
            spelt_out(self.config)
            selection.locations(self.config, lambda _: None)
            if not self.config.dry_run:
                choice.settle(lambda line: sys.stdout.write(f"{line}\n")).connect(Limits().connect)
        return bool(super().run_with_paths())

    def run_model(self, features: Iterable[Any] | None = None) -> bool:
        """Runs these features as they are, or else what the hook `before_features` makes of those that were named."""
        if features is not None:
            return bool(super().run_model(features))
        selection.choose_as_reported(self.config, self.features)
        meant = [one for one in self.features if selection.may_be_meant(Path(one.filename), self.config)]
        mistakes.refuse(mistakes.steps_in_descriptions(meant, the_step_registry))
        respell(self._chosen(), the_step_registry)
        if self._is_ours():
            for feature in self.features:  # also those that lie outside of the folder of features
                refuse_unknown(tags_in(feature), feature.filename)
            refuse_hidden_harm(self.features, self.config, the_step_registry)
            refuse_foreign_parts(self.features, self.config, the_step_registry)
        if self.config.dry_run:
            return self._try_out()
        if "before_features" in self.hooks:
            self.features = self.hooks["before_features"](self.features, self.config)
        leave_out(self.features, self.config)
        if self._is_ours():
            self._refuse_unknown_sentences()
        reporters = self.config.reporters
        reporters[:] = [_OURS[type(one)](self.config) if type(one) in _OURS else one for one in reporters]
        return self.run_all()

    def _is_ours(self) -> bool:
        """Features of others have hooks, tags and steps of their own."""
        return Path(self.base_dir).resolve() == workspace_dir()

    def _try_out(self) -> bool:
        """A dry run. behave's summary would say that nothing has passed; asked was whether the sentences exist."""
        summaries = [one for one in self.config.reporters if isinstance(one, SummaryReporter)]
        self.config.reporters[:] = [one for one in self.config.reporters if one not in summaries]
        failed = bool(super().run_model())
        if summaries and not self.undefined_steps:
            sys.stdout.write("\nAll sentences exist.\n" if self._chosen() else "\nNo scenario was chosen.\n")
        return failed

    def _tell_unknown_sentences(self) -> None:
        """In the place of behave's snippets: who writes a scenario wants a sentence that exists, not Python."""
        if self.undefined_steps and self.config.show_snippets:
            told = "\n".join(unknown_sentences(self.undefined_steps, the_step_registry))
            sys.stdout.write(
                f"\n{told}\n`holdfast steps` lists all sentences, `holdfast steps WORD` those about a word.\n"
            )
        self.config.show_snippets = False

    def run_all(self) -> bool:
        """Runs the features of this runner; whether the run has failed."""
        for feature in (one for one in self.features if subject_of(one).missing):
            feature.run = partial(self._unprinted, feature.run)
        return bool(super().run_model())

    def _unprinted(self, run: Callable[[Any], bool], runner: Any) -> bool:
        """What nobody promises is skipped in the report; on the console it would bury what was asked for."""
        formatters = runner.formatters
        runner.formatters = [one for one in formatters if not one.stdout_mode]
        try:
            return run(runner)
        finally:
            runner.formatters = formatters

    def feature_locations(self) -> list[Any]:
        """The places to run, each file once. Raises Refusal when one that may be meant has mistakes."""
        return selection.locations(self.config, sys.stdout.write)

    def _chosen(self) -> list[Any]:
        return [one for feature in self.features for one in feature.walk_scenarios() if is_chosen(one, self.config)]

    def _refuse_unknown_sentences(self) -> None:
        """Found only when its turn has come, one would cost the faults before it."""
        promised = (one for one in self._chosen() if not subject_of(one.feature).missing)
        steps = (step for one in filter(_is_due, promised) for step in one.all_steps)
        self.undefined_steps.extend(step for step in steps if not the_step_registry.find_step_definition(step))
        if self.undefined_steps:
            self._tell_unknown_sentences()
            raise Refusal(f"{self.undefined_steps[0].location}: {_UNKNOWN}", "No scenario was run.", ExitCode.USAGE)


def _is_due(scenario: Any) -> bool:
    return not any(map(_PUT_OFF.fullmatch, scenario.effective_tags))


def refuse_foreign_start(runner: object, home: Path) -> None:
    """Raises Refusal when behave runs the project in the folder `home` without its settings, or with other code."""
    if home.resolve() != workspace_dir():
        sentence = f"This behave belongs to another checkout, {workspace_dir()}."
        raise Refusal(
            sentence, f"Remove {home / '.venv'} if it is a copy, and run `.ci/uv sync` there.", ExitCode.USAGE
        )
    if not isinstance(runner, HoldfastRunner):
        raise Refusal("behave finds its settings only in the project's folder.", f"Run it in {home}.", ExitCode.USAGE)


def exit_code(features: Iterable[Any]) -> ExitCode:
    """How a red run ends: with a refusal's own code when that refusal was its only trouble, else PROMISE_BROKEN."""
    codes = {code for feature in features for code in _codes(feature)}
    return ExitCode(codes.pop()) if len(codes) == 1 else ExitCode.PROMISE_BROKEN


def _codes(feature: Any) -> Iterator[int]:
    """A code for each trouble in a feature and around its scenarios."""
    for holder in (feature, *feature.rules, *feature.walk_scenarios()):
        steps = [step for step in getattr(holder, "all_steps", ()) if step.status.has_failed()]
        # What a hook or a clean-up raises after a red step is kept by behave as words only.
        around = holder.hook_failed or holder.status.name == "cleanup_error"
        if steps and around:
            yield ExitCode.PROMISE_BROKEN
        for one in steps or ([holder] if around else []):
            yield getattr(one.exception, "exit_code", ExitCode.PROMISE_BROKEN)
