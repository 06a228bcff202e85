"""Finds mistakes in feature files that behave accepts, and that would let a run pass without running some steps."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from behave.i18n import languages
from behave.model import Step
from behave.step_registry import StepRegistry

from holdfast.base.errors import ExitCode, Refusal
from holdfast.language.own_steps import is_defined_as_written, readings_of
from holdfast.language.spelling import normalize_units, spelling_variants

_MIN_SIMILARITY = 0.75  # one wrong letter in four: "Than"
_ADD_SCENARIO = 'Write a line "Scenario: ..." above it.'
_STEP_TYPES = ("given", "when", "then")
_HEADINGS = ("scenario", "scenario_outline", "background")
# Ordinary words that can start a description, although they look like a misspelt keyword.
_ORDINARY = re.compile(r"the|the[ym]|the[rs]e|thin|ten|hen|even|given?s?|driven|whenever|women|woken|token|taken")


def raise_if_any(mistakes: Iterable[str]) -> None:
    """Raise Refusal with these error messages, if there are any."""
    if distinct := list(dict.fromkeys(mistakes)):
        raise Refusal("\n".join(distinct), "No scenario was run.", ExitCode.USAGE)


def find_structure_errors(features: Sequence[Any]) -> Iterator[str]:
    """Yield an error for each misspelt keyword and each empty scenario. This needs no step definitions."""
    for feature in features:
        yield from _misspelt_keywords(feature)
        for scenario in _scenarios_and_outlines(feature):
            yield from _empty_scenario_errors(scenario)


def steps_in_descriptions(features: Iterable[Any], step_registry: StepRegistry) -> Iterator[str]:
    """Yield an error for each line that behave reads as a description, although it matches a step definition."""
    for feature in features:
        keywords = {word.strip().lower() for word in _keywords(feature, (*_STEP_TYPES, "and", "but"))}
        for element, line, text in _description_lines(feature):
            first, _, rest = text.partition(" ")
            candidates = [normalize_units(candidate) for candidate in _texts_after_keyword(text, keywords)]
            if _can_have_steps(element):  # above a scenario the same words may well be prose
                bare = _strip_markup(text)
                candidates += [normalize_units(text), normalize_units(rest)]
                candidates += spelling_variants(bare) + spelling_variants(bare.partition(" ")[2])
            if first.lower() in keywords and _is_step(spelling_variants(rest)[-1], step_registry):
                yield f"{_not_run_message(element, line, text)} {_ADD_SCENARIO}"
            elif any(_is_step(candidate, step_registry) for candidate in candidates):
                remedy = "Begin a step with Given, When or Then, or reword the line."
                yield f"{_not_run_message(element, line, text)} {remedy}"


def steps_without_scenario(feature: Any, step_registry: StepRegistry) -> Iterator[str]:
    """Yield an error for each of two description lines in a row that are whole steps, in any wording."""
    errors = {}
    keywords = _keywords(feature, (*_STEP_TYPES, "and", "but"))
    for element, line, text in _description_lines(feature):
        first, _, rest = text.partition(" ")
        steps = (Step(feature.filename, line, first, kind, rest) for kind in _STEP_TYPES)
        if first in keywords and any(readings_of(step, step_registry) for step in steps):
            errors[line] = f"{_not_run_message(element, line, text)} {_ADD_SCENARIO}"
    for line, error in errors.items():
        if line - 1 in errors or line + 1 in errors:
            yield error


def _can_have_steps(element: Any) -> bool:
    """Return whether a Gherkin element is a scenario, outline or background, as opposed to a feature or rule."""
    return element.type not in ("feature", "rule")


def _strip_markup(text: str) -> str:
    """Return a line without list, quote and Markdown markers such as "- ", "1. ", "> " and "**"."""
    return re.sub(r"^(?:\W|_|\d+[.)])+|[*_`]", "", text)


def _texts_after_keyword(text: str, keywords: Iterable[str]) -> list[str]:
    """Return the rest of a line after each keyword that it starts with, even without a space, as in "Giventhe"."""
    return [text[len(word) :].lstrip(":, ") for word in keywords if text.lower().startswith(word)]


def _scenarios_and_outlines(feature: Any) -> list[Any]:
    """Return a feature's scenarios and outlines, without the scenarios that are generated from Examples rows."""
    return [scenario for scenario in feature.walk_scenarios(with_outlines=True) if scenario._row is None]


def _description_lines(feature: Any) -> Iterator[tuple[Any, int, str]]:
    """Yield (Gherkin element, line number, text) for every description line in a feature."""
    containers = [feature, *feature.rules]
    for element in (
        *containers,
        *filter(None, (container.background for container in containers)),
        *_scenarios_and_outlines(feature),
    ):
        line_numbers = getattr(element, "description_line_numbers", [element.line] * len(element.description))
        for line, text in zip(line_numbers, element.description, strict=True):
            yield element, line, " ".join(text.split())


def _keywords(feature: Any, kinds: Iterable[str]) -> list[str]:
    """Return the Gherkin keywords of these kinds, such as "given", in the feature's language."""
    keywords: list[str] = []
    for kind in kinds:
        keywords.extend(word.strip() for word in languages[feature.language][kind] if word.strip() != "*")
    return keywords


def _misspelt_keywords(feature: Any) -> Iterator[str]:
    """Yield an error for each description line that seems to start with a misspelt Gherkin keyword."""
    steps, headings = _keywords(feature, _STEP_TYPES), _keywords(feature, _HEADINGS)
    for element, line, text in _description_lines(feature):
        first = _strip_markup(text).partition(" ")[0].rstrip(":")
        heading, colon, _ = text.partition(":")
        if colon and (keyword := _similar_keyword(heading.strip(), headings)):
            yield f'{_not_run_message(element, line, text)} Write "{keyword}:", or reword the line.'
        elif _can_have_steps(element) and first != "than" and (keyword := _similar_keyword(first, steps)):
            yield f'{_not_run_message(element, line, text)} Begin with "{keyword}" and a space, or reword the line.'


def _similar_keyword(word: str, keywords: Iterable[str]) -> str:
    """Return the keyword that a word is probably a typo of, or ""."""
    candidates = {keyword.lower(): keyword for keyword in keywords if abs(len(keyword) - len(word)) <= 1}
    if _ORDINARY.fullmatch(word.lower()) and word.lower() not in candidates:
        return ""
    close = difflib.get_close_matches(word.lower(), candidates, n=1, cutoff=_MIN_SIMILARITY)
    return candidates[close[0]] if close else ""


def _not_run_message(element: Any, line: int, text: str) -> str:
    """Return the message that behave reads this line as a description and would not run it."""
    return f'{element.filename}:{line}: "{text}" is read as description, and would not be run.'


def _is_step(text: str, step_registry: StepRegistry) -> bool:
    """Return whether a text matches any Given, When or Then definition.

    Synonyms do not count, because a description may well say "Nothing is lost".
    """
    steps = (Step("", 0, kind, kind, text) for kind in _STEP_TYPES)
    return bool(text) and any(is_defined_as_written(step, step_registry) for step in steps)


def _empty_scenario_errors(scenario: Any) -> Iterator[str]:
    """Yield an error if a scenario has no steps or an outline has no rows, unless it is tagged @wip."""
    if "wip" in scenario.effective_tags:  # it is skipped while it has no steps
        return
    if not scenario.steps:
        yield f"{scenario.location}: this scenario has no steps. Write some, or write @wip above it."
    if hasattr(scenario, "examples") and not scenario.scenarios:
        yield f"{scenario.location}: this outline has no rows. Write Examples below it, or @wip above it."
