"""Deletes the oldest folders in `reports/runs`. The history is kept elsewhere, so trends lose nothing."""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from holdfast.base.errors import Refusal
from holdfast.facts import folders
from holdfast.report import result_files, run_record
lazy from holdfast.facts.metrics import USAGE_FILE

KEPT_RUNS = 50


def prune() -> None:
    """Delete all but the latest runs that `new_run_dir` has marked. Other people's files stay, with their folder."""
    runs = sorted((folders.reports_dir() / "runs").glob("*"))  # named by their start time
    prunable = [run for run in runs if not run.is_symlink() and folders.prunable_marker_file(run).is_file()]
    for run_dir in prunable[:-KEPT_RUNS]:
        with suppress(Refusal, OSError):  # it is still in use, is read-only, or has files that are not ours
            with run_record.lock_folder(run_dir):
                _delete_own_files(run_dir)
            (run_dir / "results").rmdir()
        with suppress(OSError):
            run_dir.rmdir()


def _delete_own_files(run_dir: Path) -> None:
    result_files.clear(run_dir / "results")
    run_record.delete_outcome_files(run_dir)
    markers = (folders.unfinished_marker_file, folders.watch_marker_file, folders.prunable_marker_file)
    for file in (run_dir / USAGE_FILE, *(marker(run_dir) for marker in markers)):
        file.unlink(missing_ok=True)
