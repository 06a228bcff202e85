"""behave's runner with the shipped features and steps, checks before the first scenario, and our exit codes."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path
from typing import Any, TextIO, cast

from behave import parser
from behave.pathutil import select_subdirectories
from behave.reporter.summary import SummaryReporter
from behave.runner import Runner, the_step_registry
from behave.runner_util import load_step_modules, print_undefined_step_snippets
from behave.step_registry import AmbiguousStep

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import read
from holdfast.base.feature_settings import use_language
from holdfast.base.interrupts import end_with_caller
from holdfast.base.loading import loading
from holdfast.base.paths import is_own, shipped_dir, use_workspace_of, workspace_dir
from holdfast.base.stops import StopNote
from holdfast.base.terminal import HEARTBEAT
from holdfast.clusters import choice
from holdfast.failover.external import opt_in
from holdfast.profiles import GENERAL, load_profile, profile_names
from holdfast.profiles.systems import SYSTEMS
from holdfast.report import junit, result_files
from holdfast.report.console import WithoutRunnerName, print_anything
from holdfast.report.folders import refuse_unwritable, results_dir
from holdfast.report.labels import separate_duplicates, system_of
from holdfast.runner import formatter_setup, outline_rows, shared_faults, team_hooks, workspace
from holdfast.runner.console.formatter import ConsoleFormatter
from holdfast.runner.order import harm_of, is_chosen
from holdfast.runner.reading import allure_plan, mistakes, selection, topics
from holdfast.runner.reading.spelling import respell
from holdfast.runner.reporters import replace_reporters
from holdfast.runner.rerun import leave_out
from holdfast.runner.scenario_checks import (
    refuse_faults_without_configuration,
    refuse_foreign_parts,
    refuse_hidden_harm,
    unknown_sentences,
)
from holdfast.runner.subjects import may_run, subject_of
from holdfast.runner.workspace import refuse_foreign_start as refuse_foreign_start  # environment.py of release 0.1

# behave has no setting for how it reads a file, and knows neither byte order marks nor no-break spaces.
parser.parse_file = lambda filename, language=None: read(Path(filename), language)

_PUT_OFF = re.compile(r"wip|quarantine\..*")  # tags of scenarios that are skipped whatever the selection says
_UNKNOWN = "a sentence does not exist."


class HoldfastRunner(Runner):  # type: ignore[misc]
    """Runs as behave does, and ends with the exit codes that support/docs/cli.md lists."""

    features: list[Any]
    hooks: dict[str, Any]
    undefined_steps: list[Any]

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self.has_console = workspace.has_console(config) and not config.dry_run
        self.unread = False  # whether the console's reader has gone
        self._reports = any(name.endswith(":HoldfastFormatter") for name in config.format or ())
        self._loading = ExitStack()
        self.uses_holdfast = False  # stays False for an unrelated behave project, with its own hooks, tags and steps
        self.loaded_environment: dict[str, Any] | None = None  # set by `handover`, so that environment.py runs once
        self.team_hooks: set[str] = set()
        self._allure_folders: list[Path] = []
        self._has_default_paths = config.paths == (config.defaults.get("paths") or [])
        use_language(config.lang)
        sys.stdout = cast(TextIO, WithoutRunnerName(sys.stdout))

    def run(self) -> bool:
        """Whether the run has failed. A refusal ends the program with its sentence and its own exit code."""
        if isinstance(sys.stdout, WithoutRunnerName):
            sys.stdout = sys.stdout.stream
        print_anything()
        end_with_caller()
        self._until_the_end("The run ended before its results were written.\nThe console says why.")
        try:
            with self._loading:
                self._loading.enter_context(loading())
                failed = self._run_on_console() if self.has_console else bool(super().run())
        except Refusal as refusal:
            self._until_the_end(f"The tests could not begin: {refusal}")
            sys.stdout.flush()
            sys.stderr.write(f"{refusal}\n")
            raise SystemExit(int(refusal.exit_code)) from refusal
        finally:
            use_workspace_of(None)
        self._tell_unknown_sentences()
        if self.unread:
            raise SystemExit(int(ExitCode.UNREAD))
        code = ExitCode.PROMISE_BROKEN if self.aborted else exit_code(self.features)
        if self.undefined_steps and self.uses_holdfast and code != ExitCode.STOPPED:
            statuses = {scenario.status.name for scenario in self._chosen()}
            raise SystemExit(int(ExitCode.PROMISE_BROKEN if "failed" in statuses else ExitCode.USAGE))
        if failed and code != ExitCode.PROMISE_BROKEN:
            raise SystemExit(int(code))  # behave itself has only 0 and 1 to say
        return failed

    def _run_on_console(self) -> bool:
        """Says that it lives until the console does, and ends with the table of promises."""
        try:
            with self._loading:
                self._loading.enter_context(HEARTBEAT.during("reading features and steps"))
                failed = bool(super().run())
        finally:
            for console in self._consoles():
                console.close()
                self.unread |= bool(console.screen and console.screen.unread)
        if self._reports and self.config.summary and self.uses_holdfast:
            from holdfast.report.model import read_run  # an early refusal must not wait for these
            from holdfast.runner.conclusion import verdict_of
            from holdfast.runner.console.promises import print_table

            print_table(read_run(results_dir(), verdict_of(results_dir())), sys.stdout, self.config)
        if self._reports and self.uses_holdfast:
            from holdfast.runner.console.left_data import print_left_data

            print_left_data(results_dir(), sys.stdout)
        return failed

    def _consoles(self) -> list[ConsoleFormatter]:
        return [one for one in self.formatters if isinstance(one, ConsoleFormatter)]

    def _until_the_end(self, words: str) -> None:
        """CI must not find the JUnit file of an earlier run, however this one ends."""
        if self.config.junit and not self.config.dry_run:
            junit.write_trouble(words, Path(self.config.junit_directory) / junit.FILE)

    def setup_paths(self) -> None:
        """Features run with the workspace's hooks and steps wherever they lie, unless they have their own."""
        project = workspace.other_project(self.config)
        if project is None:
            hooked = (home for home in workspace.homes() if (home / self.config.environment_file).is_file())
            project = next(hooked, workspace_dir())
        elif not workspace.imports_hooks(project / self.config.environment_file):
            super().setup_paths()
            return
        self.uses_holdfast = True
        use_workspace_of(workspace_dir())
        refuse_foreign_start(self, project)
        self.base_dir = self.config.base_dir = str(project)
        for folder in (*self._project_folders(), workspace_dir()):  # hooks and steps may import modules beside them
            if folder != shipped_dir() / "features":
                self.path_manager.add(str(folder))
        self.config.paths = workspace.places(self.config.paths, sys.stderr.write)

    def _project_folders(self) -> list[Path]:
        """Return the folders that may hold the team's steps/ and environment.py."""
        project = Path(self.base_dir)
        return workspace.homes() if project in workspace.homes() else [project]

    def load_hooks(self, filename: str | None = None) -> None:
        """Ours, combined with those of the workspace's environment.py if there is one."""
        if self.loaded_environment is None:
            super().load_hooks(filename)
        else:
            self.hooks = self.loaded_environment
        if self._reports:
            self._allure_folders += formatter_setup.remove_allure_hooks(self.hooks)
        has_default_hook = isinstance(getattr(self.hooks["before_all"], "__self__", None), Runner)
        if not self.uses_holdfast:
            self.team_hooks = set(self.hooks) - {"before_all"} if has_default_hook else set(self.hooks)
            return
        from holdfast.runner import hooks  # takes seconds, which an early refusal must not wait for

        if has_default_hook:
            del self.hooks["before_all"]
        self.team_hooks = team_hooks.combine(self.hooks, {name: getattr(hooks, name) for name in hooks.__all__})
        # behave's default before_all only sets up logging. Ours takes its place, so do that here.
        if has_default_hook or ("before_all" not in self.team_hooks and not self.config.capture_log):
            self.config.setup_logging()

    def load_step_definitions(self, extra_step_paths: Iterable[str] | None = None) -> None:
        """The shipped steps, then the workspace's."""
        if not self.uses_holdfast:
            super().load_step_definitions(extra_step_paths)
            return
        # An environment.py of release 0.1 registers the types itself, and its steps/ holds all steps.
        if "vocabulary" in self.hooks and "lifecycle" in self.hooks:
            step_paths = list(extra_step_paths or ())
            examples = Path(self.base_dir, self.config.steps_dir, "examples")
            if examples.is_dir():
                step_paths.append(str(examples))
            super().load_step_definitions(step_paths)
            return
        from holdfast.runner import vocabulary

        folders = [home / self.config.steps_dir for home in self._project_folders() if home != shipped_dir()]
        own = [str(folder) for folder in folders if folder.is_dir()]
        if "everything" in self.config.userdata:
            vocabulary.load()
        else:
            named = selection.locations(self.config, lambda _: None)
            # Without a profile, the cluster tells whose steps are needed. A team's own files may use any system's.
            theirs = own or {system_of(one.filename) for one in named} - {*SYSTEMS, *GENERAL}
            if not (theirs or self.config.dry_run or profile_names()):
                choice.settle_profiles(choice.chosen())
            vocabulary.load(one.filename for one in self._in_play(named))
        if self.config.use_nested_step_modules:
            own += [below for folder in own for below in select_subdirectories(folder)]
        try:
            load_step_modules([*own, *(extra_step_paths or ())])
        except AmbiguousStep as error:
            raise Refusal(f"A step is defined twice: {error}.", "Reword or remove yours.", ExitCode.USAGE) from error

    def _in_play(self, features: Iterable[Any]) -> list[Any]:
        """The features or locations whose steps are needed: in a real run not those that no chosen profile promises."""
        profiles = [] if self.config.dry_run else [load_profile(name) for name in profile_names()]
        return [one for one in features if not profiles or may_run(one.filename, profiles)]

    def run_with_paths(self) -> bool:
        """Refuses what cannot be meant before hooks and steps are loaded: that takes most of five seconds."""
        if self.uses_holdfast:
            if not self.config.dry_run:
                selection.refuse_mistakes_of(self.config, shipped=False)
                refuse_unwritable()
                choice.settle(lambda line: sys.stdout.write(f"{line}\n")).connect()
            selection.refuse_mistakes_of(self.config)
        if (self.uses_holdfast or self._reports) and not self.config.dry_run:
            self._allure_folders = [folder.absolute() for folder in formatter_setup.allure_folders(self.config)]
            for folder in self._allure_folders:
                result_files.prepare_export(folder)
            formatter_setup.put_holdfast_first(self.config)
            self._reports = True
        return bool(super().run_with_paths())

    def run_model(self, features: Iterable[Any] | None = None) -> bool:
        """Runs these features as they are, or else what the hook `before_features` makes of those that were named."""
        if features is not None:
            self._loading.close()
            return bool(super().run_model(features))
        selection.choose_as_reported(self.config, self.features)
        separate_duplicates(self.features)
        allure_plan.deselect_unplanned(self.features, sys.stdout.write)
        topics.make_way(self.features, self.config)
        shared_faults.divide(self.features, self.config)
        in_play = self._in_play(self.features) if self.uses_holdfast else self.features
        meant = [one for one in in_play if selection.may_be_meant(Path(one.filename), self.config)]
        mistakes.refuse(mistakes.steps_in_descriptions(meant, the_step_registry))
        respell(self._chosen(in_play), the_step_registry)
        if self.uses_holdfast:
            refuse_hidden_harm(self.features, self.config, the_step_registry)
            refuse_foreign_parts(self.features, self.config, the_step_registry)
        if self.config.dry_run:
            return self._try_out()
        if "before_features" in self.hooks:
            self.features = self.hooks["before_features"](self.features, self.config)
        self._deselect_other_systems()
        leave_out(self.features, self.config)
        outline_rows.remember_selection(self.features)
        if self.loaded_environment is not None:
            refuse_faults_without_configuration(self._chosen())
        StopNote(results_dir()).remove()
        if self.uses_holdfast:
            self._refuse_unknown_sentences()
        replace_reporters(self.config)
        self._loading.close()
        try:
            return self.run_all()
        finally:
            for folder in self._allure_folders:
                result_files.export(results_dir(), folder)

    def _deselect_other_systems(self) -> None:
        """Keep the shipped features of systems that are not under test out of the report, unless a path names them."""
        others = [feature for feature in self.features if subject_of(feature).missing and not is_own(feature.filename)]
        if self._has_default_paths and len(self._chosen(others)) < len(self._chosen()):
            for feature in others:
                feature.mark_skipped()

    def _try_out(self) -> bool:
        """A dry run. behave's summary would say that nothing has passed; asked was whether the sentences exist."""
        summaries = [one for one in self.config.reporters if isinstance(one, SummaryReporter)]
        self.config.reporters[:] = [one for one in self.config.reporters if one not in summaries]
        failed = bool(super().run_model())
        if summaries and not self.undefined_steps:
            sys.stdout.writelines(f"\n{one}\n" for one in _irreversible(self._chosen()))
            sys.stdout.write("\nAll sentences exist.\n" if self._chosen() else "\nNo scenario was chosen.\n")
        return failed

    def _tell_unknown_sentences(self) -> None:
        """Suggest similar steps for each undefined one. For a team's own features, also print behave's snippets."""
        if self.undefined_steps and self.config.show_snippets:
            told = "\n".join(unknown_sentences(self.undefined_steps, the_step_registry))
            sys.stdout.write(
                f"\n{told}\n`holdfast steps` lists all sentences, `holdfast steps WORD` those about a word.\n"
                "`holdfast upgrade` rewrites the sentences of an earlier release.\n"
            )
            own_steps = [step for step in self.undefined_steps if is_own(step.filename)]
            print_undefined_step_snippets(own_steps, stream=sys.stdout, colored=False)
        self.config.show_snippets = False

    def run_all(self) -> bool:
        """Runs the features of this runner; whether the run has failed."""
        for feature in (one for one in self.features if subject_of(one).missing):
            feature.run = partial(self._unprinted, feature.run)
        for screen in filter(None, (one.screen for one in self._consoles())):
            screen.board.total = sum(not subject_of(one.feature).missing for one in self._chosen())
        return bool(super().run_model())

    def _unprinted(self, run: Callable[[Any], bool], runner: Any) -> bool:
        """What no profile promises is skipped in the report; on the console it would bury what was asked for."""
        formatters = runner.formatters
        runner.formatters = [one for one in formatters if not one.stdout_mode]
        try:
            return run(runner)
        finally:
            runner.formatters = formatters

    def feature_locations(self) -> list[Any]:
        """The places to run, each file once. Raises Refusal when one that may be meant has mistakes."""
        return selection.locations(self.config, sys.stdout.write)

    def _chosen(self, among: Iterable[Any] | None = None) -> list[Any]:
        features = self.features if among is None else among
        return [one for feature in features for one in feature.walk_scenarios() if is_chosen(one, self.config)]

    def _refuse_unknown_sentences(self) -> None:
        """Found only when its turn has come, one would cost the faults before it."""
        promised = (one for one in self._chosen() if not subject_of(one.feature).missing)
        due = list(filter(_is_due, promised))
        if self.team_hooks & team_hooks.MAY_SKIP:  # such as by active tags; harmless scenarios can fail in their turn
            due = [scenario for scenario in due if harm_of(scenario.effective_tags) or not is_own(scenario.filename)]
        steps = (step for scenario in due for step in scenario.all_steps)
        self.undefined_steps.extend(step for step in steps if not the_step_registry.find_step_definition(step))
        if self.undefined_steps:
            self._tell_unknown_sentences()
            raise Refusal(f"{self.undefined_steps[0].location}: {_UNKNOWN}", "No scenario was run.", ExitCode.USAGE)


def _is_due(scenario: Any) -> bool:
    return not any(map(_PUT_OFF.fullmatch, scenario.effective_tags))


def exit_code(features: Iterable[Any]) -> ExitCode:
    """How a red run ends: with a refusal's own code when that refusal was its only trouble, else PROMISE_BROKEN.

    A stop condition comes before all else.
    """
    codes = {code for feature in features for code in _codes(feature)}
    if ExitCode.STOPPED in codes:
        return ExitCode.STOPPED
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


def _irreversible(scenarios: Iterable[Any]) -> list[str]:
    """A warning for each store that these scenarios would have its provider fail over, or would restore."""
    tags, found = {str(tag) for one in scenarios for tag in one.effective_tags}, []
    with suppress(Refusal):  # a dry run needs no profile
        for profile in map(load_profile, profile_names()):
            used = {name for site in profile.web.values() for name in site.uses} if "WB-111" in tags else set()
            for name, entry in profile.outside.items():
                words = [profile.kind_of(name), *([entry.noun] if entry.all_promises else [])]
                chosen = name in used or any(f"needs.{word}.fail_over" in tags for word in words)
                found += (
                    [opt_in.warning(entry)] if chosen and not opt_in.why_store_cannot_fail_over(profile, entry) else []
                )
            for name, entry in profile.stores.items():
                places = entry.restored_in() if f"needs.{profile.kind_of(name)}.restore" in tags else ()
                found += [f"A run would restore a copy of {name}, with its data, into {one}." for one in places]
    return found
