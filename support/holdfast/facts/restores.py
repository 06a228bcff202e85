"""The duration (RTO) and data loss (RPO) of a backup restore test: attached to its steps, and read for reports."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass
from math import inf
from pathlib import Path
from typing import Any, Literal

from holdfast.base.explanation import labelled
from holdfast.base.inferred import mark_inferred, mark_inferred_briefly
from holdfast.facts.attach import attach_json, read_attached
from holdfast.verdicts.restore import DurationBounds, LimitResult, format_time_span

RestoreQuantity = Literal["time", "loss"]

_ATTACHMENT_NAME = "What the restore cost"
_TITLES = {"time": "time until the restored database accepted a write", "loss": "age of the oldest missing write"}


@dataclass(frozen=True, slots=True)
class RestoreMeasurement:
    """The bounds and the limit of a restore's duration or data loss, in seconds. Results store the field names."""

    what: RestoreQuantity
    least: float
    most: float | None  # None if the restored database never became ready, or if its newest data cannot be dated
    promised: float
    verdict: LimitResult  # the step's verdict: an empty database fails even if the measured loss is small
    remark: str = ""
    inferred_from: str = ""  # empty for a measured figure

    @classmethod
    def from_bounds(
        cls, kind: RestoreQuantity, bounds: DurationBounds, limit: float, verdict: LimitResult, remark: str = ""
    ) -> RestoreMeasurement:
        """Create a measurement from its bounds, rounded to milliseconds."""
        most = None if bounds.upper == inf else round(bounds.upper, 3)
        return cls(kind, round(bounds.lower, 3), most, float(limit), verdict, remark)

    @property
    def title(self) -> str:
        """The display name of the measured quantity."""
        return _TITLES[self.what]

    @property
    def bounds(self) -> DurationBounds:
        """The lower and upper bound. A missing upper bound is infinite."""
        return DurationBounds(self.least, inf if self.most is None else self.most)

    @property
    def value(self) -> str:
        """The bounds as text, with a note if they were inferred rather than measured."""
        return mark_inferred(str(self.bounds), self.inferred_from)

    @property
    def line(self) -> str:
        """The line that the console prints for this measurement, below its scenario."""
        figure = f"{self.title}: {self.value}, promised {format_time_span(self.promised)}"
        return labelled("Restore", f"{figure}; {self.remark}" if self.remark else figure)

    @property
    def brief(self) -> str:
        """A short form for the console's final table, such as "back after 40 s"."""
        worst = f"over {format_time_span(self.least)}" if self.most is None else format_time_span(self.most)
        label = "back after" if self.what == "time" else "loses"
        return mark_inferred_briefly(f"{label} {worst}", self.inferred_from)

    def attach(self) -> None:
        """Attach this measurement to the running step as JSON."""
        attach_json(_ATTACHMENT_NAME, asdict(self))


def restores_of(raw_result: Mapping[str, Any], results: Path) -> list[RestoreMeasurement]:
    """Return the backup restore measurements that are attached to an Allure result."""
    return [RestoreMeasurement(**fields) for fields in read_attached(raw_result, results, _ATTACHMENT_NAME)]
