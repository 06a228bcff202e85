"""`holdfast test --failed` reruns the failed and inconclusive scenarios. The report shows both attempts."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.report import report
from holdfast.report.attempts import red_results
from holdfast.report.dead_workers import report_lost
from holdfast.report.folders import results_dir
from holdfast.report.labels import history_id_of
from holdfast.report.redaction import redact
from holdfast.report.verdict import result_of
from holdfast.runner.earlier_selections import narrow_again

ARGUMENTS = ("-D", "only_failed=yes")  # for behave; HOLDFAST_RUN_DIR names the folder of the run
DONE = "done"  # for behave's -D: the comma-separated ids of the scenarios that a lost runner pod had finished
OWN = "*"  # in a set of feature folders: the user's own features, which run for any profile
RED_STEP = ".red"  # the suffix of the file that records a failed step, in the results folder


def last_run() -> tuple[Path, set[str]]:
    """Return the last run's folder, and the feature folders that had failures. Raise Refusal if nothing failed."""
    results = report.newest_results()
    failed = [result_of(document) for document in red_results(results).values()]
    if not failed:
        problem = f"Nothing failed in the last run ({results.parent.name}), so there is nothing to rerun."
        raise Refusal(problem, "Leave out --failed to run everything.", ExitCode.NOTHING_RUN)
    return results.parent, {OWN if result.own else result.folder for result in failed}


def note_red_step(config: Any, scenario: Any, step: Any) -> None:
    """In an in-cluster run, record a failed step at once: the pod may be lost before the result is written."""
    if DONE in config.userdata and step.status.has_failed():
        (results_dir() / f"{history_id_of(scenario)}{RED_STEP}").write_text(redact(step.name), encoding="utf-8")


def leave_out(features: Iterable[Any], config: Any) -> None:
    """Deselect the scenarios that an earlier runner pod has finished and, with --failed, those that did not fail.

    A scenario that had a failed step when its pod was lost is reported, and is not run again.
    """
    failed = red_results(results_dir()) if config.userdata.getbool("only_failed") else None
    if failed is None and DONE not in config.userdata:
        return
    scenarios: list[Any] = []
    for feature in features:
        scenarios += feature.walk_scenarios()
    _warn_about_renamed(failed or {}, set(map(history_id_of, scenarios)))
    for scenario in scenarios:
        history_id = history_id_of(scenario)
        if history_id in config.userdata.get(DONE, "") or (failed is not None and history_id not in failed):
            scenario.mark_skipped()
        elif (marker := results_dir() / f"{history_id}{RED_STEP}").exists():
            step = marker.read_text(encoding="utf-8")
            report_lost(config, scenario, f'The step "{step}" failed, and the details were lost with the runner pod.')
            scenario.mark_skipped()
        elif failed and (message := narrow_again(scenario, failed[history_id].get("description", ""))):
            sys.stdout.write(f"{message}\n")


def _warn_about_renamed(failed: Mapping[str, Any], existing: set[str]) -> None:
    """Warn about failed results whose feature and scenario titles no longer exist. Raise Refusal if none exists."""
    unmatched_promises: set[str] = set()
    for history_id in failed.keys() - existing:
        unmatched_promises.update(result_of(failed[history_id]).promises)
    if ids := sorted(unmatched_promises):
        problem = "Scenarios that failed in the last run were not found. An upgrade or an edit may have renamed them."
        remedy = f"Run their promises: holdfast test --tags '@{' or @'.join(ids)}'."
        if existing.isdisjoint(failed):
            raise Refusal(problem, remedy, ExitCode.NOTHING_RUN)
        sys.stdout.write(f"{problem} {remedy}\n")
