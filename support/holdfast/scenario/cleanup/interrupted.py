"""After Ctrl-C, a scenario's clean-up does not wait long for a website that does not come back."""

from __future__ import annotations

import contextlib
from dataclasses import dataclass
from math import inf

from holdfast.base import interrupts
from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.observer.run import ObserverError
from holdfast.scenario.cleanup.recovery import SystemHealth
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

_MAX_WAIT_S = 5.0  # from the first check that finds only the website unhealthy


def end_traffic(world: World) -> None:
    """Stop sending requests, without waiting. Those that hang can time out while the faults are reverted."""
    traffic = world.find_traffic()
    if traffic and not traffic.running_probes.stopped:
        with contextlib.suppress(ObserverError, Unknown):  # a later clean-up waits for the traffic to end
            traffic.run.stop(0.0)


@dataclass(slots=True)
class InterruptedWait:
    """After Ctrl-C, cuts short the wait for a website's recovery.

    It still waits for the stores, because removing test data needs them.
    """

    system: Installation
    _stores_healthy_since: float = inf

    def check(self, health: SystemHealth, deadline: Deadline) -> SystemHealth:
        """Cut the wait for recovery short after Ctrl-C. Normally, just return `health` unchanged.

        After Ctrl-C, raise Refusal if the stores have been healthy for 5 s but the website is still unhealthy.
        """
        now = SYSTEM_CLOCK.now()
        if not (interrupts.is_stopping() and health.problems and self.system.is_website):
            return health
        stores = [workload for workload in self.system.workloads if self.system.profile.kind_of(workload.name)]
        if any(store.problems(deadline) for store in stores):
            self._stores_healthy_since = inf
            return health
        self._stores_healthy_since = min(self._stores_healthy_since, now)
        if now - self._stores_healthy_since >= _MAX_WAIT_S:
            remedy = "Run `holdfast profile check` to see whether it has recovered."
            raise Refusal(
                f"the run was stopped before the system had recovered: {health}.", remedy, ExitCode.INTERRUPTED
            )
        return health
