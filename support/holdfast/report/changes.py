"""What has changed since each scenario was last run for the same subject.

`latest/outcomes.json` has the last two outcomes of each scenario, so that a smoke run does not hide the whole run
before it, and a report that is built again compares with the same.
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from pathlib import Path

from holdfast.base.locks import alone
from holdfast.report.folders import reports_dir
from holdfast.report.outages import Failure, Outage, length_of, read_failures
from holdfast.report.verdict import Result, read_results

FILE = "outcomes.json"
_FORMAT = 1
_KEPT = 2
# The bounds of two outages must lie so far apart: the same fault varies by less from run to run.
_FACTOR, _SECONDS = 1.25, 0.5
_WORDS = {"failed": "Newly broken", "broken": "No longer known", "passed": "Kept again"}


@dataclass(frozen=True, slots=True)
class Outcome:
    """How one scenario ended in one run."""

    run: int  # when the run began, in milliseconds since 1970
    promises: dict[str, str]  # id, or "" without any -> status
    outage: Outage | None  # the one that a step has judged, else the longest


@dataclass(frozen=True, slots=True)
class Change:
    """One difference to the last run of a scenario."""

    words: str
    worse: bool
    result: Result
    since: int  # the run that it is compared with, as `Outcome.run`

    @property
    def when(self) -> str:
        return f"{datetime.fromtimestamp(self.since / 1000, UTC):%-d %B %Y, %H:%M} UTC"


@dataclass(frozen=True, slots=True)
class Changes:
    """Those of one run, the worse ones first."""

    found: Sequence[Change] = ()
    compared: int = 0  # scenarios that had been run before
    trouble: str = ""  # why nothing could be compared

    @property
    def otherwise(self) -> str:
        """What there is to say when none was found."""
        if self.compared:
            return "Nothing: the same verdicts as last time, and outages of about the same length."
        return self.trouble or "Not known: these checks have not been run here before."


def compare_and_keep(results: Path) -> Changes:
    """The changes of the run with these results, whose outcomes are kept for the next one."""
    file = reports_dir() / "latest" / FILE
    file.parent.mkdir(parents=True, exist_ok=True)
    with alone(file.with_name(f".{FILE}.lock")):
        try:
            known = _read(file)
        except (OSError, ValueError, KeyError, TypeError, AttributeError):
            return Changes(trouble=f"Not known: {FILE} cannot be read by this release. Remove it to begin anew.")
        found, compared = list[Change](), 0
        for result, now, what in _outcomes(results):
            key = f"{result.subject} {result.history}"
            others = [one for one in known.get(key, ()) if one.run != now.run]
            if before := [one for one in others if one.run < now.run]:
                compared += 1
                found += _differences(before[-1], now, result, what)
            known[key] = sorted([*others, now], key=lambda one: one.run)[-_KEPT:]
        _write(file, known)
    return Changes(sorted(found, key=lambda one: not one.worse), compared)


def _outcomes(results: Path) -> Iterator[tuple[Result, Outcome, str]]:
    """Each scenario that was run, with its outcome and the words for its fault."""
    # Also of what `--failed` has run again since: it is the same run.
    starts = (json.loads(file.read_text(encoding="utf-8")).get("start", 0) for file in results.glob("*-result.json"))
    run, failures = min(starts, default=0), dict[str, Failure]()
    for failure in read_failures(results):
        failures.setdefault(failure.result.uuid, failure)
    for result in read_results(results):
        if result.status != "skipped" and result.history:
            statuses = {promise: one.status for one in result.findings() for promise in one.promises or [""]}
            seen = failures.get(result.uuid)
            yield result, Outcome(run, statuses, seen.outage if seen else None), seen.what if seen else ""


def _differences(before: Outcome, now: Outcome, result: Result, what: str) -> Iterator[Change]:
    for finding in result.findings():
        turned = [one for one in finding.promises or [""] if before.promises.get(one, finding.status) != finding.status]
        if turned and finding.status in _WORDS:
            ids = f" ({', '.join(turned)})" if any(turned) else ""
            words = f"{_WORDS[finding.status]}{ids}: {finding.first_line or result.name}"
            yield Change(words, finding.status != "passed", result, before.run)
    if before.outage and now.outage:
        lengths = f"{length_of(now.outage)}, last time {length_of(before.outage)}"
        if _is_longer(now.outage, before.outage):
            yield Change(f"Longer outage when {what}: {lengths}", True, result, before.run)
        elif _is_longer(before.outage, now.outage):
            yield Change(f"Shorter outage when {what}: {lengths}", False, result, before.run)


def _is_longer(one: Outage, other: Outage) -> bool:
    """Only where the bounds leave no doubt."""
    return other.most is not None and one.least > max(_FACTOR * other.most, other.most + _SECONDS)


def _read(file: Path) -> dict[str, list[Outcome]]:
    if not file.exists():
        return {}
    told = json.loads(file.read_text(encoding="utf-8"))
    if told["format"] != _FORMAT:
        raise ValueError(told["format"])
    return {
        key: [Outcome(int(one["run"]), dict(one["promises"]), _outage(one["outage"])) for one in outcomes]
        for key, outcomes in told["scenarios"].items()
    }


def _outage(told: dict[str, float] | None) -> Outage | None:
    if told is None:
        return None
    return Outage("", float(told["least"]), None if told["most"] is None else float(told["most"]), None, 0)


def _write(file: Path, known: dict[str, list[Outcome]]) -> None:
    def plain(one: Outcome) -> dict[str, object]:
        return asdict(one) | {"outage": one.outage and {"least": one.outage.least, "most": one.outage.most}}

    scenarios = {key: [plain(one) for one in outcomes] for key, outcomes in known.items()}
    unfinished = file.with_name(f".{FILE}.tmp")
    unfinished.write_text(json.dumps({"format": _FORMAT, "scenarios": scenarios}), encoding="utf-8")
    unfinished.replace(file)
