"""A run inside a test: behave once more, in a process of its own, judged as `holdfast test` judges itself."""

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
from holdfast.base.settings import new_run
from holdfast.report import folders
from holdfast.report.verdict import RunVerdict, judge, read_results
from holdfast.runner import conclusion

_SUMMARY = re.compile(r"^(\d+) scenarios? passed(.*)$", re.MULTILINE)
_RED = ("failed", "error", "hook_error", "cleanup_error")
_WITHIN_S = 300.0  # seconds; a run takes some of them, and 180 when a part never becomes ready


@dataclass(frozen=True, slots=True)
class OwnRun:
    """What a run told in each of its ways."""

    code: int
    text: str
    folder: str  # name of the folder with its results
    statuses: Mapping[str, int]  # results of its report, by status
    told: str  # what its report says of the promises
    verdict: RunVerdict

    def disagreements(self) -> list[str]:
        """Where report, summary and exit code do not say the same of every promise and of the run."""
        found = _SUMMARY.search(self.text)
        assert found, f"the run ended without a summary, with {self.code}: {self.text[-300:]}"
        counts = {word: int(number) for number, word in re.findall(r"(\d+) (\w+)", found[2])}
        red = sum(counts.get(word, 0) for word in _RED)
        in_report = self.statuses.get("failed", 0) + self.statuses.get("broken", 0)
        pairs = {
            "passed": (int(found[1]), self.statuses.get("passed", 0)),
            "red": (red, in_report),
            "green": (self.code == ExitCode.OK, self.verdict.green),
            "told": (all(line in self.told for line in self.verdict.lines()), True),
        }
        return [f"{what}: {one} and {other}" for what, (one, other) in pairs.items() if one != other]


def run(home: Path, project: Path, selection: Sequence[str], promises: Mapping[str, str], written: int = 0) -> OwnRun:
    """A run of `project` over these promises, id -> folder; `written`: scenarios of each, 0: as its features say."""
    folder = folders.new_run_dir(new_run(), home)
    environment = {**os.environ, folders.RUN_DIR_VARIABLE: str(folder), "HOLDFAST_RUN": folder.name.split("-")[1]}
    command = [sys.executable, "-m", "behave", *selection]
    ended = subprocess.run(
        command, cwd=project, env=environment, capture_output=True, text=True, timeout=_WITHIN_S, check=False
    )
    results = read_results(folder / "results")
    known = conclusion.scenarios_by_promise(project / "features")
    verdict = judge(promises, {one: written or len(known.get(one, ())) for one in promises}, results)
    statuses = Counter(result.status for result in results)
    told = conclusion.tell(folder, verdict)
    return OwnRun(ended.returncode, ended.stdout + ended.stderr, folder.name, statuses, told, verdict)
