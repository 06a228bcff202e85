"""The short table of promises with which the console of a run ends."""

from __future__ import annotations

from math import inf
from typing import Any, TextIO

from holdfast.base.terminal import is_live, write
from holdfast.report.model import VERDICTS, Promised, Run
from holdfast.report.outages import figure_of
from holdfast.runner.console.screen import fitted, is_coloured, painted, size_of

_COLOURS = {"broken": "red", "not known": "yellow", "kept": "green", "kept in part": "green"}
_ROWS = 20  # beyond these, kept promises are only counted
_WIDTH = 140  # columns of a log
_NARROWEST_TITLE = 30  # columns; with less the outages are left out


def print_table(run: Run, stream: TextIO, config: Any) -> None:
    """The promises that were judged, by subject, the red ones first."""
    rows = [(one, _restore(run, one) or _outage(run, one)) for one in run.promises if one.verdict in _COLOURS]
    rows.sort(key=lambda row: (VERDICTS.index(row[0].verdict), not row[1]))
    shown = rows[: max(_ROWS, sum(_COLOURS[one.verdict] != "green" for one, _ in rows))]
    if not shown:
        return
    width, coloured = size_of(stream).columns - 1 if is_live(stream) else _WIDTH, is_coloured(stream, config)
    cells = [(one.verdict, _id(one), outage) for one, outage in shown]
    widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
    widths = widths if width - sum(widths) >= _NARROWEST_TITLE else widths[:-1]
    lines = [""]
    for subject in run.subjects.values():
        own = [(one, row) for (one, _), row in zip(shown, cells, strict=True) if one.subject.id == subject.id]
        more = sum(one.subject.id == subject.id for one, _ in rows) - len(own)
        lines += [fitted(f"Promises of {subject.name}:", width, stream)] if own or more else []
        for one, row in own:
            padded = [cell.ljust(room) for cell, room in zip(row, widths, strict=False) if room]
            line = fitted("  ".join(["", *padded, one.promise.title]), width, stream)
            lines.append(line.replace(one.verdict, painted(one.verdict, _COLOURS[one.verdict] * coloured), 1))
        lines += [f"  {more}{' more' * bool(own)} kept, in whole or in part"] if more else []
    write(stream, "\n".join([*lines, "", ""]))


def _id(promised: Promised) -> str:
    """A user's own scenario has only a place."""
    return "" if any(one.own == promised.promise.id for one in promised.judged.results) else promised.promise.id


def _restore(run: Run, promised: Promised) -> str:
    """A drill's figures. Its traffic says nothing: the live database is never hit."""
    results = {one.uuid for one in promised.judged.results}
    figures = [one for check in run.checks if check.result.uuid in results for one in check.restores]
    return ", ".join(dict.fromkeys(one.brief for one in figures))


def _outage(run: Run, promised: Promised) -> str:
    """The longest of its scenarios' outages. One that was judged otherwise belongs to another of their promises."""
    results = {result.uuid for result in promised.judged.results}
    verdict = "kept" if promised.verdict == "kept in part" else promised.verdict
    outages = [failure for failure in run.outages if failure.result.uuid in results]
    alike = [failure for failure in outages if (failure.verdict or "kept") == verdict]
    judged_for_it = [failure for failure in alike if failure.promise == promised.promise.id]
    found = [failure.outage for failure in judged_for_it or alike]
    if not found:
        return ""
    longest = max(outage.least for outage in found)
    judged_otherwise = [failure for failure in outages if failure.verdict not in (None, verdict)]
    if not judged_for_it and any(failure.outage.least > longest for failure in judged_otherwise):
        return ""  # the shorter outage would be read as the worst one
    if all(one.is_pause for one in found) and verdict == "kept":
        return "no request failed"
    found = [one for one in found if not one.is_pause] or found
    worst = max(found, key=lambda one: (one.promised is not None, inf if one.most is None else one.most))
    return figure_of(worst, "away for ") + ("" if worst.promised is None else f", promised {worst.promised:g} s")
