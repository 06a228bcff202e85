"""Frees host resources for fault, load and scaling scenarios by scaling all other example systems to zero."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field

from holdfast.base.progress import ProgressReporter
from holdfast.runner.run_hooks import Scheduler
from holdfast_lab import delivery, systems
from holdfast_lab.provider import LabProvider
from holdfast_lab.systems import ExampleSystem


@dataclass
class SystemScheduler(Scheduler):
    """Keeps only the example systems under test running."""

    platform: LabProvider
    steps: ProgressReporter = field(default_factory=ProgressReporter)
    all_systems: Sequence[ExampleSystem] = field(default_factory=lambda: systems.named(systems.ALL))
    _active_namespaces: Sequence[str] = ()
    _scaled_down_names: set[str] = field(default_factory=set)

    def reserve_for(self, *namespaces: str) -> None:
        """Scale up the systems in these namespaces, and scale all others to zero.

        Raises Refusal if they do not become ready.
        """
        if namespaces == self._active_namespaces:
            return
        self._active_namespaces = namespaces
        under_test = [system for system in self.all_systems if system.namespace in namespaces]
        others = delivery.running_systems(
            [system for system in self.all_systems if system not in under_test], self.platform
        )
        # Record them first, in case a signal interrupts the scaling.
        self._scaled_down_names |= {system.name for system in others}
        delivery.scale_to_zero(others, self.platform, self.steps)
        delivery.scale_up(under_test, self.platform, self.steps)

    def release_capacity(self) -> None:
        """Scale up every system that this scheduler has scaled to zero."""
        delivery.scale_up(
            [system for system in self.all_systems if system.name in self._scaled_down_names], self.platform, self.steps
        )
        self._active_namespaces, self._scaled_down_names = (), set()
