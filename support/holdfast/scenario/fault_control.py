"""The public handle by which a team's steps prepare and end the faults of their scenario."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.faults.base import Fault, Injection, Marker
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
lazy from holdfast.scenario.durations import end_failures
lazy from holdfast.scenario.injection.injector import injector, is_fault_ongoing, require_fault_injected


class ScenarioFaults:
    """Controls the faults of one scenario, whichever step injected them. It has no state: make one where you need it.

    Clean-up ends every fault, so a step needs this only to choose the moment.
    """

    def __init__(self, world: World) -> None:
        self._world = world

    def prepare(self) -> None:
        """Run the checks that precede a first fault now, so that they do not delay the fault itself.

        They take seconds, and refuse a scenario that may not inject faults.
        """
        injector(self._world)

    def start(self, fault: Fault, markers: Sequence[Marker]) -> Injection:
        """Inject a fault that restarts no pod, and leave it in effect. `markers` record the time of the injection."""
        return injector(self._world).inject(fault, markers, [])

    def inject_once(
        self, fault: Fault, pods: Sequence[Pod], *, alongside: bool = False, markers: Sequence[Marker] = ()
    ) -> None:
        """Inject an instantaneous fault, such as a crash. Unlike `inject`, this starts no measurement of downtime.

        `pods` may restart because of it. With `alongside`, the platform need not have recovered from an earlier fault.
        `markers`, such as `world.traffic.run`, record the time of the injection.
        """
        injector(self._world).inject_once(fault, pods, markers, alongside=alongside)

    def active(self) -> list[Injection]:
        """Return the faults that are still in effect. Each entry has its `fault`, and its planned end in `until`."""
        return list(injector(self._world).active_injections)

    def end(self, injection: Injection) -> None:
        """End a fault now, given what `inject` returned."""
        injector(self._world).end(injection)

    def end_all(self) -> None:
        """End every fault now, the latest first."""
        injector(self._world).end_all()

    def wait_for_end(self) -> None:
        """End every fault once it has lasted as long as its step says. Raises Unknown if none was injected."""
        end_failures(self._world)

    def require_injected(self) -> None:
        """Raise Unknown unless a fault was injected: without one, a check of the recovery would prove nothing."""
        require_fault_injected(self._world)

    def is_ongoing(self) -> bool:
        """Return whether a fault with a duration has been injected and not yet ended."""
        return is_fault_ongoing(self._world)
