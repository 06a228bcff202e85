"""How many requests one process works on, and how many more may wait for their turn."""

import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

# Requests that may wait in each process: three seconds of a rush, as they pile up while an instance starts beside it.
WAITING = 24


class Places:
    """So many requests work at once; a bounded queue takes a burst, and everybody beyond it is refused at once."""

    def __init__(self, working: int, waiting: int = WAITING) -> None:
        self._inside = threading.BoundedSemaphore(working + waiting)
        self._working = threading.BoundedSemaphore(working)

    @contextmanager
    def taken(self, within: float) -> Iterator[bool]:
        """Whether a request has got a place within so many seconds; it keeps the place while the block lasts."""
        with ExitStack() as held:
            for places, seconds in ((self._inside, 0.0), (self._working, within)):
                if not places.acquire(timeout=seconds):
                    yield False
                    return
                held.callback(places.release)
            yield True
