"""Accepts orders. Each is validated, placed and stored before the response, and sent to its agent afterwards."""

import asyncio
import contextlib
import itertools
import json
import logging
import random
from functools import partial
from typing import Any

from ref_common import log, request
from ref_common.background import run_later
from ref_common.errors import ServiceError
from ref_common.pages import invalid_request_error, validate_input
from ref_common.sabotage import sabotaged

from persys_cloud.orders import CONTAINER, Order
from persys_cloud.scheduler import metrics
from persys_cloud.scheduler.agents import AgentClient
from persys_cloud.scheduler.placement import choose_server
from persys_cloud.scheduler.records import PLACEMENT, Node, Records, Workload, hash_order
from persys_cloud.scheduler.repairs import DROPPED
from persys_cloud.settings import Scheduler
from persys_cloud.store import Away

_MAX_ATTEMPTS = 50  # after write conflicts with other schedulers; a few suffice for three schedulers
_RETRY_PAUSE_RANGE_S = (0.001, 0.01)
_DROPPED_EVERY, _INLINE_POLL_S, _RACE_DELAY_S = 5, 0.2, 0.3  # for sabotages


class OrderIntake:
    """Validates, places and stores orders."""

    def __init__(self, settings: Scheduler, records: Records, agents: AgentClient) -> None:
        self._settings, self._records, self._agents = settings, records, agents
        self._count = itertools.count(1)
        self._placement_lock = asyncio.Lock() if settings.coordination else contextlib.nullcontext()

    async def process_order(self, body: bytes, client: str) -> dict[str, Any]:
        """Process an order, and return the JSON response. Raise `ServiceError` if it is rejected."""
        try:
            order = await self._validate(body)
            if sabotaged("ack-before-store"):
                run_later(partial(self._accept_quietly, order, client), 0)
                return {"workloadId": order.id, "node_id": "", "status": "Scheduled", "repeated": False}
            return await self._accept(order, client)
        except ServiceError as refusal:
            metrics.ORDERS.labels("refused").inc()
            log.event("order_refused", "an order was refused", logging.WARNING, code=refusal.code, client=client)
            raise

    async def _validate(self, body: bytes) -> Order:
        """Parse and validate an order. Raise `ServiceError` if it is invalid."""
        try:
            order = validate_input(Order, body)
            if mistakes := order.field_errors():
                raise invalid_request_error(*({"field": field, "reason": reason} for field, reason in mistakes.items()))
        except ServiceError as refusal:
            if sabotaged("validate-late"):
                with contextlib.suppress(ValueError, KeyError):
                    await self._records.save(Workload(id=json.loads(body)["id"], name="unchecked", type=CONTAINER))
                refusal.message = f"ValidationError({refusal.details})"
            raise
        return order

    async def _accept_quietly(self, order: Order, client: str) -> None:
        """Accept an order and ignore any rejection, for the sabotage ack-before-store."""
        with contextlib.suppress(ServiceError):
            await self._accept(order, client)

    async def _accept(self, order: Order, client: str) -> dict[str, Any]:
        """Store and dispatch a new order, or recognise a duplicate, and return the JSON response."""
        workload, node = await self._records.find(order.id), None
        if workload is None:
            workload, node = await self._place(order, client)
        if workload.spec_hash != hash_order(order):
            raise ServiceError(409, "conflicting_order", "Another order has this id.")
        if workload.desired_state == "Deleted":
            raise ServiceError(409, "being_removed", "The workload with this id is being removed.")
        outcome = "accepted" if node else "repeated"
        metrics.increment(metrics.ORDERS, order.id, outcome)
        log.event(f"order_{outcome}", f"an order was {outcome}", workload_id=order.id, client=client)
        if node and self._settings.dispatch == "inline":
            await self._dispatch_and_wait(node, workload)
        elif node and workload.last_action != DROPPED:
            run_later(partial(self._agents.send_desired_state, node, workload), 0)
        return {"workloadId": order.id, "node_id": workload.node_id, "status": workload.status, "repeated": not node}

    async def _place(self, order: Order, client: str) -> tuple[Workload, Node | None]:
        """Choose a server, store the workload, and return both. The server is None if the id was stored meanwhile.

        The write is conditional: it is retried if any other workload was placed since the servers were read.
        """
        async with self._placement_lock:
            for _ in range(_MAX_ATTEMPTS):
                snapshot = await self._records.read_snapshot()
                if order.id in snapshot.workloads:
                    return snapshot.workloads[order.id], None
                node, reasons = choose_server(order, snapshot, self._settings.placement)
                workload = self._build_record(order, node, client)
                if not self._settings.coordination:  # widens the race between the read and the write
                    await asyncio.sleep(_RACE_DELAY_S)
                if await self._records.save(workload, {PLACEMENT: snapshot.placement}, placed=True):
                    log.event(
                        "placed", "a server was chosen", workload_id=order.id, node_id=node.node_id, reasons=reasons
                    )
                    return workload, node
                await asyncio.sleep(random.uniform(*_RETRY_PAUSE_RANGE_S))  # noqa: S311, a pause, not a secret
        raise Away

    def _build_record(self, order: Order, node: Node, client: str) -> Workload:
        """Build the database record of a newly placed order."""
        request_ids = request.current_request_ids.get()
        request_id = request_ids.request_id if request_ids else ""
        workload = Workload(
            **dict(order), node_id=node.node_id, spec_hash=hash_order(order), request_id=request_id, client=client
        )
        if sabotaged("drop-every-fifth") and next(self._count) % _DROPPED_EVERY == 0:
            return workload.with_fields(last_action=DROPPED)
        return workload.with_status("Running", "it runs") if sabotaged("running-at-acceptance") else workload

    async def _dispatch_and_wait(self, node: Node, workload: Workload) -> None:
        """Send a workload to its agent and wait until it has started, for DISPATCH=inline.

        A timeout marks it as Failed.
        """
        try:
            async with asyncio.timeout(self._settings.agent_timeout_s):
                await self._agents.send_desired_state(node, workload)
                while True:
                    reports = await self._agents.list_workloads(node) or {}
                    report = reports.get(workload.id)
                    if not report or not report.active_task_kind:
                        break
                    await asyncio.sleep(_INLINE_POLL_S)
        except TimeoutError:
            current = await self._records.workload(workload.id)
            await self._records.save_if_changed(current, current.with_status("Failed", "its agent took too long"))
