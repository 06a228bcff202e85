"""What all workflows share: a form of several steps, followed by a job whose progress the API reports."""

from typing import Any, ClassVar
from uuid import UUID

from ref_common import log, pages
from ref_common.errors import ServiceError

from bud_stack import kinds
from bud_stack.app.clients import Caller, Form, Pagination, RequestContext, broken_rules, handles
from bud_stack.store import Transaction
from bud_stack.web import Json

# Workflow type -> the key under which the API reports its progress.
EVENTS = {
    kinds.ONBOARDING: "create_cluster_events",
    kinds.DEPLOYMENT: "budserve_cluster_events",
    kinds.CLUSTER_DELETION: "delete_cluster_events",
    kinds.ENDPOINT_DELETION: "delete_endpoint_events",
}


class Step(Form):
    """One step of a form; each kind adds its own fields."""

    kind: ClassVar[str]
    total: ClassVar[int]

    step_number: int
    workflow_id: UUID | None = None
    workflow_total_steps: int | None = None
    trigger_workflow: bool = False

    def validation_errors(self) -> dict[str, str]:
        """Return the validation error of the step number, by field."""
        return broken_rules(step_number=(1 <= self.step_number <= self.total, f"1 to {self.total}"))

    def inputs(self) -> Json:
        """Return the values that the user has entered in this step, without the fields that all steps have."""
        return self.model_dump(mode="json", exclude=set(Step.model_fields), exclude_none=True)

    async def workflow(self, rows: Transaction, caller: Caller) -> Json:
        """Create or lock this step's workflow, and return its row with the step's inputs merged in."""
        if (self.workflow_id is None) == (self.workflow_total_steps is None):
            raise pages.invalid_request_error({"field": "workflow_id", "reason": "either this or workflow_total_steps"})
        if self.workflow_id is None:
            insert = "INSERT INTO workflow (type, total_steps, created_by) VALUES (%s, %s, %s) RETURNING *"
            row = await rows.first_or_404("workflow", insert, self.kind, self.total, caller.id)
        else:
            row = await load_workflow(rows, caller, self.workflow_id, self.kind, locked=True)
            require_not_started(row)
        return row | {"inputs": row["inputs"] | self.inputs()}

    async def store(self, rows: Transaction, workflow: Json) -> Json:
        """Save the workflow's inputs and current step, and return its updated row."""
        update = """UPDATE workflow SET inputs = %s, access_file = %s, current_step = %s,
          triggered_at = CASE WHEN %s THEN now() END WHERE id = %s RETURNING *"""
        values = (workflow["inputs"], workflow["access_file"], self.step_number, self.trigger_workflow)
        return await rows.first_or_404("workflow", update, *values, workflow["id"])


class WorkflowQuery(Pagination):
    """The query parameters of the workflow list, with an optional filter by type."""

    workflow_type: str | None = None


class Cancellation(Form):
    """The body of a request that cancels a workflow."""

    workflow_id: UUID


async def load_workflow(
    rows: Transaction, caller: Caller, workflow_id: Any, kind: str = "", *, locked: bool = False
) -> Json:
    """Return a workflow's row. Raise ServiceError 400 if it is missing, of another kind, or belongs to another user."""
    lock = "FOR UPDATE" if locked else ""
    row = await rows.first(f"SELECT * FROM workflow WHERE id = %s {lock}", workflow_id)  # noqa: S608
    if row is None or kind not in ("", row["type"]):
        raise ServiceError(400, "unknown_workflow", "There is no such workflow.")
    if row["created_by"] != caller.id and not caller.sees_all:
        raise ServiceError(400, "not_your_workflow", "This workflow belongs to somebody else.")
    return row


def require_not_started(workflow: Json) -> None:
    """Raise ServiceError 400 if the workflow has been submitted or has ended, so that its form can no longer change."""
    if workflow["status"] != "in_progress":
        raise ServiceError(400, "workflow_ended", "This workflow has ended.")
    if workflow["triggered_at"]:
        raise ServiceError(400, "workflow_started", "This workflow was started already.")


def require_inputs(inputs: Json, *names: str) -> None:
    """Raise ServiceError 400 if any of the named inputs has not been entered yet."""
    if missing := [name for name in names if not inputs.get(name)]:
        raise ServiceError(400, "data_missing", "An earlier step of the form is missing.", fields=missing)


def workflow_response(workflow: Json, eta: int | None = None) -> Json:
    """Return the response body for a workflow's row. `eta` is the remaining time in minutes, if it is known."""
    details, kind = dict(workflow["inputs"]), workflow["type"]
    if workflow["triggered_at"] and kind in EVENTS:
        started = {
            name: {"event": name, "source": "budcluster", "content": content}
            for name, content in workflow["steps"].items()
        }
        steps = [
            {"id": name, "title": name.replace("_", " "), "payload": started.get(name, {})}
            for name in kinds.STEPS[kind]
        ]
        details[EVENTS[kind]] = {"workflow_id": workflow["id"], "eta": eta, "steps": steps}
    fields = {name: workflow[name] for name in ("status", "current_step", "total_steps", "reason")}
    return {
        "object": "workflow",
        "workflow_id": workflow["id"],
        "workflow_type": kind,
        **fields,
        "workflow_steps": details,
    }


@handles("GET /workflows/{id:uuid}")
async def read(context: RequestContext) -> Json:
    """Return a workflow and its progress, to its creator or an administrator."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        workflow = await load_workflow(rows, caller, context.id)
    try:
        eta = await context.clients.read_state(f"eta:{context.id}") if workflow["status"] == "in_progress" else 0
        return workflow_response(workflow, eta)
    except ServiceError:
        log.event("eta_not_read", "the remaining time is not known", workflow_id=str(context.id))
        return workflow_response(workflow)


@handles("GET /workflows")
async def list_workflows(context: RequestContext) -> Json:
    """List the caller's workflows that are in progress."""
    caller, query = await context.caller(), context.query(WorkflowQuery)
    statement = "SELECT * FROM workflow WHERE created_by = %s AND status = 'in_progress' AND coalesce(type = %s, true)"
    async with context.clients.store.rows() as rows:
        return query.paginate(
            "workflows", [workflow_response(row) for row in await rows.all(statement, caller.id, query.workflow_type)]
        )


@handles("DELETE /workflows/{id:uuid}")
async def delete(context: RequestContext) -> Json:
    """Delete a workflow that has not been submitted."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        require_not_started(await load_workflow(rows, caller, context.id, locked=True))
        await rows.all("DELETE FROM workflow WHERE id = %s", context.id)
    return {"object": "workflow", "message": "The workflow is deleted."}


async def cancel(context: RequestContext, kind: str, path: str) -> Json:
    """Cancel a running workflow through budcluster's `path`.

    Raise ServiceError if it is not running, or already cancelled.

    The workflow ends once budcluster has rolled back what it had created.
    """
    caller, form = await context.caller(), await context.read(Cancellation)
    refusal = ServiceError(400, "not_cancellable", "This work cannot be cancelled any more.")
    async with context.clients.store.rows() as rows:
        row = await load_workflow(rows, caller, form.workflow_id, kind, locked=True)
        if row["status"] != "in_progress" or row["cancelled_at"] or not row["triggered_at"]:
            raise refusal
        try:
            await context.clients.services.call("budcluster", f"POST {path}/cancel/{row['id']}")
        except ServiceError as error:
            raise (refusal if error.code == refusal.code else error) from None
        await rows.all("UPDATE workflow SET cancelled_at = now() WHERE id = %s", row["id"])
    return {"object": "workflow", "message": "The work is being stopped."}


async def begin_removal(rows: Transaction, caller: Caller, kind: str, table: str, resource: Json, inputs: Json) -> Json:
    """Mark a cluster or a deployed model as being deleted, and return the new workflow that removes it.

    Its row must be locked. Raise ServiceError 400 if a removal has already started.
    """
    if resource["status"] in ("deleting", "deleted"):
        raise ServiceError(400, "being_deleted", "This is being removed already.")
    await rows.all(f"UPDATE {table} SET status = 'deleting' WHERE id = %s", resource["id"])  # noqa: S608
    insert = """INSERT INTO workflow (type, total_steps, created_by, inputs, triggered_at)
      VALUES (%s, 1, %s, %s, now()) RETURNING *"""
    return await rows.first_or_404("workflow", insert, kind, caller.id, inputs | {"id": str(resource["id"])})
