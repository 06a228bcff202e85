"""A team's own repository, with holdfast installed from the wheel, against the embedded cluster."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from holdfast.base.paths import default_example
from holdfast.profiles.files import file_of
from support.tests.acceptance.conftest import Run
from support.tests.fresh_machine import without_uv
from support.tests.installed import install

pytestmark = [pytest.mark.acceptance, pytest.mark.every_time]


def test_a_team_runs_its_own_and_the_shipped_features_from_the_wheel(run: Run, tmp_path: Path) -> None:
    holdfast, team = install(tmp_path) / "holdfast", tmp_path / "team"
    (team / "support").mkdir(parents=True)
    (team / "support" / "__init__.py").touch()
    (team / "holdfast.yaml").write_bytes(file_of(default_example()).read_bytes())
    script = f"cd {team} && {holdfast} init && {holdfast} test --tags @smoke"
    env = without_uv(tmp_path) | {"PYTHONDONTWRITEBYTECODE": None, "HOLDFAST_PLATFORM": "embedded"}
    ran = run("bash", "-c", script, env=env)
    assert ran.code == 0, ran.problem
    assert re.search(r"All [1-9]\d+ scenarios passed", ran.text), ran.problem
    promises = json.loads((team / "reports/latest/results.json").read_text(encoding="utf-8"))["promises"]
    assert {promise["id"]: promise["verdict"] for promise in promises}["features/example.feature:6"] == "kept"
    assert "features/example.feature:6" in (team / "reports/latest/index.html").read_text(encoding="utf-8")
