"""Compares each scenario with its previous run against the same target, and tracks the trend of each outage.

`latest/outcomes.json` stores the latest outcomes per scenario rather than per run. A smoke run therefore does not hide
the full run before it, and a report that is rebuilt uses the same baseline.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from holdfast.base.files import write_atomically
from holdfast.base.locks import exclusive_lock
from holdfast.base.progress import ProgressReporter
from holdfast.facts.folders import reports_dir
from holdfast.facts.outages import PublishedOutage, format_outage_duration
from holdfast.migrations.outcomes import convert_outcome
from holdfast.report.outages import FaultOutage, fault_outages_of, format_utc_date
from holdfast.report.verdict import ScenarioResult, parse_result, read_all_attempts, read_raw_results

FILE = "outcomes.json"
_FORMAT = 1  # within a format, keys may only be added
_HISTORY_LENGTH = 2  # outcomes that are stored per scenario
_TREND_LENGTH = 12  # outcomes that are stored for a scenario that measures an outage
_MAX_SCENARIOS = 5000  # stored in addition to those of the current run; the least recently run are dropped first
# Two outages differ only if their bounds are this far apart. The same fault varies by less from run to run.
_MIN_RATIO = 1.25
_MIN_DIFFERENCE_S = 0.5
_STATUS_CHANGE_LABELS = {"failed": "Newly broken", "broken": "Newly inconclusive", "passed": "Kept again"}
_STATUS_CHANGE_TITLES = {"failed": "Newly failed", "broken": "Newly inconclusive", "passed": "Passed again"}


class _LaterFormat(Exception):
    """A later release has written the file, so it must not be overwritten."""


@dataclass(frozen=True, slots=True)
class StoredOutcome:
    """How one scenario ended in one run."""

    run_start_ms: int  # when the run began, in milliseconds since 1970
    promises: dict[str, str]  # Allure status by promise id; the id is "" for a scenario without promises
    outage: PublishedOutage | None  # on the worst endpoint: the outage that a step has checked, or else the longest
    outages_by_endpoint: Mapping[str, PublishedOutage] = field(default_factory=dict)  # empty for a single endpoint
    outages: Mapping[str, PublishedOutage] = field(default_factory=dict)  # with their limits, by `_outage_keys`


@dataclass(frozen=True, slots=True)
class TrendPoint:
    """A point of a trend: the outage that one run measured."""

    run_start_ms: int
    outage: PublishedOutage

    @property
    def run_date(self) -> str:
        """The start of the run, as a readable date and time."""
        return format_utc_date(datetime.fromtimestamp(self.run_start_ms / 1000, UTC))


@dataclass(frozen=True, slots=True)
class ResultChange:
    """One difference between a scenario's result and its previous run."""

    message: str
    worse: bool
    result: ScenarioResult
    previous_run_ms: int  # when the previous run began, in milliseconds since 1970
    new_status: str = ""  # the Allure status, if that is what has changed

    @property
    def title(self) -> str:
        """The change for a page that has the scenario's message already."""
        if not self.new_status:
            return self.message
        return f"{_STATUS_CHANGE_TITLES[self.new_status]}: {self.result.name}"

    @property
    def previous_run_date(self) -> str:
        """The start of the previous run, as a readable date and time."""
        return format_utc_date(datetime.fromtimestamp(self.previous_run_ms / 1000, UTC))


@dataclass(frozen=True, slots=True)
class RunComparison:
    """The differences between a run and earlier runs, with regressions first."""

    differences: Sequence[ResultChange] = ()
    compared: int = 0  # the number of scenarios that had been run before
    error: str = ""  # why nothing could be compared
    history: Mapping[str, Sequence[StoredOutcome]] = field(default_factory=dict)  # by result uuid, ending with this run

    def trends(self, fault_outages: Sequence[FaultOutage]) -> list[list[TrendPoint]]:
        """Return a trend for each outage of one scenario: its valid measurements over time, ending with this run."""
        trends = []
        for key, fault_outage in zip(_outage_keys(fault_outages), fault_outages, strict=True):
            points = []
            for outcome in self.history.get(fault_outage.result.uuid, ()):
                if outage := outcome.outages.get(key):
                    points.append(TrendPoint(outcome.run_start_ms, outage))
            trends.append(points)
        return trends

    @property
    def no_changes_message(self) -> str:
        """The message to show if there are no changes to list."""
        if self.compared:
            return "Nothing: the same verdicts as last time, and outages of about the same length."
        return self.error or "There is nothing to compare with: these checks have not been run here before."


def compare_and_store(results: Path) -> RunComparison:
    """Return what has changed since each scenario's previous run, and store this run's outcomes for the next one."""
    file = reports_dir() / "latest" / FILE
    file.parent.mkdir(parents=True, exist_ok=True)
    outcomes_of_run = list(_outcomes_of_run(results))
    first_outages = {_scenario_key(result): _first_outages(outages) for result, _, outages in outcomes_of_run}
    with exclusive_lock(file.with_name(f".{FILE}.lock")):
        try:
            stored = _read_outcomes(file, first_outages)
        except _LaterFormat:
            return RunComparison(
                error=f"No comparison: this release cannot read {FILE}. Delete it to start a new history."
            )
        except OSError, ValueError, KeyError, TypeError, AttributeError:
            ProgressReporter().say(f"{file} is damaged, so the trends start again with this run.")
            stored = {}
        changes: list[ResultChange] = []
        history: dict[str, Sequence[StoredOutcome]] = {}
        compared = 0
        for result, current, fault_outages in outcomes_of_run:
            key = _scenario_key(result)
            other_runs = [outcome for outcome in stored.get(key, ()) if outcome.run_start_ms != current.run_start_ms]
            earlier = [outcome for outcome in other_runs if outcome.run_start_ms < current.run_start_ms]
            if earlier:
                compared += 1
                fault = fault_outages[0].description if fault_outages else ""
                changes += _find_changes(earlier[-1], current, result, fault)
            history[result.uuid] = [*earlier, current][-_TREND_LENGTH:]
            outcomes = sorted([*other_runs, current], key=lambda outcome: outcome.run_start_ms)
            length = _TREND_LENGTH if any(outcome.outage for outcome in outcomes) else _HISTORY_LENGTH
            stored[key] = outcomes[-length:]
        newest_first = sorted(
            stored, key=lambda key: -max((outcome.run_start_ms for outcome in stored[key]), default=0)
        )
        _write_outcomes(file, {key: stored[key] for key in newest_first[: _MAX_SCENARIOS + len(history)]})
    return RunComparison(sorted(changes, key=lambda change: not change.worse), compared, history=history)


def _scenario_key(result: ScenarioResult) -> str:
    return f"{result.subject} {result.history_id}"


def _outage_keys(fault_outages: Sequence[FaultOutage]) -> list[str]:
    """Return a key for each outage of a scenario that identifies the same outage in other runs."""
    keys = []
    occurrences: Counter[str] = Counter()
    for fault_outage in fault_outages:
        name = fault_outage.stable_description or fault_outage.description
        if fault_outage.outage.one_of_several:
            name += f": {fault_outage.outage.who}"
        if not fault_outage.verdict:
            name += " (no limit)"
        occurrences[name] += 1
        keys.append(f"{name} {occurrences[name]}")
    return keys


def _first_outages(fault_outages: Sequence[FaultOutage]) -> dict[str, str | None]:
    """Return the key of a scenario's first outage on each endpoint, with that endpoint, or None if it has only one."""
    endpoints: dict[str, str | None] = {}
    for key, fault_outage in zip(_outage_keys(fault_outages), fault_outages, strict=True):
        first, outage = fault_outages[0], fault_outage.outage
        if not outage.one_of_several:
            if fault_outage is first:
                endpoints[key] = None
        elif (fault_outage.description, outage.promised) == (first.description, first.outage.promised):
            endpoints[key] = outage.who
    return endpoints


def _outcomes_of_run(results: Path) -> Iterator[tuple[ScenarioResult, StoredOutcome, list[FaultOutage]]]:
    """Yield the result, the outcome to store and the outages of each scenario that was run."""
    # Attempts that `--failed` has since repeated count too, because they belong to the same run.
    run_start = min((attempt.get("start", 0) for attempt in read_all_attempts(results)), default=0)
    for raw_result in read_raw_results(results):
        result = parse_result(raw_result)
        if result.status == "skipped" or not result.history_id:
            continue
        statuses = {}
        for part in result.split_by_promise():
            for promise in part.promises or [""]:
                statuses[promise] = part.status
        fault_outages = fault_outages_of(raw_result, results)
        fault = fault_outages[0].description if fault_outages else ""
        first_outage = fault_outages[0].outage if fault_outages else None
        by_endpoint = {}
        for fault_outage in reversed(fault_outages):  # so that the first outage on each endpoint wins
            if fault_outage.description == fault and fault_outage.outage.one_of_several:
                by_endpoint[fault_outage.outage.who] = fault_outage.outage
        by_key = {
            key: fault_outage.outage
            for key, fault_outage in zip(_outage_keys(fault_outages), fault_outages, strict=True)
        }
        yield result, StoredOutcome(run_start, statuses, first_outage, by_endpoint, by_key), fault_outages


def _find_changes(
    previous: StoredOutcome, current: StoredOutcome, result: ScenarioResult, fault: str
) -> Iterator[ResultChange]:
    """Yield the verdicts that have changed between two runs of a scenario, and the outages that clearly differ."""
    for part in result.split_by_promise():
        promises = part.promises or [""]
        changed = [promise for promise in promises if previous.promises.get(promise, part.status) != part.status]
        if changed and part.status in _STATUS_CHANGE_LABELS:
            ids = f" ({', '.join(changed)})" if any(changed) else ""
            headline = part.first_line.removeprefix("Inconclusive: ") or result.name
            message = f"{_STATUS_CHANGE_LABELS[part.status]}{ids}: {headline}"
            yield ResultChange(message, part.status != "passed", result, previous.run_start_ms, part.status)
    for prefix, outage, previous_outage in _pair_outages(previous, current):
        duration, previous_duration = format_outage_duration(outage), format_outage_duration(previous_outage)
        lengths = f"when {fault}: {prefix}{duration}, last time {previous_duration}"
        if _is_clearly_longer(outage, previous_outage):
            yield ResultChange(f"Longer outage {lengths}", True, result, previous.run_start_ms)
        elif _is_clearly_longer(previous_outage, outage):
            yield ResultChange(f"Shorter outage {lengths}", False, result, previous.run_start_ms)


def _pair_outages(
    previous: StoredOutcome, current: StoredOutcome
) -> list[tuple[str, PublishedOutage, PublishedOutage]]:
    """Return (message prefix, current outage, previous outage) for each endpoint that both runs measured.

    An endpoint is compared only with itself: a slow one that is measured for the first time is no regression.
    """
    pairs = []
    if previous.outages_by_endpoint or current.outages_by_endpoint:
        for endpoint, outage in current.outages_by_endpoint.items():
            if endpoint in previous.outages_by_endpoint:
                pairs.append((f"{endpoint}: ", outage, previous.outages_by_endpoint[endpoint]))
    elif previous.outage and current.outage:
        pairs.append(("", current.outage, previous.outage))
    return pairs


def _is_clearly_longer(outage: PublishedOutage, other: PublishedOutage) -> bool:
    """Return whether the outage's lower bound exceeds the other's upper bound by more than the usual variation."""
    return other.most is not None and outage.least > max(_MIN_RATIO * other.most, other.most + _MIN_DIFFERENCE_S)


def _read_outcomes(file: Path, first_outages: Mapping[str, Mapping[str, str | None]]) -> dict[str, list[StoredOutcome]]:
    """Return the stored outcomes of each scenario, oldest first."""
    if not file.exists():
        return {}
    document = json.loads(file.read_text(encoding="utf-8"))
    if document["format"] != _FORMAT:
        raise _LaterFormat
    stored = {}
    for key, entries in document["scenarios"].items():
        stored[key] = [_outcome_from_json(convert_outcome(entry, first_outages.get(key, {}))) for entry in entries]
    return stored


def _outcome_from_json(entry: Mapping[str, Any]) -> StoredOutcome:
    promises = dict(entry["promises"])
    outage = _outage_from_json(entry["outage"]) if entry["outage"] else None
    by_endpoint = {endpoint: _outage_from_json(bounds) for endpoint, bounds in entry["ways"].items()}
    by_key = {key: _outage_from_json(bounds) for key, bounds in entry["outages"].items()}
    return StoredOutcome(int(entry["run"]), promises, outage, by_endpoint, by_key)


def _outage_from_json(bounds: Mapping[str, Any]) -> PublishedOutage:
    upper = None if bounds["most"] is None else float(bounds["most"])
    limit = None if bounds.get("promised") is None else float(bounds["promised"])
    return PublishedOutage("", float(bounds["least"]), upper, limit, 0)


def _write_outcomes(file: Path, by_scenario: dict[str, list[StoredOutcome]]) -> None:
    scenarios = {key: list(map(_outcome_to_json, outcomes)) for key, outcomes in by_scenario.items()}
    write_atomically(file, json.dumps({"format": _FORMAT, "scenarios": scenarios}))


def _outcome_to_json(outcome: StoredOutcome) -> dict[str, object]:
    return {
        "run": outcome.run_start_ms,
        "promises": outcome.promises,
        "outage": _bounds_to_json(outcome.outage) if outcome.outage else None,
        "ways": {endpoint: _bounds_to_json(outage) for endpoint, outage in outcome.outages_by_endpoint.items()},
        "outages": {
            key: _bounds_to_json(outage) | {"promised": outage.promised} for key, outage in outcome.outages.items()
        },
    }


def _bounds_to_json(outage: PublishedOutage) -> dict[str, float | None]:
    return {"least": outage.least, "most": outage.most}
