"""What only the jewelry shop has that can be hit on purpose."""

from __future__ import annotations

from holdfast.checks.workloads import liveness
from holdfast.scenario.victim import REMOVED, Victim, keep
from holdfast_examples.jewelry_shop.binding.background.lost_worker import lose
from holdfast_examples.jewelry_shop.binding.background.valuations import WORKER

OWN = [
    Victim("a background worker", {"hangs": keep(liveness.hang, WORKER)}),
    # Of the one that is at the scenario's valuation.
    Victim("the busy background worker", {REMOVED: keep(lose, "worker")}),
    Victim("one process of the busy background worker", {REMOVED: keep(lose, "process")}),
]
