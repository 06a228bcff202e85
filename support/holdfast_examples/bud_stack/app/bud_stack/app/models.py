"""The catalogue: models that can be deployed, and those in the cloud that operators add."""

from typing import ClassVar, Literal
from uuid import UUID, uuid4

from psycopg.types.json import Jsonb
from ref_common.errors import Refusal

from bud_stack.app import rules, workflows
from bud_stack.app.means import Leaf, Means, Visit, broken, page
from bud_stack.app.projects import LONGEST
from bud_stack.store import Rows
from bud_stack.web import Away, Json

LISTED = """SELECT jsonb_build_object('id', id, 'name', name, 'uri', uri, 'source', source, 'provider_type',
  provider_type, 'tags', tags) AS model,
  (SELECT count(*) FROM endpoint WHERE model_id = model.id AND status <> 'deleted') AS endpoints_count
  FROM model WHERE status = 'active' AND coalesce(id = %s, true) AND coalesce(name = %s, true) ORDER BY name"""
TAKING_OVER = 7002  # number of the lock: every instance does it
NEW = "INSERT INTO model (id, name, uri, source, provider_type, tags) VALUES (%s, %s, %s, %s, %s, %s)"


class Named(Leaf):
    """Which list."""

    name: str | None = None


class CloudModel(workflows.Step):
    """The form for a model in the cloud."""

    kind: ClassVar[str] = "cloud_model_onboarding"
    total: ClassVar[int] = 6

    provider_type: Literal["cloud_model"] | None = None
    provider_id: UUID | None = None
    name: str | None = None
    uri: str | None = None
    modality: list[str] | None = None
    tags: list[Json] | None = None

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        named = self.name is None or 0 < len(self.name.strip()) <= LONGEST
        return super().mistakes() | broken(name=(named, "1 to 100 characters"))


async def take_over(means: Means) -> None:
    """Whatever the model service offers is in the catalogue; one that was removed comes back as a new one."""
    offered = (await means.others.ask("budmodel", "GET /model-info/catalogue"))["models"]
    async with means.store.rows() as rows:
        await rows.all("SELECT pg_advisory_xact_lock(%s)", TAKING_OVER)
        there = {row["uri"] for row in await rows.all("SELECT uri FROM model WHERE status = 'active'")}
        for uri in {one["uri"] for one in offered} - there:
            await rows.all(NEW, uuid4(), uri, uri, "local", "disk", Jsonb([]))


@page("GET /models/")
async def listed(visit: Visit) -> Json:
    """For administrators."""
    await visit.caller(admin=True)
    asked = visit.query(Named)
    async with visit.means.store.rows() as rows:
        return asked.of("models", await rows.all(LISTED, None, asked.name))


@page("GET /models/providers")
async def providers(visit: Visit) -> Json:
    """Of models in the cloud."""
    await visit.caller(admin=True)
    async with visit.means.store.rows() as rows:
        return visit.query(Leaf).of("providers", await rows.all("SELECT * FROM provider ORDER BY name"))


@page("GET /models/{id:uuid}")
async def read(visit: Visit) -> Json:
    """For administrators."""
    await visit.caller(admin=True)
    async with visit.means.store.rows() as rows:
        return await rows.the("model", LISTED, visit.id, None)


@page("DELETE /models/{id:uuid}")
async def delete(visit: Visit) -> Json:
    """Unless it is deployed."""
    await visit.caller(admin=True)
    async with visit.means.store.rows() as rows:
        await rows.the("model", "SELECT 1 FROM model WHERE id = %s AND status = 'active' FOR UPDATE", visit.id)
        await rules.demand_unused(rows, "model", visit.id)
        await rows.all("UPDATE model SET status = 'deleted' WHERE id = %s", visit.id)
    return {"object": "model", "message": "The model is deleted."}


@page("POST /models/cloud-model-workflow")
async def add_cloud_model(visit: Visit) -> Json:
    """The model is stored with the end of its workflow. One that cannot be added fails it, with the reason."""
    caller, form, means = await visit.caller(admin=True), await visit.read(CloudModel), visit.means
    async with means.store.rows() as rows:
        workflow = await form.workflow(rows, caller)
        if form.trigger_workflow:
            workflows.demand_inputs(workflow["inputs"], "provider_id", "name", "uri")
            await _claim(rows, workflow["inputs"])
        workflow = await form.store(rows, workflow)
    if not form.trigger_workflow:
        return workflows.shown(workflow)
    model = uuid4()
    try:
        await _demand_known(means, workflow["inputs"]["uri"])
        await rules.keep(lambda: _store(means, workflow, model))
    except Refusal as refusal:
        async with means.store.rows() as rows:
            failing = "UPDATE workflow SET status = 'failed', reason = %s WHERE id = %s AND status = 'in_progress'"
            await rows.all(failing, refusal.message, workflow["id"])
        raise
    return workflows.shown(workflow | {"status": "completed", "inputs": workflow["inputs"] | {"model_id": model}})


async def _claim(rows: Rows, inputs: Json) -> None:
    await rules.claim(rows, "model", inputs["name"])
    await rules.claim(rows, "origin", inputs["uri"])


async def _demand_known(means: Means, uri: str) -> None:
    try:
        await means.others.ask("budmodel", "POST /model-info/cloud-model/extract", json={"model_uri": uri})
    except Away:
        if rules.failures_count():
            raise
    except Refusal:
        raise Refusal(400, "unknown_origin", "The model comes from an unknown origin.") from None


async def _store(means: Means, workflow: Json, model: UUID) -> None:
    inputs = workflow["inputs"]
    async with means.store.rows() as rows:
        await _claim(rows, inputs)
        source = (await rows.the("provider", "SELECT type FROM provider WHERE id = %s", inputs["provider_id"]))["type"]
        await rows.all(NEW, model, inputs["name"], inputs["uri"], source, "cloud_model", Jsonb(inputs.get("tags", [])))
        ending = "UPDATE workflow SET status = 'completed', inputs = inputs || %s WHERE id = %s"
        await rows.all(ending, {"model_id": str(model)}, workflow["id"])
