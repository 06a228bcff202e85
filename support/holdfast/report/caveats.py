"""Caveats: limitations that a reader must know even if a check passes.

They appear on the console, in the summary and on the report's first page.
"""

from __future__ import annotations

from pathlib import Path

from holdfast.facts.attach import read_attached
from holdfast.facts.caveats import CAVEAT_ATTACHMENT
from holdfast.facts.left_records import read_left_notices
from holdfast.report.environment import LEFTOVER_DATA_PROPERTY, read_environment
from holdfast.report.verdict import read_all_attempts, read_raw_results


def read_caveats(results: Path) -> list[str]:
    """Return the caveats of a run, without duplicates. Those about the results come before leftover test data."""
    caveats: list[str] = []
    for result in read_raw_results(results):
        caveats += read_attached(result, results, CAVEAT_ATTACHMENT)
    of_earlier_runs = read_environment(results).get(LEFTOVER_DATA_PROPERTY, "")
    caveats += read_left_notices(read_all_attempts(results), results)
    return sorted(dict.fromkeys(caveats), key=lambda caveat: caveat in of_earlier_runs)
