"""Maps the names and paths of earlier releases to current ones, using the example systems' upgrade.yaml files."""

from __future__ import annotations

import os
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


def moved_profile(path: str) -> Path | None:
    """Return the current location of a shipped profile, given its path in release 15a9604.

    Return None if the given path still exists, or was not that of a shipped profile.
    """
    _, in_support, old = f"/{Path(path).as_posix()}".rpartition("/support/")
    folder, _, name = old.rpartition("/")
    if not in_support or os.path.exists(path):
        return None
    if folder == "tests/profiles":
        return next((file for file in examples_dir().glob("*/profiles/*.yaml") if file.name == name), None)
    if folder == "profiles":
        old = f"reference/{Path(name).stem.replace('-', '_')}/profile.yaml"
    file = examples_dir() / old.removeprefix("reference/")
    return file if old.startswith("reference/") and os.path.isfile(file) else None
