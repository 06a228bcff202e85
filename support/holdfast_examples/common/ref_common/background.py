"""Background tasks that a service runs while it serves requests."""

import asyncio
import logging
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager

from ref_common import log


@asynccontextmanager
async def run_periodically(work: Callable[[], Awaitable[None]], pause_s: float) -> AsyncIterator[None]:
    """Run `work` repeatedly in the background during the block, `pause_s` apart. Log its errors and carry on."""

    async def repeat_forever() -> None:
        while True:
            try:
                await work()
            except Exception as error:  # the database or another service may be down
                message = f"{work.__name__} goes on in {pause_s:g} s"
                log.event("work_interrupted", message, logging.WARNING, reason=type(error).__name__)
            await asyncio.sleep(pause_s)

    task = asyncio.create_task(repeat_forever())
    yield
    task.cancel()
    await asyncio.wait([task])


_delayed_tasks: set[asyncio.Task[None]] = set()


def run_later(work: Callable[[], Awaitable[object]], pause_s: float) -> None:
    """Run `work` once in the background, after `pause_s` seconds."""

    async def run_after_pause() -> None:
        await asyncio.sleep(pause_s)
        await work()

    task = asyncio.create_task(run_after_pause())
    _delayed_tasks.add(task)  # the event loop keeps only a weak reference
    task.add_done_callback(_delayed_tasks.discard)
