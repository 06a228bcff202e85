"""Sentences as people type them, put into the form in which the steps know them: "1%", "30s", a final period."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

from behave.step_registry import StepRegistry

_UNITS = {"millisecond": "ms|msecs?", "second": "s|secs?", "minute": "m|mins?", "hour": "h|hrs?"}
_NUMBER = r"(?<![\w.,-])(\d+(?:\.\d+)?)"
_QUOTED = re.compile(r'("[^"]*")')
_TYPOGRAPHY = str.maketrans("\u201c\u201d\u201e\u2018\u2019", '"""\'\'', "\u200b\u2060\ufeff\u00ad")


def amounts(text: str) -> str:
    """A text with its times and percentages as the features write them."""
    text = re.sub(rf"{_NUMBER} ?(?:%|per ?cent\b)", r"\1 %", text)
    for unit, short in _UNITS.items():
        text = re.sub(rf"{_NUMBER} ?(?:{short}|{unit}s?)\b", rf"\1 {unit}s", text)
        text = re.sub(rf"(?<![\d.])1 {unit}s\b", f"1 {unit}", text)
    return text


def respelt(sentence: str) -> list[str]:
    """What a sentence may stand for, the nearest first. What is in quotes is the author's, and stays."""
    pieces = _QUOTED.split(sentence.translate(_TYPOGRAPHY).strip().removesuffix(".").rstrip())
    pieces[::2] = [amounts(re.sub(r"\s+", " ", piece)) for piece in pieces[::2]]
    plain = "".join(pieces)
    pieces[::2] = [amounts(piece.lower()) for piece in pieces[::2]]
    return [plain, plain[:1].lower() + plain[1:], "".join(pieces)]


def respell(scenarios: Iterable[Any], known: StepRegistry) -> None:
    """Gives each step that does not exist as it is written the spelling in which it does, if there is one."""
    for step in (step for scenario in scenarios for step in scenario.all_steps):
        if known.find_step_definition(step) is None:
            for spelling in (*respelt(step.name), step.name):
                step.name = spelling
                if known.find_step_definition(step):
                    break
