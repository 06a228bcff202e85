"""The last lines of a run that has left test data."""

from __future__ import annotations

from pathlib import Path
from typing import TextIO

from holdfast.base.terminal import write
from holdfast.report.folders import unfinished_mark
from holdfast.report.left_records import read_left_notices


def print_left_data(results: Path, stream: TextIO) -> None:
    """Name the test data that a run of plain behave has left. `holdfast test` does that itself, below its verdict."""
    if not unfinished_mark(results.parent).exists():
        for notice in read_left_notices(results):
            write(stream, f"Mind: {notice}\n")
