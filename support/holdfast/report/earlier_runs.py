"""Reads how earlier runs ended from Allure's history."""

from __future__ import annotations

import json
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path


@dataclass(frozen=True, slots=True)
class EarlierRun:
    """A run for which a report was built."""

    started: datetime
    name: str  # its targets
    statuses: Counter[str]  # the number of scenarios, by Allure status


def read_earlier_runs(history: Path, before: datetime | None) -> list[EarlierRun]:
    """Return the runs that began before this time, the latest first."""
    runs = []
    for line in history.read_bytes().splitlines() if before and history.exists() else ():
        with suppress(ValueError, KeyError, TypeError, AttributeError):  # building the report removes a damaged line
            entry = json.loads(line)
            results = entry["testResults"].values()
            first_start_ms = min(result["start"] for result in results if result.get("start"))
            started = datetime.fromtimestamp(first_start_ms / 1000, UTC)
            statuses = Counter(result["status"] for result in results)
            runs.append(EarlierRun(started, entry["name"].removeprefix("holdfast: "), statuses))
    return sorted((run for run in runs if before and run.started < before), key=lambda run: run.started, reverse=True)
