"""Traffic for the laboratory that a slow host thins out, instead of failing it."""

from __future__ import annotations

import asyncio
from contextlib import AbstractContextManager
from unittest.mock import patch

from holdfast.observer.agent import runs

IN_FLIGHT = 3  # attempts of one run, at most


class _ClosedLoop(runs.Run):
    async def _goes_on_at(self, moment: float) -> bool:
        while (goes_on := await super()._goes_on_at(moment)) and len(self._attempts) >= IN_FLIGHT:
            await asyncio.wait(self._attempts, return_when=asyncio.FIRST_COMPLETED)
        return goes_on


def closed_loop() -> AbstractContextManager[object]:
    """The agent begins an attempt only while few are in flight.

    The shop, the agent and the test share one interpreter. An open loop that it cannot keep up with never recovers:
    each waiting attempt costs a thread and slows down the others, until all of them time out.
    """
    return patch.object(runs, "Run", _ClosedLoop)
