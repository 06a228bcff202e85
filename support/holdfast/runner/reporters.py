"""The summary and JUnit reporters that holdfast uses in place of behave's."""

from __future__ import annotations

import time
from types import SimpleNamespace
from typing import Any

from behave.reporter.junit import JUnitReporter
from behave.reporter.summary import SummaryReporter

from holdfast.report import junit
from holdfast.runner import workspace


class TimedSummary(SummaryReporter):  # type: ignore[misc]
    """behave's own, which begins to count when the first feature has ended, and adds some scenarios twice."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self._begun = time.monotonic()

    @property
    def duration(self) -> float:
        """Seconds since the run began."""
        return time.monotonic() - self._begun

    @duration.setter
    def duration(self, _: float) -> None:
        """behave adds the length of each feature here."""

    def _do_print_problematic_scenarios(self, kind: str, scenarios: list[Any], stream: Any = None) -> None:
        shown = [SimpleNamespace(location=workspace.shown(one.location), name=one.name) for one in scenarios]
        super()._do_print_problematic_scenarios(kind, shown, stream)


def replace_reporters(config: Any) -> None:
    """Replace behave's reporters in its configuration. A team's own reporters stay."""
    replacements = {JUnitReporter: junit.JUnit, SummaryReporter: TimedSummary}
    for index, reporter in enumerate(config.reporters):
        if type(reporter) in replacements:
            config.reporters[index] = replacements[type(reporter)](config)
