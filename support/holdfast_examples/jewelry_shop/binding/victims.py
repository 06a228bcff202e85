"""The fault targets that only the jewelry shop's features can name."""

from __future__ import annotations

from holdfast.plugin.faults import Hit, Means, Victim, Whom, means, stored_action
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.jewelry_shop.binding.background.child_killed import ChildKilled
from holdfast_examples.jewelry_shop.binding.background.lost_worker import kill_busy_worker
from holdfast_examples.jewelry_shop.binding.background.valuations import WORKER

_KILLED = Hit(means.KILL, Whom.ONE, WORKER)
_CHILD_KILLED = Hit(Means.of(ChildKilled.spec), Whom.ONE, WORKER)

OWN = [
    *shared_faults.pod_victims("proxy", "front"),
    *shared_faults.pod_victims("Sentinel", "cache sentinel"),
    shared_faults.hanging_victim("a background worker", WORKER),
    # The "busy" worker is the one that runs the scenario's stock valuation.
    Victim(
        "the busy background worker",
        {"is killed without warning": stored_action(kill_busy_worker, "worker").hitting(_KILLED)},
    ),
    Victim(
        "one process of the busy background worker",
        {"is killed without warning": stored_action(kill_busy_worker, "process").hitting(_CHILD_KILLED)},
    ),
]
