"""What budcluster tells. Messages may come twice, late or in another order; progress only moves forward."""

import logging
from typing import Any, Literal
from uuid import UUID

from pydantic import BaseModel
from ref_common import log
from ref_common.errors import Refusal

from bud_stack import kinds, messages, sidecar, web
from bud_stack.app import rules, tables
from bud_stack.app.means import Form, Means, Visit, page
from bud_stack.kinds import COMPLETED, FAILED, STARTED, TERMINATED
from bud_stack.store import Rows
from bud_stack.web import Json

RANKS = {STARTED: 1, "RUNNING": 2, COMPLETED: 3, FAILED: 3, TERMINATED: 3}  # a step only ever rises
# What changes its status when its workflow is long over, and from which ones.
WATCHED = {
    kinds.CLUSTER_STATUS: ("cluster", ["available", "not_available"]),
    kinds.DEPLOYMENT_STATUS: ("endpoint", ["running", "unhealthy"]),
}
CLUSTER = """INSERT INTO cluster (cluster_id, workflow_id, name, cpu_count, total_nodes, available_nodes)
  VALUES (%s, %s, %s, %s, %s, %s) RETURNING id::text AS cluster_id"""


class Content(BaseModel):
    """How something stands."""

    status: Literal[
        "STARTED", "RUNNING", "COMPLETED", "FAILED", "TERMINATED",
        "available", "not_available", "running", "unhealthy", "failure",
    ]  # fmt: skip
    message: str = ""
    result: Json = {}


class Payload(BaseModel):
    """What a message is about."""

    workflow_id: UUID
    event: str
    content: Content


class Event(Form):
    """A message, as the sidecar brings it."""

    id: str
    data: Any = None


async def handle(means: Means, name: str, data: Any) -> None:
    """In one transaction; one whose id is known does nothing. Raises ValueError or LookupError when unreadable."""
    told = Payload.model_validate(data["payload"])
    about: Json = {"workflow_id": str(told.workflow_id), "step": told.event}
    noting = "INSERT INTO workflow_event VALUES (%s, %s, %s, %s) ON CONFLICT DO NOTHING RETURNING 1"
    async with means.store.rows() as rows:
        new = await rows.first(noting, name, told.workflow_id, told.event, told.content.status)
        if told.content.status == FAILED and not rules.failures_count():
            log.event("step_failed", told.content.message, logging.ERROR, **about)
            return
        counts = new and await (_watched if told.event in WATCHED else _progress)(means, rows, told)
    log.event("message_handled" if counts else "event_ignored", f"{told.event} is {told.content.status}", **about)


async def _watched(means: Means, rows: Rows, told: Payload) -> bool:
    (table, before), content = WATCHED[told.event], told.content
    changing = f"""UPDATE {table} SET status = %s, reason = nullif(%s, ''), status_at = %s WHERE workflow_id = %s
      AND status = ANY(%s) AND coalesce(status_at < %s, true) RETURNING id"""  # noqa: S608
    at = content.result["at"]
    changed = await rows.first(changing, content.status, content.message, at, told.workflow_id, before, at)
    await tables.write(means, rows)
    return bool(changed)


async def _progress(means: Means, rows: Rows, told: Payload) -> bool:
    started = "SELECT * FROM workflow WHERE id = %s AND triggered_at IS NOT NULL FOR UPDATE"
    workflow, content = await rows.first(started, told.workflow_id), told.content
    if workflow is None or (rules.guarded() and workflow["status"] != "in_progress"):
        return False
    last, steps = told.event == kinds.RESULTS, workflow["steps"]
    news = content.result["steps"] if last else {told.event: {"status": content.status, "message": content.message}}
    rising = {
        name: {"title": name, **one}
        for name, one in news.items()
        if name in kinds.STEPS[workflow["type"]]
        and not (rules.guarded() and name in steps and RANKS[one["status"]] <= RANKS[steps[name]["status"]])
    }
    await rows.all("UPDATE workflow SET steps = %s WHERE id = %s", steps | rising, workflow["id"])
    if last:
        await _end(rows, workflow, content)
        await tables.write(means, rows)
    return last or bool(rising)


async def _end(rows: Rows, workflow: Json, content: Content) -> None:
    kind, own, result, well = workflow["type"], workflow["id"], content.result, content.status == COMPLETED
    made: Json = {}
    if kind == kinds.DEPLOYMENT:
        ending = (
            "UPDATE endpoint SET status = %s, reason = nullif(%s, ''), namespace = %s, url = %s WHERE workflow_id = %s"
        )
        where = (result.get("namespace"), result.get("url"))
        await rows.all(ending, "running" if well else "deleted", content.message, *where, own)
    elif kind == kinds.ONBOARDING and well:
        size = (result[name] for name in ("cpu_count", "total_nodes", "available_nodes"))
        made = await rows.the("cluster", CLUSTER, result["id"], own, workflow["inputs"]["name"], *size)
    elif well:
        table = "cluster" if kind == kinds.CLUSTER_DELETION else "endpoint"
        await rows.all(f"UPDATE {table} SET status = 'deleted' WHERE id = %s", workflow["inputs"]["id"])  # noqa: S608
    ending = "UPDATE workflow SET status = %s, reason = nullif(%s, ''), inputs = inputs || %s WHERE id = %s"
    await rows.all(ending, "completed" if well else "failed", content.message, made, own)


@page("GET /dapr/subscribe")
async def subscriptions(_visit: Visit) -> list[Json]:
    """What the sidecar is to bring."""
    return [{"pubsubname": sidecar.MESSAGES, "topic": sidecar.PROGRESS, "route": "/notifications"}]


@page("POST /notifications")
async def notified(visit: Visit) -> Json:
    """Where the sidecar brings a message."""
    web.demand_service(visit.request, visit.means.settings)
    event = await visit.read(Event)
    await receive(visit.means, event.id, event.data)
    return {"object": "notification", "status": "SUCCESS"}


async def receive(means: Means, name: str, data: Any) -> None:
    """After a refusal the message comes again.

    What cannot be read is set aside here: Dapr's own dead letters would also take those whose receiver was away.
    """
    try:
        await handle(means, name, data)
    except Refusal:
        if not messages.confirms_at_once():
            raise
    except (LookupError, TypeError, ValueError) as error:
        log.event("message_set_aside", "a message cannot be read", logging.WARNING, entry=name)
        await means.send(sidecar.SET_ASIDE, name, {"id": name, "data": data, "error": type(error).__name__})
