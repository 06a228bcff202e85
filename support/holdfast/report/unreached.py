"""Stores the selected scenarios that a run never reached, as after `--stop`, so that `--failed` runs them too."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

from holdfast.base.files import write_atomically
from holdfast.report.verdict import read_raw_results

UNREACHED_FILE = "run.unreached"
TEAM_FEATURES = "*"  # in place of a feature folder: the user's own features, which run for any profile


def add_unreached(results: Path, folders_by_id: Mapping[str, str]) -> None:
    """Record the feature folder of each of these scenarios, by its history id."""
    write_atomically(results / UNREACHED_FILE, json.dumps({**read_unreached(results), **folders_by_id}))


def read_unreached(results: Path) -> dict[str, str]:
    """Return the feature folder of each recorded scenario that still has no result, by its history id."""
    file = results / UNREACHED_FILE
    if not file.exists():
        return {}
    reached = {result.get("historyId") for result in read_raw_results(results)}
    recorded: dict[str, str] = json.loads(file.read_bytes())
    return {history_id: folder for history_id, folder in recorded.items() if history_id not in reached}
