"""What only the jewelry shop has that can be hit on purpose."""

from __future__ import annotations

from holdfast.checks.workloads import liveness
from holdfast.faults import means
from holdfast.faults.means import Means
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.victim import REMOVED, Victim, remember
from holdfast_examples.jewelry_shop.binding.background.lost_worker import lose
from holdfast_examples.jewelry_shop.binding.background.valuations import WORKER

_FROZEN = Hit(means.FREEZE_PROCESS, Whom.ONE, WORKER, liveness.HANGS_S)
_KILLED = Hit(means.KILL, Whom.ONE, WORKER)
_CHILD_KILLED = Hit(Means("exec (SIGKILL, one child process)", ("child-killed",)), Whom.ONE, WORKER)

OWN = [
    Victim("a background worker", {"hangs": remember(liveness.hang, WORKER).hitting(_FROZEN)}),
    # Of the one that is at the scenario's valuation.
    Victim("the busy background worker", {REMOVED: remember(lose, "worker").hitting(_KILLED)}),
    Victim("one process of the busy background worker", {REMOVED: remember(lose, "process").hitting(_CHILD_KILLED)}),
]
