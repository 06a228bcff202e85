"""Runs the examples of extending.md with the real observer, against the shop on loopback."""

from __future__ import annotations

from typing import Any

import pytest

import holdfast
from support.tests.controls.control import fake
from support.tests.journeys.lab import Lab
from support.tests.project.test_readme import DOCS, blocks

PAGE = DOCS / "extending.md"
STEPS, SYSTEM, TRAFFIC, *_ = blocks(PAGE, "python")


def execute(source: str) -> dict[str, Any]:
    names = {"__file__": "bakery.py", "__name__": "bakery"}
    exec(source, names)
    return names


def test_the_step_fails_with_the_explanation_shown(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    for decorator in ("when", "then"):  # keeps the steps out of behave's registry
        monkeypatch.setitem(vars(holdfast), decorator, lambda *_, **__: lambda step: step)
    page_mentions = execute(STEPS)["page_mentions"]
    context = fake(world=lab.scenario().world)

    page_mentions(context, "/", "Shop")
    with pytest.raises(holdfast.Broken) as raised:
        page_mentions(context, "/", "rye")

    assert str(raised.value.explanation) == blocks(PAGE, "text")[0].strip().replace("/prices", "/")


def test_the_system_sends_its_own_traffic(lab: Lab) -> None:
    system = execute(SYSTEM + TRAFFIC)["SYSTEM"]
    scenario = lab.scenario()
    website = scenario.world.installation.website
    scenario.world.installation = system.installation(scenario.world)
    scenario.world.installation.website = website  # there is no Ingress on loopback

    traffic = scenario.start_default_traffic("looking at the shelf")
    scenario.wait_for_successes()

    assert {attempt.status for attempt in traffic.attempts("shelf") if attempt.ok} == {200}
