"""What a program does beside its answers."""

import asyncio
import logging
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

from ref_common import log


@asynccontextmanager
async def again_and_again(work: Callable[[], Awaitable[None]], pause_s: float) -> AsyncIterator[None]:
    """Do something in the background, whatever becomes of it, with a pause after each time."""

    async def go_on() -> None:
        while True:
            try:
                await work()
            except Exception as error:  # the database may be away, or a service
                message = f"{work.__name__} goes on in {pause_s:g} s"
                log.event("work_interrupted", message, logging.WARNING, reason=type(error).__name__)
            await asyncio.sleep(pause_s)

    task = asyncio.create_task(go_on())
    yield
    task.cancel()
    await asyncio.wait([task])


_later: set[asyncio.Task[None]] = set()


def later(work: Callable[[], Awaitable[object]], pause_s: float) -> None:
    """Do something once, after a pause."""

    async def wait() -> None:
        await asyncio.sleep(pause_s)
        await work()

    task = asyncio.create_task(wait())
    _later.add(task)  # the loop itself would forget it
    task.add_done_callback(_later.discard)
