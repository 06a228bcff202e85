"""Compares the output that a page shows with what a command has really printed."""

from __future__ import annotations

import re

# Text that differs from run to run, as (pattern in the page, pattern that may take its place).
_VARIABLE_TEXT = (
    (r"/home/dev/[\w-]+", r"\S+"),  # the reader's folder
    (r"(?<=-)[a-z0-9]{8,10}-[a-z0-9]{5}\b", r"[a-z0-9]+-[a-z0-9]{5}"),  # the generated part of a pod's name
    # A measured time is a range, or a single number if both of its bounds round to the same value.
    (r"\d+\.\d+(?: to \d+\.\d+)?(?= s\b)", r"(?:\d+ min )?\d[\d,.]*(?: to \d[\d,.]*)?"),
    (r"(?:\d+ min )?\d[\d,.]*(?<![,.])", r"(?:\d+ min )?\d[\d,.]*"),  # other times, and counts
    (r"\s+", r"\s+"),  # the padding of tables
)
# Numbers that are the same in every run: a promise's id, a version, and a count of scenarios or replicas.
_FIXED_NUMBER = r"[A-Z]{2}-\d+|\d+\.\d+\.\d+|\d+(?= scenario| replica)"
_ANY_VARIABLE_TEXT = re.compile("|".join([_FIXED_NUMBER, *(f"({shown})" for shown, _ in _VARIABLE_TEXT)]))


def lines_not_printed(shown_lines: list[str], printed: str) -> list[str]:
    """Return the shown lines that the command has not printed.

    Times, folders and pod names may differ, and so may the order, because scenarios run in parallel.
    A line `...` stands for output that was left out, and ` ...` at the end of a line for the rest of that line.
    """
    missing = []
    for line in shown_lines:
        text = line.strip()
        if text not in ("", "...") and not re.search(_pattern_for(text), printed, re.MULTILINE):
            missing.append(line)
    return missing


def _pattern_for(line: str) -> str:
    """Return a regular expression for this line in any run."""
    end = "" if line.endswith(" ...") else r"\s*$"
    line = line.removesuffix(" ...")
    pattern, position = r"^\s*", 0
    for match in _ANY_VARIABLE_TEXT.finditer(line):
        if match.lastindex is None:  # a fixed number
            continue
        _, replacement = _VARIABLE_TEXT[match.lastindex - 1]
        pattern += re.escape(line[position : match.start()]) + replacement
        position = match.end()
    return pattern + re.escape(line[position:]) + end
