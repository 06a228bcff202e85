"""Shortens the observations and the timeline of an explanation, so that they say each thing once."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from dataclasses import replace

from holdfast.base.explanation import Explanation
from holdfast.base.timeline import TimelineEntry

TRUNCATION_NOTE = "… (the rest is attached)"
FULL_MESSAGE_ATTACHMENT = "Everything that was seen"  # the name of that attachment

_LINE_LENGTH = 360  # three rows of a terminal
_CLAUSE_LENGTH = 240  # so that a quoted page leaves room for the next observation
_TIMELINE_ENTRY_LENGTH = 100
_LAST_ENTRIES = 2  # shown after the first one
_NAMED_MEMBERS = 3  # more are only counted
_DISTINCTIVE_LENGTH = 15  # a shorter text may occur in another line by chance
# A pod's or node's name at the beginning. Its hyphen and digit distinguish it from a word or a Service.
_MEMBER = re.compile(r"(?P<name>[a-z][a-z0-9]*(?=[a-z0-9-]*-[a-z]*\d)[a-z0-9-]*)(?P<rest>:? .*)")
_SEMICOLON_OR_BRACKET = re.compile(r"; |[(){}]")


def shorten(explanation: Explanation) -> Explanation:
    """Return a copy of the explanation with its observations and timeline shortened for display."""
    return replace(
        explanation,
        observations=shorten_observations(explanation.observations, explanation.headline),
        timeline=shorten_timeline(explanation.timeline, explanation.observations),
    )


def is_cut(short: str, full: str) -> bool:
    """Return whether shortening a message removed information, and not just repetitions."""
    return short != full and "…" in short


def shorten_observations(observations: Iterable[str], headline: str) -> list[str]:
    """Shorten a failure's observations: drop what the headline says, merge duplicates, and truncate the rest."""
    new_clauses = []
    for observation in observations:
        for clause in split_clauses(observation):
            if len(clause) < _DISTINCTIVE_LENGTH or not contains_phrase(headline, clause):
                new_clauses.append(clause)
    return _fit_on_line(merge_complaints(new_clauses))


def shorten_timeline(entries: Sequence[TimelineEntry], observations: Sequence[str]) -> list[TimelineEntry]:
    """Keep the first timeline entry and the last ones, or none if they would only repeat the observations."""
    observed = "; ".join(observations)

    def is_repetition(entry: TimelineEntry) -> bool:
        return len(entry.text) >= _DISTINCTIVE_LENGTH and observed.startswith(entry.text.removesuffix("…"))

    if all(is_repetition(entry) for entry in entries):
        return []
    short = []
    for entry in entries:
        text = "as above" if is_repetition(entry) else _truncate(entry.text, _TIMELINE_ENTRY_LENGTH)
        short.append(replace(entry, text=text))
    if len(short) > _LAST_ENTRIES + 2:  # a gap instead of a single entry would save nothing
        del short[1:-_LAST_ENTRIES]
        short[1] = replace(short[1], after_gap=True)
    return short


def merge_complaints(complaints: Sequence[str]) -> list[str]:
    """Remove duplicate messages, and combine those that differ only in the pod or node name at their start."""
    names_by_text: dict[str, list[str]] = {}
    for complaint in dict.fromkeys(complaints):
        if member := _MEMBER.fullmatch(complaint):
            names_by_text.setdefault(member["rest"], []).append(member["name"])
        else:
            names_by_text.setdefault(complaint, [])
    return [_with_names(names, text) for text, names in names_by_text.items()]


def contains_phrase(text: str, phrase: str) -> bool:
    """Return whether the phrase occurs in the text, other than as part of a longer name or number."""
    return bool(re.search(rf"(?<![\w-]){re.escape(phrase)}(?![\w-]|\.\d)", text))


def split_clauses(text: str) -> list[str]:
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
    """Prefix a message with the pods or nodes that it applies to, as in "each of db-0, db-1 is not ready"."""
    subject = ", ".join(names[:_NAMED_MEMBERS])
    if len(names) > _NAMED_MEMBERS:
        subject += f", … ({len(names)} in all)"
    if len(names) > 1 and not text.startswith(":"):
        subject = f"each of {subject}"
    return subject + text


def _fit_on_line(observations: list[str]) -> list[str]:
    """Truncate and drop observations until they fit the length limit, with a note if any were dropped."""
    if len("; ".join(observations)) <= _LINE_LENGTH:
        return observations
    kept: list[str] = []
    for observation in observations:
        short = _truncate(observation, _CLAUSE_LENGTH)
        if kept and len("; ".join([*kept, short, TRUNCATION_NOTE])) > _LINE_LENGTH:
            return [*kept, TRUNCATION_NOTE]
        kept.append(short)
    return kept


def _truncate(text: str, length: int) -> str:
    """Truncate text at a word boundary. Redaction runs later, and would not recognise half of a secret."""
    if len(text) <= length:
        return text
    last_gap = max(0, text.rfind(" ", 0, length), text.rfind(",", 0, length))
    return text[:last_gap].rstrip() + "…"
