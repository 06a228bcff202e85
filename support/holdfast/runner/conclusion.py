"""Computes a run's verdict on each promise, and writes the summary, the report and the catalogue page."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path

from holdfast.base.catalogue import document, promises
from holdfast.base.errors import Refusal
from holdfast.base.feature_files import features_of
from holdfast.base.files import write_whole
from holdfast.base.paths import is_own
from holdfast.clusters import lab
from holdfast.report import first_page, folders, report
from holdfast.report.catalogue_page import Breakage, Entry, own_tests_status, render
from holdfast.report.changes import compare_and_keep
from holdfast.report.chat import messages
from holdfast.report.exports.document import document_of, document_without_results
from holdfast.report.exports.files import write_exports
from holdfast.report.labels import WHOLE, bare_name_of, system_of
from holdfast.report.metrics import read_answers, read_use
from holdfast.report.model import read_run
from holdfast.report.outages import read_failures
from holdfast.report.proofs import read_proofs
from holdfast.report.summary import markdown, summary
from holdfast.report.verdict import Judged, Result, RunVerdict, judge, read_results
from holdfast.runner.tags import promise_ids

UNFINISHED = "The run has not finished: it is still in progress, has crashed, or was killed."
_SUMMARY = "summary.md"
_MAX_RUNS_SEARCHED = 30  # how many runs are searched for a promise's latest verdict: about a month of nightly runs


def scenarios_by_promise(features: Path | None = None) -> dict[str, list[str]]:
    """Return, by promise id, the names of the scenarios that check it in a full run. Each outline row counts."""
    names: dict[str, list[str]] = {}
    for file, feature in features_of(features):
        for scenario in feature.walk_scenarios():
            tags = {str(tag) for tag in scenario.effective_tags}
            if tags & {"wip", "nightly"}:
                continue
            for promise in promise_ids(tags):
                # `judge` applies the same rule.
                if features or not is_own(file) or promises()[promise].system == system_of(str(file)):
                    names.setdefault(promise, []).append(bare_name_of(scenario))
    return names


def verdict_of(results: Path, scenarios: Mapping[str, list[str]] | None = None) -> RunVerdict:
    """Read a results folder, and return the verdict on every promise of the systems that were tested.

    Pass the result of `scenarios_by_promise` as `scenarios` if you have it: reading all features takes half a second.
    """
    scenario_counts = {promise: len(names) for promise, names in (scenarios or scenarios_by_promise()).items()}
    # Promises that only holdfast's own tests cover are marked so in the catalogue. A run does not judge them.
    system_by_promise = {
        promise.id: promise.system
        for promise in promises().values()
        if promise.id in scenario_counts or not promise.tests
    }
    return judge(system_by_promise, scenario_counts, read_results(results))


def coverage_lines(verdict: RunVerdict) -> list[str]:
    """Return a coverage line for each group of items in the requirements documents.

    It counts the items that have a checked promise, and names the others.
    """
    tested_systems = {promises()[judged.id].system for judged in verdict.judged if judged.id in promises()}
    groups: dict[str, dict[str, bool]] = {}
    for part in document():
        if part.system in tested_systems:
            checked = any(promises()[promise].tests or _is_conclusive(verdict.of(promise)) for promise in part.promises)
            groups.setdefault(part.group, {})[part.name] = checked and not part.untested
    lines = []
    for group, parts in groups.items():
        missing = ", ".join(name for name, checked in parts.items() if not checked)
        line = f"{group} with a checked promise: {sum(parts.values())} of {len(parts)}"
        if missing:
            line += f"; not checked: {missing}"
        lines.append(line)
    return lines


def conclude(run_dir: Path) -> RunVerdict:
    """Compute and return a run's verdict, record it for the report, and write the summary and the exports."""
    verdict = verdict_of(run_dir / "results")
    if unfinished := folders.unfinished_mark(run_dir).exists():
        verdict = replace(verdict, around=[*verdict.around, Result(WHOLE, "broken", (), UNFINISHED)])
    tell(run_dir, verdict)
    results = run_dir / "results"
    run, changes = read_run(results, verdict), compare_and_keep(results)
    summary_text, exported = summary(run, changes.found), document_of(run, changes, finished=not unfinished)
    for folder in _output_folders(run_dir):
        write_whole(folder / _SUMMARY, summary_text)
        write_exports(folder, exported)
    return verdict


def _output_folders(run_dir: Path) -> set[Path]:
    """Return the folders that get a run's output files. A run of plain `behave` has only reports/latest."""
    return {run_dir, folders.reports_dir() / "latest"} - {folders.reports_dir()}


def message_of(run_dir: Path) -> str:
    """Return the chat message with a run's outcome, or "" if the run has no results."""
    results = run_dir / "results"
    return messages.outcome(verdict_of(results), read_failures(results)) if any(results.glob("*-result.json")) else ""


def without_results(message: str) -> None:
    """Replace the latest summary, report and exports with a message that says why this run has no results.

    Otherwise the files of an earlier run would be mistaken for this run's.
    """
    with contextlib.suppress(OSError):  # the console has already shown the message
        write_exports(folders.latest_dir(), document_without_results(message, finished=message != UNFINISHED))
        write_whole(folders.reports_dir() / "latest" / _SUMMARY, f"{markdown(message)}\n")
        write_whole(folders.reports_dir() / "latest" / "index.html", first_page.without_results(message))


def build_report(run_dir: Path, verdict: RunVerdict) -> Path:
    """Render a run's report and return its path. The first page and the catalogue are built while Allure runs."""
    results = run_dir / "results"
    run = read_run(results, verdict)
    name = ", ".join(subject.name for subject in run.subjects.values()) or "nothing was checked"

    @cache
    def build_pages() -> str:
        """Write the catalogue page, and return the HTML of the report's first page."""
        catalogue = catalogue_page(verdict, run_dir.name)
        for folder in _output_folders(run_dir):
            write_whole(folder / "catalogue.html", catalogue)
        return first_page.render(run, compare_and_keep(results), read_answers(results), read_use(run_dir))

    try:
        return report.build_run(run_dir, run_name=f"holdfast: {name}", first_page=build_pages)
    except Refusal:
        build_pages()  # the catalogue needs no renderer
        raise


def tell(run_dir: Path, verdict: RunVerdict) -> str:
    """Add the verdict to the report's environment page, and return the new text of environment.properties."""
    properties = {
        "Run": run_dir.name,
        "Promises": ". ".join(verdict.lines()),
        "Catalogue of promises": "catalogue.html",
    }
    report.write_environment(run_dir / "results", properties)
    return (run_dir / "results" / "environment.properties").read_text(encoding="utf-8")


def catalogue_page(verdict: RunVerdict | None, run_name: str) -> str:
    """Return the catalogue as HTML: each promise with its scenarios, latest verdict, sabotages and their results."""
    names = scenarios_by_promise()
    latest = _latest_verdicts(names)
    sabotages = lab.installed().sabotages()
    ids_in_run = {judged.id for judged in verdict.judged} if verdict else set()
    entries = []
    # The promises of this run come first.
    for promise in sorted(promises().values(), key=lambda promise: promise.id not in ids_in_run):
        current = verdict.of(promise.id) if verdict and promise.id in ids_in_run else None
        checked_in_run = current is not None and current.state != "not checked"
        judged, run = (current, run_name) if checked_in_run else latest.get(promise.id, (current, ""))
        entries.append(
            Entry(
                promise.id,
                promise.title,
                f"{promise.system}: {promise.capability}",
                promise.limit,
                promise.source,
                names.get(promise.id, []),
                judged,
                run,
                [Breakage(*sabotage) for sabotage in sabotages.get(promise.id, ())],
                promise.tests,
                promise.untested,
            )
        )
    head = [*verdict.lines(), *coverage_lines(verdict)] if verdict else []
    return render(entries, read_proofs(), head, run_name, document())


def text_of_catalogue() -> str:
    """Return the catalogue for the console: one line for each promise, with its latest verdict."""
    names = scenarios_by_promise()
    latest = _latest_verdicts(names)
    lines = []
    for promise in promises().values():
        judged, run = latest.get(promise.id, (None, ""))
        if judged:
            state = "inconclusive" if judged.state == "not known" else judged.state
            status = f"{state} ({folders.when_run(run)})"
        elif promise.tests:
            status = own_tests_status(promise.untested)
        else:
            status = "never checked"
        count = len(names.get(promise.id, []))
        lines.append(f"{promise.id:8} {status:50} {count:2} scenarios  {promise.title}")
    return "\n".join(lines)


def _latest_verdicts(scenarios: Mapping[str, list[str]]) -> dict[str, tuple[Judged, str]]:
    """Return each promise's latest verdict and the name of its run. Runs on sabotaged systems do not count."""
    latest: dict[str, tuple[Judged, str]] = {}
    runs = sorted((folders.reports_dir() / "runs").glob("*/results"), reverse=True)
    regular_runs = [results for results in runs if not any(mark in results.parent.name for mark in ("-s-", "-h-"))]
    for results in regular_runs[:_MAX_RUNS_SEARCHED]:
        verdict = verdict_of(results, scenarios)
        for promise in dict.fromkeys(entry.id for entry in verdict.judged):
            if (judged := verdict.of(promise)).state != "not checked":
                latest.setdefault(promise, (judged, results.parent.name))
    return latest


def _is_conclusive(judged: Judged) -> bool:
    """Return whether a promise was kept or broken, as opposed to inconclusive or not checked."""
    return judged.state in ("kept", "kept in part", "broken")
