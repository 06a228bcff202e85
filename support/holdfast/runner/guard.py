"""A run that judged nothing is not green."""

from __future__ import annotations

import sys
from typing import Any

from behave.model_core import Status
from behave.reporter.base import Reporter

from holdfast.base.errors import ExitCode
from holdfast.runner.subjects import subject_of
from holdfast.runner.tags import promise_ids

_JUDGED = {Status.passed, Status.failed, Status.error, Status.hook_error, Status.cleanup_error}


class NothingRunGuard(Reporter):  # type: ignore[misc]
    """The last reporter of a run: counts judged scenarios, and ends the program with NOTHING_RUN if there were none."""

    def __init__(self, config: Any) -> None:
        super().__init__(config)
        self.judged = 0
        self._skipped: dict[str, list[str]] = {}  # reason -> promises

    def feature(self, feature: Any) -> None:
        """Counts the scenarios of a feature that have run, and notes why others were skipped."""
        self.judged += sum(1 for scenario in feature.walk_scenarios() if scenario.status in _JUDGED)
        if not subject_of(feature).missing:  # that was said at the beginning
            for one in (scenario for scenario in feature.walk_scenarios() if scenario.skip_reason):
                names = promise_ids({str(tag) for tag in one.effective_tags}) or [one.name]
                self._skipped.setdefault(one.skip_reason, []).extend(names)

    def end(self) -> None:
        """Refuses to call nothing a success. SystemExit, because behave has only 0 and 1 to say."""
        for reason, promises in self._skipped.items():
            sys.stdout.write(f"Skipped {', '.join(dict.fromkeys(promises))}: {reason}\n")
        if self.judged:
            return
        sys.stdout.flush()
        sys.stderr.write("No scenario was run, so no promise was checked: see what was chosen, and what was skipped.\n")
        raise SystemExit(int(ExitCode.NOTHING_RUN))
