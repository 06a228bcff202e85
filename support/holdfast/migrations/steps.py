"""Finds today's wording of a step from an earlier release, in steps.yaml.

Only `holdfast upgrade` and the message for an undefined step use this. It knows no step definitions, so it yields
candidates, and the caller takes the first that is defined.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base.yaml_files import read_shipped

_LOOKS_UP_STORE = re.compile(r"the (?:leader|primary|master|servers) of the (.+) (?:is|are) looked up")
_OUTLINE_PLACEHOLDER = re.compile("<[^<>]+>")


def successors(text: str, store: str = "") -> Iterator[list[str]]:
    """Yield each list of steps that may replace a former step. `store` is used if the step names no store."""
    for values, new_steps in _matches("steps", text):
        current: dict[str, str | None] = {name: _current_value(name, value) for name, value in values.items()}
        if store:
            current.setdefault("store", store)
        if None not in current.values() and ("store" in current or "{store}" not in " ".join(new_steps)):
            texts = [step.format_map(current) for step in new_steps]
            yield texts
            yield [_with_current_phrases(new_text) for new_text in texts]
    if (reworded := _with_current_phrases(text)) != text:
        yield [reworded]


def is_former_sentence(text: str) -> bool:
    """Return whether a text has the form of a whole step that has been reworded."""
    return any(_matches("steps", text))


def cell_successors(outline_step: str, cell: str) -> Iterator[str]:
    """Yield what may replace a cell of the Examples, which an outline's step uses."""
    for values, _ in _matches("steps", outline_step):
        for name, value in values.items():
            if _OUTLINE_PLACEHOLDER.fullmatch(value) and (current := _current_value(name, cell)):
                yield current
    yield from (texts[0] for texts in successors(cell) if len(texts) == 1)


def nearest_steps(text: str) -> tuple[str, list[str]] | None:
    """Return how today's steps differ from a former step that has no exact successor, and the nearest ones."""
    for values, (difference, *nearest) in _matches("nearest", text):
        return difference, [step.format_map(values) for step in nearest]
    return None


def reword_mistake_cell(cell: str) -> str:
    """Return today's wording of a cell in a step's table of mistakes."""
    return str(_table()["mistakes"].get(cell, cell))


def store_looked_up_in(earlier_steps: Sequence[str]) -> str:
    """Return the store named by the latest "... is looked up" step, or "" if there is none."""
    lookups = filter(None, map(_LOOKS_UP_STORE.fullmatch, reversed(earlier_steps)))
    return next((lookup[1] for lookup in lookups), "")


def _current_value(placeholder: str, value: str) -> str | None:
    """Return today's spelling of a parameter's value, or None if it has no successor."""
    replacements = _table()["values"].get(placeholder)
    if replacements is None or _OUTLINE_PLACEHOLDER.fullmatch(value):
        return value
    return str(replacements.get(value, value)) if value in replacements or "*" in replacements else None


def _with_current_phrases(text: str) -> str:
    phrases = _table()["phrases"]
    return re.sub(_any_of(phrases), lambda match: phrases[match[0]], text)


def _matches(section: str, text: str) -> Iterator[tuple[dict[str, str], list[str]]]:
    """Yield the values of the placeholders, and the entry, for each former step of a section that matches a text."""
    for pattern, entry in _patterns(section):
        if match := pattern.fullmatch(text):
            yield match.groupdict(), entry


@cache
def _patterns(section: str) -> list[tuple[re.Pattern[str], list[str]]]:
    synonyms = _table()["synonyms"]
    patterns = []
    for former, entry in _table()[section].items():
        expression = ""
        for piece in re.split(rf"(\{{\w+\}}|{_any_of(synonyms)})", former):
            if piece.startswith("{"):
                expression += f'(?P<{piece[1:-1]}>[^"]+)'
            else:
                expression += f"(?:{'|'.join(map(re.escape, [piece, *synonyms.get(piece, ())]))})"
        patterns.append((re.compile(expression), entry))
    return patterns


def _any_of(phrases: dict[str, Any]) -> str:
    """Return a pattern for one of these keys as whole words, the longest first."""
    return rf"\b(?:{'|'.join(map(re.escape, sorted(phrases, key=len, reverse=True)))})\b"


@cache
def _table() -> dict[str, dict[str, Any]]:
    return dict(read_shipped(Path(__file__).with_suffix(".yaml")))
