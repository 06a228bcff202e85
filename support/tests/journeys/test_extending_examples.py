"""Runs the Python examples of extending.md, with the real observer and the shop on loopback."""

from __future__ import annotations

import os
import subprocess
import sys
import tomllib
from pathlib import Path
from typing import Any

import pytest

import holdfast
from support.tests.controls.control import fake
from support.tests.journeys.lab import Lab
from support.tests.manual.pages import DOCS, blocks_of


def example(words: str) -> str:
    """Return the page's only code block that contains these words."""
    (text,) = (block.text for block in blocks_of(DOCS / "extending.md") if words in block.text)
    return text


SYSTEM = example("SYSTEM = System(")


def execute(source: str) -> dict[str, Any]:
    names = {"__file__": "bakery.py", "__name__": "bakery"}
    exec(source, names)
    return names


def test_the_step_fails_with_the_explanation_shown(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    for decorator in ("when", "then"):  # keeps the steps out of behave's registry
        monkeypatch.setitem(vars(holdfast), decorator, lambda *_, **__: lambda step: step)
    page_mentions = execute(example("def page_mentions"))["page_mentions"]
    context = fake(world=lab.scenario().world)

    page_mentions(context, "/", "Shop")
    with pytest.raises(holdfast.Broken) as raised:
        page_mentions(context, "/", "rye")

    assert str(raised.value.explanation) == example("Fix: ").strip().replace("/prices", "/")


def test_the_first_step_checks_the_status(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(vars(holdfast), "then", lambda *_, **__: lambda step: step)
    page_is_served = execute(example("def page_is_served"))["page_is_served"]
    context = fake(world=lab.scenario().world)

    page_is_served(context, "/")
    with pytest.raises(holdfast.Broken, match="Customers do not get the page"):
        page_is_served(context, "/no-such-page")


def test_the_system_sends_its_own_traffic(lab: Lab) -> None:
    system = execute(SYSTEM)["SYSTEM"]
    scenario = lab.scenario()
    website = scenario.world.installation.website
    scenario.world.installation = system.installation(scenario.world)
    scenario.world.installation.website = website  # there is no Ingress on loopback

    traffic = scenario.start_default_traffic("looking at the shelf")
    scenario.wait_for_successes()

    assert {attempt.status for attempt in traffic.attempts("shelf") if attempt.ok} == {200}


@pytest.mark.process
def test_the_system_shown_can_be_installed(tmp_path: Path) -> None:
    (tmp_path / "bakery.py").write_text(SYSTEM)
    (tmp_path / "bakery_steps.py").write_text(
        'from holdfast import then\nthen("the shelf has {loaf:Loaf}")(lambda context, loaf: None)\n'
    )
    (features := tmp_path / "features" / "bakery").mkdir(parents=True)
    (features / "shelf.feature").write_text(
        "Feature: Shelf\n  Scenario: Rye\n    Given customers are looking at the shelf\n    Then the shelf has rye\n"
    )
    (info := tmp_path / "bakery-1.dist-info").mkdir()
    (info / "METADATA").write_text("Metadata-Version: 2.1\nName: bakery\nVersion: 1\n")
    points = tomllib.loads(example("holdfast.systems"))["project"]["entry-points"]["holdfast.systems"]
    (info / "entry_points.txt").write_text(f"[holdfast.systems]\nbakery = {points['bakery']}\n")
    (tmp_path / "holdfast.yaml").write_text("promises: [bakery]\ncluster: {namespace: bakery}\nown: {ovens: 2}\n")

    variables = {**os.environ, "HOLDFAST_PROFILE": "", "PYTHONPATH": str(tmp_path)}
    command = [sys.executable, "-m", "holdfast.cli", "test", "--dry-run"]
    ran = subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False)

    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "Then the shelf has rye" in ran.stdout
