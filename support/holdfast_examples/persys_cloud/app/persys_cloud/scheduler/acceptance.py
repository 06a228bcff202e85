"""An order is checked, given a server and stored before it is answered; its agent is told afterwards."""

import asyncio
import contextlib
import itertools
import json
import logging
import random
from functools import partial
from typing import Any

from ref_common import log, request
from ref_common.background import later
from ref_common.errors import Refusal
from ref_common.pages import invalid, taken
from ref_common.sabotage import sabotaged

from persys_cloud.orders import CONTAINER, Order
from persys_cloud.scheduler import figures
from persys_cloud.scheduler.agents import Agents
from persys_cloud.scheduler.placement import choose
from persys_cloud.scheduler.records import PLACEMENT, Node, Records, Workload, hash_of
from persys_cloud.scheduler.repairs import DROPPED
from persys_cloud.settings import Scheduler
from persys_cloud.store import Away

_TRIES = 50  # to be quicker than the other schedulers; with two rivals a few are enough
_PAUSE_S = (0.001, 0.01)  # between two of them, at random
_DROPPED_EVERY, _INLINE_LOOK_S, _CARELESS_S = 5, 0.2, 0.3  # of deliberate defects


class Acceptance:
    """Takes orders."""

    def __init__(self, settings: Scheduler, records: Records, agents: Agents) -> None:
        self._settings, self._records, self._agents = settings, records, agents
        self._count = itertools.count(1)
        self._turn = asyncio.Lock() if settings.coordination else contextlib.nullcontext()

    async def take(self, body: bytes, client: str) -> dict[str, Any]:
        """The answer to an order. Raises Refusal."""
        try:
            order = await self._checked(body)
            if sabotaged("ack-before-store"):
                later(partial(self._accept_quietly, order, client), 0)
                return {"workloadId": order.id, "nodeId": "", "status": "Scheduled", "repeated": False}
            return await self._accept(order, client)
        except Refusal as refusal:
            figures.ORDERS.labels("refused").inc()
            log.event("order_refused", "an order was refused", logging.WARNING, code=refusal.code, client=client)
            raise

    async def _checked(self, body: bytes) -> Order:
        try:
            order = taken(Order, body)
            if mistakes := order.mistakes():
                raise invalid(*({"field": field, "reason": reason} for field, reason in mistakes.items()))
        except Refusal as refusal:
            if sabotaged("validate-late"):
                with contextlib.suppress(ValueError, KeyError):
                    await self._records.save(Workload(id=json.loads(body)["id"], name="unchecked", type=CONTAINER))
                refusal.message = f"ValidationError({refusal.details})"
            raise
        return order

    async def _accept_quietly(self, order: Order, client: str) -> None:
        with contextlib.suppress(Refusal):
            await self._accept(order, client)

    async def _accept(self, order: Order, client: str) -> dict[str, Any]:
        workload, node = await self._records.find(order.id), None
        if workload is None:
            workload, node = await self._place(order, client)
        if workload.spec_hash != hash_of(order):
            raise Refusal(409, "conflicting_order", "Another order has this id.")
        if workload.desired_state == "Deleted":
            raise Refusal(409, "being_removed", "The workload with this id is being removed.")
        outcome = "accepted" if node else "repeated"
        figures.count(figures.ORDERS, order.id, outcome)
        log.event(f"order_{outcome}", f"an order was {outcome}", workload_id=order.id, client=client)
        if node and self._settings.dispatch == "inline":
            await self._see_it_done(node, workload)
        elif node and workload.last_action != DROPPED:
            later(partial(self._agents.hand_over, node, workload), 0)
        return {"workloadId": order.id, "nodeId": workload.node_id, "status": workload.status, "repeated": not node}

    async def _place(self, order: Order, client: str) -> tuple[Workload, Node | None]:
        """The new record and its server; only the record when somebody else has stored this id meanwhile.

        Decision and record are one transaction: nothing else may have been placed since the servers were looked at.
        """
        async with self._turn:
            for _ in range(_TRIES):
                known = await self._records.everything()
                if order.id in known.workloads:
                    return known.workloads[order.id], None
                node, reasons = choose(order, known, self._settings.placement)
                workload = self._record(order, node, client)
                if not self._settings.coordination:  # so that a rival comes between look and record every time
                    await asyncio.sleep(_CARELESS_S)
                if await self._records.save(workload, {PLACEMENT: known.placement}, placed=True):
                    log.event(
                        "placed", "a server was chosen", workload_id=order.id, node_id=node.node_id, reasons=reasons
                    )
                    return workload, node
                await asyncio.sleep(random.uniform(*_PAUSE_S))  # noqa: S311, a pause, not a secret
        raise Away

    def _record(self, order: Order, node: Node, client: str) -> Workload:
        number = numbers.request_id if (numbers := request.present.get()) else ""
        workload = Workload(
            **dict(order), node_id=node.node_id, spec_hash=hash_of(order), request_id=number, client=client
        )
        if sabotaged("drop-every-fifth") and next(self._count) % _DROPPED_EVERY == 0:
            return workload.changed(last_action=DROPPED)
        return workload.shown_as("Running", "it runs") if sabotaged("running-at-acceptance") else workload

    async def _see_it_done(self, node: Node, workload: Workload) -> None:
        """The customer waits for the work, and what takes longer than a call counts as failed."""
        try:
            async with asyncio.timeout(self._settings.agent_timeout_s):
                await self._agents.hand_over(node, workload)
                while (seen := (await self._agents.look(node) or {}).get(workload.id)) and seen.doing:
                    await asyncio.sleep(_INLINE_LOOK_S)
        except TimeoutError:
            present = await self._records.workload(workload.id)
            await self._records.change(present, present.shown_as("Failed", "its agent took too long"))
