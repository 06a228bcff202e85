"""Computes a run's verdict on each promise, and writes the summary, the report and the catalogue page."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path

from holdfast.base.catalogue import document_items, promises
from holdfast.base.errors import Refusal
from holdfast.base.feature_files import features_of, features_of_systems
from holdfast.base.files import write_atomically
from holdfast.base.paths import feature_dirs, is_user_feature, shipped_dir, system_of, workspace_dir
from holdfast.base.progress import ProgressReporter
from holdfast.clusters import lab
from holdfast.facts import folders
from holdfast.report.changes import compare_and_store
from holdfast.report.chat import messages
from holdfast.report.exports.document import document_of
from holdfast.report.exports.files import write_exports
from holdfast.report.feature_text import protect_stored_names
from holdfast.report.labels import RUN_ERROR_NAME
from holdfast.report.model import read_run
from holdfast.report.release import decide_release
from holdfast.report.scenario_ids import bare_name_of
from holdfast.report.summary import summary
from holdfast.report.verdict import PromiseResults, RunVerdict, ScenarioResult, judge, read_raw_results, read_results
from holdfast.runner.on_request import promises_on_request
from holdfast.runner.tags import promise_ids
lazy from holdfast.facts.metrics import read_resource_usage
lazy from holdfast.profiles.names import GENERAL_FOLDERS
lazy from holdfast.report import first_page, report, run_record
lazy from holdfast.report.catalogue_page import CatalogueRow, SabotageSummary, own_tests_status, render
lazy from holdfast.report.earlier_runs import read_earlier_runs
lazy from holdfast.report.metrics import read_latencies
lazy from holdfast.report.proofs import read_proofs

_SUMMARY = "summary.md"
_MAX_RUNS_SEARCHED = 30  # how many runs are searched for a promise's latest verdict: about a month of nightly runs


def scenarios_by_promise(features: Path | None = None, systems: Collection[str] | None = None) -> dict[str, list[str]]:
    """Return, by promise id, the names of the scenarios that check it in a full run. Each outline row counts.

    It reads all features, or only those in the folder `features`, or only those of `systems`.
    """
    names: dict[str, list[str]] = {}
    for file, feature in features_of(features) if systems is None else features_of_systems(systems):
        for scenario in feature.walk_scenarios():
            tags = {str(tag) for tag in scenario.effective_tags}
            if tags & {"wip", "nightly"}:
                continue
            for promise in promise_ids(tags):
                # `judge` applies the same rule.
                if features or not is_user_feature(file) or promises()[promise].system == system_of(str(file)):
                    names.setdefault(promise, []).append(bare_name_of(scenario))
    return names


def read_run_verdict(results: Path, scenarios: Mapping[str, list[str]] | None = None) -> RunVerdict:
    """Read a results folder, and return the verdict on every promise of the systems that were tested.

    Pass the result of `scenarios_by_promise` as `scenarios` if you have it, to save reading the features again.
    """
    scenario_results = read_results(results)
    systems = {result.folder for result in scenario_results}
    scenarios = scenarios or scenarios_by_promise(systems=systems)
    scenario_counts = {promise: len(names) for promise, names in scenarios.items()}
    # Promises that only holdfast's own tests cover are marked so in the catalogue. A run does not judge them.
    system_by_promise = {
        promise.id: promise.system
        for promise in promises().values()
        if promise.id in scenario_counts or not promise.tests
    }
    verdict = judge(system_by_promise, scenario_counts, scenario_results)
    optional = promises_on_request(systems)  # a run that was not asked for these is complete without them
    return replace(verdict, judged=[judged for judged in verdict.judged if judged.results or judged.id not in optional])


def coverage_lines(verdict: RunVerdict) -> list[str]:
    """Return a coverage line for each group of items in the requirements documents.

    It counts the items that have a checked promise, and names the others.
    """
    tested_systems = {
        promises()[promise_results.id].system for promise_results in verdict.judged if promise_results.id in promises()
    }
    groups: dict[str, dict[str, bool]] = {}
    for item in document_items():
        if item.system in tested_systems:
            checked = any(
                promises()[promise].tests or _is_conclusive(verdict.for_promise(promise)) for promise in item.promises
            )
            groups.setdefault(item.group, {})[item.name] = checked and not item.untested
    lines = []
    for group, items in groups.items():
        missing = ", ".join(name for name, checked in items.items() if not checked)
        line = f"{group} with a checked promise: {sum(items.values())} of {len(items)}"
        if missing:
            line += f"; not checked: {missing}"
        lines.append(line)
    return lines


def finalize_run(run_dir: Path) -> RunVerdict:
    """Compute and return a run's verdict, record it for the report, and write the summary and the exports."""
    unfinished = folders.unfinished_marker_file(run_dir).exists()  # first, because the run may end meanwhile
    protect_stored_names(read_raw_results(run_dir / "results"))
    verdict = read_run_verdict(run_dir / "results")
    if unfinished:
        error = ScenarioResult(RUN_ERROR_NAME, "broken", (), run_record.UNFINISHED)
        verdict = replace(verdict, other_errors=[*verdict.other_errors, error])
    record_verdict_in_report(run_dir, verdict)
    results = run_dir / "results"
    run, changes = read_run(results, verdict), compare_and_store(results)
    summary_text, exported = summary(run, changes.differences), document_of(run, changes, finished=not unfinished)
    with run_record.output_folders(run_dir) as output_folders:
        for folder in output_folders:
            write_atomically(folder / _SUMMARY, summary_text)
            write_exports(folder, exported)
    return verdict


def chat_message_for_run(run_dir: Path) -> str:
    """Return the chat message with a run's outcome, or "" if the run has no results."""
    results = run_dir / "results"
    if not any(results.glob("*-result.json")):
        return ""
    run = read_run(results, read_run_verdict(results))
    decision = decide_release(run)
    lines = [messages.decision_message(decision)] if decision else []
    lines += [messages.escape_slack(str(command)) for command in run.team_commands]
    return "\n".join([*lines, messages.run_result_message(run.verdict, run.outages)])


def build_report(run_dir: Path, verdict: RunVerdict) -> Path:
    """Render a run's report and return its path. The first page and the catalogue are built while Allure runs."""
    results = run_dir / "results"
    run = read_run(results, verdict)
    name = ", ".join(subject.name for subject in run.subjects.values()) or "nothing was checked"
    earlier_runs = read_earlier_runs(folders.reports_dir() / "history.jsonl", run.started)  # before Allure rewrites it

    @cache
    def build_pages() -> str:
        """Write the catalogue page, and return the HTML of the report's first page."""
        catalogue = catalogue_page(verdict, run_dir.name)
        with run_record.output_folders(run_dir) as output_folders:
            for folder in output_folders:
                write_atomically(folder / "catalogue.html", catalogue)
        latencies, usage = read_latencies(results), read_resource_usage(run_dir)
        return first_page.render(run, compare_and_store(results), latencies, usage, earlier_runs)

    try:
        return report.build_run(run_dir, run_name=f"holdfast: {name}", first_page=build_pages)
    except Refusal:
        build_pages()  # the catalogue needs no renderer
        raise


def record_verdict_in_report(run_dir: Path, verdict: RunVerdict) -> str:
    """Add the verdict to the report's environment page, and return the new text of environment.properties."""
    properties = {
        "Run": run_dir.name,
        "Promises": ". ".join(verdict.lines()),
        "Catalogue of promises": "catalogue.html",
    }
    report.write_environment(run_dir / "results", properties)
    return (run_dir / "results" / "environment.properties").read_text(encoding="utf-8")


def catalogue_page(verdict: RunVerdict | None, run_name: str) -> str:
    """Return the catalogue as HTML: each promise with its scenarios, latest verdict, sabotages and their results.

    The catalogue of a run has the team's own scenarios, and the promises of the systems that the run has tested.
    """
    ids_in_run = {promise_results.id for promise_results in verdict.judged} if verdict else set()
    systems = {promises()[promise].system for promise in ids_in_run & promises().keys()}
    names = scenarios_by_promise(systems=systems if verdict else None)
    latest = _latest_verdicts(names) if names else {}
    if verdict is None:
        systems = _systems_of_workspace(latest)
    sabotages = lab.installed().sabotages()
    entries = _own_scenario_rows(verdict, run_name) if verdict else []
    for promise in promises().values():
        if promise.system not in systems:
            continue
        current = verdict.for_promise(promise.id) if verdict and promise.id in ids_in_run else None
        checked_in_run = current is not None and current.state != "not checked"
        promise_results, run = (current, run_name) if checked_in_run else latest.get(promise.id, (current, ""))
        entries.append(
            CatalogueRow(
                promise.id,
                promise.title,
                f"{promise.system}: {promise.capability}",
                promise.shown_limit,
                promise.source,
                names.get(promise.id, []),
                promise_results,
                run,
                [SabotageSummary(*sabotage) for sabotage in sabotages.get(promise.id, ())],
                promise.tests,
                promise.untested,
            )
        )
    head = [*verdict.lines(), *coverage_lines(verdict)] if verdict else []
    document = [item for item in document_items() if item.system in systems]
    return render(entries, read_proofs(), head, run_name, document)


def _own_scenario_rows(verdict: RunVerdict, run_name: str) -> list[CatalogueRow]:
    """Return a row for each scenario of the team that counts as a promise in itself."""
    rows = []
    for judged in verdict.judged:
        if judged.id not in promises():
            result = judged.results[0]
            rows.append(CatalogueRow(judged.id, result.name, result.feature, judged=judged, run=run_name))
    return rows


def _systems_of_workspace(checked_ids: Collection[str]) -> set[str]:
    """Return the systems whose promises concern this workspace: the general ones, its own, and those it has tested."""
    systems = {*GENERAL_FOLDERS, *(promises()[promise].system for promise in checked_ids)}
    for features in feature_dirs():
        if features != shipped_dir() / "features" or workspace_dir() == shipped_dir():
            systems.update(file.stem for file in (features / "requirements").glob("*.yaml"))
    return systems


def render_catalogue_text() -> str:
    """Return the catalogue for the console: one line for each promise, with its latest verdict."""
    names = scenarios_by_promise()
    latest = _latest_verdicts(names)
    systems = _systems_of_workspace(latest)
    lines = []
    for promise in promises().values():
        if promise.system not in systems:
            continue
        promise_results, run = latest.get(promise.id, (None, ""))
        if promise_results:
            state = "inconclusive" if promise_results.state == "not known" else promise_results.state
            status = f"{state} ({folders.format_run_date(run)})"
        elif promise.tests:
            status = own_tests_status(promise.untested)
        else:
            status = "never checked"
        count = len(names.get(promise.id, []))
        lines.append(f"{promise.id:8} {status:50} {count:2} scenarios  {promise.title}")
    return "\n".join(lines)


def _latest_verdicts(scenarios: Mapping[str, list[str]]) -> dict[str, tuple[PromiseResults, str]]:
    """Return each catalogued promise's latest verdict and its run's name. Runs on sabotaged systems do not count."""
    latest: dict[str, tuple[PromiseResults, str]] = {}
    runs = sorted((folders.reports_dir() / "runs").glob("*/results"), reverse=True)
    regular_runs = [results for results in runs if not any(mark in results.parent.name for mark in ("-s-", "-h-"))]
    for results in regular_runs[:_MAX_RUNS_SEARCHED]:
        try:
            verdict = read_run_verdict(results, scenarios)
        except Refusal as refusal:
            ProgressReporter().say(f"{refusal.problem} The catalogue leaves that run out.")
            continue
        for promise in {entry.id for entry in verdict.judged} & promises().keys():
            if (promise_results := verdict.for_promise(promise)).state != "not checked":
                latest.setdefault(promise, (promise_results, results.parent.name))
    return latest


def _is_conclusive(promise_results: PromiseResults) -> bool:
    """Return whether a promise was kept or broken, as opposed to inconclusive or not checked."""
    return promise_results.state in ("kept", "kept in part", "broken")
