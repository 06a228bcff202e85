"""The scheduler's HTTP API for the gateway and for operators."""

import logging
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any, Literal

from ref_common import log
from ref_common import request as request_context
from ref_common.background import run_later
from ref_common.errors import ServiceError
from ref_common.pages import validate_input
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from persys_cloud import tls
from persys_cloud.orders import CamelCaseModel
from persys_cloud.scheduler.acceptance import OrderIntake
from persys_cloud.scheduler.agents import AgentClient
from persys_cloud.scheduler.decisions import START
from persys_cloud.scheduler.placement import sum_reservations
from persys_cloud.scheduler.records import ENDED, Records, Workload, now
from persys_cloud.scheduler.repairs import read_stats
from persys_cloud.settings import Scheduler
from persys_cloud.signatures import REFUSED
from persys_cloud.store import Away
from persys_cloud.web import read_body

_GATEWAY = "api-gateway"  # the only caller that may act on behalf of a customer
_DEFAULT_TAIL_LINES = 200
_MAX_ATTEMPTS = 10  # after write conflicts with the leader
JsonHandler = Callable[[Request], Awaitable[Any]]


class Wish(CamelCaseModel):
    """The body of a request to stop or start a workload."""

    desired_state: Literal["Running", "Stopped"]


def _customer_name(request: Request) -> str:
    """Return the customer's name: from the header if the gateway is calling, and otherwise from the certificate."""
    caller = tls.peer_name(request)
    return request.headers.get("x-persys-client", caller) if caller == _GATEWAY else caller


def _with_desired_state(workload: Workload, desired_state: str) -> Workload:
    """Return the record with a new desired state, or the same object if nothing changes.

    Raise `ServiceError` if the workload is being removed.
    """
    if desired_state == workload.desired_state and not (desired_state == "Running" and workload.status in ENDED):
        return workload
    if workload.desired_state == "Deleted":
        raise ServiceError(409, "being_removed", "This workload is being removed.")
    updated = workload.with_fields(desired_state=desired_state, handed_at=now(), lost_at=None)
    if desired_state != "Running":
        return updated.with_status(
            "Stopping" if desired_state == "Stopped" else "Deleting", "the customer has asked for it"
        )
    reset = {"retry_count": 0, "next_retry_at": None, "has_run": False, "last_action": START}
    return updated.with_status("Scheduled", "the customer has started it", **reset)


def _list_entry(workload: Workload) -> dict[str, Any]:
    """Return a workload's record, with its last repair under the names that the published product uses."""
    metadata = {
        "lastReconciliationAction": workload.last_action,
        "lastReconciliationSuccess": workload.last_action_success,
    }
    return workload.model_dump(mode="json") | {"metadata": metadata}


class SchedulerApi:
    """The scheduler's request handlers. Each response is JSON, and names this pod in the header x-instance."""

    def __init__(self, settings: Scheduler, records: Records, agents: AgentClient) -> None:
        self._settings, self._records, self._agents = settings, records, agents
        self._acceptance = OrderIntake(settings, records, agents)

    def routes(self) -> list[Route]:
        """Return the routes of the scheduler's API."""
        return [
            self._route("POST", "/workloads/schedule", self.order),
            self._route("GET", "/workloads", self.workloads),
            self._route("GET", "/workloads/{id}", self.workload),
            self._route("DELETE", "/workloads/{id}", self.remove, 202),
            self._route("GET", "/workloads/{id}/logs", self.output),
            self._route("PUT", "/workloads/{id}/desired-state", self.set_desired_state),
            self._route("GET", "/nodes", self.nodes),
            self._route("GET", "/reconciliation/stats", self.stats),
        ]

    def _route(self, method: str, path: str, handler: JsonHandler, status: int = 200) -> Route:
        """Build a route that admits only the allowed callers, and returns the handler's result as JSON."""
        headers, allowed = {"x-instance": self._settings.pod_name}, self._settings.allowed_callers.split(",")

        async def guarded(request: Request) -> Response:
            """Check the name in the caller's certificate, and then call the handler."""
            request_context.add_log_fields(client=_customer_name(request))
            caller = tls.peer_name(request)
            if caller not in allowed and self._settings.prow_client_cert == "required":
                code = "caller_not_allowed"
                REFUSED.labels(code).inc()
                log.event("auth_refused", "a caller was not let in", logging.WARNING, code=code, client=caller)
                raise ServiceError(403, code, "Please use the gateway.", headers)
            return JSONResponse(await handler(request), status, headers)

        return Route(path, guarded, methods=[method])

    async def order(self, request: Request) -> Any:
        """Accept an order for a workload. Repeating an order has no further effect."""
        return await self._acceptance.process_order(await read_body(request), _customer_name(request))

    async def workloads(self, request: Request) -> Any:
        """List all workloads, or those with the status in the query."""
        status = request.query_params.get("status")
        snapshot = await self._records.read_snapshot()
        matching = [workload for workload in snapshot.workloads.values() if status in (None, workload.status)]
        return [_list_entry(workload) for workload in matching]

    async def workload(self, request: Request) -> Any:
        """Return the record of one workload."""
        return (await self._records.workload(request.path_params["id"])).model_dump(mode="json")

    async def output(self, request: Request) -> Any:
        """Return a workload's output from its server, or the tail stored in its record if the server cannot
        provide it.
        """
        workload = await self._records.workload(request.path_params["id"])
        node = await self._records.node(workload.node_id)
        tail = request.query_params.get("tail", "")
        lines = int(tail) if tail.isdecimal() else _DEFAULT_TAIL_LINES
        output = await self._agents.output(node, workload.id, lines) if node else None
        output = output or {"logs": workload.logs.splitlines(), "truncated": bool(workload.logs)}
        return {"workloadId": workload.id, "logs": output["logs"], "truncated": output["truncated"]}

    async def set_desired_state(self, request: Request) -> Any:
        """Stop or start a workload. Starting one that has completed or failed runs it again."""
        desired_state = validate_input(Wish, await read_body(request)).desired_state
        return (await self._apply_desired_state(request.path_params["id"], desired_state)).model_dump(mode="json")

    async def remove(self, request: Request) -> Any:
        """Mark a workload for deletion. Its record is deleted after its containers are gone."""
        name = request.path_params["id"]
        if sabotaged("delete-record-only"):
            await self._records.store.write({}, [(await self._records.workload(name)).key])
        else:
            await self._apply_desired_state(name, "Deleted")
        return {"workloadId": name, "status": "Deleting"}

    async def _apply_desired_state(self, workload_id: str, desired_state: str) -> Workload:
        """Store a workload's desired state, retrying on conflicts, notify its agent, and return the new record."""
        for _ in range(_MAX_ATTEMPTS):
            old = await self._records.workload(workload_id)
            new, node = _with_desired_state(old, desired_state), await self._records.node(old.node_id)
            if await self._records.save_if_changed(old, new):
                if node and new is not old:
                    run_later(partial(self._agents.send_desired_state, node, new), 0)
                return new
        raise Away

    async def nodes(self, _request: Request) -> Any:
        """List all servers, with the CPU and memory reserved on each."""
        snapshot, entries = await self._records.read_snapshot(), []
        for node in snapshot.nodes.values():
            reserved = sum_reservations(node, snapshot.workloads.values())
            entries.append(
                node.model_dump(mode="json") | {"reservedCpu": reserved.cpu, "reservedMemory": reserved.memory}
            )
        return {"nodes": entries}

    async def stats(self, _request: Request) -> Any:
        """Return the repair statistics."""
        return {"stats": await read_stats(self._records.store), "timestamp": now().isoformat(timespec="milliseconds")}
