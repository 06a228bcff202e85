"""The runner that `pyproject.toml` names: behave's own, with a sentence for what it cannot read, and our exit codes."""

from __future__ import annotations

import re
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

from behave.reporter.junit import JUnitReporter
from behave.reporter.summary import SummaryReporter
from behave.runner import Runner, the_step_registry

from support.errors import ExitCode, Refusal
from support.evidence.console import print_anything
from support.evidence.junit import JUnit
from support.feature_files import Unreadable, read
from support.interrupts import end_with_caller
from support.limits import Limits
from support.paths import project_dir
from support.platforms import choice
from support.running.again import leave_out
from support.running.order import is_chosen
from support.running.subjects import subject_of
from support.running.tags import refuse_unknown, refuse_unknown_tags, spelt_out, tags_in
from support.running.written import refuse_foreign_parts, refuse_hidden_harm, unknown_sentences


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


_OURS = {JUnitReporter: JUnit, SummaryReporter: TimedSummary}  # in the place of behave's own reporters


class HoldfastRunner(Runner):  # type: ignore[misc]
    """Runs as behave does, and ends with the exit codes that README lists."""

    features: list[Any]
    undefined_steps: list[Any]

    def run(self) -> bool:
        """Whether the run has failed. A refusal ends the program with its sentence and its own exit code."""
        print_anything()
        end_with_caller()
        try:
            failed = bool(super().run())
        except Refusal as refusal:
            sys.stdout.flush()
            sys.stderr.write(f"{refusal}\n")
            raise SystemExit(int(refusal.exit_code)) from refusal
        self._tell_unknown_sentences()
        code = ExitCode.PROMISE_BROKEN if self.aborted else exit_code(self.features)
        if failed and code != ExitCode.PROMISE_BROKEN:
            raise SystemExit(int(code))  # behave itself has only 0 and 1 to say
        return failed

    def run_with_paths(self) -> bool:
        """Refuses what cannot be meant before hooks and steps are loaded: that takes most of five seconds."""
        if self._is_ours():
            refuse_unknown_tags(self.config.tags or [])
            spelt_out(self.config)
            if not self.config.dry_run:
                choice.settle(lambda line: sys.stdout.write(f"{line}\n")).connect(Limits().connect)
        return bool(super().run_with_paths())

    def run_model(self, features: Iterable[Any] | None = None) -> bool:
        """Runs these features as they are, or else what the hook `before_features` makes of those that were named."""
        if features is not None:
            return bool(super().run_model(features))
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
        reporters = self.config.reporters
        reporters[:] = [_OURS[type(one)](self.config) if type(one) in _OURS else one for one in reporters]
        return self.run_all()

    def _is_ours(self) -> bool:
        """Features of others have hooks, tags and steps of their own."""
        return Path(self.base_dir).resolve() == project_dir()

    def _try_out(self) -> bool:
        """A dry run. behave's summary would say that nothing has passed; asked was whether the sentences exist."""
        summaries = [one for one in self.config.reporters if isinstance(one, SummaryReporter)]
        self.config.reporters[:] = [one for one in self.config.reporters if one not in summaries]
        failed = bool(super().run_model())
        if summaries and not self.undefined_steps:
            chosen = any(is_chosen(one, self.config) for feature in self.features for one in feature.walk_scenarios())
            sys.stdout.write("\nAll sentences exist.\n" if chosen else "\nNo scenario was chosen.\n")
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
        """The files to run. One that cannot be read refuses the run, unless nothing in it can have been asked for."""
        return [location for location in super().feature_locations() if self._is_readable(Path(location.filename))]

    def _is_readable(self, file: Path) -> bool:
        if self.config.exclude(str(file)):
            return True  # behave leaves it out
        try:
            read(file.absolute())
        except Unreadable as why:
            if self._may_be_meant(file):
                remedy = "Mend it, or name the files or tags to run without it."
                raise Refusal(str(why), remedy, ExitCode.USAGE) from why
            sys.stdout.write(f"{why} It is left out: none of the chosen tags is in it.\n")
            return False
        return True

    def _may_be_meant(self, file: Path) -> bool:
        """Certain is only that a selection without "not" finds nothing where none of its tags stands."""
        chosen = self.config.tag_expression
        if re.search(r"\bnot\b", str(self.config.tags)):
            return True
        written = set(re.findall(r"@([^\s@]+)", file.read_text(encoding="utf-8", errors="replace")))
        return bool(chosen.check(written) or chosen.check(written - {"nightly"}))


def refuse_foreign_start(runner: object, home: Path) -> None:
    """Raises Refusal when behave runs the project in the folder `home` without its settings, or with other code."""
    if home.resolve() != project_dir():
        sentence = f"This behave belongs to another checkout, {project_dir()}."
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
