"""Rewrites the steps of one scenario or background to today's wording, and names those that it cannot."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import product
from typing import Any

from behave.model import Step

from holdfast.commands.profile_check.fault_plan.team_patterns import team_may_define
from holdfast.language.own_steps import is_defined_as_written, readings_of
from holdfast.language.spelling import spelling_variants
from holdfast.migrations import steps as former

_PLACEHOLDER = re.compile("<([^<>]+)>")
Cells = Mapping[str, str]  # one row of an outline's Examples, by heading
_CELL_SEPARATOR = re.compile(r"(?<!\\)\|")


class StepRewriter:
    """Changes the `lines` of a feature file in place, and the parsed steps and rows with them.

    `rows` are those of the Examples, if the `steps` are an outline's. Today's steps must be loaded.
    """

    def __init__(self, lines: list[str], steps: Sequence[Any], rows: Sequence[Any], conjunction: str) -> None:
        self._lines = lines
        self._rows = rows
        self._uses_of_column = Counter(_PLACEHOLDER.findall(" ".join(step.name for step in steps)))
        self._conjunction = conjunction

    def rewrite(self, step: Any, store: str) -> Iterator[tuple[int, str, bool]]:
        """Update a step, and yield remarks as (line, text, whether the user must change it by hand).

        `store` is the one that an earlier step has looked up, if any.
        """
        self._rewrite_mistakes(step.table)
        texts = [_fill(step.name, cells) for cells in self._cells()]
        is_current = all(is_defined_as_written(_with_text(step, text)) for text in texts)
        if any(team_may_define(text, step.filename, step.step_type) for text in texts):
            if is_current:
                yield (
                    step.line,
                    "one of your steps may match this line, and would then run in place of holdfast's.",
                    False,
                )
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
        successors = list(self._successors(step.name, store))
        for texts in successors if former.is_former_sentence(step.name) else [*successors, [step.name]]:
            new_rows = [_cells_that_fit(step, texts, cells) for cells in self._cells()]
            if None not in new_rows:
                self._write(step, texts, new_rows)
                return True
        return self._replace_across_cells(step, store)

    def _replace_across_cells(self, step: Any, store: str) -> bool:
        """Replace a phrase that lies partly in an outline's step and partly in its only cell."""
        headings = set(_PLACEHOLDER.findall(step.name)) & set(self._cells()[0])
        if len(headings) != 1:
            return False
        (heading,) = headings
        new_texts = []
        for cells in self._cells():
            old_text = _fill(step.name, cells)
            candidates = [texts[0] for texts in self._successors(old_text, store) if len(texts) == 1]
            if is_defined_as_written(_with_text(step, old_text)):
                candidates = [old_text]
            new_texts.append(next((text for text in candidates if _is_defined(step, text)), ""))
        if not all(new_texts):
            return False
        # If the cell stays as it is, only the step changes. Otherwise the cell gets the words in which the rows differ.
        old_cells = [cells[heading] for cells in self._cells()]
        outlines = {text.replace(cell, f"<{heading}>", 1) for text, cell in zip(new_texts, old_cells, strict=True)}
        if len(outlines) == 1 and f"<{heading}>" in next(iter(outlines)):
            self._write_step(step, list(outlines))
            return True
        if self._uses_of_column[heading] > 1:  # another step needs the cells as they are
            return False
        words = [text.split() for text in new_texts]
        common = 0
        while common < min(map(len, words)) - 1 and len({row_words[common] for row_words in words}) == 1:
            common += 1
        outline = " ".join([*words[0][:common], f"<{heading}>"])
        self._write(step, [outline], [{heading: " ".join(row_words[common:])} for row_words in words])
        return True

    def _write(self, step: Any, texts: Sequence[str], new_rows: Sequence[Cells | None]) -> None:
        for row, cells in zip(self._rows, new_rows, strict=False):
            self._write_row(row, cells or {})
        if texts != [step.name]:
            self._write_step(step, texts)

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
            # A former phrase alone proves nothing: a team's action may have the same words.
            is_former = former.is_former_sentence(text)
            for texts in self._successors(text, store or "<store>"):
                if is_former or all(_is_defined(step, new_text) for new_text in texts):
                    return f"It has been reworded. Write something like:{_as_list(texts)}"
        return ""

    def _write_step(self, step: Any, texts: Sequence[str]) -> None:
        line = self._lines[step.line - 1]
        indent, end = line[: -len(line.lstrip())], line[len(line.rstrip("\r\n")) :]
        separator = (end or "\n") + f"{indent}{self._conjunction or step.keyword} "
        self._lines[step.line - 1] = f"{indent}{step.keyword} {separator.join(texts)}{end}"

    def _rewrite_mistakes(self, table: Any) -> None:
        for row in table if table is not None and "mistake" in table.headings else ():
            self._write_row(row, {"mistake": former.reword_mistake_cell(row["mistake"])})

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
    """Return whether the table has a new wording for this row's step, with all its values."""
    text = _fill(outline_step, cells)
    return any(any(former.successors(spelling, "any store")) for spelling in (text, *spelling_variants(text)))


def _is_defined(step: Any, text: str) -> bool:
    readings = readings_of(_with_text(step, text))
    return len(readings) == 1 and readings[0].is_supported()


def _with_text(step: Any, text: str) -> Step:
    return Step(step.filename, step.line, step.keyword, step.step_type, text)


def _fill(text: str, cells: Cells) -> str:
    return _PLACEHOLDER.sub(lambda match: cells.get(match[1], match[0]), text)


def _as_list(texts: Sequence[str]) -> str:
    return "".join(f"\n    {text}" for text in texts)
