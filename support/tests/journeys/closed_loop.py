"""Limits concurrent attempts in tests, so that a slow host lowers the request rate instead of failing the test."""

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

IN_FLIGHT = 3  # the most concurrent scheduled attempts per probe; the same limit applies to its extra attempts


@contextmanager
def closed_loop(unless: Callable[[], object] = bool) -> Iterator[None]:
    """Make the observer start an attempt only while fewer than `IN_FLIGHT` are running, unless `unless()` is true.

    The shop, the agent and the test share one interpreter. An open loop that it cannot keep up with never recovers:
    each waiting attempt costs a thread and slows down the others, until all of them time out.
    """

    attempts_by_pacer: defaultdict[object, set[asyncio.Task[Any]]] = defaultdict(set)  # by the task that paces them

    class ClosedLoop(runs.AgentRun):
        def _start_attempt(self, *args: Any, **kwargs: Any) -> asyncio.Task[Any]:
            in_flight = attempts_by_pacer[asyncio.current_task()]
            in_flight.add(attempt := super()._start_attempt(*args, **kwargs))
            attempt.add_done_callback(in_flight.discard)
            return attempt

        async def _sleep_unless_stopped(self, moment: float) -> bool:
            in_flight = attempts_by_pacer[asyncio.current_task()]
            while (
                (continues := await super()._sleep_unless_stopped(moment))
                and len(in_flight) >= IN_FLIGHT
                and not unless()
            ):
                await asyncio.wait(in_flight, return_when=asyncio.FIRST_COMPLETED)
            return continues

    original_body = ProbePlan.body

    def without_ramp(plan: ProbePlan, run: str) -> dict[str, Any]:
        """Leave out the slow start, which would measure this host."""
        return original_body(plan if unless() else replace(plan, slow_start=False), run)

    with patch.object(runs, "AgentRun", ClosedLoop), patch.object(ProbePlan, "body", without_ramp):
        yield
