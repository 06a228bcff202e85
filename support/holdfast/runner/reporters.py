"""The reporters that holdfast uses in place of behave's."""

from __future__ import annotations

import time
from types import SimpleNamespace
from typing import Any

from behave.reporter.base import Reporter
from behave.reporter.junit import JUnitReporter
from behave.reporter.summary import SummaryReporter

from holdfast.base.paths import is_user_feature, system_of
from holdfast.facts.folders import results_dir
from holdfast.report.labels import history_id_of
from holdfast.runner import workspace
from holdfast.runner.feature_targets import target_of_feature
from holdfast.runner.order import selected_scenarios
lazy from holdfast.report.unreached import TEAM_FEATURES, add_unreached


class TimedSummary(SummaryReporter):  # type: ignore[misc]
    """behave's summary with the run's real duration. behave starts its clock late, and counts some scenarios twice."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self._started_at = time.monotonic()
        self._has_deselected = False

    def on_scenario(self, scenario: Any) -> None:
        """Note whether a scenario was not selected, in which case it is skipped without a reason."""
        super().on_scenario(scenario)
        if scenario.status.name == "skipped" and not scenario.skip_reason:
            self._has_deselected = True

    def print_duration(self, stream: Any = None) -> None:
        """Explain why behave counts more skipped scenarios than the report, and then print the duration."""
        if self._has_deselected:
            (stream or self.stream).write('"Skipped" includes what was not selected.\n')
        super().print_duration(stream)

    @property
    def duration(self) -> float:
        """Seconds since the run began."""
        return time.monotonic() - self._started_at

    @duration.setter
    def duration(self, _: float) -> None:
        """Ignore the value. behave tries to add each feature's duration here."""

    def _do_print_problematic_scenarios(self, kind: str, scenarios: list[Any], stream: Any = None) -> None:
        """List the failed scenarios with locations that can be passed back on the command line."""
        shown = [
            SimpleNamespace(location=workspace.display_location(scenario.location), name=scenario.name)
            for scenario in scenarios
        ]
        super()._do_print_problematic_scenarios(kind, shown, stream)


class UnreachedScenarios(Reporter):  # type: ignore[misc]
    """Records the selected scenarios that the run has not reached."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self._folders_by_id: dict[str, str] = {}

    def feature(self, feature: Any) -> None:
        """Note the feature's scenarios that are still untested."""
        for scenario in selected_scenarios([feature], self.config):
            if scenario.status.name == "untested" and not target_of_feature(feature).skip_reason:
                folder = TEAM_FEATURES if is_user_feature(feature.filename) else system_of(feature.filename)
                self._folders_by_id[history_id_of(scenario)] = folder

    def end(self) -> None:
        """Store them with the results."""
        if self._folders_by_id:
            add_unreached(results_dir(), self._folders_by_id)


def replace_reporters(config: Any) -> None:
    """Replace behave's summary, and remove its JUnit reporter, because the run's record writes that file.

    A team's own reporters stay.
    """
    kept = [reporter for reporter in config.reporters if type(reporter) is not JUnitReporter]
    config.reporters[:] = [TimedSummary(config) if type(one) is SummaryReporter else one for one in kept]
    config.reporters.append(UnreachedScenarios(config))
