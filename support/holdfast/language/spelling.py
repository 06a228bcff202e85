"""Normalises steps as people type them, with "1%", "30s" or a final period, so that they match their definitions."""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import chain
from typing import Any

from behave.step_registry import StepRegistry

_UNITS = {"millisecond": "ms|msecs?", "second": "s|secs?", "minute": "m|mins?", "hour": "h|hrs?"}
_NUMBER = r"(?<![\w.,-])(\d+(?:\.\d+)?)"
_QUOTED = re.compile(r'("[^"]*")')
_TYPOGRAPHY = str.maketrans("\u201c\u201d\u201e\u2018\u2019", '"""\'\'', "\u200b\u2060\ufeff\u00ad")


def normalize_units(text: str) -> str:
    """Normalise the durations and percentages in a text: "30s" becomes "30 seconds", and "1%" becomes "1 %"."""
    text = re.sub(rf"{_NUMBER} ?(?:%|per ?cent\b)", r"\1 %", text)
    for unit, short in _UNITS.items():
        text = re.sub(rf"{_NUMBER} ?(?:{short}|{unit}s?)\b", rf"\1 {unit}s", text)
        text = re.sub(rf"(?<![\d.])1 {unit}s\b", f"1 {unit}", text)
    return text


def spelling_variants(step_name: str) -> list[str]:
    """Return normalised spellings of a step's text, the least changed first. Quoted text keeps its spelling."""
    pieces = _QUOTED.split(step_name.translate(_TYPOGRAPHY).strip().removesuffix(".").rstrip())
    pieces[::2] = [normalize_units(re.sub(r"\s+", " ", piece)) for piece in pieces[::2]]
    plain = "".join(pieces)
    pieces[::2] = [normalize_units(piece.lower()) for piece in pieces[::2]]
    return [plain, plain[:1].lower() + plain[1:], "".join(pieces)]


def normalize_undefined_steps(scenarios: Iterable[Any], step_registry: StepRegistry) -> None:
    """Change the text of each undefined step to a normalised spelling that has a definition, if there is one."""
    # holdfast's registry also knows synonyms. A step that needs them keeps the words of its author.
    find_exact = getattr(step_registry, "find_first_definition", step_registry.find_step_definition)
    for step in chain.from_iterable(scenario.all_steps for scenario in scenarios):
        if find_exact(step) is None:
            for spelling in (*spelling_variants(step.name), step.name):
                step.name = spelling
                if find_exact(step):
                    break
