"""After `holdfast upgrade`, the features of earlier releases work with the steps of today."""

from __future__ import annotations

from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.feature_files import read
from holdfast.commands.upgrade import upgrade
from holdfast.language import vocabulary
from holdfast.language.own_steps import readings_of, registry
from holdfast.migrations import steps as former
from holdfast.runner.suggestions import Suggester
from support.tests.releases.frozen import unpack
from support.tests.runner.test_wording import step, steps_for


def steps_in(folder: Path) -> list:
    scenarios = [scenario for file in sorted(folder.rglob("*.feature")) for scenario in read(file).walk_scenarios()]
    return [old_step for scenario in scenarios for old_step in scenario.all_steps]


@pytest.mark.parametrize("name", ["15a9604", "16cc32e4", "92e8eda2", "c32943d3"])
def test_every_step_of_a_release_is_defined_after_the_upgrade(name: str, tmp_path: Path) -> None:
    features = unpack(name, tmp_path / "checkout") / "features"
    count, said = len(steps_in(features)), []
    assert upgrade([features], said.append, dry_run=False) == ExitCode.OK, said
    upgraded = steps_in(features)
    assert len(upgraded) == count > 1000
    with vocabulary.all_steps_loaded():
        assert {new.name for new in upgraded if len(readings_of(new)) != 1} == set()


def test_no_former_step_is_also_one_of_todays() -> None:
    with vocabulary.all_steps_loaded():
        patterns = {definition.pattern for definitions in registry.steps.values() for definition in definitions}
    assert patterns.isdisjoint(former._table()["steps"])


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("Then no customer was turned away", "Then no requests fail"),
        (
            "Then no pod of the site was restarted meanwhile",
            "Then no pod of the website was restarted during the outage",
        ),
        ("Then all others copy it", "Then every replica of the database follows the primary"),
    ],
)
def test_the_message_for_a_former_step_has_todays_text(old: str, new: str, tmp_path: Path) -> None:
    with steps_for():
        message = Suggester(registry, tmp_path).describe(step(old))
    assert "`holdfast upgrade`" in message
    assert message.splitlines()[2:] == [f"    {new}"]
