"""`holdfast test`: prepares the cluster, runs behave, builds the report, and prints where it is."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import Any

from holdfast.base import interrupts, os_errors
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import find_parse_errors
from holdfast.base.files import write_atomically
from holdfast.base.loading import gc_paused
from holdfast.base.paths import workspace_dir
from holdfast.base.progress import ProgressReporter
from holdfast.base.settings import settings_from
from holdfast.base.stops import STOP_REASON_PREFIX
from holdfast.base.terminal import HEARTBEAT, activity
from holdfast.commands.test import behave_process
from holdfast.facts import folders
from holdfast.facts.commands import read_commands
from holdfast.report.dead_workers import report_run_failure
from holdfast.report.environment import LEFTOVER_DATA_PROPERTY, read_environment
from holdfast.report.run_record import RunRecord
from holdfast.runner.order import DEFAULT_JOBS, SEED_VARIABLE
from holdfast.runner.reading import allure_plan, selection
lazy from holdfast.clusters import choice
lazy from holdfast.report import behave_record, old_runs, placeholders, report, result_files, run_record
lazy from holdfast.report.caveats import read_caveats
lazy from holdfast.report.chat import announcements, messages
lazy from holdfast.report.summary import post_to_webhook
lazy from holdfast.report.verdict import RunVerdict
lazy from holdfast.runner import conclusion, formatter_setup, platform_choice, rerun, workspace
lazy from holdfast.runner.run_hooks import RunRequest

_PARALLEL = "holdfast.runner.parallel:ParallelRunner"
_RUNNER_MODULES = ("holdfast.runner.parallel", "holdfast.runner.lifecycle", "holdfast.runner.inapplicable_steps")
_KILLED = "The run was killed before its end.\n--failed reruns only the failures up to then. Run again without it."

RunBehave = Callable[[Sequence[str], dict[str, str]], int]  # takes arguments and variables, and returns the exit code


def test(
    arguments: Sequence[str],
    nodes: int | None,
    jobs: int | None,
    seed: int | None,
    *,
    notify: str,
    failed: bool,
    in_cluster: bool,
    render: bool = True,  # noqa: PT028 (this is not a pytest test)
    run_behave: RunBehave | None = None,  # noqa: PT028
) -> int:
    """Prepare the cluster, run behave with `arguments` in `jobs` processes, build the report, and return the exit code.

    `failed` reruns only the last run's failures, and continues its report. `notify` is a webhook URL that receives the
    outcome, even if the run cannot start. `in_cluster` runs behave as a Job. Without `render`, no HTML is built.
    `run_behave` takes the place of the function `behave`. If `nodes` is None, a local cluster keeps its size.
    """
    progress = ProgressReporter()

    def announce(message: str) -> None:
        """Post a message to the webhook. Also print why a run was stopped, unless holdfast's console does."""
        # behave's own formatters would show the reason only after the clean-up.
        if message.startswith(STOP_REASON_PREFIX) and not workspace.has_console(config):
            progress.say(message)
        _notify(notify, messages.escape_slack(message), progress)

    def announce_no_results(message: str) -> None:
        headline = record.headline_without_results
        announce(f"{headline}. {message}" if headline else message)

    config = None
    with run_record.recording(folders.run_dir_from_environment()) as record:
        record.writes_html = render
        record.publish_unfinished()
        try:
            with gc_paused():
                behave_arguments = selection.prepare_behave_arguments(arguments)
                config = selection.parse_behave_config(behave_arguments)
                if config.junit:
                    record.junit_files = _junit_files(config)
                    record.publish_unfinished()
                selection.validate_arguments(behave_arguments)
            runner = config.defaults["runner"]
            if runner != "default" and not runner.startswith(("holdfast.", "behave.")):
                progress.say(f"`holdfast test` has its own runner. To use yours, {runner}, run plain `behave`.")
            code, run_dir = _prepare_and_run(
                record,
                behave_arguments,
                nodes,
                jobs,
                seed,
                progress,
                announce,
                failed=failed,
                in_cluster=in_cluster,
                render=render,
                run_behave=run_behave,
            )
        except Refusal as refusal:
            announce_no_results(run_record.refusal_message(refusal))
            raise
        except OSError as error:
            announce_no_results(f"The run has not finished. {os_errors.refusal_for(error)}")
            raise
        if code == ExitCode.NO_DISK_SPACE or not folders.has_results(run_dir):  # a refused run has none
            announce_no_results(behave_record.no_results_message(code))
            behave_record.end(record, config, code)
            return code
        report_error = ""
        is_answered = False  # whether a watch has its answer, which its exit code reports even without the HTML
        try:
            with HEARTBEAT.during("judging the results"):
                code, verdict = _conclude(record, run_dir, code, config, progress)
                is_answered = folders.watch_marker_file(run_dir).exists()
                _build_report(run_dir, verdict, progress, render=render)
        except Refusal as refusal:
            report_error = f"\n\n{messages.escape_slack(f'There is no report. {refusal}')}"
            if not is_answered:
                raise
            progress.say(f"There is no report. {refusal}")
        finally:
            if notify and record.has_ended:
                _notify(notify, conclusion.chat_message_for_run(run_dir) + report_error, progress)
            elif notify:
                announce_no_results(run_record.UNFINISHED)
        return code


test.__test__ = False  # type: ignore[attr-defined]  # pytest takes functions of this name for tests


def _prepare_and_run(
    record: RunRecord,
    arguments: Sequence[str],
    nodes: int | None,
    jobs: int | None,
    seed: int | None,
    progress: ProgressReporter,
    announce: Callable[[str], object],
    *,
    failed: bool,
    in_cluster: bool,
    render: bool,
    run_behave: RunBehave | None = None,
) -> tuple[int, Path]:
    """Prepare the cluster and run behave. Return its exit code and the run's folder."""
    from holdfast.checks.quota.during_run import record_resource_usage  # a refused selection must not wait for these
    from holdfast.observer.bundle import require_client_libraries

    settings = settings_from()
    last_dir, failed_folders = rerun.last_run() if failed else (None, None)
    requested_dir = folders.run_dir_from_environment()
    folders.require_writable_results_dir()
    if requested_dir and not failed and folders.has_results(requested_dir):
        message = f"{folders.RUN_DIR_VARIABLE} names {requested_dir}, which holds the results of another run."
        raise Refusal(message, "Name a new folder, or continue that run with --failed.", ExitCode.USAGE)
    target = platform_choice.choose_and_export(progress.say)
    cluster = target.cluster
    if in_cluster and cluster is None:
        raise Refusal("--in-cluster needs a profile with `cluster`.", "Leave it out.", ExitCode.USAGE)
    require_client_libraries(target.profiles.values())  # before a cluster is made for them, or a Job
    shared_modules = ["holdfast.kube.connecting"] if cluster else []
    child_modules = _RUNNER_MODULES if cluster else ()  # only a cluster takes time to prepare
    with (
        nullcontext() if in_cluster else behave_process.prefork(shared=shared_modules, in_child=child_modules),
        HEARTBEAT.during("preparing the run"),
        target.prepared(RunRequest(settings.run, arguments, nodes, failed_folders, render), progress),
    ):
        run_dir = last_dir or requested_dir or folders.new_run_dir(settings.run)
        environment = {folders.RUN_DIR_VARIABLE: str(run_dir), "HOLDFAST_RUN": settings.run}
        if seed is not None:
            environment[SEED_VARIABLE] = str(seed)
        profiles = target.tested_profiles()
        wants_workers = (
            jobs or seed is not None or any("jobs" in profile.model_fields_set for profile in profiles.values())
        )
        jobs = jobs or min(profile.jobs for profile in profiles.values())
        behave_arguments = [f"--runner={_PARALLEL}", "--jobs", str(jobs)]
        if failed:
            behave_arguments += rerun.ARGUMENTS[:2]
        if not wants_workers:
            behave_arguments += ["-D", DEFAULT_JOBS]
        behave_arguments += [argument for argument in arguments if argument != workspace.RUNNER]
        was_killed = last_dir is not None and folders.unfinished_marker_file(last_dir).exists()
        record.use_folder(run_dir)
        old_runs.prune()
        if was_killed:  # --failed misses what that run never reached
            report_run_failure(selection.parse_behave_config(arguments), run_dir / "results", _KILLED)
        if render:
            report.preload_renderer()
        with (
            record_resource_usage(run_dir, cluster.connect, profiles) if cluster else nullcontext(),
            announcements.forwarding_messages(run_dir / "results", announce),
        ):
            code = (
                _behave_in_cluster(behave_arguments, environment, cluster, progress)
                if in_cluster and cluster
                else (run_behave or behave)(behave_arguments, environment)
            )
    return code, run_dir


def _junit_files(config: Any) -> set[Path]:
    """Return where the JUnit file goes. A folder from a team's own configuration is in addition to reports/latest."""
    directories = {str(config.junit_directory)}
    has_own_configuration = workspace.FORMATTER not in config.defaults.get("format", ())
    if has_own_configuration and config.junit_directory == config.defaults.get("junit_directory"):
        directories.add("reports/latest")
    return {workspace_dir() / folder / folders.JUNIT_FILE for folder in directories}


def _notify(address: str, text: str, progress: ProgressReporter) -> None:
    """Post `text` to the webhook at `address`, if there is one. A failure is printed, and does not fail the run."""
    if address and (error := post_to_webhook(text, address)):
        progress.say(f"Could not post to the --notify webhook: {error}")


def behave(arguments: Sequence[str], environment: dict[str, str]) -> int:
    """Run behave in a child process against the selected cluster, and return its exit code.

    If a signal stops the run, wait for behave to clean up, and return INTERRUPTED.
    """
    process = start_behave(arguments, environment)
    with HEARTBEAT.muted():
        code, interrupted = interrupts.wait_forwarding_signals(process)
    return ExitCode.INTERRUPTED if interrupted else code


def start_behave(arguments: Sequence[str], environment: dict[str, str]) -> interrupts.Child:
    """Start behave in a child process that ends with this one. `environment` has additional variables."""
    variables = {**os.environ, **environment, interrupts.CALLER_VARIABLE: str(os.getpid())}
    if plan := allure_plan.plan_file():  # behave runs in the workspace, which may not be the current folder
        variables[allure_plan.VARIABLE] = str(plan)
    return behave_process.start(selection.prepare_behave_arguments(arguments), variables)


def _behave_in_cluster(
    arguments: Sequence[str], environment: dict[str, str], target: choice.ClusterChoice, progress: ProgressReporter
) -> int:
    """Run behave as a Job in the cluster, and return its exit code."""
    from holdfast.commands.test import in_cluster

    with activity("waiting for the runner pod"):
        return in_cluster.behave(arguments, environment, target, progress)


def rebuild_report() -> int:
    """Build the report and the catalogue page of the run that began last, or of the one in $HOLDFAST_RUN_DIR."""
    progress = ProgressReporter()
    run_dir = _run_to_report()
    report.preload_renderer()
    verdict = conclusion.finalize_run(run_dir)
    _print_verdict(verdict, run_dir, progress)
    _print_report_paths(conclusion.build_report(run_dir, verdict), progress)
    return ExitCode.OK


def _run_to_report() -> Path:
    """Return the folder of the run to report on. Raise Refusal if it has no results: no earlier run stands in."""
    last, requested = run_record.read_last_run(), folders.run_dir_from_environment()
    if last is None or (requested and last.id and not last.is_in(requested)):
        run_dir = report.newest_results().parent
        if not folders.has_results(run_dir):
            problem = f"There are no results in {run_dir / 'results'}."
            raise Refusal(problem, "Run `holdfast test` first.", ExitCode.NOTHING_RUN)
        return run_dir
    if last.folder and not last.why_no_results and folders.has_results(last.folder):
        return last.folder
    reason = last.why_no_results or run_record.UNFINISHED
    if last.folder and not last.why_no_results and not folders.unfinished_marker_file(last.folder).exists():
        reason = f"{last.folder / 'results'} was deleted."
    placeholders.write(
        folders.latest_dir(), reason, finished=bool(last.id) and reason != run_record.UNFINISHED, html=True
    )
    raise Refusal(f"The last run has no results. {reason}", "", ExitCode.NOTHING_RUN)


def show_catalogue() -> int:
    """Print every promise with its latest result, and write catalogue.html."""
    print(conclusion.render_catalogue_text())  # noqa: T201 (what the command is for)
    _print_unreadable_features(ProgressReporter())
    page = write_atomically(
        folders.reports_dir() / "latest" / "catalogue.html", conclusion.catalogue_page(None, "none")
    )
    ProgressReporter().say(f"catalogue: {page}")
    return ExitCode.OK


def _conclude(
    record: RunRecord, run_dir: Path, code: int, config: Any, progress: ProgressReporter
) -> tuple[int, RunVerdict]:
    """Print a finished run's verdict, write its JUnit file, and return the final exit code with the verdict.

    These always agree on whether the run has passed.
    """
    results = run_dir / "results"
    verdict = conclusion.read_run_verdict(results)
    if code == ExitCode.OK and not verdict.green:
        progress.say(f"behave exited with code 0, but the results show a problem: {verdict.failure_reasons}")
        code = ExitCode.PROMISE_BROKEN
    reason = "See the console output." if verdict.checked else "No scenario with the id of a promise was run."
    behave_record.end(record, config, code, reason)
    verdict = conclusion.finalize_run(run_dir)
    for folder in formatter_setup.allure_folders(config):  # behave has exported, but not the results added since
        result_files.export(results, workspace_dir() / folder)
    leftovers = read_environment(results).get(LEFTOVER_DATA_PROPERTY, "")
    already_printed = [f"Note: {caveat}" for caveat in read_caveats(results) if caveat in leftovers]
    if workspace.has_console(config):
        already_printed.extend(verdict.stop_messages)
    _print_verdict(verdict, run_dir, progress, already_printed=already_printed)
    return code, verdict


def _build_report(run_dir: Path, verdict: RunVerdict, progress: ProgressReporter, *, render: bool) -> None:
    if not render:
        progress.say(f"results: {run_dir / 'results'}")
        progress.say("To build the report, run `holdfast report`.")
        return
    with progress.step("building the report", usually_s=2):
        built = conclusion.build_report(run_dir, verdict)
    _print_report_paths(built, progress)


def _print_unreadable_features(progress: ProgressReporter) -> None:
    for error in find_parse_errors():
        progress.say(f"{error} Its scenarios are not counted.")


def _print_verdict(
    verdict: RunVerdict, run_dir: Path, progress: ProgressReporter, already_printed: Sequence[str] = ()
) -> None:
    """Print the run's verdict and caveats, except for the lines in `already_printed`."""
    _print_unreadable_features(progress)
    for line in (*verdict.lines(), *(f"Note: {caveat}" for caveat in read_caveats(run_dir / "results"))):
        if line not in already_printed:
            progress.say(line)
    if not folders.watch_marker_file(run_dir).exists():  # a watch says it in its last line
        for command in read_commands(run_dir / "results"):
            progress.say(str(command))


def _print_report_paths(report_file: Path, progress: ProgressReporter) -> None:
    progress.say(f"report: {report_file}")
    progress.say(f"catalogue of promises: {report_file.with_name('catalogue.html')}")
