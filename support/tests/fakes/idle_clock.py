"""An event loop whose time passes only while it waits, so that a slow host misses no deadline in it."""

from __future__ import annotations

import asyncio
import selectors
import time
from collections.abc import Coroutine
from time import monotonic
from typing import Any
from unittest.mock import patch

_TICK_S = 1e-6  # for each turn of the loop: what happens later has a later time


class _Selector(selectors.DefaultSelector):
    def __init__(self) -> None:
        super().__init__()
        self.now = monotonic()

    def select(self, timeout: float | None = None) -> Any:
        if not (ready := super().select(0)):
            begun = monotonic()
            ready = super().select(timeout)
            waited = monotonic() - begun
            self.now += waited if timeout is None else min(waited, timeout)
        self.now += _TICK_S
        return ready


def run[T](coroutine: Coroutine[Any, Any, T]) -> T:
    """Like `asyncio.run`, but `time.monotonic` advances only while the loop is idle. Run client and server in it."""
    selector = _Selector()
    with (
        patch.object(time, "monotonic", lambda: selector.now),
        asyncio.Runner(loop_factory=lambda: asyncio.SelectorEventLoop(selector)) as runner,
    ):
        return runner.run(coroutine)
