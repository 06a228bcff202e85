"""What earlier releases called things. The tables are data of the example systems, in their upgrade.yaml."""

from __future__ import annotations

import os
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.paths import examples_dir


@cache
def _documents() -> list[dict[str, Any]]:
    return [yaml_files.read(file).body for file in sorted(examples_dir().glob("*/upgrade.yaml"))]


@cache
def table(name: str) -> dict[str, Any]:
    """One table, joined over all systems. Callers must not change it."""
    return {old: new for document in _documents() for old, new in document.get(name, {}).items()}


def moved_feature(path: str) -> str:
    """Where the scenarios of a feature file of c1a437c are now; empty for any other path."""
    found = (new for old, new in table("features").items() if f"/{old}" in f"/{Path(path).as_posix()}")
    return next((f"Its scenarios have moved to {new}; line numbers have changed too. " for new in found), "")


def moved_profile(path: str) -> Path | None:
    """Today's file for the path that a shipped profile had in the checkout of 15a9604, unless that path exists."""
    _, inside, old = f"/{Path(path).as_posix()}".rpartition("/support/")
    folder, _, name = old.rpartition("/")
    if not inside or os.path.exists(path):
        return None
    if folder == "tests/profiles":
        return next((file for file in examples_dir().glob("*/profiles/*.yaml") if file.name == name), None)
    if folder == "profiles":
        old = f"reference/{Path(name).stem.replace('-', '_')}/profile.yaml"
    file = examples_dir() / old.removeprefix("reference/")
    return file if old.startswith("reference/") and os.path.isfile(file) else None
