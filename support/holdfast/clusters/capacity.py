"""Saves host capacity: during faults, load and scaling, all other example systems are scaled to zero."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from holdfast.base.progress import Steps
from holdfast.clusters import delivery, systems
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.systems import System


@dataclass
class SystemScheduler:
    """Keeps one example system running at a time; does nothing on an existing cluster."""

    platform: ClusterProvider
    steps: Steps = field(default_factory=Steps)
    everybody: Sequence[System] = field(default_factory=lambda: systems.named(systems.ALL))
    _namespace: str = ""  # of the system that is running

    def make_for(self, namespace: str) -> None:
        """Scales the systems of this namespace up and all others to zero. Raises Refusal if they do not get Ready."""
        if namespace == self._namespace:
            return
        self._namespace = namespace
        here = [one for one in self.everybody if one.namespace == namespace]
        delivery.put_to_sleep([one for one in self.everybody if one not in here], self.platform, self.steps)
        delivery.wake(here, self.platform, self.steps)

    def give_back(self) -> None:
        """Scales all systems up again, if any may have been scaled down."""
        if self._namespace:
            delivery.wake(self.everybody, self.platform, self.steps)
            self._namespace = ""
