"""Rewrites the sentences and tags of a feature that have an exact successor, and names the others."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base.feature_files import Unreadable, read
from holdfast.base.feature_settings import configured_language
from holdfast.base.releases import table
from holdfast.runner.reading.spelling import respelt

_CELL = re.compile(r"(?<!\\)\|")


def rewrite(file: Path, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Changes only the lines of steps, tags and examples that behave's parser finds."""
    try:
        feature = read(file, configured_language())
    except Unreadable as error:
        yield error.line, f"not upgraded: {error.why}.", True
        return
    if feature is None:
        return
    containers = [feature, *feature.rules]
    holders = [*containers, *(item for one in containers for item in (one.background, *one.scenarios) if item)]
    for holder in sorted(holders, key=lambda one: one.line):
        examples = getattr(holder, "examples", [])
        for tag in (tag for one in (holder, *examples) for tag in getattr(one, "tags", ())):
            for old in set(re.findall(r"@([^\s@]+)", lines[tag.line - 1])) & set(table("tags")):
                pattern = rf"@{re.escape(old)}(?![^\s@])"
                lines[tag.line - 1] = re.sub(pattern, f"@{table('tags')[old]}", lines[tag.line - 1])
            if why := table("retired_tags").get(tag):
                yield tag.line, f"@{tag} has no effect any more: {why}.", False
        rows = [row for one in examples if one.table for row in one.table]
        for step in getattr(holder, "steps", ()):
            if not _rewritten(step, rows, lines, "And" if feature.language == "en" else step.keyword):
                yield from _nearest(step)


def _rewritten(step: Any, rows: list[Any], lines: list[str], conjunction: str) -> bool:
    """Whether it had a successor. Where a gap is a column of the examples, the cells get today's words."""
    for gaps, successors in _matches("sentences", step.name):
        cells: list[tuple[Any, int, str | None]] = []
        for gap in gaps.keys() & table("words").keys():
            if column := re.fullmatch("<(.+)>", gaps[gap]):
                places = [(row, row.headings.index(column[1])) for row in rows if column[1] in row.headings]
                cells += [(row, index, _word(gap, row.cells[index])) for row, index in places]
            else:
                gaps[gap] = _word(gap, gaps[gap])
        if None in (*gaps.values(), *(word for _, _, word in cells)):
            continue
        for row, index, word in cells:
            written = _CELL.split(lines[row.line - 1])
            if written[index + 1].strip() == row.cells[index]:  # else another step has done it
                written[index + 1] = written[index + 1].replace(row.cells[index], str(word))
            lines[row.line - 1] = "|".join(written)
        line = lines[step.line - 1]
        indent, end = line[: -len(line.lstrip())], line[len(line.rstrip("\r\n")) :]
        joint = (end or "\n") + f"{indent}{conjunction} "
        lines[step.line - 1] = f"{indent}{step.keyword} {joint.join(one.format(**gaps) for one in successors)}{end}"
        return True
    return False


def _nearest(step: Any) -> Iterator[tuple[int, str, bool]]:
    for gaps, (why, *nearest) in _matches("nearest", step.name):
        today = "".join(f"\n    {one.format(**gaps)}" for one in nearest)
        yield step.line, f"no exact successor: {step.name}\n  Today {why}.{today and ' Nearest:'}{today}", True
        return


def _word(gap: str, old: str) -> str | None:
    words = table("words")[gap]
    return str(words.get(old, old)) if old in words or "*" in words else None


def _matches(name: str, sentence: str) -> Iterator[tuple[dict[str, Any], list[str]]]:
    """The entries of a table that fit a sentence, with what stands in their gaps."""
    spellings = (sentence, *respelt(sentence))
    for old, new in table(name).items():
        if found := next(filter(None, map(_pattern(old).fullmatch, spellings)), None):
            yield found.groupdict(), new


@cache
def _pattern(old: str) -> re.Pattern[str]:
    return re.compile(re.sub(r"\\\{(\w+)\\\}", r'(?P<\1>[^"]+)', re.escape(old)))
