"""Caveats: limitations that a reader must know even if a check passes.

They appear on the console, in the summary and on the report's first page.
"""

from __future__ import annotations

from pathlib import Path

from holdfast.report.attach import attach_json, read_attached
from holdfast.report.left_records import read_left_notices
from holdfast.report.verdict import read_raw_results

_ATTACHMENT_NAME = "Caveat"


def attach_caveat(sentence: str) -> None:
    """Add a note to the report about a limitation of this result, such as something that was not tested."""
    attach_json(_ATTACHMENT_NAME, sentence)


def read_caveats(results: Path) -> list[str]:
    """Return the caveats of a run, without duplicates. Notices about leftover test data come first."""
    caveats = read_left_notices(results)
    for result in read_raw_results(results):
        caveats += read_attached(result, results, _ATTACHMENT_NAME)
    return list(dict.fromkeys(caveats))
