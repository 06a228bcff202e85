"""Saves host capacity: during faults, load and scaling, all other example systems are scaled to zero."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from holdfast.base.progress import Steps
from holdfast.runner.run_hooks import Scheduler
from holdfast_lab import delivery, systems
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem


@dataclass
class SystemScheduler(Scheduler):
    """Keeps only the example systems under test running."""

    platform: LabProvider
    steps: Steps = field(default_factory=Steps)
    everybody: Sequence[ExampleSystem] = field(default_factory=lambda: systems.named(systems.ALL))
    _namespaces: Sequence[str] = ()  # of the systems that are running
    _taken: set[str] = field(default_factory=set)  # names of those that it has scaled to zero

    def make_for(self, *namespaces: str) -> None:
        """Scales the systems of these namespaces up and all others to zero. Raises Refusal unless they get Ready."""
        if namespaces == self._namespaces:
            return
        self._namespaces = namespaces
        here = [one for one in self.everybody if one.namespace in namespaces]
        others = delivery.awake([one for one in self.everybody if one not in here], self.platform)
        self._taken |= {one.name for one in others}  # first: a signal may come midway
        delivery.put_to_sleep(others, self.platform, self.steps)
        delivery.wake(here, self.platform, self.steps)

    def give_back(self) -> None:
        """Scales up again what it has scaled down."""
        delivery.wake([one for one in self.everybody if one.name in self._taken], self.platform, self.steps)
        self._namespaces, self._taken = (), set()
