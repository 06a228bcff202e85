"""The shipped features and the code use the same words."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection
from functools import cache

import pytest

from holdfast.base.feature_files import features_of
from holdfast.base.paths import shipped_dir
from holdfast.language import vocabulary
from holdfast.language.own_steps import readings_of, registry
from holdfast.language.wording.reading import PARAMETER

FOLDERS = sorted({file.relative_to(shipped_dir()).parts[1] for file in shipped_dir().glob("features/*/**/*.feature")})


@cache
def literals() -> set[str]:
    """The strings in the code, and the fixed parts of its f-strings."""
    found = set()
    for folder in ("steps", "support/holdfast", "support/holdfast_examples"):
        for file in (shipped_dir() / folder).rglob("*.py"):
            if {"tests", "app", "migrations"}.isdisjoint(file.relative_to(shipped_dir()).parts):
                nodes = (node for node in ast.walk(ast.parse(file.read_bytes())) if isinstance(node, ast.Constant))
                found.update(node.value.strip(", ") for node in nodes if isinstance(node.value, str))
    return found


def is_in_the_code(phrase: str, names: Collection[str], parts: int = 4) -> bool:
    """Whether a phrase is a string of the code, or a few of them, with the names from a profile in between."""
    if phrase in literals() or phrase in names:
        return True
    splits = [(phrase[: gap.start()], phrase[gap.end() :]) for gap in re.finditer(",? ", phrase)]
    return parts > 1 and any(
        is_in_the_code(start, names, 1) and is_in_the_code(rest, names, parts - 1) for start, rest in splits
    )


def steps_of(folder: str) -> list:
    features = [feature for _, feature in features_of(shipped_dir() / "features" / folder)]
    steps = [step for feature in features for scenario in feature.walk_scenarios() for step in scenario.all_steps]
    return list({(step.step_type, step.name): step for step in steps}.values())


@pytest.mark.parametrize("folder", FOLDERS)
def test_every_shipped_step_matches_as_written_and_a_search_finds_its_words(folder: str) -> None:
    with vocabulary.temporary_scope(vocabulary.scope_of([folder])):
        registry.translator = None  # no synonyms
        readings = {step.name: readings_of(step) for step in steps_of(folder)}
        undefined = [text for text, found in readings.items() if not (found and found[0].is_supported())]
        assert not undefined, "; ".join(undefined)

        closed_types, names = vocabulary.phrases_by_type(), vocabulary.parts(folder)
        phrases = set()
        for (reading,) in readings.values():
            types = dict(PARAMETER.findall(reading.definition.pattern))
            phrases.add(reading.definition.pattern)
            phrases.update(one.original for one in reading.arguments if types.get(one.name) in closed_types)
    missing = sorted(phrase for phrase in phrases if not is_in_the_code(phrase, names))
    assert not missing, "; ".join(missing)
