"""Maps the names and paths of earlier releases to current ones, using the example systems' upgrade.yaml files."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.paths import examples_dir


@cache
def _load_upgrade_files() -> list[dict[str, Any]]:
    return [yaml_files.read(file).body for file in sorted(examples_dir().glob("*/upgrade.yaml"))]


@cache
def upgrade_table(name: str) -> dict[str, Any]:
    """Return one old-to-new mapping, such as "tags", merged from all upgrade.yaml files. Do not modify the result."""
    merged: dict[str, Any] = {}
    for document in _load_upgrade_files():
        merged.update(document.get(name, {}))
    return merged


def moved_feature_hint(path: str) -> str:
    """Return a message that says where a feature file of release c1a437c has moved, or "" for any other path."""
    for old_path, new_path in upgrade_table("features").items():
        if f"/{old_path}" in f"/{Path(path).as_posix()}":
            return f"Its scenarios have moved to {new_path}; line numbers have changed too. "
    return ""
