"""`holdfast test --failed`: what was red in the last run is run again, and its report shows both attempts."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from typing import Any

from support.errors import ExitCode, Refusal
from support.evidence import report
from support.evidence.attempts import red_results
from support.evidence.labels import history_id_of
from support.evidence.verdict import result_of

ARGUMENTS = ("-D", "only_failed=yes")  # for behave, beside the folder of the run in HOLDFAST_RUN_DIR
DONE = "done"  # for behave's -D: scenarios that this run has judged already in a pod that was lost, with commas


def last_run() -> tuple[Path, set[str]]:
    """The folder of the last run, and the folders of the features that were red in it. Raises Refusal without any."""
    results = report.newest_results()
    red = [result_of(told) for told in red_results(results).values()]
    if not red:
        sentence = f"Nothing was red in the last run ({results.parent.name}), so nothing is run again."
        raise Refusal(sentence, "Without --failed everything is run.", ExitCode.NOTHING_RUN)
    return results.parent, {one.folder for one in red}


def leave_out(features: Iterable[Any], userdata: Any, results: Path) -> None:
    """Leaves out every scenario that is done and, with ARGUMENTS, that was not red in the end in these results."""
    red = red_results(results) if userdata.getbool("only_failed") else None
    done = userdata.get(DONE, "")
    for scenario in (one for feature in features for one in feature.walk_scenarios()):
        if (done and history_id_of(scenario) in done) or (red is not None and history_id_of(scenario) not in red):
            scenario.mark_skipped()
