"""What can be hit on purpose: every pair in a feature is possible, and one that is not is refused with what is."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.feature_files import read
from holdfast.base.paths import project_dir
from holdfast.runner.vocabulary import all_victims
from holdfast.scenario.injection.victim import IN_THE_NETWORK, Victim
from support.tests.explained import raises_explained

VICTIMS = sorted(all_victims(), key=lambda one: len(one.name), reverse=True)
FOR_SOME_TIME = re.compile(r" for (up to )?\d+ \w+$")
OWN_SENTENCE = re.compile(r" answers \d+ \w+ late for |^the application gets | by its provider$")
NO_WORLD: Any = None  # nobody may touch it


def happenings() -> Iterator[tuple[str, Victim, str]]:
    """Every step of a feature in which something happens to a victim: the step, the victim, and what happens."""
    for file in sorted((project_dir() / "features").rglob("*.feature")):
        feature: Any = read(file)
        for step in (step for scenario in feature.walk_scenarios() for step in scenario.steps):
            hit = next((one for one in VICTIMS if step.name.startswith(f"{one.name} ")), None)
            if step.step_type == "when" and hit and not OWN_SENTENCE.search(step.name):
                yield step.name, hit, step.name.removeprefix(f"{hit.name} ")


def trouble(what: str) -> str:
    return IN_THE_NETWORK if " its packets" in what else FOR_SOME_TIME.sub("", what)


def test_every_feature_lets_only_possible_things_happen() -> None:
    found = list(happenings())
    wrong = [
        name
        for name, hit, what in found
        if (hit.impossible(trouble=trouble(what)) if FOR_SOME_TIME.search(what) else hit.impossible(loss=what))
    ]
    assert found
    assert wrong == []


def test_what_is_not_possible_is_refused_with_what_is() -> None:
    machine = next(one for one in VICTIMS if one.name == "every machine")
    with raises_explained(Unknown, headline="every machine is full.*possible.*without power"):
        machine.suffer(NO_WORLD, "is full", 5)
    with raises_explained(Unknown, headline="every machine crashes"):
        machine.lose(NO_WORLD, "crashes")
