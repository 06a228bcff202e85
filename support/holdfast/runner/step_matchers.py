"""Keeps a team's choice of step matcher and its parameter types apart from those of the shipped steps."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from behave.matchers import ParseMatcher, get_step_matcher_factory


@contextmanager
def parse_matcher() -> Iterator[None]:
    """Use behave's `parse` matcher inside the block, whatever environment.py has chosen."""
    factory = get_step_matcher_factory()
    before = dict(vars(factory))
    factory.use_default_step_matcher("parse")
    try:
        yield
    finally:
        vars(factory).update(before)


@contextmanager
def team_types_kept() -> Iterator[None]:
    """Restore the team's parameter types after the block, which may register holdfast's under the same names."""
    team_types = {}
    for name, converter in ParseMatcher.TYPE_REGISTRY.items():
        if not str(getattr(converter, "__module__", "")).startswith(("holdfast.", "holdfast_examples.")):
            team_types[name] = converter
    try:
        yield
    finally:
        ParseMatcher.TYPE_REGISTRY.update(team_types)
