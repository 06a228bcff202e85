"""The duration (RTO) and data loss (RPO) of a backup restore test: attached to its steps, and read for reports."""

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

_ATTACHMENT_NAME = "What the restore cost"
_TITLES = {"time": "time until the restored database accepted a write", "loss": "age of the oldest missing write"}


@dataclass(frozen=True, slots=True)
class RestoreFigure:
    """The bounds and the limit of a restore's duration or data loss, in seconds. The field names are stored
    in results.
    """

    what: What
    least: float
    most: float | None  # None if the restored database never became ready, or if its newest data cannot be dated
    promised: float
    verdict: Verdict  # the step's verdict: an empty database fails even if the measured loss is small
    remark: str = ""
    inferred_from: str = ""  # empty for a measured figure

    @classmethod
    def of(cls, kind: What, bounds: Bounds, limit: float, verdict: Verdict, remark: str = "") -> RestoreFigure:
        """Create a measurement from its bounds, rounded to milliseconds."""
        most = None if bounds.most == inf else round(bounds.most, 3)
        return cls(kind, round(bounds.least, 3), most, float(limit), verdict, remark)

    @property
    def title(self) -> str:
        """The display name of the measured quantity."""
        return _TITLES[self.what]

    @property
    def bounds(self) -> Bounds:
        """The lower and upper bound. A missing upper bound is infinite."""
        return Bounds(self.least, inf if self.most is None else self.most)

    @property
    def value(self) -> str:
        """The bounds as text, with a note if they were inferred rather than measured."""
        return mark_inferred(str(self.bounds), self.inferred_from)

    @property
    def line(self) -> str:
        """The line that the console prints for this measurement, below its scenario."""
        figure = f"{self.title}: {self.value}, promised {span(self.promised)}"
        return labelled("Restore", f"{figure}; {self.remark}" if self.remark else figure)

    @property
    def brief(self) -> str:
        """A short form for the console's final table, such as "back after 40 s"."""
        worst = f"over {span(self.least)}" if self.most is None else span(self.most)
        label = "back after" if self.what == "time" else "loses"
        return mark_inferred_briefly(f"{label} {worst}", self.inferred_from)

    def attach(self) -> None:
        """Attach this measurement to the running step as JSON."""
        attach_json(_ATTACHMENT_NAME, asdict(self))


def restores_of(raw_result: Mapping[str, Any], results: Path) -> list[RestoreFigure]:
    """Return the backup restore measurements that are attached to an Allure result."""
    return [RestoreFigure(**fields) for fields in read_attached(raw_result, results, _ATTACHMENT_NAME)]
