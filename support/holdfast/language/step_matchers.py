"""The matcher of the shipped steps. A team's choice of matcher and its parameter types are kept apart from it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from behave.matchers import Match, MatchWithError, ParseMatcher, get_step_matcher_factory

# What is not fixed text in a pattern: a character with a quantifier such as {0,1}, a field, or an escaped brace.
_NOT_FIXED = re.compile(r".\{\d*,\d*\}|\{[^}]*\}|[{}]")


class FilteringParseMatcher(ParseMatcher):  # type: ignore[misc]
    """behave's `parse` matcher, which first checks that a text contains the pattern's longest fixed part.

    behave tries each text against hundreds of patterns. The check rules out nearly all of them without running their
    regular expressions.
    """

    def __init__(
        self, func: Callable[..., None], pattern: str, step_type: str | None = None, custom_types: Any = None
    ) -> None:
        super().__init__(func, pattern, step_type, custom_types)
        self._fixed_text = max(_NOT_FIXED.split(pattern), key=len)

    def match(self, step_text: str) -> Match | None:
        """Return behave's match for a text, or None if the pattern does not match it."""
        if self._fixed_text not in step_text:
            return None
        try:
            arguments = self.check_match(step_text)
        except NotImplementedError:  # `parse` raises it for an invalid regular expression
            raise
        except Exception as error:  # a type's converter has failed, which behave reports when the step runs
            return MatchWithError(self.func, error)
        if arguments is None:
            return None
        match = Match(None, arguments)  # given the function, it would work out the function's location each time
        match.func, match.location = self.func, self.location
        return match


@contextmanager
def parse_matcher() -> Iterator[None]:
    """Use the `parse` syntax for the steps that are defined inside the block, whatever environment.py has chosen."""
    factory = get_step_matcher_factory()
    before = dict(vars(factory))
    parse_matcher_before = factory.step_matcher_class_mapping["parse"]
    factory.step_matcher_class_mapping["parse"] = FilteringParseMatcher
    factory.use_default_step_matcher("parse")
    try:
        yield
    finally:
        vars(factory).update(before)
        factory.step_matcher_class_mapping["parse"] = parse_matcher_before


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
