"""Reads features/<folder>/former_names.yaml, which maps the wording of shipped features to the released wording.

History, metric labels, --name, test plans and a profile's `limits` all identify a scenario or a step by its text. They
keep using the released text, so that a feature can be reworded. The file lists only what differs:

    failover.feature:
      feature: {today's title: released title}
      rules: {today's title: released title}
      steps: {today's text: released text}        # with the values of an outline's rows filled in
      scenarios:
        today's name:                             # for a row of an outline: "today's name -- @1.2"
          name: released name                     # for a row: "released name -- @1.2 Title of the Examples"
          row: {released heading: released cell}
          line: 14
          steps: {today's text: released text}    # where it differs from the file's
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.paths import shipped_dir

FILE = "former_names.yaml"
ROW_SEPARATOR = " -- @"  # what behave puts between the name of an outline and the number of the row


@dataclass(frozen=True, slots=True)
class ReleasedScenario:
    """A scenario's released titles and position. Unless holdfast has reworded it, these are the current ones."""

    feature: str
    rule: str | None
    name: str  # as behave has it, with the suffix of an outline's row
    bare_name: str
    row: list[tuple[str, str]]  # (heading, cell)
    line: int


def released(scenario: Any) -> ReleasedScenario:
    """Return the titles, the row and the line that a scenario was released with."""
    file_entry, entry = _entries_of(scenario)
    feature = _released_title(file_entry, scenario.feature.name)
    parent = scenario.parent if scenario._row is None else scenario.parent.parent
    rule = file_entry.get("rules", {}).get(parent.name, parent.name) if parent and parent.type == "rule" else None
    name = str(entry.get("name", scenario.name))
    row = list(entry.get("row", scenario._row or {}).items())
    bare_name = without_row_suffix(name) if row else name or str(scenario.keyword)
    return ReleasedScenario(feature, rule, name, bare_name, row, entry.get("line", scenario.line))


def released_name_of(scenario: Any) -> str:
    """Return the name that a scenario was released with, including the suffix of an outline's row."""
    _, entry = _entries_of(scenario)
    return str(entry.get("name", scenario.name))


def released_text_of(step: Any, scenario: Any) -> str:
    """Return the text that a step of this scenario was released with."""
    file_entry, entry = _entries_of(scenario)
    return str(entry.get("steps", {}).get(step.name) or file_entry.get("steps", {}).get(step.name, step.name))


def was_reworded(feature_file: str) -> bool:
    """Return whether a feature is a shipped one with new wordings, unlike one that a team has added to a checkout."""
    return bool(_file_entry(shipped_dir(), os.path.abspath(feature_file)))


def renamed_scenarios(folder: str | None = None) -> Iterator[tuple[str, str]]:
    """Yield (today's name, released name) for each renamed scenario of one shipped folder, or of all."""
    for name in _folders(shipped_dir()) if folder is None else [folder]:
        for file_entry in _read(shipped_dir(), name).values():
            for current_name, entry in file_entry.get("scenarios", {}).items():
                if "name" in entry:
                    yield current_name, entry["name"]


def new_texts() -> Iterator[str]:
    """Yield today's text of every reworded step, and today's name of every renamed scenario."""
    for folder in _folders(shipped_dir()):
        for file_entry in _read(shipped_dir(), folder).values():
            yield from file_entry.get("steps", ())
            for name, entry in file_entry.get("scenarios", {}).items():
                yield without_row_suffix(name)
                yield from entry.get("steps", ())


def released_result_name(folder: str, name: str) -> str:
    """Return the released form of the name that a result of this shipped folder has."""
    for current_name, released_name in renamed_scenarios(folder):
        if without_row_suffix(current_name) == name:
            return without_row_suffix(released_name)
    return name


def released_feature_name(folder: str, name: str) -> str:
    """Return the released form of the name of a feature in this shipped folder."""
    for file_entry in _read(shipped_dir(), folder).values():
        if (released_name := _released_title(file_entry, name)) != name:
            return released_name
    return name


def released_fault(folder: str, description: str) -> str:
    """Return the released form of a fault's description, which a report has put together from a result's steps."""
    replacements: dict[str, str] = {}
    for file_entry in _read(shipped_dir(), folder).values():
        for text, released_text in file_entry.get("steps", {}).items():
            replacements[_as_described(text)] = _as_described(released_text)
    present = sorted((text for text in replacements if text in description), key=len, reverse=True)
    if not present:
        return description
    return re.sub("|".join(map(re.escape, present)), lambda match: replacements[match[0]], description)


def without_row_suffix(name: str) -> str:
    """Return the name of an outline's row without the suffix that behave appends."""
    return name.partition(ROW_SEPARATOR)[0].rstrip()


def _released_title(file_entry: Mapping[str, Any], name: str) -> str:
    """Return a feature's released title, followed by the target that a run has appended in brackets, if any."""
    for title, released_title in file_entry.get("feature", {}).items():
        if name == title or name.startswith(f"{title} ("):
            return name.replace(title, released_title, 1)
    return name


def _as_described(step_text: str) -> str:
    """Return a step's text as it appears in a fault's description, such as "a node" for "this node"."""
    return re.sub("^this ", "a ", step_text).removeprefix("the database or cache ")


def _entries_of(scenario: Any) -> tuple[Mapping[str, Any], Mapping[str, Any]]:
    """Return the entry of a scenario's file and its own entry. Each is empty if there is none."""
    file = getattr(scenario.feature, "absolute_path", None) or os.path.abspath(scenario.filename)
    file_entry = _file_entry(shipped_dir(), file)
    if not file_entry:
        return {}, {}
    key = scenario.name
    if (row := scenario._row) is not None:  # a team's settings can change the suffix that behave has appended
        key = re.sub("<(.+?)>", lambda match: row.get(match[1], match[0]), scenario.parent.name)
        key += f"{ROW_SEPARATOR}{row.id}"
    return file_entry, file_entry.get("scenarios", {}).get(key, {})


@cache
def _file_entry(root: Path, file: str) -> Mapping[str, Any]:
    """Return the entry of a feature file. It is empty unless the file is one of those shipped in `root`."""
    features, path = (root / "features").resolve(), Path(file).resolve()
    if features not in path.parents:
        return {}
    folder, *rest = path.relative_to(features).parts
    return _read(root, folder).get("/".join(rest), {})


@cache
def _folders(root: Path) -> list[str]:
    """Return the names of the feature folders that have the file."""
    return sorted(file.parent.name for file in root.glob(f"features/*/{FILE}"))


@cache
def _read(root: Path, folder: str) -> Mapping[str, Mapping[str, Any]]:
    """Return the entries of a folder's feature files by their relative paths."""
    if folder not in _folders(root):
        return {}
    return dict(yaml_files.read(root / "features" / folder / FILE).body or {})
