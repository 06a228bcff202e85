"""What all workflows have in common: a form in several steps, and then work whose progress is shown."""

from typing import Any, ClassVar
from uuid import UUID

from ref_common import log, pages
from ref_common.errors import Refusal

from bud_stack import kinds
from bud_stack.app.means import Caller, Form, Leaf, Visit, broken, page
from bud_stack.store import Rows
from bud_stack.web import Json

# Under which name the progress of each kind is shown.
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

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        return broken(step_number=(1 <= self.step_number <= self.total, f"1 to {self.total}"))

    def inputs(self) -> Json:
        """What it says beside."""
        return self.model_dump(mode="json", exclude=set(Step.model_fields), exclude_none=True)

    async def workflow(self, rows: Rows, caller: Caller) -> Json:
        """The one that it begins or continues, with its inputs so far. Nobody else changes it meanwhile."""
        if (self.workflow_id is None) == (self.workflow_total_steps is None):
            raise pages.invalid({"field": "workflow_id", "reason": "either this or workflow_total_steps"})
        if self.workflow_id is None:
            new = "INSERT INTO workflow (type, total_steps, created_by) VALUES (%s, %s, %s) RETURNING *"
            row = await rows.the("workflow", new, self.kind, self.total, caller.id)
        else:
            row = await own(rows, caller, self.workflow_id, self.kind, locked=True)
            demand_not_started(row)
        return row | {"inputs": row["inputs"] | self.inputs()}

    async def store(self, rows: Rows, workflow: Json) -> Json:
        """The workflow after this step."""
        storing = """UPDATE workflow SET inputs = %s, access_file = %s, current_step = %s,
          triggered_at = CASE WHEN %s THEN now() END WHERE id = %s RETURNING *"""
        told = (workflow["inputs"], workflow["access_file"], self.step_number, self.trigger_workflow)
        return await rows.the("workflow", storing, *told, workflow["id"])


class OfKind(Leaf):
    """Which list."""

    workflow_type: str | None = None


class Cancellation(Form):
    """Of which workflow."""

    workflow_id: UUID


async def own(rows: Rows, caller: Caller, workflow: Any, kind: str = "", *, locked: bool = False) -> Json:
    """One that is the caller's business. Raises Refusal 400."""
    row = await rows.first(f"SELECT * FROM workflow WHERE id = %s {'FOR UPDATE' if locked else ''}", workflow)  # noqa: S608
    if row is None or kind not in ("", row["type"]):
        raise Refusal(400, "unknown_workflow", "There is no such workflow.")
    if row["created_by"] != caller.id and not caller.sees_all:
        raise Refusal(400, "not_your_workflow", "This workflow belongs to somebody else.")
    return row


def demand_not_started(workflow: Json) -> None:
    """Raises Refusal 400 when its form cannot be changed any more."""
    if workflow["status"] != "in_progress":
        raise Refusal(400, "workflow_ended", "This workflow has ended.")
    if workflow["triggered_at"]:
        raise Refusal(400, "workflow_started", "This workflow was started already.")


def demand_inputs(inputs: Json, *names: str) -> None:
    """Raises Refusal 400 when one of them was not given yet."""
    if missing := [name for name in names if not inputs.get(name)]:
        raise Refusal(400, "data_missing", "An earlier step of the form is missing.", fields=missing)


def shown(workflow: Json, eta: int | None = None) -> Json:
    """As every page tells of it. `eta`: minutes to go, where that is known."""
    told, kind = dict(workflow["inputs"]), workflow["type"]
    if workflow["triggered_at"] and kind in EVENTS:
        begun = {
            name: {"event": name, "source": "budcluster", "content": one} for name, one in workflow["steps"].items()
        }
        steps = [
            {"id": name, "title": name.replace("_", " "), "payload": begun.get(name, {})} for name in kinds.STEPS[kind]
        ]
        told[EVENTS[kind]] = {"workflow_id": workflow["id"], "eta": eta, "steps": steps}
    facts = {name: workflow[name] for name in ("status", "current_step", "total_steps", "reason")}
    return {"object": "workflow", "workflow_id": workflow["id"], "workflow_type": kind, **facts, "workflow_steps": told}


@page("GET /workflows/{id:uuid}")
async def read(visit: Visit) -> Json:
    """For whoever has begun it, and for administrators."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        workflow = await own(rows, caller, visit.id)
    try:
        return shown(
            workflow, await visit.means.shared(f"eta:{visit.id}") if workflow["status"] == "in_progress" else 0
        )
    except Refusal:
        log.event("eta_not_read", "the remaining time is not known", workflow_id=str(visit.id))
        return shown(workflow)


@page("GET /workflows")
async def listed(visit: Visit) -> Json:
    """The caller's own ones that are in progress."""
    caller, asked = await visit.caller(), visit.query(OfKind)
    listing = "SELECT * FROM workflow WHERE created_by = %s AND status = 'in_progress' AND coalesce(type = %s, true)"
    async with visit.means.store.rows() as rows:
        return asked.of("workflows", [shown(one) for one in await rows.all(listing, caller.id, asked.workflow_type)])


@page("DELETE /workflows/{id:uuid}")
async def delete(visit: Visit) -> Json:
    """One that was not started."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        demand_not_started(await own(rows, caller, visit.id, locked=True))
        await rows.all("DELETE FROM workflow WHERE id = %s", visit.id)
    return {"object": "workflow", "message": "The workflow is deleted."}


async def cancel(visit: Visit, kind: str, path: str) -> Json:
    """Once, and while the work goes on. The workflow ends when budcluster has removed what it had made."""
    caller, form = await visit.caller(), await visit.read(Cancellation)
    refusal = Refusal(400, "not_cancellable", "This work cannot be cancelled any more.")
    async with visit.means.store.rows() as rows:
        row = await own(rows, caller, form.workflow_id, kind, locked=True)
        if row["status"] != "in_progress" or row["cancelled_at"] or not row["triggered_at"]:
            raise refusal
        try:
            await visit.means.others.ask("budcluster", f"POST {path}/cancel/{row['id']}")
        except Refusal as told:
            raise (refusal if told.code == refusal.code else told) from None
        await rows.all("UPDATE workflow SET cancelled_at = now() WHERE id = %s", row["id"])
    return {"object": "workflow", "message": "The work is being stopped."}


async def begin_removal(rows: Rows, caller: Caller, kind: str, table: str, thing: Json, inputs: Json) -> Json:
    """The workflow that removes a cluster or a deployment, whose row is locked. Raises Refusal 400 for a second one."""
    if thing["status"] in ("deleting", "deleted"):
        raise Refusal(400, "being_deleted", "This is being removed already.")
    await rows.all(f"UPDATE {table} SET status = 'deleting' WHERE id = %s", thing["id"])  # noqa: S608
    new = """INSERT INTO workflow (type, total_steps, created_by, inputs, triggered_at)
      VALUES (%s, 1, %s, %s, now()) RETURNING *"""
    return await rows.the("workflow", new, kind, caller.id, inputs | {"id": str(thing["id"])})
