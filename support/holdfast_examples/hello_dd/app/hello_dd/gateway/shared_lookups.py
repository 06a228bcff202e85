"""Lets customers who open the same page during a rush share one lookup of its stock and price."""

import asyncio
import time
from collections import deque
from collections.abc import Awaitable, Callable
from typing import Generic, TypeVar

# A rush is this many pages at one pod within this time. With fewer, every page makes its own calls, which carry its
# request ID.
RUSH_PAGES, RUSH_S = 120, 3.0
COLLECT_S = 0.05  # how long a shared lookup waits for more customers
T = TypeVar("T")


class SharedLookups(Generic[T]):
    """Coalesces lookups during a rush. A shared lookup starts after all its customers have come, so it is not stale."""

    def __init__(self, look_up: Callable[[str], Awaitable[T]]) -> None:
        self._look_up = look_up
        self._latest_arrivals: deque[float] = deque(maxlen=RUSH_PAGES)
        self._collecting: dict[str, asyncio.Task[T]] = {}

    async def find(self, product_id: str) -> T:
        """Return the result of a lookup of this product that starts after this call."""
        now = time.monotonic()
        self._latest_arrivals.append(now)
        is_rush = len(self._latest_arrivals) == RUSH_PAGES and now - self._latest_arrivals[0] < RUSH_S
        if not is_rush:
            return await self._look_up(product_id)
        if product_id not in self._collecting:
            self._collecting[product_id] = asyncio.create_task(self._collect_and_look_up(product_id))
        return await asyncio.shield(self._collecting[product_id])

    async def _collect_and_look_up(self, product_id: str) -> T:
        await asyncio.sleep(COLLECT_S)
        del self._collecting[product_id]
        return await self._look_up(product_id)
