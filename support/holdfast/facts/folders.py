"""The locations of results and reports. Each run has its own folder under `reports/`."""

from __future__ import annotations

import os
from datetime import UTC, datetime
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import workspace_dir

RUN_DIR_VARIABLE = "HOLDFAST_RUN_DIR"
JUNIT_FILE = "TESTS-holdfast.xml"  # CI looks for TESTS-*.xml where behave is used
_TIMESTAMP_FORMAT = "%Y%m%dT%H%M%SZ"  # a run folder's name starts with this
_INTERRUPTED = "interrupted"


def reports_dir() -> Path:
    """Return the root folder for reports: `reports` in the workspace, or $HOLDFAST_RUN_DIR if that is read-only."""
    default = workspace_dir() / "reports"
    override = run_dir_from_environment()
    return override if override and not _is_writable(default) else default


def latest_dir() -> Path:
    """Return the folder with the reports of the latest run."""
    return reports_dir() / "latest"


def history_files() -> list[Path]:
    """Return the files that CI must keep between runs: Allure's history, and the outcomes for trends and changes."""
    return [reports_dir() / "history.jsonl", latest_dir() / "outcomes.json"]


def run_dir_from_environment() -> Path | None:
    """Return $HOLDFAST_RUN_DIR as an absolute path, or None if it is not set."""
    value = os.environ.get(RUN_DIR_VARIABLE)
    return Path(value).expanduser().absolute() if value else None


def require_writable_results_dir() -> None:
    """Raise `Refusal` if the results folder is not writable, so that the run does not start."""
    require_writable(results_dir())


def require_writable(folder: Path) -> None:
    """Raise `Refusal` if this subfolder of the reports or of a run is not writable."""
    if not _is_writable(folder):
        remedy = f"Set {RUN_DIR_VARIABLE} to a writable folder."
        raise Refusal(f"Results cannot be written to {folder.parent}.", remedy, ExitCode.USAGE)


def has_results(run_dir: Path) -> bool:
    """Return whether a run's folder has the result of at least one scenario."""
    return any((run_dir / "results").glob("*-result.json"))


def _is_writable(folder: Path) -> bool:
    """Return whether the folder is writable, or could be created if it does not exist."""
    existing = next(path for path in (folder, *folder.parents) if os.path.exists(path))
    return existing.is_dir() and os.access(existing, os.W_OK)


def new_run_dir(run_id: str, parent: Path | None = None) -> Path:
    """Create and return the folder `<UTC time>-<run id>` in `parent`, which defaults to `reports/runs`."""
    run_dir = (parent or reports_dir() / "runs") / f"{datetime.now(UTC):{_TIMESTAMP_FORMAT}}-{run_id}"
    run_dir.mkdir(parents=True, exist_ok=True)
    prunable_marker_file(run_dir).touch()
    return run_dir


def prunable_marker_file(run_dir: Path) -> Path:
    """Return the path of the file that shows that holdfast created a run's folder, and may delete it once it is old."""
    return run_dir / ".prunable"


def unfinished_marker_file(run_dir: Path) -> Path:
    """Return the path of the file that exists from the start of a run until all results are written."""
    return run_dir / ".unfinished"


def watch_marker_file(run_dir: Path) -> Path:
    """Return the path of the file that exists if the run was one of `holdfast watch`."""
    return run_dir / ".watch"


def mark_watch_interrupted(run_dir: Path) -> None:
    """Record that a signal has interrupted the watch. Its scenarios may reach their verdicts all the same."""
    watch_marker_file(run_dir).write_text(_INTERRUPTED, encoding="utf-8")


def was_watch_interrupted(run_dir: Path) -> bool:
    """Return whether the run is a watch that a signal has interrupted."""
    marker = watch_marker_file(run_dir)
    return marker.exists() and marker.read_text(encoding="utf-8") == _INTERRUPTED


def watch_features_dir() -> Path:
    """Return the folder for the feature files that a watch generates."""
    return latest_dir() / "watch"


def is_watch_run() -> bool:
    """Return whether the current run is one of `holdfast watch`."""
    return watch_marker_file(results_dir().parent).exists()


def format_run_date(name: str) -> str:
    """Return the start time in a run folder's name as a readable date, or the name itself if it has none."""
    try:
        return f"{datetime.strptime(name.partition('-')[0], _TIMESTAMP_FORMAT):%-d %B %Y, %H:%M} UTC"
    except ValueError:
        return name


def results_dir() -> Path:
    """Return this run's results folder: `results` in $HOLDFAST_RUN_DIR if that is set, or else in `reports`."""
    return (run_dir_from_environment() or reports_dir()) / "results"
