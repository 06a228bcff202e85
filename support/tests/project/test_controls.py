"""Every Then step passes against a healthy fake, and fails against one that breaks its promise."""

from __future__ import annotations

import json
import os
import re
import sys
from pathlib import Path

import pytest

from support.tests import forked
from support.tests.controls.table import CONTROLS
from support.tests.marks import marks_tests

HOME = Path(__file__).parents[1] / "controls"
FORMATTER = "holdfast.report.formatter:HoldfastFormatter"
CATALOGUE = "holdfast.commands.step_catalogue:StepCatalogue"  # which lists no former wording
NEVER_FEWER = 202  # controls when this was written; the number may only grow


@pytest.fixture(scope="module")
@marks_tests("process")
def ended(tmp_path_factory: pytest.TempPathFactory) -> dict[tuple[str, str], tuple[str, str]]:
    """Status and message of each control, by name and state."""
    folder = tmp_path_factory.mktemp("controls")
    command = [sys.executable, "-m", "behave", "-f", FORMATTER, "-o", "unused", "-f", "plain", "-o", "-", "features"]
    environment = {**os.environ, "HOLDFAST_RUN_DIR": str(folder)}
    ran = forked.run(command, cwd=HOME, env=environment)
    found = {}
    for file in folder.glob("results/*-result.json"):
        result = json.loads(file.read_text())
        state = next((row["value"] for row in result.get("parameters", [])), "")
        message = result.get("statusDetails", {}).get("message", "")
        found[result["name"].split(" (")[0].removeprefix("The "), state] = (result["status"], message)
    assert found, ran.stdout + ran.stderr
    return found


@pytest.mark.parametrize("name", CONTROLS)
def test_the_step_passes_when_its_promise_is_kept(ended: dict[tuple[str, str], tuple[str, str]], name: str) -> None:
    status, message = ended[name, "well"]
    assert status == "passed", message


@pytest.mark.parametrize("name", CONTROLS)
def test_the_step_fails_when_its_promise_is_broken(ended: dict[tuple[str, str], tuple[str, str]], name: str) -> None:
    status, message = ended[name, "broken"]
    assert status == "failed", f"{status}: {message}"
    assert message.strip()


def test_every_control_runs_and_their_number_only_grows(ended: dict[tuple[str, str], tuple[str, str]]) -> None:
    assert {name for name, _ in ended} == set(CONTROLS)
    assert len(CONTROLS) >= NEVER_FEWER


@pytest.mark.process
def test_every_then_step_has_a_control() -> None:
    """A new Then-sentence comes with a shop over which it turns red."""
    command = [sys.executable, "-m", "behave", "--dry-run", "--no-summary", "-f", CATALOGUE]
    told = forked.run(command, cwd=HOME).stdout
    assert "    e.g. Then " in told
    without = re.findall(r"^Then (.*)\n(?:    .*\n)*?    \(no feature uses it\)", told, re.MULTILINE)
    assert not without, f"{len(without)} sentences without a control: {'; '.join(without)}"
