"""The three figures about the sentences of the features."""

from __future__ import annotations

from behave.matchers import ParseMatcher
from behave.parser import parse_feature
from behave.step_registry import StepRegistry

from holdfast.runner.sentences import sharing

FIRST = """
Feature: One
  Background:
    Given a shop
  Rule: It can be said
    Scenario Outline: A word
      When somebody says <word>
      Then it is heard

      Examples: Words
        | word |
        | a    |
        | b    |
"""
SECOND = """
Feature: Two
  Scenario: A word
    When somebody says a
    Then nobody knows this sentence
"""


def test_steps_are_counted_as_they_are_written() -> None:
    known = StepRegistry()
    patterns = {"given": ["a shop"], "when": ["somebody says {word}"], "then": ["it is heard", "it is never used"]}
    for kind, texts in patterns.items():
        known.steps[kind] = [ParseMatcher(lambda _: None, text, kind) for text in texts]
    seen = sharing([parse_feature(FIRST, filename="a"), parse_feature(SECOND, filename="b")], known)
    assert (seen.written, seen.patterns, seen.once, seen.several) == (4, 4, 2, 1)
    assert str(seen) == (
        "4 steps are written with 4 patterns, 1.0 with each; 50% of the patterns are used once, 25% in several features"
    )
    assert str(sharing([], StepRegistry())) == "no sentence is known"
