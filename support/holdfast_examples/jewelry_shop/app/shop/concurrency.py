"""Limits how many requests one process handles at once, and how many more may wait."""

import threading
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

# The queue size per process. It holds three seconds of a load spike, which pile up while another pod starts.
MAX_QUEUED = 24


class ConcurrencyLimiter:
    """A concurrency limit with a bounded queue.

    The queue absorbs bursts, and further requests are rejected at once.
    """

    def __init__(self, max_active: int, max_queued: int = MAX_QUEUED) -> None:
        self._admitted_slots = threading.BoundedSemaphore(max_active + max_queued)
        self._active_slots = threading.BoundedSemaphore(max_active)

    @contextmanager
    def slot(self, within: float) -> Iterator[bool]:
        """Wait up to `within` seconds for a free slot, and yield whether one was acquired.

        Hold it until the block ends.
        """
        with ExitStack() as held:
            for semaphore, seconds in ((self._admitted_slots, 0.0), (self._active_slots, within)):
                if not semaphore.acquire(timeout=seconds):
                    yield False
                    return
                held.callback(semaphore.release)
            yield True
