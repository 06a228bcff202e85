"""The shipped steps' matcher saves time, and matches exactly what behave's own matcher does."""

import behave
import parse
import pytest
from behave.matchers import MatchWithError, ParseMatcher, get_step_matcher_factory
from behave.runner import the_step_registry
from hypothesis import given
from hypothesis import strategies as st

from holdfast.language import vocabulary
from holdfast.language.step_matchers import FilteringParseMatcher, parse_matcher


def step(*_, **__):
    """Stands for a step's function."""


def outcome(matcher, text):
    match = matcher.match(text)
    if match is None:
        return None
    arguments = [(argument.name, argument.start, argument.end, argument.value) for argument in match.arguments]
    return match.func, match.location, arguments


PATTERN_PARTS = st.sampled_from(
    ["the ", "The ", "(a|b)", ".", " pod", "{}", "{count:d}", "{name}", "{{x}}", "{{", "}}"]
)
TEXT_PARTS = st.sampled_from(["the ", "The ", "(a|b)", ".", " pod", "3", "a", "{x}", "{", "}"])


@given(st.lists(PATTERN_PARTS, min_size=1, max_size=3, unique=True), st.lists(TEXT_PARTS, max_size=3))
def test_it_matches_what_behave_matches(pattern_parts, text_parts):
    pattern = "".join(pattern_parts)
    filled = "".join(part.format("a", count=3, name="a") for part in pattern_parts)
    for text in (filled, filled.upper(), "".join(text_parts)):
        assert outcome(FilteringParseMatcher(step, pattern), text) == outcome(ParseMatcher(step, pattern), text)


def test_a_quantifier_may_leave_out_a_character():
    pattern = "the big boxes{0,1} c"
    for text in ("the big boxe c", "the big boxes c"):
        assert ParseMatcher(step, pattern).match(text)
        assert FilteringParseMatcher(step, pattern).match(text)


def test_a_matcher_that_a_plugin_registers_stays_registered(monkeypatch):
    factory = get_step_matcher_factory()
    monkeypatch.setattr(factory, "step_matcher_class_mapping", dict(factory.step_matcher_class_mapping))
    with parse_matcher():
        factory.register_step_matcher_class("plugin", ParseMatcher)
    assert "plugin" in factory.step_matcher_class_mapping


def test_a_converters_error_is_kept_for_the_step():
    types = {"Number": parse.with_pattern(r"\w+")(lambda text: int(text))}
    match = FilteringParseMatcher(step, "it has {count:Number} pods", custom_types=types).match("it has many pods")
    assert isinstance(match, MatchWithError)


def test_a_teams_steps_get_behaves_own_matcher():
    with parse_matcher():
        assert get_step_matcher_factory().current_matcher is FilteringParseMatcher
    assert get_step_matcher_factory().step_matcher_class_mapping["parse"] is ParseMatcher


def test_every_shipped_pattern_compiles():
    """A run compiles only the patterns that it needs."""
    with vocabulary.all_steps_loaded():
        definitions = [definition for by_type in the_step_registry.steps.values() for definition in by_type]
        for definition in definitions:
            definition.compile()
    assert len(definitions) > 400


def test_an_invalid_pattern_of_a_team_is_reported_when_it_is_defined(monkeypatch):
    monkeypatch.setitem(ParseMatcher.TYPE_REGISTRY, "Unclosed", parse.with_pattern("[a")(lambda text: text))
    with vocabulary.temporary_scope(vocabulary.scope_of([])):
        monkeypatch.setattr(type(the_step_registry), "RAISE_ERROR_ON_BAD_STEP_DEFINITION", True)
        with pytest.raises(NotImplementedError):
            behave.then("it is {state:Unclosed}")(step)
