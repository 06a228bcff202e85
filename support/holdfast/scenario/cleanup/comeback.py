"""A system's way back after its faults: the steps and the clean-up share one watch of it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from math import inf

from holdfast.base.waiting import SYSTEM_CLOCK, Broken, Deadline, throughout
from holdfast.observer.install import NAMESPACE
from holdfast.scenario.cleanup.recovery import SystemHealth, is_full
from holdfast.scenario.world import PASSING, World

_LAST_LOOKS_S = 2.0  # for which a system is still looked at when its time is over
_LOOK_S = 5.0  # seconds to check every component
_PAUSE_S = 0.5  # between two looks, as in any wait whose polls are cheap
_STALE_S = 5.0  # without a look, after which the earlier ones count no more

Look = Callable[[Deadline], SystemHealth]


@dataclass(slots=True)
class Comeback:
    """What is known since holdfast has last done something to the system."""

    world: World
    overdue: float = 0.0  # the longest limit that the system was seen to miss since the last fault
    _since: float = inf  # since when it has been left alone; infinite while a fault has yet to be reverted
    _changes: int = 0  # that holdfast had made to it by then
    _clean_ups: int = 0  # that had been registered at the last fault
    _calm: float | None = None  # seconds for which every look has found it at full strength
    _looked: float = -inf  # when the last look ended

    def strike(self) -> None:
        """A fault begins: nothing that was seen before counts."""
        self.overdue, self._since, self._calm = 0.0, inf, None
        self._clean_ups = self.world.clean_ups.registered

    def leave_alone(self) -> None:
        """No fault is left that holdfast has to revert."""
        self._since, self._changes, self._calm = SYSTEM_CLOCK.now(), self._count_changes(), None

    @property
    def _undisturbed(self) -> bool:
        """A later change, or a clean-up that may be one, gives the system something new to recover from."""
        now = (self._count_changes(), self.world.clean_ups.registered) if self._since < inf else None
        return now == (self._changes, self._clean_ups)

    def _count_changes(self) -> int:
        return sum(not one.endswith(f" in {NAMESPACE}") for one in self.world.suite.cluster.mutations)

    def miss(self, limit: float) -> None:
        """The system was seen not to be back after so many seconds."""
        self.overdue = max(self.overdue, limit)

    @contextmanager
    def awaited(self, limit: float) -> Iterator[None]:
        """The block waits for the system's return, and raises Broken when that has missed this limit."""
        try:
            yield
        except Broken:
            self.miss(limit)
            raise

    def left(self, limit: float) -> float:
        """Seconds to wait for the return. Once a limit was missed, all count from the end of the last fault."""
        if not (self.overdue and self._undisturbed):
            return limit
        return min(limit, max(_LAST_LOOKS_S, limit - (SYSTEM_CLOCK.now() - self._since)))

    def patience(self, seconds: float) -> float:
        """The same for a wait that promises no time: it lasts no longer than the longest limit."""
        return min(seconds, self.left(max(self.overdue, self.world.suite.limits.rejoin))) if self.overdue else seconds

    def demand_in_time(self, wait: Callable[[float], object], limit: float) -> None:
        """If the system is overdue, calls `wait` with what is left of the limit. Raises what that raises."""
        if (left := self.left(limit)) == limit:
            return
        spent = SYSTEM_CLOCK.now() - self._since
        try:
            wait(left)
        except Broken as broken:
            first, *rest = str(broken).split("\n")
            told = f"{first} It had had {spent:.0f} s since the failure before that."
            raise Broken("\n".join([told, *rest]), broken.timeline) from broken

    def glance(self, look: Look) -> None:
        """One look of the recovery check, if it is due, while a step waits for something else. It judges nothing."""
        begun = SYSTEM_CLOCK.now()
        if begun < self._looked + _PAUSE_S or not self._undisturbed:
            return
        earlier, self._calm = self._calm_so_far(), None
        with suppress(*PASSING):
            if not look(Deadline(_LOOK_S)).problems:
                # A pause counts only as far as it was due: looks that are further apart see less.
                self._calm = 0.0 if earlier is None else earlier + _PAUSE_S + SYSTEM_CLOCK.now() - begun
        self._looked = SYSTEM_CLOCK.now()

    def _calm_so_far(self) -> float | None:
        return self._calm if SYSTEM_CLOCK.now() - self._looked <= _STALE_S and self._undisturbed else None

    def stays_calm(self, look: Look, seconds: float) -> bool:
        """Whether the glances and further looks, one at least, find full strength for so long. False without any."""
        earlier, self._calm = self._calm_so_far(), None
        if earlier is None:
            return False
        try:
            throughout(look, is_full(), max(0.0, seconds - earlier), "Calm", clock=SYSTEM_CLOCK)
        except (Broken, *PASSING):
            return False
        return True
