"""Rewrites a feature's outdated steps and tags, and reports those that have no exact replacement."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base.feature_files import UnreadableFeature, read
from holdfast.base.feature_settings import configured_language
from holdfast.migrations.format1 import upgrade_table
from holdfast.runner.reading.spelling import spelling_variants

_CELL_SEPARATOR = re.compile(r"(?<!\\)\|")


def rewrite(file: Path, lines: list[str]) -> Iterator[tuple[int, str, bool]]:
    """Update a feature's outdated steps, tags and examples in `lines`, in place.

    Yield remarks as (line number, message, whether the user must act).
    """
    try:
        feature = read(file, configured_language())
    except UnreadableFeature as error:
        yield error.line, f"not upgraded: {error.why}.", True
        return
    if feature is None:
        return
    containers = [feature, *feature.rules]
    holders = list(containers)
    for container in containers:
        holders.extend(item for item in (container.background, *container.scenarios) if item)
    for holder in sorted(holders, key=lambda item: item.line):
        tags = list(getattr(holder, "tags", ()))
        rows: list[Any] = []
        for examples in getattr(holder, "examples", []):
            tags.extend(getattr(examples, "tags", ()))
            rows.extend(examples.table or ())
        for tag in tags:
            for old in set(re.findall(r"@([^\s@]+)", lines[tag.line - 1])) & set(upgrade_table("tags")):
                pattern = rf"@{re.escape(old)}(?![^\s@])"
                lines[tag.line - 1] = re.sub(pattern, f"@{upgrade_table('tags')[old]}", lines[tag.line - 1])
            if reason := upgrade_table("retired_tags").get(tag):
                lines[tag.line - 1] = re.sub(rf"@{re.escape(tag)}(?![^\s@]) ?", "", lines[tag.line - 1])
                yield tag.line, f"@{tag} is removed: {reason}.", False
        for step in getattr(holder, "steps", ()):
            if not _rewrite_step(step, rows, lines, "And" if feature.language == "en" else step.keyword):
                yield from _suggest_steps(step)


def _rewrite_step(step: Any, rows: list[Any], lines: list[str], conjunction: str) -> bool:
    """Replace an outdated step in `lines`, and return whether it has an exact replacement.

    If a parameter comes from the Examples `rows`, their cells are updated too.
    """
    for values, successors in _matches("sentences", step.name):
        cells: list[tuple[Any, int, str | None]] = []
        for placeholder in values.keys() & upgrade_table("words").keys():
            if column := re.fullmatch("<(.+)>", values[placeholder]):
                positions = [(row, row.headings.index(column[1])) for row in rows if column[1] in row.headings]
                cells += [(row, index, _current_value(placeholder, row.cells[index])) for row, index in positions]
            else:
                values[placeholder] = _current_value(placeholder, values[placeholder])
        if None in (*values.values(), *(word for _, _, word in cells)):
            continue
        for row, index, word in cells:
            written = _CELL_SEPARATOR.split(lines[row.line - 1])
            if written[index + 1].strip() == row.cells[index]:  # else another step has done it
                written[index + 1] = written[index + 1].replace(row.cells[index], str(word))
            lines[row.line - 1] = "|".join(written)
        line = lines[step.line - 1]
        indent, end = line[: -len(line.lstrip())], line[len(line.rstrip("\r\n")) :]
        separator = (end or "\n") + f"{indent}{conjunction} "
        lines[step.line - 1] = (
            f"{indent}{step.keyword} {separator.join(text.format(**values) for text in successors)}{end}"
        )
        return True
    return False


def _suggest_steps(step: Any) -> Iterator[tuple[int, str, bool]]:
    """Yield a remark that suggests similar steps, if this step was removed without an exact replacement."""
    for values, (reason, *nearest) in _matches("nearest", step.name):
        message = f"no exact replacement: {step.name}\n  In this release, {reason}."
        if nearest:
            message += " Closest steps:" + "".join(f"\n    {text.format(**values)}" for text in nearest)
        yield step.line, message, True
        return


def _current_value(placeholder: str, old: str) -> str | None:
    """Return the current spelling of a step parameter's old value, or None if it has no replacement."""
    replacements = upgrade_table("words")[placeholder]
    return str(replacements.get(old, old)) if old in replacements or "*" in replacements else None


def _matches(table_name: str, step_text: str) -> Iterator[tuple[dict[str, Any], list[str]]]:
    """Yield the placeholder values and the replacement of each entry in an upgrade table that matches the step."""
    spellings = (step_text, *spelling_variants(step_text))
    for old, new in upgrade_table(table_name).items():
        if match := next(filter(None, map(_compile_step_pattern(old).fullmatch, spellings)), None):
            yield match.groupdict(), new


@cache
def _compile_step_pattern(old: str) -> re.Pattern[str]:
    """Compile a step text with `{placeholders}` into a regular expression with named groups."""
    return re.compile(re.sub(r"\\\{(\w+)\\\}", r'(?P<\1>[^"]+)', re.escape(old)))
