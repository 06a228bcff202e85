"""Finds the --name values in a team's scripts and CI jobs that select other shipped scenarios than they did."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from holdfast.base.feature_files import features_of
from holdfast.base.paths import shipped_dir, system_of
from holdfast.migrations import titles
from holdfast.report.scenario_ids import bare_name_of
from holdfast.runner.reading.names import faults_of, matches

_SCRIPTS = ("*.sh", "*.y*ml", "Makefile", "Jenkinsfile", "*/*.sh", ".*/*.y*ml", ".github/workflows/*.y*ml")
_NAME_OPTION = re.compile(r"""(?:--name[ =]|\s-n )\s*(?:"([^"]+)"|'([^']+)'|([^\s"']+))""")
_RUNS_SCENARIOS = re.compile(r"holdfast\s+test\b|\bbehave\b|^\s*(args|arguments):")


@dataclass(frozen=True, slots=True)
class _Wording:
    """A shipped scenario, with its titles and its fault steps."""

    place: str
    titles: Sequence[str]
    faults: Sequence[str]


def find_changed_selections(folder: Path) -> Iterator[str]:
    """Yield a remark for each --name in the scripts of a folder that now selects more or fewer shipped scenarios."""
    files = sorted({file for pattern in _SCRIPTS for file in folder.glob(pattern) if file.is_file()})
    for file in files:
        command = ""
        for number, line in enumerate(file.read_text("utf-8", errors="replace").splitlines(), 1):
            command = command + line if command.endswith("\\") else line
            for option in _NAME_OPTION.finditer(line) if _RUNS_SCENARIOS.search(command) else ():
                name = next(filter(None, option.groups()))
                if changes := _describe_changes(name):
                    place = f"{os.path.relpath(file)}:{number}"
                    yield f'{place}: --name "{name}" no longer matches former titles.{changes}'


def _describe_changes(name: str) -> str:
    former, current = _shipped_scenarios()
    before, now = _select(name, former), _select(name, current)
    if not before and len(name.split()) >= 3:  # such a value has always matched today's wording
        return ""
    lines = []
    for scenario in current:
        if (scenario.place in now) != (scenario.place in before):
            change = "now selected" if scenario.place in now else "no longer selected"
            lines.append(f"\n    {change}: {scenario.place}: {scenario.titles[0]}")
    return "".join(lines)


def _select(name: str, scenarios: Sequence[_Wording]) -> set[str]:
    try:
        re.compile(name)
    except re.error:
        name = re.escape(name)
    by_title = {scenario.place for scenario in scenarios if matches(name, scenario.titles)}
    return by_title or {scenario.place for scenario in scenarios if matches(name, scenario.faults)}


@cache
def _shipped_scenarios() -> tuple[list[_Wording], list[_Wording]]:
    """Return the shipped scenarios in their former wording, and in today's."""
    former_titles: dict[tuple[str, str], list[str]] = {}
    for folder, former_title, title in titles.renamed_scenarios():
        former_titles.setdefault((folder, title), []).append(former_title)
    former, current = [], []
    for file, feature in features_of(shipped_dir() / "features"):
        folder = system_of(str(file))
        for scenario in feature.walk_scenarios():
            place = f"{file.relative_to(shipped_dir())}:{scenario.line}"
            title, faults = bare_name_of(scenario), faults_of(scenario)
            current.append(_Wording(place, [title], faults))
            former_faults = [titles.former_fault(folder, fault) for fault in faults]
            former.append(_Wording(place, former_titles.get((folder, title), [title]), former_faults))
    return former, current
