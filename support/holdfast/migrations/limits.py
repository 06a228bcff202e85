"""Converts the `limits` of a profile that quote a Then step in its former wording."""

from __future__ import annotations

import re
from collections.abc import Iterator
from difflib import SequenceMatcher
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base.yaml_files import read_shipped


@cache
def reworded_steps() -> dict[str, dict[str, str]]:
    """Return {promise id: {former text: today's text}} for the Then steps that have a quantity."""
    return dict(read_shipped(Path(__file__).with_suffix(".yaml")))


def convert_limit(promise: str, limit: dict[str, Any]) -> dict[str, Any]:
    """Return one entry of `limits`, converted to today's wording.

    Each key quotes some words of a step, such as "30 seconds", and its value replaces them. If today's step lacks those
    words, the key becomes that whole step. A key that cannot be converted stays, so that validation names it.
    """
    if isinstance(limit.get("words"), dict):
        return limit | {"words": convert_limit(promise, limit["words"])}
    converted: dict[str, Any] = {}
    for quoted, replacement in limit.items():
        converted |= dict(_convert_quotation(promise, quoted, replacement)) or {quoted: replacement}
    return converted


def _convert_quotation(promise: str, quoted: str, replacement: Any) -> Iterator[tuple[str, Any]]:
    """Yield the (key, value) pairs that make the same change in today's steps."""
    if quoted == "reason" or not quoted.strip() or not isinstance(replacement, str | int | float):
        return
    pattern = _whole_words(_space_percent_signs(quoted))
    new = _space_percent_signs(str(replacement))
    for former, today in reworded_steps().get(promise, {}).items():
        if not pattern.search(former):
            continue
        if pattern.search(today):
            yield quoted, replacement
        elif changed := _apply_change(former, new.join(pattern.split(former)), today):
            yield today, changed


def _apply_change(before: str, after: str, text: str) -> str:
    """Replace in `text` the words that differ between `before` and `after`. Return "" if it lacks one of them."""
    old_words, new_words, words = _split(before), _split(after), _split(text)
    changed = list(words)
    for operation, start, end, new_start, new_end in SequenceMatcher(None, old_words, new_words).get_opcodes():
        if operation == "equal":
            continue
        old = old_words[start:end]
        old_positions, positions = _positions(old, old_words), _positions(old, words)
        if not old or len(old_positions) != len(positions):
            return ""
        position = positions[old_positions.index(start)]
        changed[position : position + len(old)] = ["".join(new_words[new_start:new_end]), *[""] * (len(old) - 1)]
    return "".join(changed)


def _split(text: str) -> list[str]:
    """Split a text into numbers, words and the single characters between them."""
    return re.findall(r"\d+\.\d+|\w+|.", text)


def _positions(phrase: list[str], words: list[str]) -> list[int]:
    return [index for index in range(len(words)) if words[index : index + len(phrase)] == phrase]


def _whole_words(phrase: str) -> re.Pattern[str]:
    return re.compile(rf"(?<![\w.]){re.escape(phrase)}(?!\w)")


def _space_percent_signs(text: str) -> str:
    return re.sub(r"(?<=\d)\s?%", " %", text)
