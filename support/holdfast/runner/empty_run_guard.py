"""Lists the skipped scenarios at the end of a run, and fails the run if no scenario ran."""

from __future__ import annotations

import sys
from typing import Any

from behave.model_core import Status
from behave.reporter.base import Reporter

from holdfast.base.errors import ExitCode
from holdfast.report.verdict import opposite_topologies, required_topologies
from holdfast.runner.feature_targets import FeatureTarget, target_of_feature
from holdfast.runner.tags import promise_ids

_EXECUTED_STATUSES = {Status.passed, Status.failed, Status.error, Status.hook_error, Status.cleanup_error}


class NothingRunGuard(Reporter):  # type: ignore[misc]
    """The last reporter of a run. It exits with NOTHING_RUN if no scenario ran."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self.executed_count = 0
        self._skipped: list[tuple[FeatureTarget, str, Any]] = []  # target, promise and scenario
        # For each target and promise, the topologies that were tested, such as "leader" or "no_leader".
        self._tested_topologies: dict[tuple[FeatureTarget, str], set[str]] = {}

    def feature(self, feature: Any) -> None:
        """Count the scenarios of a finished feature that ran, and remember those that were skipped."""
        self.executed_count += sum(1 for scenario in feature.walk_scenarios() if scenario.status in _EXECUTED_STATUSES)
        if (target := target_of_feature(feature)).skip_reason:  # already reported at the start of the run
            return
        for scenario in feature.walk_scenarios():
            for name in promise_ids({str(tag) for tag in scenario.effective_tags}) or [scenario.name]:
                if scenario.skip_reason:
                    self._skipped.append((target, name, scenario))
                elif scenario.status in _EXECUTED_STATUSES:
                    self._tested_topologies.setdefault((target, name), set()).update(
                        required_topologies(scenario.effective_tags)
                    )

    def end(self) -> None:
        """Print the skip reasons, and exit with NOTHING_RUN if no scenario ran.

        behave itself exits only with 0 or 1.
        """
        by_reason: dict[str, list[str]] = {}
        for target, name, scenario in self._skipped:
            # Do not list a skip if the promise was tested by its scenario for the opposite topology.
            tested = self._tested_topologies.get((target, name), ())
            if opposite_topologies(tested).isdisjoint(required_topologies(scenario.effective_tags)):
                by_reason.setdefault(scenario.skip_reason, []).append(name)
        for reason, promises in by_reason.items():
            sys.stdout.write(f"Skipped {', '.join(dict.fromkeys(promises))}: {reason}\n")
        if self.executed_count:
            return
        sys.stdout.flush()
        sys.stderr.write("No scenario was run, so no promise was checked. Check your selection and any skip reasons.\n")
        raise SystemExit(int(ExitCode.NOTHING_RUN))
