"""Runs behave in a subprocess from a test, and computes the verdict as `holdfast test` does."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.errors import ExitCode
from holdfast.base.settings import new_run_id
from holdfast.facts import folders
from holdfast.report.verdict import RunVerdict, judge, read_results
from holdfast.runner import conclusion

_SUMMARY = re.compile(r"^(\d+) scenarios? passed(.*)$", re.MULTILINE)
_FAILED_STATUSES = ("failed", "error", "hook_error", "cleanup_error")
_TIMEOUT_S = 300.0  # a run takes seconds, or 180 s if a workload never becomes ready


@dataclass(frozen=True, slots=True)
class NestedRun:
    """The outputs of a finished run: its exit code, console text, results and verdict."""

    code: int
    text: str
    folder: str  # name of the folder with its results
    statuses: Mapping[str, int]  # results of its report, by status
    environment_page: str  # what its report says of the promises
    verdict: RunVerdict

    def disagreements(self) -> list[str]:
        """Return a message for each mismatch between the report, behave's summary and the exit code."""
        summary = _SUMMARY.search(self.text)
        assert summary, f"the run ended without a summary, with {self.code}: {self.text[-300:]}"
        counts = {word: int(number) for number, word in re.findall(r"(\d+) (\w+)", summary[2])}
        failed = sum(counts.get(word, 0) for word in _FAILED_STATUSES)
        in_report = self.statuses.get("failed", 0) + self.statuses.get("broken", 0)
        pairs = {
            "passed": (int(summary[1]), self.statuses.get("passed", 0)),
            "red": (failed, in_report),
            "green": (self.code == ExitCode.OK, self.verdict.green),
            "environment page": (all(line in self.environment_page for line in self.verdict.lines()), True),
        }
        return [f"{aspect}: {left} and {right}" for aspect, (left, right) in pairs.items() if left != right]


def run(
    home: Path, project: Path, selection: Sequence[str], promises: Mapping[str, str], written: int = 0
) -> NestedRun:
    """Run behave in `project`, with results under `home`, and judge these promises (id -> feature folder).

    `written` is the number of scenarios that each promise should have. With 0, they are counted in the features.
    """
    folder = folders.new_run_dir(new_run_id(), home)
    environment = {**os.environ, folders.RUN_DIR_VARIABLE: str(folder), "HOLDFAST_RUN": folder.name.split("-")[1]}
    command = [sys.executable, "-m", "behave", *selection]
    process = subprocess.run(
        command, cwd=project, env=environment, capture_output=True, text=True, timeout=_TIMEOUT_S, check=False
    )
    results = read_results(folder / "results")
    scenarios = conclusion.scenarios_by_promise(project / "features")
    verdict = judge(promises, {promise: written or len(scenarios.get(promise, ())) for promise in promises}, results)
    statuses = Counter(result.status for result in results)
    environment_page = conclusion.record_verdict_in_report(folder, verdict)
    return NestedRun(
        process.returncode, process.stdout + process.stderr, folder.name, statuses, environment_page, verdict
    )
