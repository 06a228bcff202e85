"""Handles budcluster's messages. They may be duplicated, late or out of order, so progress only ever moves forward."""

import logging
from typing import Any, Literal
from uuid import UUID

from pydantic import BaseModel
from ref_common import log
from ref_common.errors import ServiceError

from bud_stack import kinds, messages, sidecar, web
from bud_stack.app import rules, tables
from bud_stack.app.clients import Clients, Form, RequestContext, handles
from bud_stack.kinds import COMPLETED, FAILED, STARTED, TERMINATED
from bud_stack.store import Transaction
from bud_stack.web import Json

RANKS = {STARTED: 1, "RUNNING": 2, COMPLETED: 3, FAILED: 3, TERMINATED: 3}  # a step's rank may only increase
# Events that follow the end of a workflow -> the table to update, and the statuses that may be overwritten.
STATUS_EVENTS = {
    kinds.CLUSTER_STATUS: ("cluster", ["available", "not_available"]),
    kinds.DEPLOYMENT_STATUS: ("endpoint", ["running", "unhealthy"]),
}
INSERT_CLUSTER = """INSERT INTO cluster (cluster_id, workflow_id, name, cpu_count, total_nodes, available_nodes)
  VALUES (%s, %s, %s, %s, %s, %s) RETURNING id::text AS cluster_id"""


class Content(BaseModel):
    """The status that a message reports for a step, a cluster or a deployed model."""

    status: Literal[
        "STARTED", "RUNNING", "COMPLETED", "FAILED", "TERMINATED",
        "available", "not_available", "running", "unhealthy", "failure",
    ]  # fmt: skip
    message: str = ""
    result: Json = {}


class Payload(BaseModel):
    """The payload of a message from budcluster."""

    workflow_id: UUID
    event: str
    content: Content


class Event(Form):
    """A CloudEvent, as the Dapr sidecar delivers it."""

    id: str
    data: Any = None


async def handle(clients: Clients, message_id: str, data: Any) -> None:
    """Apply a message in one transaction, unless it is a duplicate.

    Raise ValueError or LookupError if it is malformed.
    """
    payload = Payload.model_validate(data["payload"])
    log_fields: Json = {"workflow_id": str(payload.workflow_id), "step": payload.event}
    insert_event = "INSERT INTO workflow_event VALUES (%s, %s, %s, %s) ON CONFLICT DO NOTHING RETURNING 1"
    async with clients.store.rows() as rows:
        is_new = await rows.first(insert_event, message_id, payload.workflow_id, payload.event, payload.content.status)
        if payload.content.status == FAILED and not rules.reports_failures():
            log.event("step_failed", payload.content.message, logging.ERROR, **log_fields)
            return
        if not is_new:
            applied = False
        elif payload.event in STATUS_EVENTS:
            applied = await _apply_status_change(clients, rows, payload)
        else:
            applied = await _apply_progress(clients, rows, payload)
    log_event = "message_handled" if applied else "event_ignored"
    log.event(log_event, f"{payload.event} is {payload.content.status}", **log_fields)


async def _apply_status_change(clients: Clients, rows: Transaction, payload: Payload) -> bool:
    """Update the status of a cluster or a deployed model. Return False if the message is outdated."""
    table, from_statuses = STATUS_EVENTS[payload.event]
    content = payload.content
    update = f"""UPDATE {table} SET status = %s, reason = nullif(%s, ''), status_at = %s WHERE workflow_id = %s
      AND status = ANY(%s) AND coalesce(status_at < %s, true) RETURNING id"""  # noqa: S608
    observed_at = content.result["at"]
    changed = await rows.first(
        update, content.status, content.message, observed_at, payload.workflow_id, from_statuses, observed_at
    )
    await tables.write(clients, rows)
    return bool(changed)


async def _apply_progress(clients: Clients, rows: Transaction, payload: Payload) -> bool:
    """Update a workflow's steps, and end the workflow on its final message. Return whether anything changed."""
    lock_workflow = "SELECT * FROM workflow WHERE id = %s AND triggered_at IS NOT NULL FOR UPDATE"
    workflow = await rows.first(lock_workflow, payload.workflow_id)
    content = payload.content
    if workflow is None or (rules.state_guards_enabled() and workflow["status"] != "in_progress"):
        return False
    is_final = payload.event == kinds.RESULTS
    if is_final:
        reported = content.result["steps"]
    else:
        reported = {payload.event: {"status": content.status, "message": content.message}}
    steps = workflow["steps"]
    advanced = {}
    for name, step in reported.items():
        if name not in kinds.STEPS[workflow["type"]]:
            continue
        if rules.state_guards_enabled() and name in steps and RANKS[step["status"]] <= RANKS[steps[name]["status"]]:
            continue
        advanced[name] = {"title": name, **step}
    await rows.all("UPDATE workflow SET steps = %s WHERE id = %s", steps | advanced, workflow["id"])
    if is_final:
        await _finish_workflow(rows, workflow, content)
        await tables.write(clients, rows)
    return is_final or bool(advanced)


async def _finish_workflow(rows: Transaction, workflow: Json, content: Content) -> None:
    """Mark the workflow as completed or failed, and update the cluster or deployed model that it was about."""
    kind = workflow["type"]
    workflow_id = workflow["id"]
    result = content.result
    succeeded = content.status == COMPLETED
    outputs: Json = {}
    if kind == kinds.DEPLOYMENT:
        statement = (
            "UPDATE endpoint SET status = %s, reason = nullif(%s, ''), namespace = %s, url = %s WHERE workflow_id = %s"
        )
        location = (result.get("namespace"), result.get("url"))
        await rows.all(statement, "running" if succeeded else "deleted", content.message, *location, workflow_id)
    elif kind == kinds.ONBOARDING and succeeded:
        size = (result[name] for name in ("cpu_count", "total_nodes", "available_nodes"))
        outputs = await rows.first_or_404(
            "cluster", INSERT_CLUSTER, result["id"], workflow_id, workflow["inputs"]["name"], *size
        )
    elif succeeded:
        table = "cluster" if kind == kinds.CLUSTER_DELETION else "endpoint"
        await rows.all(f"UPDATE {table} SET status = 'deleted' WHERE id = %s", workflow["inputs"]["id"])  # noqa: S608
    statement = "UPDATE workflow SET status = %s, reason = nullif(%s, ''), inputs = inputs || %s WHERE id = %s"
    await rows.all(statement, "completed" if succeeded else "failed", content.message, outputs, workflow_id)


@handles("GET /dapr/subscribe")
async def subscriptions(_context: RequestContext) -> list[Json]:
    """Return the topics that the Dapr sidecar should deliver, and to which route."""
    return [{"pubsubname": sidecar.PUBSUB_NAME, "topic": sidecar.PROGRESS, "route": "/notifications"}]


@handles("POST /notifications")
async def accept_notification(context: RequestContext) -> Json:
    """Accept a message that the Dapr sidecar delivers."""
    web.require_service_token(context.request, context.clients.settings)
    event = await context.read(Event)
    await receive(context.clients, event.id, event.data)
    return {"object": "notification", "status": "SUCCESS"}


async def receive(clients: Clients, message_id: str, data: Any) -> None:
    """Handle a message. Raise ServiceError to have it delivered again.

    A malformed message goes to the dead-letter topic from here. Dapr's own dead-lettering would also take valid
    messages that arrive while this service is down.
    """
    try:
        await handle(clients, message_id, data)
    except ServiceError:
        if not messages.acknowledges_early():
            raise
    except (LookupError, TypeError, ValueError) as error:
        log.event("message_set_aside", "a message cannot be read", logging.WARNING, entry=message_id)
        await clients.send(
            sidecar.DEAD_LETTERS, message_id, {"id": message_id, "data": data, "error": type(error).__name__}
        )
