"""Poll intervals, and waits for a fixed time."""

from __future__ import annotations

import time
from collections.abc import Callable

from hamcrest import equal_to

from holdfast import Deadline, World

_POLL_S = 0.5  # each poll also notices a run that was stopped
_MARGIN_S = 2.0  # so that the last poll comes after the awaited moment


class Clock:
    """The real time. Tests pass a clock that does not wait."""

    def now(self) -> float:
        return time.monotonic()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)


REAL_CLOCK = Clock()


def poll_every(seconds: float) -> Callable[[Deadline], None]:
    """Return a `pause` for `world.eventually` with a fixed interval."""
    return lambda deadline: time.sleep(deadline.left(at_most=seconds))


def wait_until(world: World, moment: float, reason: str) -> None:
    """Wait until `time.monotonic()` reaches this moment. Unlike a sleep, it ends when the run is stopped."""

    def seconds_left() -> float:
        return max(0.0, moment - time.monotonic())

    def pause(_: Deadline) -> None:
        time.sleep(min(_POLL_S, seconds_left()))

    within = seconds_left() + _MARGIN_S
    world.eventually(lambda _: seconds_left(), equal_to(0.0), within, reason, pause=pause, must_take_it=True)
