"""The marks that keep a test out of `.ci/test`, and how a fixture passes one on to its tests."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

import pytest

Function = TypeVar("Function", bound=Callable[..., object])

MAY_START_PROGRAMS = frozenset({"servers", "process", "wheel", "stores", "compose", "acceptance"})


def marks_tests(name: str) -> Callable[[Function], Function]:
    """Give the mark `name` to every test that uses this fixture, also indirectly. Put it below `@pytest.fixture`."""
    if name not in MAY_START_PROGRAMS:
        raise ValueError(f"{name!r} is not one of {sorted(MAY_START_PROGRAMS)}")

    def decorate(fixture: Function) -> Function:
        fixture.mark_for_tests = name
        return fixture

    return decorate


def add_marks_from_fixtures(test: pytest.Function) -> None:
    # Only the fixtures' names are public, and the same name means different fixtures in different files.
    for definitions in test._fixtureinfo.name2fixturedefs.values():
        name = getattr(definitions[-1].func, "mark_for_tests", None)
        if name:
            test.add_marker(name)


def may_start_programs(test: pytest.Item) -> bool:
    return any(mark.name in MAY_START_PROGRAMS for mark in test.iter_markers())
