"""Rewrites the steps of one scenario or background to today's wording, and names those that it cannot."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from typing import Any

from behave.model import Step

from holdfast.commands.profile_check.fault_plan.team_patterns import team_may_define
from holdfast.migrations import steps as former
from holdfast.runner.own_steps import is_defined_as_written, readings_of
from holdfast.runner.reading.spelling import spelling_variants

Cells = Mapping[str, str]  # one row of an outline's Examples, by heading
_CELL_SEPARATOR = re.compile(r"(?<!\\)\|")


class StepRewriter:
    """Changes the `lines` of a feature file in place, and the parsed steps and rows with them.

    `rows` are those of the Examples, if the steps are an outline's. Today's steps must be loaded.
    """

    def __init__(self, lines: list[str], rows: Sequence[Any], conjunction: str) -> None:
        self._lines = lines
        self._rows = rows
        self._conjunction = conjunction

    def rewrite(self, step: Any, store: str) -> Iterator[tuple[int, str, bool]]:
        """Update a step, and yield remarks. `store` is the one that an earlier step has looked up, if any."""
        self._rewrite_mistakes(step.table)
        texts = [_fill(step.name, cells) for cells in self._cells()]
        is_current = all(is_defined_as_written(_with_text(step, text)) for text in texts)
        if any(team_may_define(text, step.filename, step.step_type) for text in texts):
            if is_current:
                yield step.line, "one of your own steps may match this line, and then replaces holdfast's.", False
            elif any(self._successors(step.name, store)):
                yield step.line, "not rewritten, because one of your own steps may match this line.", False
        elif not (is_current or self._replace(step, store)) and (reason := self._why_not_replaced(step, store)):
            yield step.line, f"no exact replacement: {step.name}\n  {reason}", True

    def _cells(self) -> list[Cells]:
        return [dict(row.items()) for row in self._rows] or [{}]

    def _successors(self, text: str, store: str) -> Iterator[list[str]]:
        for spelling in dict.fromkeys([text, *spelling_variants(text)]):
            yield from former.successors(spelling, store)

    def _replace(self, step: Any, store: str) -> bool:
        """Write the first successor that is defined for every row, and return whether there is one."""
        for texts in (*self._successors(step.name, store), [step.name]):
            new_rows = [_cells_that_fit(step, texts, cells) for cells in self._cells()]
            if None in new_rows:
                continue
            for row, cells in zip(self._rows, new_rows, strict=False):
                self._write_row(row, cells or {})
            if texts != [step.name]:
                self._write_step(step, texts)
            return True
        return False

    def _why_not_replaced(self, step: Any, store: str) -> str:
        """Return what to do about a step of an earlier release, or "" if the step is not one."""
        for cells in self._cells():
            text = _fill(step.name, cells)
            if readings_of(_with_text(step, text)):
                continue
            for spelling in (step.name, text, *spelling_variants(text)):
                if nearest := former.nearest_steps(spelling):
                    difference, steps = nearest
                    return f"In this release, {difference}." + (f" Closest steps:{_as_list(steps)}" if steps else "")
            for texts in self._successors(text, store or "<store>"):
                return f"It has been reworded. Adapt this to your profile:{_as_list(texts)}"
        return ""

    def _write_step(self, step: Any, texts: Sequence[str]) -> None:
        line = self._lines[step.line - 1]
        indent, end = line[: -len(line.lstrip())], line[len(line.rstrip("\r\n")) :]
        separator = (end or "\n") + f"{indent}{self._conjunction or step.keyword} "
        self._lines[step.line - 1] = f"{indent}{step.keyword} {separator.join(texts)}{end}"

    def _rewrite_mistakes(self, table: Any) -> None:
        for row in table if table is not None and "mistake" in table.headings else ():
            self._write_row(row, {"mistake": former.current_mistake(row["mistake"])})

    def _write_row(self, row: Any, cells: Cells) -> None:
        written = _CELL_SEPARATOR.split(self._lines[row.line - 1])
        for heading, cell in cells.items():
            index = row.headings.index(heading)
            written[index + 1] = written[index + 1].replace(row.cells[index], cell)
            row.cells[index] = cell
        self._lines[row.line - 1] = "|".join(written)


def _cells_that_fit(step: Any, texts: Sequence[str], cells: Cells) -> Cells | None:
    """Return the cells with which these successors of a step are all defined, reworded if need be, or None."""
    used = [heading for heading in cells if f"<{heading}>" in step.name]
    if texts != [step.name] and not _has_successor(step.name, cells):
        return None
    choices = [[*former.cell_successors(step.name, cells[heading]), cells[heading]] for heading in used]
    for choice in product(*choices):
        new_cells = dict(zip(used, choice, strict=True))
        if all(_is_defined(step, _fill(text, new_cells)) for text in texts):
            return new_cells
    return None


def _has_successor(outline_step: str, cells: Cells) -> bool:
    """Return False if a row has a value without a successor, even one that today's steps would accept."""
    text = _fill(outline_step, cells)
    return any(any(former.successors(spelling, "any store")) for spelling in (text, *spelling_variants(text)))


def _is_defined(step: Any, text: str) -> bool:
    readings = readings_of(_with_text(step, text))
    return len(readings) == 1 and readings[0].is_supported()


def _with_text(step: Any, text: str) -> Step:
    return Step(step.filename, step.line, step.keyword, step.step_type, text)


def _fill(text: str, cells: Cells) -> str:
    return re.sub("<([^<>]+)>", lambda match: cells.get(match[1], match[0]), text)


def _as_list(texts: Sequence[str]) -> str:
    return "".join(f"\n    {text}" for text in texts)
