"""Traffic for tests that a slow host thins out, instead of failing it."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from typing import Any
from unittest.mock import patch

from holdfast.observer.agent import runs
from holdfast.observer.plan import ProbePlan

IN_FLIGHT = 3  # steady attempts of one probe, at most, and as many extra ones


@contextmanager
def closed_loop(unless: Callable[[], object] = bool) -> Iterator[None]:
    """The agent begins an attempt only while few are in flight.

    The shop, the agent and the test share one interpreter. An open loop that it cannot keep up with never recovers:
    each waiting attempt costs a thread and slows down the others, until all of them time out.
    """

    begun: defaultdict[object, set[asyncio.Task[Any]]] = defaultdict(set)  # by the task that paces them

    class ClosedLoop(runs.Run):
        def _begin(self, *given: Any, **named: Any) -> asyncio.Task[Any]:
            own = begun[asyncio.current_task()]
            own.add(attempt := super()._begin(*given, **named))
            attempt.add_done_callback(own.discard)
            return attempt

        async def _goes_on_at(self, moment: float) -> bool:
            own = begun[asyncio.current_task()]
            while (goes_on := await super()._goes_on_at(moment)) and len(own) >= IN_FLIGHT and not unless():
                await asyncio.wait(own, return_when=asyncio.FIRST_COMPLETED)
            return goes_on

    body = ProbePlan.body

    def without_ramp(plan: ProbePlan, run: str) -> dict[str, Any]:
        """Leave out the slow start, which would measure this host."""
        return body(plan if unless() else replace(plan, slow_start=False), run)

    with patch.object(runs, "Run", ClosedLoop), patch.object(ProbePlan, "body", without_ramp):
        yield
