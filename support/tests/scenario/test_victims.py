"""Features use only supported faults, and an unsupported fault is rejected with the alternatives."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.feature_files import read
from holdfast.base.paths import shipped_dir
from holdfast.runner.own_steps import meaning_of
from holdfast.runner.vocabulary import all_steps_loaded, all_victims
from holdfast.scenario.injection.victim import PACKET_FAULT_TEXT, Victim
from support.tests.explained import raises_explained

VICTIMS = sorted(all_victims(), key=lambda candidate: len(candidate.name), reverse=True)
FOR_SOME_TIME = re.compile(r" for (up to )?\d+ \w+$")
OWN_SENTENCE = re.compile(r" answers \d+ \w+ late for |^the application gets | by its provider$")
NO_WORLD: Any = None  # nobody may touch it


def happenings() -> Iterator[tuple[str, Victim, str]]:
    """Every step of a feature in which something happens to a victim: the step, the victim, and what happens."""
    for file in sorted((shipped_dir() / "features").rglob("*.feature")):
        feature: Any = read(file)
        for step in (step for scenario in feature.walk_scenarios() for step in scenario.steps):
            if step.step_type != "when":
                continue
            text = meaning_of(step)
            hit = next((candidate for candidate in VICTIMS if text.startswith(f"{candidate.name} ")), None)
            if hit and not OWN_SENTENCE.search(text):
                yield text, hit, text.removeprefix(f"{hit.name} ")


def trouble(what: str) -> str:
    return PACKET_FAULT_TEXT if " its packets" in what else FOR_SOME_TIME.sub("", what)


def test_every_feature_uses_only_supported_faults() -> None:
    with all_steps_loaded():
        found = list(happenings())
    wrong = [
        name
        for name, hit, what in found
        if (
            hit.why_unsupported(trouble=trouble(what)) if FOR_SOME_TIME.search(what) else hit.why_unsupported(loss=what)
        )
    ]
    assert found
    assert wrong == []


def test_an_unsupported_fault_is_rejected_with_the_alternatives() -> None:
    machine = next(candidate for candidate in VICTIMS if candidate.name == "every machine")
    with raises_explained(Unknown, headline="is full.*not supported for every machine.*Use.*without power"):
        machine.inject_timed(NO_WORLD, "is full", 5)
    with raises_explained(Unknown, headline="crashes.*not supported for every machine"):
        machine.inject_one_off(NO_WORLD, "crashes")
