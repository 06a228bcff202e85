"""After Ctrl-C, a scenario's clean-up does not wait long for a website that does not come back."""

from __future__ import annotations

import contextlib
from dataclasses import dataclass
from math import inf

from holdfast.base import interrupts
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline, Unknown
from holdfast.observer.run import ObserverError
from holdfast.scenario.cleanup.recovery import SystemHealth
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

_PATIENCE_S = 5.0  # from the first look that finds only the website unwell


def end_traffic(world: World) -> None:
    """No further requests; those that hang can time out while the faults are reverted."""
    traffic = world.find_traffic()
    if traffic and traffic.journal is None:
        with contextlib.suppress(ObserverError, Unknown):  # the clean-up waits for its end
            traffic.run.stop(0.0)


@dataclass(slots=True)
class Impatience:
    """Ends the wait for full strength. A store that recovers is waited for: test data is removed through it."""

    system: Installation
    _since: float = inf

    def check(self, seen: SystemHealth, deadline: Deadline) -> SystemHealth:
        """Returns what was seen. Raises Refusal when the wait is to end."""
        system, now = self.system, SYSTEM_CLOCK.now()
        if not (interrupts.is_stopping() and seen.problems and system.is_website):
            return seen
        stores = (one for one in system.workloads if system.profile.kind_of(one.name))
        self._since = inf if any(one.problems(deadline) for one in stores) else min(self._since, now)
        if now - self._since >= _PATIENCE_S:
            remedy = "`holdfast profile check` tells whether it has recovered."
            raise Refusal(f"the run was stopped before it had recovered: {seen}.", remedy, ExitCode.INTERRUPTED)
        return seen
