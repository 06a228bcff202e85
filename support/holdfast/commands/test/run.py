"""`holdfast test`: the platform up, behave over the features, the report built, and where to find it."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from contextlib import nullcontext, suppress
from pathlib import Path
from typing import Any

from holdfast.base import interrupts
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import unreadable
from holdfast.base.files import write_whole
from holdfast.base.loading import loading
from holdfast.base.paths import workspace_dir
from holdfast.base.progress import Steps
from holdfast.base.settings import settings_from
from holdfast.base.stops import BECAUSE
from holdfast.base.terminal import HEARTBEAT, activity
from holdfast.clusters import choice
from holdfast.commands.test import behave_process
from holdfast.report import folders as places
from holdfast.report import junit, report, result_files
from holdfast.report.attempts import red_results
from holdfast.report.caveats import read_caveats
from holdfast.report.chat import messages, warning
from holdfast.report.dead_workers import report_run
from holdfast.report.environment import LEFT, read_environment
from holdfast.report.summary import post
from holdfast.report.verdict import RunVerdict, last_told
from holdfast.runner import conclusion, formatter_setup, rerun, workspace
from holdfast.runner.order import DEFAULT_JOBS, SEED_VARIABLE
from holdfast.runner.reading import allure_plan, selection
from holdfast.runner.run_hooks import RunRequest, hooks_for

_PARALLEL = "holdfast.runner.parallel:ParallelRunner"
_KILLED = "The run was killed before its end.\n--failed runs only what was red until then: run it again without."


def test(
    arguments: Sequence[str],
    nodes: int,
    jobs: int | None,
    seed: int | None,
    *,
    notify: str,
    failed: bool,
    in_cluster: bool,
) -> int:
    """Bring the platform up if needed, run behave with `arguments` in `jobs` processes, build the report.

    `failed`: only what was red in the last run, whose report is continued. Returns behave's exit code. The web address
    `notify`, if any, is told the outcome, also of a run that cannot begin. `in_cluster`: behave runs as a Job there.
    """
    steps = Steps()

    def tell(words: str) -> None:
        if words.startswith(BECAUSE) and not workspace.has_console(config):  # behave's own come after the clean-up
            steps.say(words)
        _notify(notify, messages.text(words), steps)

    config = None
    conclusion.without_results(conclusion.UNFINISHED)  # what stays if it is killed
    try:
        with loading():
            words = selection.checked(arguments)
            config = selection.settings_of(words)
            _junit_trouble(conclusion.UNFINISHED, config)
            selection.refuse_mistakes(words)
        runner = config.defaults["runner"]
        if runner != "default" and not runner.startswith(("holdfast.", "behave.", "support.running.")):
            steps.say(f"`holdfast test` has its own runner. To use yours, {runner}, run plain `behave`.")
        code, run_dir = _test(words, nodes, jobs, seed, steps, tell, failed=failed, in_cluster=in_cluster)
    except Refusal as refusal:
        tell(_without_results(f"The tests could not begin: {refusal}", config))
        raise
    if not any((run_dir / "results").glob("*-result.json")):  # a refused run has none
        places.unfinished_mark(run_dir).unlink(missing_ok=True)
        tell(_without_results(f"Nothing was checked: the tests ended with exit code {code}.", config))
        return code
    trouble = ""
    try:
        with HEARTBEAT.during("judging the results"):
            return _conclude(run_dir, code, config, steps)
    except Refusal as refusal:
        trouble = f"\n\n{messages.text(f'There is no report. {refusal}')}"
        raise
    finally:
        if notify:
            _notify(notify, conclusion.message_of(run_dir) + trouble, steps)


test.__test__ = False  # type: ignore[attr-defined]  # pytest takes functions of this name for tests


def _test(
    arguments: Sequence[str],
    nodes: int,
    jobs: int | None,
    seed: int | None,
    steps: Steps,
    tell: Callable[[str], object],
    *,
    failed: bool,
    in_cluster: bool,
) -> tuple[int, Path]:
    """The exit code, and the folder of the run."""
    from holdfast.checks.quota.during_run import use_measured  # a refused selection must not wait for these
    from holdfast.observer.bundle import demand_clients

    settings = settings_from()
    last, red_folders = rerun.last_run() if failed else (None, None)
    named = places.named_run_dir()
    places.refuse_unwritable()
    if named and not failed and any((named / "results").glob("*-result.json")):
        sentence = f"{places.RUN_DIR_VARIABLE} names {named}, which holds the results of another run."
        raise Refusal(sentence, "Name a new folder, or continue that run with --failed.", ExitCode.USAGE)
    where = choice.settle(steps.say)
    demand_clients(where.profiles.values())  # before a cluster is made for them, or a Job
    hooks = hooks_for(where.platform)
    with (
        nullcontext() if in_cluster else behave_process.forked_ahead(),
        HEARTBEAT.during("preparing the run"),
        hooks.prepared(where, RunRequest(settings.run, arguments, nodes, red_folders), steps),
    ):
        run_dir = last or named or places.new_run_dir(settings.run)
        run_dir.mkdir(parents=True, exist_ok=True)
        environment = {places.RUN_DIR_VARIABLE: str(run_dir), "HOLDFAST_RUN": settings.run}
        environment |= {} if seed is None else {SEED_VARIABLE: str(seed)}
        profiles = choice.settle_profiles(where)
        wants_workers = (
            jobs or seed is not None or any("jobs" in profile.model_fields_set for profile in profiles.values())
        )
        jobs = jobs or min(profile.jobs for profile in profiles.values())
        words = [f"--runner={_PARALLEL}", "--jobs", str(jobs), *rerun.ARGUMENTS[: 2 * failed]]
        words += [] if wants_workers else ["-D", DEFAULT_JOBS]
        words += [word for word in arguments if word != workspace.RUNNER]
        if last and places.unfinished_mark(last).exists():  # what it never ran is not red, so it is not run now
            report_run(selection.settings_of(arguments), last / "results", _KILLED)
        places.unfinished_mark(run_dir).touch()
        report.prepare()
        with use_measured(run_dir, where.connect, profiles), warning.passed_on(run_dir / "results", tell):
            code = _behave_in_cluster(words, environment, where, steps) if in_cluster else behave(words, environment)
    return code, run_dir


def _without_results(words: str, config: Any) -> str:
    """Leaves these words where CI would find the outcome of an earlier run, and returns them."""
    conclusion.without_results(words)
    _junit_trouble(words, config)
    return words


def _junit_trouble(words: str, config: Any) -> None:
    if config and config.junit:
        with suppress(OSError):  # the console has said them
            for file in _junit_files(config):
                junit.write_trouble(words, file)


def _junit_files(config: Any) -> set[Path]:
    """Return where the JUnit file goes. A folder from a team's own configuration is in addition to reports/latest."""
    folders = {str(config.junit_directory)}
    has_own_configuration = workspace.FORMATTER not in config.defaults.get("format", ())
    if has_own_configuration and config.junit_directory == config.defaults.get("junit_directory"):
        folders.add("reports/latest")
    return {workspace_dir() / folder / junit.FILE for folder in folders}


def _notify(address: str, text: str, steps: Steps) -> None:
    """A webhook that fails does not change the outcome."""
    if address and (why := post(text, address)):
        steps.say(f"The address of --notify was not told: {why}")


def behave(arguments: Sequence[str], environment: dict[str, str]) -> int:
    """Run behave against the cluster that `choice` has settled on, as a process of its own; return its exit code.

    INTERRUPTED when the run was stopped by a signal; behave has cleaned up then.
    """
    variables = {**os.environ, **environment, interrupts.CALLER_VARIABLE: str(os.getpid())}
    if plan := allure_plan.plan_file():  # behave runs in the workspace, which may not be the current folder
        variables[allure_plan.VARIABLE] = str(plan)
    process = behave_process.start(selection.checked(arguments), variables)
    with HEARTBEAT.muted():
        code, interrupted = interrupts.wait_for(process)
    return ExitCode.INTERRUPTED if interrupted else code


def _behave_in_cluster(
    arguments: Sequence[str], environment: dict[str, str], where: choice.Choice, steps: Steps
) -> int:
    from holdfast.commands.test import in_cluster as run

    with activity("waiting for the suite's pod"):
        return run.behave(arguments, environment, where, steps)


def report_again() -> int:
    """Build the report of the newest run again, and the page of the catalogue."""
    steps = Steps()
    report.prepare()
    newest = report.newest_results()
    verdict = conclusion.conclude(newest.parent)
    _tell(verdict, newest.parent, steps)
    _tell_pages(conclusion.build_report(newest.parent, verdict), steps)
    return ExitCode.OK


def show_catalogue() -> int:
    """Print every promise with the last word on it, and write the page."""
    print(conclusion.text_of_catalogue())  # noqa: T201 (what the command is for)
    _tell_unreadable(Steps())
    page = write_whole(places.reports_dir() / "latest" / "catalogue.html", conclusion.catalogue_page(None, "none"))
    Steps().say(f"catalogue: {page}")
    return ExitCode.OK


def _conclude(run_dir: Path, code: int, config: Any, steps: Steps) -> int:
    """Verdict, JUnit, page and report of a finished run, and its exit code: all are green, or none is."""
    results = run_dir / "results"
    verdict = conclusion.verdict_of(results)
    if code == ExitCode.OK and not verdict.green:
        steps.say(f"behave ended with 0, but the results say otherwise: {verdict.complaint}")
        code = ExitCode.PROMISE_BROKEN
    if code not in (ExitCode.OK, ExitCode.NOTHING_RUN) and not red_results(results):
        why = "The console says why." if verdict.checked else "No scenario with the id of a promise was run."
        report_run(config, results, f"The run did not end well: its exit code is {code}.\n{why}")
    if config.junit:
        for file in _junit_files(config):
            junit.write(last_told(results), file)
    places.unfinished_mark(run_dir).unlink(missing_ok=True)
    verdict = conclusion.conclude(run_dir)
    for folder in formatter_setup.allure_folders(config):  # behave has exported, but not the results added since
        result_files.export(results, workspace_dir() / folder)
    left = read_environment(results).get(LEFT, "")
    said = [f"Mind: {one}" for one in read_caveats(results) if one in left]
    _tell(verdict, run_dir, steps, said=[*said, *(verdict.stops if workspace.has_console(config) else ())])
    with steps.step("building the report", usually_s=2):
        built = conclusion.build_report(run_dir, verdict)
    _tell_pages(built, steps)
    return code


def _tell_unreadable(steps: Steps) -> None:
    for why in unreadable():
        steps.say(f"{why} Its scenarios are not counted.")


def _tell(verdict: RunVerdict, run_dir: Path, steps: Steps, said: Sequence[str] = ()) -> None:
    _tell_unreadable(steps)
    for line in (*verdict.lines(), *(f"Mind: {one}" for one in read_caveats(run_dir / "results"))):
        if line not in said:
            steps.say(line)


def _tell_pages(built: Path, steps: Steps) -> None:
    steps.say(f"report: {built}")
    steps.say(f"catalogue of promises: {built.with_name('catalogue.html')}")
