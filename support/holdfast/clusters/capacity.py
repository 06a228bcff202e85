"""Room on the machine: where something is broken, loaded or grows, only one reference system is awake."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from holdfast.base.progress import Steps
from holdfast.clusters import delivery, systems
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.systems import System


@dataclass
class SystemScheduler:
    """Gives the machine to one reference system after the other; where the platform is not ours, it does nothing."""

    platform: ClusterProvider
    steps: Steps = field(default_factory=Steps)
    everybody: Sequence[System] = field(default_factory=lambda: systems.named(systems.ALL))
    _namespace: str = ""  # of who has it now

    def make_for(self, namespace: str) -> None:
        """Let those sleep that live elsewhere, and wake who lives here. Raises Refusal when it does not come back."""
        if namespace == self._namespace:
            return
        self._namespace = namespace
        here = [one for one in self.everybody if one.namespace == namespace]
        delivery.put_to_sleep([one for one in self.everybody if one not in here], self.platform, self.steps)
        delivery.wake(here, self.platform, self.steps)

    def give_back(self) -> None:
        """Wake everybody, if anybody may have been put to sleep here."""
        if self._namespace:
            delivery.wake(self.everybody, self.platform, self.steps)
            self._namespace = ""
