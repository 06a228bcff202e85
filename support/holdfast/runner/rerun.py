"""`holdfast test --failed` reruns the failed and inconclusive scenarios. The report shows both attempts."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.facts.folders import results_dir, watch_marker_file
from holdfast.facts.redaction import redact
from holdfast.report.behave_record import FINISHED_IDS_KEY, ONLY_FAILED_KEY
from holdfast.report.dead_workers import report_lost_scenario
from holdfast.report.labels import history_id_of
lazy from holdfast.report import report
lazy from holdfast.report.attempts import read_failed_results
lazy from holdfast.report.unreached import TEAM_FEATURES, read_unreached
lazy from holdfast.report.verdict import parse_result

ARGUMENTS = ("-D", f"{ONLY_FAILED_KEY}=yes")  # for behave; HOLDFAST_RUN_DIR names the folder of the run
FAILED_STEP_SUFFIX = ".red"  # the suffix of the file that records a failed step, in the results folder


def last_run() -> tuple[Path, set[str]]:
    """Return the last run's folder, and the feature folders that had failures. Raise Refusal if nothing failed."""
    results = report.newest_results()
    if watch_marker_file(results.parent).exists():
        problem = "The last run was a watch, and --failed does not repeat your change."
        raise Refusal(problem, "To make it again, run `holdfast watch`.", ExitCode.NOTHING_RUN)
    failed = [parse_result(document) for document in read_failed_results(results).values()]
    if not failed:
        problem = f"Nothing failed in the last run ({results.parent.name}), so there is nothing to rerun."
        raise Refusal(problem, "Leave out --failed to run everything.", ExitCode.NOTHING_RUN)
    folders = {TEAM_FEATURES if result.user_location else result.folder for result in failed}
    return results.parent, folders | set(read_unreached(results).values())


def record_failed_step(config: Any, scenario: Any, step: Any) -> None:
    """In an in-cluster run, record a failed step at once: the pod may be lost before the result is written."""
    if FINISHED_IDS_KEY in config.userdata and step.status.has_failed():
        (results_dir() / f"{history_id_of(scenario)}{FAILED_STEP_SUFFIX}").write_text(
            redact(step.name), encoding="utf-8"
        )


def deselect_finished(features: Iterable[Any], config: Any) -> None:
    """Deselect the scenarios that an earlier runner pod has finished and, with --failed, those that have passed.

    A scenario that had a failed step when its pod was lost is reported, and is not run again.
    """
    failed = read_failed_results(results_dir()) if config.userdata.getbool(ONLY_FAILED_KEY) else None
    if failed is None and FINISHED_IDS_KEY not in config.userdata:
        return
    scenarios: list[Any] = []
    for feature in features:
        scenarios += feature.walk_scenarios()
    _warn_about_renamed(failed or {}, set(map(history_id_of, scenarios)))
    due = None if failed is None else {*failed, *read_unreached(results_dir())}
    for scenario in scenarios:
        history_id = history_id_of(scenario)
        if history_id in config.userdata.get(FINISHED_IDS_KEY, "") or (due is not None and history_id not in due):
            scenario.mark_skipped()
        elif (marker := results_dir() / f"{history_id}{FAILED_STEP_SUFFIX}").exists():
            step = marker.read_text(encoding="utf-8")
            report_lost_scenario(
                config, scenario, f'The step "{step}" failed, and the details were lost with the runner pod.'
            )
            scenario.mark_skipped()


def _warn_about_renamed(failed: Mapping[str, Any], existing: set[str]) -> None:
    """Warn about failed results whose feature and scenario titles no longer exist. Raise Refusal if none exists."""
    unmatched_promises: set[str] = set()
    for history_id in failed.keys() - existing:
        unmatched_promises.update(parse_result(failed[history_id]).promises)
    if ids := sorted(unmatched_promises):
        problem = "Scenarios that failed in the last run were not found. An upgrade or an edit may have renamed them."
        remedy = f"Run their promises: holdfast test --tags '@{' or @'.join(ids)}'."
        if existing.isdisjoint(failed):
            raise Refusal(problem, remedy, ExitCode.NOTHING_RUN)
        sys.stdout.write(f"{problem} {remedy}\n")
