"""Mistakes that behave accepts, and with which a run would be green without having checked what is written."""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from behave.i18n import languages
from behave.model import Step
from behave.step_registry import StepRegistry

from holdfast.base.errors import ExitCode, Refusal
from holdfast.runner.reading.spelling import amounts, respelt

_SHOWN = 10  # mistakes in one refusal
_LIKENESS = 0.75  # one wrong letter in four: "Than"
_TYPES = ("given", "when", "then")
_HEADINGS = ("scenario", "scenario_outline", "background")
# Words that are as like a keyword as a slip is, and begin sentences of a description.
_ORDINARY = re.compile(r"the|the[ym]|the[rs]e|thin|ten|hen|even|given?s?|driven|whenever|women|woken|token|taken")


def refuse(mistakes: Iterable[str]) -> None:
    """Raises Refusal USAGE with these mistakes, if there are any."""
    if found := list(dict.fromkeys(mistakes)):
        more = [f"There are {len(found) - _SHOWN} more."] if len(found) > _SHOWN else []
        raise Refusal("\n".join([*found[:_SHOWN], *more]), "No scenario was run.", ExitCode.USAGE)


def of_form(features: Sequence[Any]) -> Iterator[str]:
    """A sentence for each mistake that shows without the step definitions."""
    for feature in features:
        yield from _misspelt_keywords(feature)
        for scenario in _written(feature):
            yield from _hollow(scenario)


def steps_in_descriptions(features: Iterable[Any], known: StepRegistry) -> Iterator[str]:
    """A sentence for each line that behave takes for description, although it is a step with or without a keyword."""
    for feature in features:
        keywords = {word.strip().lower() for word in _keywords(feature, (*_TYPES, "and", "but"))}
        for holder, line, text in _described(feature):
            first, _, rest = text.partition(" ")
            readings = [amounts(one) for one in (text, rest, *_unglued(text, keywords))]
            if _before_steps(holder):  # above a scenario the same words may well be prose
                bare = _unmarked(text)
                readings += [one for way in (bare, bare.partition(" ")[2]) for one in respelt(way)]
            if first.lower() in keywords and _is_step(respelt(rest)[-1], known):
                yield f'{_read_as(holder, line, text)} Write a line "Scenario: ..." above it.'
            elif any(_is_step(one, known) for one in readings):
                yield f"{_read_as(holder, line, text)} Begin a step with Given, When or Then, or reword the line."


def _before_steps(holder: Any) -> bool:
    return holder.type not in ("feature", "rule")


def _unmarked(text: str) -> str:
    """A line without what a list, a quotation or Markdown has put around its words: "- ", "1. ", "> ", "**"."""
    return re.sub(r"^(?:\W|_|\d+[.)])+|[*_`]", "", text)


def _unglued(text: str, keywords: Iterable[str]) -> list[str]:
    """What follows a keyword that has no space behind it."""
    return [text[len(word) :].lstrip(":, ") for word in keywords if text.lower().startswith(word)]


def _written(feature: Any) -> list[Any]:
    """Scenarios and outlines, without those that are made of rows."""
    return [one for one in feature.walk_scenarios(with_outlines=True) if one._row is None]


def _described(feature: Any) -> Iterator[tuple[Any, int, str]]:
    """Every line of description, with what it describes and its number."""
    containers = [feature, *feature.rules]
    for holder in (*containers, *filter(None, (one.background for one in containers)), *_written(feature)):
        for text in holder.description:
            yield holder, getattr(text, "line", holder.line), " ".join(text.split())


def _keywords(feature: Any, kinds: Iterable[str]) -> list[str]:
    return [word.strip() for kind in kinds for word in languages[feature.language][kind] if word.strip() != "*"]


def _misspelt_keywords(feature: Any) -> Iterator[str]:
    steps, headings = _keywords(feature, _TYPES), _keywords(feature, _HEADINGS)
    for holder, line, text in _described(feature):
        first = _unmarked(text).partition(" ")[0].rstrip(":")
        heading, colon, _ = text.partition(":")
        if colon and (meant := _like(heading.strip(), headings)):
            yield f'{_read_as(holder, line, text)} Write "{meant}:", or reword the line.'
        elif _before_steps(holder) and first != "than" and (meant := _like(first, steps)):
            yield f'{_read_as(holder, line, text)} Begin with "{meant}" and a space, or reword the line.'


def _like(word: str, keywords: Iterable[str]) -> str:
    """The keyword that differs from a word by a slip; empty when there is none."""
    near = {one.lower(): one for one in keywords if abs(len(one) - len(word)) <= 1}
    if _ORDINARY.fullmatch(word.lower()) and word.lower() not in near:
        return ""
    close = difflib.get_close_matches(word.lower(), near, n=1, cutoff=_LIKENESS)
    return near[close[0]] if close else ""


def _read_as(holder: Any, line: int, text: str) -> str:
    return f'{holder.filename}:{line}: "{text}" is read as description, and would not be run.'


def _is_step(text: str, known: StepRegistry) -> bool:
    return bool(text) and any(known.find_step_definition(Step("", 0, kind, kind, text)) for kind in _TYPES)


def _hollow(scenario: Any) -> Iterator[str]:
    if "wip" in scenario.effective_tags:  # it is never run
        return
    if not scenario.steps:
        yield f"{scenario.location}: this scenario has no steps. Write some, or write @wip above it."
    if hasattr(scenario, "examples") and not scenario.scenarios:
        yield f"{scenario.location}: this outline has no rows. Write Examples below it, or @wip above it."
