"""Prints a note at the end of a run that has left test data behind."""

from __future__ import annotations

import os
from pathlib import Path
from typing import TextIO

from holdfast.base.terminal import write
from holdfast.facts.folders import unfinished_marker_file
from holdfast.facts.left_records import read_left_notices
from holdfast.report import run_record
from holdfast.report.verdict import read_all_attempts


def print_left_data(results: Path, stream: TextIO) -> None:
    """List the test data that a run of plain behave has left behind. `holdfast test` prints its own list."""
    record = run_record.current()
    if (record and record.process == os.getpid()) or not unfinished_marker_file(results.parent).exists():
        for notice in read_left_notices(read_all_attempts(results), results):
            write(stream, f"Note: {notice}\n")
