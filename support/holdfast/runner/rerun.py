"""`holdfast test --failed`: what was red in the last run is run again, and its report shows both attempts."""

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

ARGUMENTS = ("-D", "only_failed=yes")  # for behave, beside the folder of the run in HOLDFAST_RUN_DIR
DONE = "done"  # for behave's -D: scenarios that this run has judged already in a pod that was lost, with commas
OWN = "*"  # among folders of features: a user's own, which run for any profile
RED_STEP = ".red"  # ends the name of a file beside the results


def last_run() -> tuple[Path, set[str]]:
    """The folder of the last run, and the folders of the features that were red in it. Raises Refusal without any."""
    results = report.newest_results()
    red = [result_of(told) for told in red_results(results).values()]
    if not red:
        sentence = f"Nothing was red in the last run ({results.parent.name}), so nothing is run again."
        raise Refusal(sentence, "Without --failed everything is run.", ExitCode.NOTHING_RUN)
    return results.parent, {OWN if one.own else one.folder for one in red}


def note_red_step(config: Any, scenario: Any, step: Any) -> None:
    """In a pod, writes down at once that a step was red: its result comes only after the clean-up."""
    if DONE in config.userdata and step.status.has_failed():
        (results_dir() / f"{history_id_of(scenario)}{RED_STEP}").write_text(redact(step.name), encoding="utf-8")


def leave_out(features: Iterable[Any], config: Any) -> None:
    """Leaves out every scenario that is done and, with ARGUMENTS, that was not red in the end in this run's results.

    One that was red when its pod was lost gets no second chance: it is reported.
    """
    red = red_results(results_dir()) if config.userdata.getbool("only_failed") else None
    if red is None and DONE not in config.userdata:
        return
    scenarios = [one for feature in features for one in feature.walk_scenarios()]
    _tell_renamed(red or {}, set(map(history_id_of, scenarios)))
    for scenario in scenarios:
        name = history_id_of(scenario)
        if name in config.userdata.get(DONE, "") or (red is not None and name not in red):
            scenario.mark_skipped()
        elif (note := results_dir() / f"{name}{RED_STEP}").exists():
            step = note.read_text(encoding="utf-8")
            report_lost(config, scenario, f'The step "{step}" was red; then the pod was lost that knew why.')
            scenario.mark_skipped()
        elif red and (told := narrow_again(scenario, red[name].get("description", ""))):
            sys.stdout.write(f"{told}\n")


def _tell_renamed(red: Mapping[str, Any], existing: set[str]) -> None:
    """A result is found again by the titles of its feature and scenario. Raises Refusal when none is."""
    if ids := sorted({one for name in red.keys() - existing for one in result_of(red[name]).promises}):
        sentence = "Red results match no scenario of these features: they were renamed since, as by an upgrade."
        remedy = f"Run their promises: holdfast test --tags '@{' or @'.join(ids)}'."
        if existing.isdisjoint(red):
            raise Refusal(sentence, remedy, ExitCode.NOTHING_RUN)
        sys.stdout.write(f"{sentence} {remedy}\n")
