"""Shortens the observations and the timeline of an explanation, so that they say each thing once."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from holdfast.base.explanation import Explanation
from holdfast.base.timeline import Sight

MORE = "… (the rest is attached)"
WHOLE = "Everything that was seen"  # the name of that attachment

_LINE_LENGTH = 360  # three rows of a terminal
_CLAUSE_LENGTH = 240  # so that a quoted page leaves room for the next observation
_SIGHT_LENGTH = 100
_LAST_SIGHTS = 2  # shown after the first one
_NAMED_MEMBERS = 3  # more are only counted
_DISTINCTIVE_LENGTH = 15  # a shorter text may occur in another line by chance
# A pod's or node's name at the beginning. Its hyphen and digit distinguish it from a word or a Service.
_MEMBER = re.compile(r"(?P<name>[a-z][a-z0-9]*(?=[a-z0-9-]*-[a-z]*\d)[a-z0-9-]*)(?P<rest>:? .*)")
_SEMICOLON_OR_BRACKET = re.compile(r"; |[(){}]")


def shorten(explanation: Explanation) -> Explanation:
    """Return the explanation as people get to read it."""
    return replace(
        explanation,
        observations=shorten_observations(explanation.observations, explanation.headline),
        timeline=shorten_timeline(explanation.timeline, explanation.observations),
    )


def is_cut(short: str, whole: str) -> bool:
    """Return whether a shortened message lacks more than repetitions."""
    return short != whole and "…" in short


def shorten_observations(observations: Iterable[str], headline: str) -> list[str]:
    """Drop the clauses that the headline has, merge those that members share, and keep what fits on a line."""
    new_clauses = []
    for observation in observations:
        for clause in clauses(observation):
            if len(clause) < _DISTINCTIVE_LENGTH or not says(headline, clause):
                new_clauses.append(clause)
    return _fit_on_line(merged(new_clauses))


def shorten_timeline(sights: Sequence[Sight], observations: Sequence[str]) -> list[Sight]:
    """Keep the first sight and the last ones, or none if they would only repeat the observations."""
    observed = "; ".join(observations)

    def is_repetition(sight: Sight) -> bool:
        return len(sight.text) >= _DISTINCTIVE_LENGTH and observed.startswith(sight.text.removesuffix("…"))

    if all(is_repetition(sight) for sight in sights):
        return []
    short = []
    for sight in sights:
        text = "as above" if is_repetition(sight) else _cut(sight.text, _SIGHT_LENGTH)
        short.append(replace(sight, text=text))
    if len(short) > _LAST_SIGHTS + 2:  # a gap in the place of a single sight would save nothing
        del short[1:-_LAST_SIGHTS]
        short[1] = replace(short[1], after_gap=True)
    return short


def merged(complaints: Sequence[str]) -> list[str]:
    """Return each complaint once. What several pods or nodes share takes the place of the first, with all names."""
    names_by_text: dict[str, list[str]] = {}
    for complaint in dict.fromkeys(complaints):
        if member := _MEMBER.fullmatch(complaint):
            names_by_text.setdefault(member["rest"], []).append(member["name"])
        else:
            names_by_text.setdefault(complaint, [])
    return [_with_names(names, text) for text, names in names_by_text.items()]


def says(text: str, words: str) -> bool:
    """Return whether the words occur in the text, other than as part of a longer name or number."""
    return bool(re.search(rf"(?<![\w-]){re.escape(words)}(?![\w-]|\.\d)", text))


def clauses(text: str) -> list[str]:
    """Split a sentence at each semicolon outside of brackets."""
    parts = []
    depth = start = 0
    for token in _SEMICOLON_OR_BRACKET.finditer(text):
        if token[0] in "({":
            depth += 1
        elif token[0] in ")}":
            depth = max(0, depth - 1)
        elif depth == 0:
            parts.append(text[start : token.start()])
            start = token.end()
    return [*parts, text[start:]]


def _with_names(names: Sequence[str], text: str) -> str:
    subject = ", ".join(names[:_NAMED_MEMBERS])
    if len(names) > _NAMED_MEMBERS:
        subject += f", … ({len(names)} in all)"
    if len(names) > 1 and not text.startswith(":"):
        subject = f"each of {subject}"
    return subject + text


def _fit_on_line(observations: list[str]) -> list[str]:
    if len("; ".join(observations)) <= _LINE_LENGTH:
        return observations
    kept: list[str] = []
    for observation in observations:
        short = _cut(observation, _CLAUSE_LENGTH)
        if kept and len("; ".join([*kept, short, MORE])) > _LINE_LENGTH:
            return [*kept, MORE]
        kept.append(short)
    return kept


def _cut(text: str, length: int) -> str:
    """Cut between words: redaction comes later, and would not recognise the first half of a secret."""
    if len(text) <= length:
        return text
    last_gap = max(0, text.rfind(" ", 0, length), text.rfind(",", 0, length))
    return text[:last_gap].rstrip() + "…"
