"""The control of a website with a pod that is starved of CPU."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

from holdfast.checks.web.visitors import PAGE_PROBE, PageTraffic
from holdfast.checks.workloads.pressure import StarvedPod
from holdfast.scenario.incident import Incident
from holdfast.verdicts.attempts import Attempt
from support.tests.controls.control import Control, thing
from support.tests.controls.customers import IN_EFFECT, NO_WORLD, attempts, ended, happened


def starved(is_slow: Callable[[Attempt], bool]) -> Incident:
    """Return an incident in which these requests took two seconds since the fault."""
    found = []
    for attempt in attempts(PAGE_PROBE):
        is_hit = attempt.start >= IN_EFFECT and is_slow(attempt)
        found.append(replace(attempt, end=attempt.start + 2.0) if is_hit else attempt)
    return happened(Incident(NO_WORLD, PageTraffic(ended(found), "", PAGE_PROBE), None))


CONTROLS: dict[str, Control] = {
    "starved pod": thing(
        starved(lambda attempt: attempt.seq % 2 == 0), starved(lambda _: True), StarvedPod("site", "site-0", 2)
    ),
}
