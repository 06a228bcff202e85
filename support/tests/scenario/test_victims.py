"""Features use only supported faults, and an unsupported fault is rejected with the alternatives."""

from __future__ import annotations

from typing import Any

from holdfast.base.errors import Unknown
from holdfast.language.vocabulary import all_victims
from support.tests.explained import raises_explained

VICTIMS = sorted(all_victims(), key=lambda candidate: len(candidate.name), reverse=True)
NO_WORLD: Any = None  # nobody may touch it


def test_an_unsupported_fault_is_rejected_with_the_alternatives() -> None:
    machine = next(candidate for candidate in VICTIMS if candidate.name == "every node")
    with raises_explained(Unknown, headline="is full.*not supported for every node.*Use.*without power"):
        machine.inject_timed(NO_WORLD, "is full", 5)
    with raises_explained(Unknown, headline="crashes.*not supported for every node"):
        machine.inject_one_off(NO_WORLD, "crashes")
