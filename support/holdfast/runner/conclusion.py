"""The verdict over the catalogue and the features, and the page of the catalogue made from it."""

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

UNFINISHED = "The run has not ended: it is still under way, has crashed, or was killed."
_SUMMARY = "summary.md"
_EARLIER_RUNS = 30  # that are looked through for the last word on a promise: about a month of nightly ones


def scenarios_by_promise(features: Path | None = None) -> dict[str, list[str]]:
    """Names of the scenarios, rows of outlines each for itself, that check each promise in a whole run."""
    found: dict[str, list[str]] = {}
    for file, feature in features_of(features):
        for scenario in feature.walk_scenarios():
            tags = {str(tag) for tag in scenario.effective_tags}
            for promise in promise_ids(tags) if tags.isdisjoint(("wip", "nightly")) else ():
                if features or not is_own(file) or promises()[promise].system == system_of(str(file)):  # as `judge`
                    found.setdefault(promise, []).append(bare_name_of(scenario))
    return found


def verdict_of(results: Path, scenarios: Mapping[str, list[str]] | None = None) -> RunVerdict:
    """What the run with these results says of every promise of the systems that it was run for.

    `scenarios`: those of each promise, where they are known already; to read all features takes half a second.
    """
    written = {promise: len(names) for promise, names in (scenarios or scenarios_by_promise()).items()}
    # What the project's own tests cover stands in the catalogue as such, and is no affair of a run.
    homes = {one.id: one.system for one in promises().values() if one.id in written or not one.tests}
    return judge(homes, written, read_results(results))


def coverage_lines(verdict: RunVerdict) -> list[str]:
    """How much of what the owners' documents name appears with a promise that was checked, and what does not."""
    judged = {promises()[one.id].system for one in verdict.judged if one.id in promises()}
    groups: dict[str, dict[str, bool]] = {}
    for part in document():
        if part.system in judged:
            checked = any(promises()[one].tests or _checked(verdict.of(one)) for one in part.promises)
            groups.setdefault(part.group, {})[part.name] = checked and not part.untested
    lines = []
    for group, parts in groups.items():
        missing = ", ".join(name for name, checked in parts.items() if not checked)
        counts = f"{sum(parts.values())} of {len(parts)}"
        lines.append(f"{group} with a checked promise: {counts}{f'; not {missing}' if missing else ''}")
    return lines


def conclude(run_dir: Path) -> RunVerdict:
    """Judges a run, tells its report, and writes summary and exports beside it."""
    verdict = verdict_of(run_dir / "results")
    if unfinished := folders.unfinished_mark(run_dir).exists():
        verdict = replace(verdict, around=[*verdict.around, Result(WHOLE, "broken", (), UNFINISHED)])
    tell(run_dir, verdict)
    results = run_dir / "results"
    run, changes = read_run(results, verdict), compare_and_keep(results)
    told, exported = summary(run, changes.found), document_of(run, changes, finished=not unfinished)
    for folder in _homes(run_dir):
        write_whole(folder / _SUMMARY, told)
        write_exports(folder, exported)
    return verdict


def _homes(run_dir: Path) -> set[Path]:
    """Where the files of a run go. The results of a plain `behave` have no folder of their own."""
    return {run_dir, folders.reports_dir() / "latest"} - {folders.reports_dir()}


def message_of(run_dir: Path) -> str:
    """What a chat is told of a run; empty when it has no results."""
    results = run_dir / "results"
    return messages.outcome(verdict_of(results), read_failures(results)) if any(results.glob("*-result.json")) else ""


def without_results(words: str) -> None:
    """Puts these words in the place of an earlier run's summary and report, which would be taken for this one's."""
    with contextlib.suppress(OSError):  # the console has said them
        write_exports(folders.latest_dir(), document_without_results(words, finished=words != UNFINISHED))
        write_whole(folders.reports_dir() / "latest" / _SUMMARY, f"{markdown(words)}\n")
        write_whole(folders.reports_dir() / "latest" / "index.html", first_page.without_results(words))


def build_report(run_dir: Path, verdict: RunVerdict) -> Path:
    """Renders the report of a run. Its first page and the page of the catalogue are made while the renderer works."""
    results = run_dir / "results"
    run = read_run(results, verdict)
    name = ", ".join(one.name for one in run.subjects.values()) or "nothing was checked"

    @cache
    def pages() -> str:
        catalogue = catalogue_page(verdict, run_dir.name)
        for folder in _homes(run_dir):
            write_whole(folder / "catalogue.html", catalogue)
        return first_page.render(run, compare_and_keep(results), read_answers(results), read_use(run_dir))

    try:
        return report.build_run(run_dir, run_name=f"holdfast: {name}", first_page=pages)
    except Refusal:
        pages()  # the catalogue needs no renderer
        raise


def tell(run_dir: Path, verdict: RunVerdict) -> str:
    """Puts the verdict onto the report's environment page; what stands there now."""
    told = {"Run": run_dir.name, "Promises": ". ".join(verdict.lines()), "Catalogue of promises": "catalogue.html"}
    report.write_environment(run_dir / "results", told)
    return (run_dir / "results" / "environment.properties").read_text(encoding="utf-8")


def catalogue_page(verdict: RunVerdict | None, run_name: str) -> str:
    """The page: every promise with its scenarios, its last result, its sabotages and their last proofs."""
    last, sabotages = _last_words(names := scenarios_by_promise()), lab.installed().sabotages()
    entries, judged_now = [], {one.id for one in verdict.judged} if verdict else set()
    for promise in sorted(
        promises().values(), key=lambda one: one.id not in judged_now
    ):  # what this run is about first
        now = verdict.of(promise.id) if verdict and promise.id in judged_now else None
        fresh = now is not None and now.state != "not checked"
        judged, run = (now, run_name) if fresh else last.get(promise.id, (now, ""))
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
    """The catalogue for the console: one line a promise, with its last word."""
    last = _last_words(names := scenarios_by_promise())
    lines = []
    for promise in promises().values():
        judged, run = last.get(promise.id, (None, ""))
        without_run = own_tests_status(promise.untested) if promise.tests else "never checked"
        word = f"{judged.state} ({folders.when_run(run)})" if judged else without_run
        count = len(names.get(promise.id, []))
        lines.append(f"{promise.id:8} {word:50} {count:2} scenarios  {promise.title}")
    return "\n".join(lines)


def _last_words(scenarios: Mapping[str, list[str]]) -> dict[str, tuple[Judged, str]]:
    """For each promise what the newest run said that judged it; runs of broken systems do not count."""
    found: dict[str, tuple[Judged, str]] = {}
    runs = sorted((folders.reports_dir() / "runs").glob("*/results"), reverse=True)
    healthy = [results for results in runs if not any(mark in results.parent.name for mark in ("-s-", "-h-"))]
    for results in healthy[:_EARLIER_RUNS]:
        verdict = verdict_of(results, scenarios)
        for promise in dict.fromkeys(one.id for one in verdict.judged):
            if (judged := verdict.of(promise)).state != "not checked":
                found.setdefault(promise, (judged, results.parent.name))
    return found


def _checked(judged: Judged) -> bool:
    return judged.state in ("kept", "kept in part", "broken")
