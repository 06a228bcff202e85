"""The titles and When steps that the shipped features had before their scenarios got ids."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path

from holdfast.base.yaml_files import read_shipped


def renamed_scenarios() -> Iterator[tuple[str, str, str]]:
    """Yield the feature folder, the former title and the new title of each shipped scenario that was renamed."""
    for folder, tables in _tables().items():
        for title, former_title in tables["scenarios"].items():
            yield folder, former_title, title
        for former_title, title in (tables.get("reworded_again", {}) | tables.get("merged", {})).items():
            yield folder, former_title, title


def former_feature_title(folder: str, title: str) -> str:
    """Return a feature's former title, followed by the target that a run has appended in brackets, if any."""
    for new, former in _table(folder, "features").items():
        if title == new or title.startswith(f"{new} ("):
            return title.replace(new, former, 1)
    return title


def former_scenario_title(folder: str, title: str) -> str:
    """Return the title with which a scenario was first released."""
    title = _table(folder, "reworded_again").get(title, title)
    return _table(folder, "scenarios").get(title, title)


def former_fault(folder: str, step_text: str) -> str:
    """Return the former text of a When step, which may begin with the store that a run has filled in."""
    text = re.sub("^this ", "a ", step_text)
    faults = _table(folder, "faults")
    ending = max(filter(text.endswith, faults), key=len, default="")
    return text.removesuffix(ending) + faults[ending] if ending else step_text


def _table(folder: str, name: str) -> Mapping[str, str]:
    return _tables().get(folder, {}).get(name, {})


@cache
def _tables() -> dict[str, dict[str, dict[str, str]]]:
    return dict(read_shipped(Path(__file__).with_suffix(".yaml")))
