"""The features of earlier releases work with the steps of today."""

from __future__ import annotations

import shutil
from pathlib import Path

from support.tests.releases.frozen import (
    CHECKOUT,
    python,
    unpack,
    with_todays_library,
)


def test_old_features_pass_a_dry_run_with_todays_steps(old: Path, wheel: Path, tmp_path: Path) -> None:
    home = with_todays_library(unpack(old.name, tmp_path), wheel)
    shutil.rmtree(home / "steps")
    shutil.copytree(CHECKOUT / "steps", home / "steps")
    for name in ("environment.py", "pyproject.toml"):
        shutil.copy(CHECKOUT / name, home)
    ran = python(home, "-m", "behave", "--dry-run")
    assert (ran.returncode, "All steps are defined." in ran.stdout) == (0, True), ran.stdout[-3000:] + ran.stderr
