"""What the gateway and operators may ask a scheduler."""

import logging
from collections.abc import Awaitable, Callable
from functools import partial
from typing import Any, Literal

from ref_common import log
from ref_common import request as numbers
from ref_common.background import later
from ref_common.errors import Refusal
from ref_common.pages import taken
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from persys_cloud import tls
from persys_cloud.orders import Shape
from persys_cloud.scheduler.acceptance import Acceptance
from persys_cloud.scheduler.agents import Agents
from persys_cloud.scheduler.decisions import START
from persys_cloud.scheduler.placement import taken_on
from persys_cloud.scheduler.records import ENDED, Records, Workload, now
from persys_cloud.scheduler.repairs import read_stats
from persys_cloud.settings import Scheduler
from persys_cloud.signatures import REFUSED
from persys_cloud.store import Away
from persys_cloud.web import body_of

_GATEWAY = "api-gateway"  # the only caller who may say for whom it calls
_USUAL_LINES = 200  # of output
_TRIES = 10  # to change a record that the leader changes, too
Page = Callable[[Request], Awaitable[Any]]


class Wish(Shape):
    """How a customer wants a workload."""

    desired_state: Literal["Running", "Stopped"]


def _client_of(request: Request) -> str:
    caller = tls.peer_of(request)
    return request.headers.get("x-persys-client", caller) if caller == _GATEWAY else caller


def _as_wished(workload: Workload, wish: str) -> Workload:
    """The record after a customer's wish; unchanged when it is so already. Raises Refusal."""
    if wish == workload.desired_state and not (wish == "Running" and workload.status in ENDED):
        return workload
    if workload.desired_state == "Deleted":
        raise Refusal(409, "being_removed", "This workload is being removed.")
    wished = workload.changed(desired_state=wish, handed_at=now(), lost_at=None)
    if wish != "Running":
        return wished.shown_as("Stopping" if wish == "Stopped" else "Deleting", "the customer has asked for it")
    anew = {"retry_count": 0, "next_retry_at": None, "has_run": False, "last_action": START}
    return wished.shown_as("Scheduled", "the customer has started it", **anew)


class Pages:
    """Every page gives JSON, and names this instance."""

    def __init__(self, settings: Scheduler, records: Records, agents: Agents) -> None:
        self._settings, self._records, self._agents = settings, records, agents
        self._acceptance = Acceptance(settings, records, agents)

    def routes(self) -> list[Route]:
        """All of them."""
        return [
            self._route("POST", "/workloads/schedule", self.order),
            self._route("GET", "/workloads", self.workloads),
            self._route("GET", "/workloads/{id}", self.workload),
            self._route("DELETE", "/workloads/{id}", self.remove, 202),
            self._route("GET", "/workloads/{id}/logs", self.output),
            self._route("PUT", "/workloads/{id}/desired-state", self.wish),
            self._route("GET", "/nodes", self.nodes),
            self._route("GET", "/reconciliation/stats", self.stats),
        ]

    def _route(self, method: str, path: str, page: Page, status: int = 200) -> Route:
        named, allowed = {"x-instance": self._settings.pod_name}, self._settings.allowed_callers.split(",")

        async def guarded(request: Request) -> Response:
            numbers.note(client=_client_of(request))
            if (caller := tls.peer_of(request)) not in allowed and self._settings.prow_client_cert == "required":
                REFUSED.labels(code := "caller_not_allowed").inc()
                log.event("auth_refused", "a caller was not let in", logging.WARNING, code=code, client=caller)
                raise Refusal(403, code, "Please use the gateway.", named)
            return JSONResponse(await page(request), status, named)

        return Route(path, guarded, methods=[method])

    async def order(self, request: Request) -> Any:
        """A new workload, or the same one again."""
        return await self._acceptance.take(await body_of(request), _client_of(request))

    async def workloads(self, request: Request) -> Any:
        """All, or those with one status."""
        status, found = request.query_params.get("status"), (await self._records.everything()).workloads.values()
        return {"workloads": [one.model_dump(mode="json") for one in found if status in (None, one.status)]}

    async def workload(self, request: Request) -> Any:
        """One."""
        return (await self._records.workload(request.path_params["id"])).model_dump(mode="json")

    async def output(self, request: Request) -> Any:
        """From the engine while it has the workload, else the end that was kept."""
        workload, asked = await self._records.workload(request.path_params["id"]), request.query_params.get("tail", "")
        node, lines = await self._records.node(workload.node_id), int(asked) if asked.isdecimal() else _USUAL_LINES
        told = await self._agents.output(node, workload.id, lines) if node else None
        told = told or {"logs": workload.logs.splitlines(), "truncated": bool(workload.logs)}
        return {"workloadId": workload.id, "logs": told["logs"], "truncated": told["truncated"]}

    async def wish(self, request: Request) -> Any:
        """Stop, or start; a workload that has ended is tried again."""
        wish = taken(Wish, await body_of(request)).desired_state
        return (await self._fulfil(request.path_params["id"], wish)).model_dump(mode="json")

    async def remove(self, request: Request) -> Any:
        """Its record goes when nothing else is left of it."""
        name = request.path_params["id"]
        if sabotaged("delete-record-only"):
            await self._records.store.write({}, [(await self._records.workload(name)).key])
        else:
            await self._fulfil(name, "Deleted")
        return {"workloadId": name, "status": "Deleting"}

    async def _fulfil(self, workload_id: str, wish: str) -> Workload:
        for _ in range(_TRIES):
            old = await self._records.workload(workload_id)
            new, node = _as_wished(old, wish), await self._records.node(old.node_id)
            if await self._records.change(old, new):
                if node and new is not old:
                    later(partial(self._agents.hand_over, node, new), 0)
                return new
        raise Away

    async def nodes(self, _request: Request) -> Any:
        """All servers, with what is set aside on each."""
        known, told = await self._records.everything(), []
        for node in known.nodes.values():
            own = taken_on(node, known.workloads.values())
            told.append(node.model_dump(mode="json") | {"reservedCpu": own.cpu, "reservedMemory": own.memory})
        return {"nodes": told}

    async def stats(self, _request: Request) -> Any:
        """What was repaired."""
        return {"stats": await read_stats(self._records.store), "timestamp": now().isoformat(timespec="milliseconds")}
