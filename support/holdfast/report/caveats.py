"""What a reader must know although a check is green; shown on the console, in the summary and on the first page."""

from __future__ import annotations

from pathlib import Path

from holdfast.report.attach import attach_json, read_attached
from holdfast.report.left_records import read_left_notices
from holdfast.report.verdict import last_told

_NAME = "Caveat"


def attach_caveat(sentence: str) -> None:
    """Says in the report what this result does not show."""
    attach_json(_NAME, sentence)


def read_caveats(results: Path) -> list[str]:
    """Return the caveats of a run, each once. The test data that it has left comes first."""
    caveats = read_left_notices(results)
    for result in last_told(results):
        caveats += read_attached(result, results, _NAME)
    return list(dict.fromkeys(caveats))
