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
from holdfast.base.interrupts import terminate_with_parent
from holdfast.base.loading import gc_paused
from holdfast.base.paths import is_user_feature, shipped_dir, system_of, use_workspace_of, workspace_dir
from holdfast.base.stops import StopMarker
from holdfast.base.terminal import HEARTBEAT
from holdfast.facts.commands import has_failed_command
from holdfast.facts.folders import require_writable_results_dir, results_dir
from holdfast.kube.errors import api_errors_as_refusals
from holdfast.language.own_steps import readings_of
from holdfast.language.spelling import normalize_undefined_steps
from holdfast.profiles import GENERAL_FOLDERS, Profile, load_profile, profile_names
from holdfast.profiles.systems import SYSTEMS
from holdfast.report import result_files
from holdfast.report.behave_record import recorded
from holdfast.report.console import RunnerNameFilter, escape_unencodable_output
from holdfast.report.feature_text import protect_features
from holdfast.report.labels import separate_duplicates
from holdfast.runner.feature_targets import expand_for_targets, may_run, target_of_feature
from holdfast.runner.order import disruption_level_of, selected_scenarios
from holdfast.runner.reporters import replace_reporters
from holdfast.runner.rerun import deselect_finished
from holdfast.runner.scenario_checks import (
    describe_undefined_steps,
    find_step_mistakes,
    reject_faults_without_configuration,
)
from holdfast.runner.workspace import require_holdfast_runner
lazy from holdfast.runner import (
    formatter_setup,
    on_request,
    outline_rows,
    platform_choice,
    shared_faults,
    team_hooks,
    workspace,
)
lazy from holdfast.runner.console.formatter import ConsoleFormatter
lazy from holdfast.runner.reading import allure_plan, behave_settings, mistakes, selection, unrequested_faults
lazy from holdfast.stores.common.external import opt_in

# behave has no setting for how it reads a file, and knows neither byte order marks nor no-break spaces.
parser.parse_file = lambda filename, language=None: read(Path(filename), language)

_DISABLING_TAG = re.compile(r"wip|quarantine\..*")  # tags of scenarios that are skipped whatever the selection says


class HoldfastRunner(Runner):  # type: ignore[misc]
    """Runs as behave does, and ends with the exit codes that `holdfast docs commands` lists."""

    features: list[Any]
    hooks: dict[str, Any]
    undefined_steps: list[Any]

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self.has_console = workspace.has_console(config) and not config.dry_run
        self.pipe_closed = False  # whether the reader of the console has closed the pipe
        self._writes_report = any(name.endswith(":HoldfastFormatter") for name in config.format or ())
        self._loading = ExitStack()
        self.uses_holdfast = False  # stays False for an unrelated behave project, with its own hooks, tags and steps
        self.loaded_environment: dict[str, Any] | None = None  # set by `handover`, so that environment.py runs once
        self.team_hooks: set[str] = set()
        self._allure_folders: list[Path] = []
        self._has_default_paths = config.paths == (config.defaults.get("paths") or [])
        self._has_no_paths = not config.paths
        self._lists_steps = "about" in config.userdata  # `holdfast steps`, a dry run that selects nothing
        use_language(config.lang)
        sys.stdout = cast(TextIO, RunnerNameFilter(sys.stdout))

    @recorded
    def run(self) -> bool:
        """Run behave, and return whether the run failed.

        Raise SystemExit where holdfast has a more specific exit code.
        """
        if isinstance(sys.stdout, RunnerNameFilter):
            sys.stdout = sys.stdout.stream
        escape_unencodable_output()
        terminate_with_parent()
        try:
            with self._loading, api_errors_as_refusals():
                self._loading.enter_context(gc_paused())
                failed = self._run_on_console() if self.has_console else bool(super().run())
            results = results_dir()
        except Refusal as refusal:
            sys.stdout.flush()
            sys.stderr.write(f"{refusal}\n")
            raise SystemExit(int(refusal.exit_code)) from refusal
        finally:
            use_workspace_of(None)
        self._print_undefined_steps()
        if self.pipe_closed:
            raise SystemExit(int(ExitCode.UNREAD))
        code = ExitCode.PROMISE_BROKEN if self.aborted else exit_code(self.features)
        if self.uses_holdfast and not self.config.dry_run and code != ExitCode.STOPPED and has_failed_command(results):
            raise SystemExit(int(ExitCode.COMMAND_FAILED))
        if self.undefined_steps and self.uses_holdfast and code != ExitCode.STOPPED:
            statuses = {scenario.status.name for scenario in self._selected_scenarios()}
            raise SystemExit(int(ExitCode.PROMISE_BROKEN if "failed" in statuses else ExitCode.USAGE))
        if failed and code != ExitCode.PROMISE_BROKEN:
            raise SystemExit(int(code))  # behave itself exits only with 0 or 1
        return failed

    def _run_on_console(self) -> bool:
        """Run behave with a heartbeat while it loads, then print the table of promises.

        Return whether the run failed.
        """
        try:
            with self._loading:
                self._loading.enter_context(HEARTBEAT.during("reading features and steps"))
                failed = bool(super().run())
        finally:
            for console in self._consoles():
                console.close()
                self.pipe_closed |= bool(console.screen and console.screen.pipe_closed)
        if self._writes_report and self.config.summary and self.uses_holdfast:
            from holdfast.report.model import read_run  # an early refusal must not wait for these
            from holdfast.runner.conclusion import read_run_verdict
            from holdfast.runner.console.promises import print_table

            print_table(read_run(results_dir(), read_run_verdict(results_dir())), sys.stdout, self.config)
        if self._writes_report and self.uses_holdfast:
            from holdfast.runner.console.left_data import print_left_data

            print_left_data(results_dir(), sys.stdout)
        return failed

    def _consoles(self) -> list[ConsoleFormatter]:
        """Return the formatters of this run that are holdfast's console."""
        return [formatter for formatter in self.formatters if isinstance(formatter, ConsoleFormatter)]

    def setup_paths(self) -> None:
        """Find the project's folder. Features use the workspace's hooks and steps, unless they have their own."""
        project = workspace.other_project(self.config)
        if project is None:
            with_environment = (
                candidate
                for candidate in workspace.project_folders()
                if (candidate / self.config.environment_file).is_file()
            )
            project = next(with_environment, workspace_dir())
        elif not workspace.imports_hooks(project / self.config.environment_file):
            super().setup_paths()
            return
        self.uses_holdfast = True
        use_workspace_of(workspace_dir())
        require_holdfast_runner(self, project)
        self.base_dir = self.config.base_dir = str(project)
        for folder in (*self._project_folders(), workspace_dir()):  # hooks and steps may import modules beside them
            if folder != shipped_dir() / "features":
                self.path_manager.add(str(folder))
        self.config.paths = workspace.resolve_feature_paths(self.config.paths, sys.stderr.write)

    def _project_folders(self) -> list[Path]:
        """Return the folders that may hold the team's steps/ and environment.py."""
        project = Path(self.base_dir)
        return workspace.project_folders() if project in workspace.project_folders() else [project]

    def load_hooks(self, filename: str | None = None) -> None:
        """Load holdfast's hooks, and combine them with those in the workspace's environment.py if there is one."""
        if self.loaded_environment is None:
            super().load_hooks(filename)
        else:
            self.hooks = self.loaded_environment
        if self._writes_report:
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
        """Load the shipped steps, then the workspace's."""
        if not self.uses_holdfast:
            super().load_step_definitions(extra_step_paths)
            return
        from holdfast.language import vocabulary

        folders = [project / self.config.steps_dir for project in self._project_folders() if project != shipped_dir()]
        team_folders = [str(folder) for folder in folders if folder.is_dir()]
        if "everything" in self.config.userdata:
            vocabulary.load()
        else:
            locations = selection.locations(self.config, lambda _: None)
            # Without a profile, the cluster tells whose steps are needed. A team's own files may use any system's.
            feature_folders = {system_of(location.filename) for location in locations}
            has_team_files = team_folders or feature_folders - {*SYSTEMS, *GENERAL_FOLDERS}
            if not (has_team_files or self.config.dry_run or profile_names()):
                platform_choice.choose_platform().tested_profiles()
            vocabulary.load(location.filename for location in self._applicable_features(locations))
        if self.config.use_nested_step_modules:
            for team_folder in list(team_folders):
                team_folders += select_subdirectories(team_folder)
        try:
            load_step_modules([*team_folders, *(extra_step_paths or ())])
        except AmbiguousStep as error:
            raise Refusal(f"A step is defined twice: {error}.", "Reword or remove yours.", ExitCode.USAGE) from error

    def _applicable_features(self, features: Iterable[Any]) -> list[Any]:
        """Return the features or locations that apply to a selected profile."""
        profiles = [] if self._lists_steps else [load_profile(name) for name in profile_names()]
        return [feature for feature in features if not profiles or may_run(feature.filename, profiles)]

    def run_with_paths(self) -> bool:
        """Check the selection and the cluster connection, then run. Return whether the run failed.

        The checks come first, because loading hooks and steps takes a second or more.
        """
        if self.uses_holdfast:
            behave_settings.require_valid()
            if not self.config.dry_run:
                selection.validate_config(self.config, shipped=False)
                require_writable_results_dir()
                platform_choice.choose_and_export(lambda line: sys.stdout.write(f"{line}\n")).require_access()
            selection.validate_config(self.config)
        if (self.uses_holdfast or self._writes_report) and not self.config.dry_run:
            self._allure_folders = [folder.absolute() for folder in formatter_setup.allure_folders(self.config)]
            for folder in self._allure_folders:
                result_files.prepare_export(folder)
            formatter_setup.put_holdfast_first(self.config)
            self._writes_report = True
        return bool(super().run_with_paths())

    def run_model(self, features: Iterable[Any] | None = None) -> bool:
        """Select, validate and run the loaded features, and return whether the run failed.

        If `features` is given, as in a worker, they are run as they are.
        """
        if features is not None:
            self._loading.close()
            return bool(super().run_model(features))
        selection.extend_name_filter(self.config, self.features)
        shared_faults.assign_steps_to_promises(self.features)
        if not self._lists_steps:
            separate_duplicates(self.features)
            self._narrow_selection()
        applicable = self._applicable_features(self.features) if self.uses_holdfast else self.features
        selectable = [
            feature for feature in applicable if selection.may_be_selected(Path(feature.filename), self.config)
        ]
        normalize_undefined_steps(self._selected_scenarios(applicable), the_step_registry)
        self._reject_mistakes(selectable)
        if self.config.dry_run:
            self._bind_targets_without_cluster()
        elif "before_features" in self.hooks:
            self.features = self.hooks["before_features"](self.features, self.config)
        self._deselect_other_systems()
        if not self._lists_steps:
            protect_features(filter(self._may_be_shown, self.features))
        deselect_finished(self.features, self.config)
        if self.config.dry_run:
            return self._dry_run()
        outline_rows.remember_selection(self.features)
        if self.loaded_environment is not None:
            reject_faults_without_configuration(self._selected_scenarios())
        StopMarker(results_dir()).remove()
        if self.uses_holdfast:
            self._reject_undefined_steps()
        replace_reporters(self.config)
        self._loading.close()
        try:
            return self.run_all()
        finally:
            for folder in self._allure_folders:
                result_files.export(results_dir(), folder)

    def _narrow_selection(self) -> None:
        """Apply the test plan, and leave out or refuse the shipped faults that the selection does not ask for."""
        allure_plan.deselect_unplanned(self.features, sys.stdout.write)
        if not self.uses_holdfast:
            return
        applicable = self._applicable_features(self.features)
        is_plain_behave = self._has_no_paths and unrequested_faults.FROM_HOLDFAST not in self.config.userdata
        if is_plain_behave:
            unrequested_faults.deselect_under_plain_behave(applicable, self.config, sys.stdout.write)
        unrequested_faults.reject_selection_by_team_tags(
            applicable, self.config, has_paths=not self._has_default_paths, is_plain_behave=is_plain_behave
        )

    def _bind_targets_without_cluster(self) -> None:
        """For a dry run, do what `before_features` does in a run. Without a profile, any feature may be meant."""
        if self._lists_steps or not self.uses_holdfast:
            return
        profiles = _selected_profiles()
        if profiles:
            self.features = expand_for_targets(self.features, profiles)
        if unrequested := on_request.deselect_unrequested(self.features, profiles, self.config):
            sys.stdout.write(f"Left out, because {on_request.REASON}: {', '.join(unrequested)}.\n")

    def _reject_mistakes(self, features: list[Any]) -> None:
        """Raise Refusal if a step would be left out or cannot be done, and then report the undefined steps too."""
        errors = list(mistakes.steps_in_descriptions(features, the_step_registry))
        for feature in features:
            errors += mistakes.steps_without_scenario(feature, the_step_registry)
        if self.uses_holdfast:
            errors += find_step_mistakes(self.features, self.config, the_step_registry)
        if errors:
            self._collect_undefined_steps(filter(_is_enabled, self._selected_scenarios(features)))
            self._print_undefined_steps()
        mistakes.raise_if_any(errors)

    def _collect_undefined_steps(self, scenarios: Iterable[Any]) -> None:
        """Add the undefined and the ambiguous steps of these scenarios to `undefined_steps`."""
        for scenario in scenarios:
            for step in scenario.all_steps:
                if not the_step_registry.find_step_definition(step):
                    self.undefined_steps.append(step)

    def _deselect_other_systems(self) -> None:
        """Keep the shipped features of systems that are not under test out of the report, unless a path names them."""
        others = list(filter(_is_of_another_system, self.features))
        if self._has_default_paths and len(self._selected_scenarios(others)) < len(self._selected_scenarios()):
            for feature in others:
                feature.mark_skipped()

    def _may_be_shown(self, feature: Any) -> bool:
        """Return whether a feature's text can reach the console or the report."""
        if not _is_of_another_system(feature):
            return True
        return bool(self.config.show_skipped or self._selected_scenarios([feature]))

    def _dry_run(self) -> bool:
        """Do a dry run, and return whether it failed.

        It reports whether all steps are defined, instead of behave's summary, which would say that nothing passed.
        """
        if self.uses_holdfast and not self._lists_steps:
            self._deselect_what_a_run_skips()
        summaries = [reporter for reporter in self.config.reporters if isinstance(reporter, SummaryReporter)]
        self.config.reporters[:] = [reporter for reporter in self.config.reporters if reporter not in summaries]
        failed = bool(super().run_model())
        if summaries and not self.undefined_steps:
            sys.stdout.writelines(
                f"\n{warning}\n" for warning in _irreversible_action_warnings(self._selected_scenarios())
            )
            sys.stdout.write(
                "\nAll steps are defined.\n" if self._selected_scenarios() else "\nNo scenario was selected.\n"
            )
        return failed

    def _deselect_what_a_run_skips(self) -> None:
        """In a dry run, deselect the scenarios that no cluster would run. Raise Refusal if none is left."""
        from holdfast.runner import offline_skips  # takes seconds, which an early refusal must not wait for

        with_target = [feature for feature in self.features if not target_of_feature(feature).skip_reason]
        enabled = list(filter(_is_enabled, self._selected_scenarios(with_target)))
        offline_skips.deselect(self.features, _selected_profiles(), self.config, sys.stdout.write)
        self._collect_undefined_steps(scenario for scenario in enabled if scenario.should_skip)  # a run rejects those
        if not (self._selected_scenarios() or self.undefined_steps):
            raise Refusal("No scenario would run.", "Check your selection and any skip reasons.", ExitCode.NOTHING_RUN)

    def _print_undefined_steps(self) -> None:
        """Print suggestions for the undefined steps. behave's long snippets come first, and only on request."""
        if self.undefined_steps and self.config.show_snippets:
            team_steps = [
                step for step in self.undefined_steps if is_user_feature(step.filename) and not readings_of(step)
            ]
            if "--snippets" in sys.argv:  # behave's setting is on by default
                print_undefined_step_snippets(team_steps, stream=sys.stdout, colored=False)
            suggestions = "\n".join(describe_undefined_steps(self.undefined_steps, the_step_registry))
            sys.stdout.write(
                f"\n{suggestions}\n`holdfast steps` lists all steps, and `holdfast steps WORD` searches them.\n"
                "To implement a step in Python, add `--snippets`, and see `holdfast docs extending`.\n"
            )
        self.config.show_snippets = False

    def run_all(self) -> bool:
        """Run the prepared features in this process, and return whether the run failed."""
        for feature in self.features:
            if target_of_feature(feature).skip_reason:
                feature.run = partial(self._run_silently, feature.run)
        for screen in filter(None, (console.screen for console in self._consoles())):
            screen.board.total = sum(
                not target_of_feature(scenario.feature).skip_reason for scenario in self._selected_scenarios()
            )
        return bool(super().run_model())

    def _run_silently(self, run: Callable[[Any], bool], runner: Any) -> bool:
        """Run a feature without console output, and return whether it failed.

        Features that no profile covers appear as skipped in the report. On the console they would bury the real
        results.
        """
        formatters = runner.formatters
        runner.formatters = [formatter for formatter in formatters if not formatter.stdout_mode]
        try:
            return run(runner)
        finally:
            runner.formatters = formatters

    def feature_locations(self) -> list[Any]:
        """Return the feature locations to run, grouped by file. Raise Refusal if a selected file is invalid."""
        return selection.locations(self.config, sys.stdout.write)

    def _selected_scenarios(self, among: Iterable[Any] | None = None) -> list[Any]:
        """Return the scenarios that the command line selects from these features, by default from all."""
        return list(selected_scenarios(self.features if among is None else among, self.config))

    def _reject_undefined_steps(self) -> None:
        """Raise Refusal if a step is undefined. Finding that out in mid-run would waste the faults before it."""
        with_target = (
            scenario for scenario in self._selected_scenarios() if not target_of_feature(scenario.feature).skip_reason
        )
        to_check = list(filter(_is_enabled, with_target))
        if self.team_hooks & team_hooks.MAY_SKIP:  # such as by active tags; harmless scenarios can fail in their turn
            to_check = [
                scenario
                for scenario in to_check
                if disruption_level_of(scenario.effective_tags) or not is_user_feature(scenario.filename)
            ]
        self._collect_undefined_steps(to_check)
        if self.undefined_steps:
            self._print_undefined_steps()
            first = self.undefined_steps[0]
            problem = f"{first.location}: a step is {'ambiguous' if readings_of(first) else 'undefined'}."
            raise Refusal(problem, "No scenario was run.", ExitCode.USAGE)


def _selected_profiles() -> dict[str, Profile]:
    return {name: load_profile(name) for name in profile_names()}


def _is_of_another_system(feature: Any) -> bool:
    """Return whether a feature is a shipped one for a system that is not under test."""
    return bool(target_of_feature(feature).skip_reason) and not is_user_feature(feature.filename)


def _is_enabled(scenario: Any) -> bool:
    """Return whether a scenario is neither tagged @wip nor quarantined."""
    return not any(map(_DISABLING_TAG.fullmatch, scenario.effective_tags))


def exit_code(features: Iterable[Any]) -> ExitCode:
    """Return the exit code of a failed run.

    It is STOPPED if a stop condition tripped. Otherwise it is the code that all errors share, or else PROMISE_BROKEN.
    """
    codes: set[int] = set()
    for feature in features:
        codes.update(_failure_exit_codes(feature))
    if ExitCode.STOPPED in codes:
        return ExitCode.STOPPED
    return ExitCode(codes.pop()) if len(codes) == 1 else ExitCode.PROMISE_BROKEN


def _failure_exit_codes(feature: Any) -> Iterator[int]:
    """Yield an exit code for each failed step, hook and clean-up in a feature."""
    for element in (feature, *feature.rules, *feature.walk_scenarios()):
        failures = [step for step in getattr(element, "all_steps", ()) if step.status.has_failed()]
        if element.hook_failed or element.status.name == "cleanup_error":
            if failures:  # after a failed step, behave keeps only the text of a hook's or clean-up's error
                yield ExitCode.PROMISE_BROKEN
            else:
                failures = [element]
        for failure in failures:
            yield getattr(failure.exception, "exit_code", ExitCode.PROMISE_BROKEN)


def _irreversible_action_warnings(scenarios: Iterable[Any]) -> list[str]:
    """Return a warning for each managed store that these scenarios would fail over, and each backup they restore."""
    tags: set[str] = set()
    for scenario in scenarios:
        tags.update(map(str, scenario.effective_tags))
    warnings: list[str] = []
    with suppress(Refusal):  # a dry run needs no profile
        for profile in map(load_profile, profile_names()):
            for name, entry in profile.external_stores.items():
                kinds = [profile.kind_of(name)]
                if entry.all_promises:
                    kinds.append(entry.noun)
                via_website = "WB-111" in tags and any(name in site.uses for site in profile.web.values())
                selected = via_website or any(f"needs.{kind}.fail_over" in tags for kind in kinds)
                if selected and not opt_in.why_store_cannot_fail_over(profile, entry):
                    warnings.append(opt_in.failover_warning(entry))
            for name, entry in profile.stores.items():
                if f"needs.{profile.kind_of(name)}.restore" in tags:
                    for namespace in entry.restore_namespaces():
                        warnings.append(f"A run would restore a copy of {name}, with its data, into {namespace}.")
    return warnings
