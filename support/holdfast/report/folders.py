"""Where results and reports of a run lie: under `reports/`, one folder for each run."""

from __future__ import annotations

import os
from datetime import UTC, datetime
from pathlib import Path

from holdfast.base.paths import workspace_dir

RUN_DIR_VARIABLE = "HOLDFAST_RUN_DIR"
_BEGUN = "%Y%m%dT%H%M%SZ"  # how the name of a run's folder begins


def reports_dir() -> Path:
    """The folder of all reports in the workspace."""
    return workspace_dir() / "reports"


def new_run_dir(run_id: str, home: Path | None = None) -> Path:
    """The folder for a run that begins now: `<UTC time>-<run id>` in `home`, else in `reports/runs`; made here."""
    made = (home or reports_dir() / "runs") / f"{datetime.now(UTC):{_BEGUN}}-{run_id}"
    made.mkdir(parents=True, exist_ok=True)
    return made


def when_run(name: str) -> str:
    """When the run began whose folder has this name, in words; the name itself when it does not say so."""
    try:
        return f"{datetime.strptime(name.partition('-')[0], _BEGUN):%-d %B %Y, %H:%M} UTC"
    except ValueError:
        return name


def results_dir() -> Path:
    """Where this run's results go: `results` in the folder that $HOLDFAST_RUN_DIR names, else `reports/results`."""
    run_dir = os.environ.get(RUN_DIR_VARIABLE)
    return Path(run_dir).absolute() / "results" if run_dir else reports_dir() / "results"
