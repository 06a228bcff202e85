"""The two figures of a restore drill: attached to its steps, read back for console, summary, first page and exports."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass
from math import inf
from pathlib import Path
from typing import Any, Literal

from holdfast.base.explanation import labelled
from holdfast.base.inferred import mark_inferred, mark_inferred_briefly
from holdfast.report.attach import attach_json, read_attached
from holdfast.verdicts.restore import Bounds, Verdict, span

What = Literal["time", "loss"]

_NAME = "What the restore cost"
_TITLES = {"time": "until the copy took a write", "loss": "age of the oldest write that it lacks"}


@dataclass(frozen=True, slots=True)
class RestoreFigure:
    """In seconds."""

    what: What
    least: float
    most: float | None  # None: the copy never came, or nothing tells how far it reaches
    promised: float
    verdict: Verdict  # of its step: a small loss does not make up for an empty copy
    remark: str = ""
    inferred_from: str = ""  # empty for a measured figure

    @classmethod
    def of(cls, what: What, bounds: Bounds, promised: float, verdict: Verdict, remark: str = "") -> RestoreFigure:
        most = None if bounds.most == inf else round(bounds.most, 3)
        return cls(what, round(bounds.least, 3), most, float(promised), verdict, remark)

    @property
    def title(self) -> str:
        return _TITLES[self.what]

    @property
    def bounds(self) -> Bounds:
        return Bounds(self.least, inf if self.most is None else self.most)

    @property
    def value(self) -> str:
        """The bounds in words, marked if they are inferred."""
        return mark_inferred(str(self.bounds), self.inferred_from)

    @property
    def line(self) -> str:
        """For the console, below its scenario."""
        figure = f"{self.title}: {self.value}, promised {span(self.promised)}"
        return labelled("Restore", f"{figure}; {self.remark}" if self.remark else figure)

    @property
    def brief(self) -> str:
        """For the console's closing table."""
        worst = f"over {span(self.least)}" if self.most is None else span(self.most)
        label = "back after" if self.what == "time" else "loses"
        return mark_inferred_briefly(f"{label} {worst}", self.inferred_from)

    def attach(self) -> None:
        attach_json(_NAME, asdict(self))


def restores_of(told: Mapping[str, Any], results: Path) -> list[RestoreFigure]:
    """Those of a stored result."""
    return [RestoreFigure(**one) for one in read_attached(told, results, _NAME)]
