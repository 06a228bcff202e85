"""The routes for the catalogue, which lists deployable models and the cloud models that operators add."""

import json
from typing import ClassVar, Literal
from uuid import UUID, uuid4

from psycopg.types.json import Jsonb
from ref_common.errors import ServiceError
from starlette.responses import JSONResponse, Response

from bud_stack.app import rules, workflows
from bud_stack.app.clients import Clients, Form, Pagination, RequestContext, broken_rules, handles
from bud_stack.app.projects import MAX_NAME_LENGTH
from bud_stack.store import Transaction
from bud_stack.web import Away, Json

SELECT_MODELS = """SELECT jsonb_build_object('id', id, 'name', name, 'uri', uri, 'source', source, 'provider_type',
  provider_type, 'tags', tags) AS model,
  (SELECT count(*) FROM endpoint WHERE model_id = model.id AND status <> 'deleted') AS endpoints_count
  FROM model WHERE status = 'active' AND coalesce(id = %s, true) AND coalesce(name = %s, true) ORDER BY name"""
CATALOGUE_LOCK = 7002  # id of the advisory lock; it is needed because every pod syncs the catalogue
INSERT_MODEL = "INSERT INTO model (id, name, uri, source, provider_type, tags) VALUES (%s, %s, %s, %s, %s, %s)"


class ModelQuery(Pagination):
    """The query parameters of the model list, with an optional filter by name."""

    name: str | None = None
    search: bool = False  # whether `name` may be any part of a model's name


class ProviderCredential(Form):
    """The body of a request that stores a credential for a provider of cloud models."""

    name: str
    type: str
    other_provider_creds: dict[str, str]


class CloudModel(workflows.Step):
    """One step of the form that adds a cloud model."""

    kind: ClassVar[str] = "cloud_model_onboarding"
    total: ClassVar[int] = 6

    provider_type: Literal["cloud_model"] | None = None
    provider_id: UUID | None = None
    name: str | None = None
    uri: str | None = None
    modality: list[str] | None = None
    tags: list[Json] | None = None

    def validation_errors(self) -> dict[str, str]:
        """Return the validation errors of the step number and the name, by field."""
        is_valid_name = self.name is None or 0 < len(self.name.strip()) <= MAX_NAME_LENGTH
        return super().validation_errors() | broken_rules(name=(is_valid_name, "1 to 100 characters"))


async def sync_catalogue(clients: Clients) -> None:
    """Add the model service's models to the catalogue where missing. A deleted model comes back with a new id."""
    offered = (await clients.services.call("budmodel", "GET /model-info/catalogue"))["models"]
    async with clients.store.rows() as rows:
        await rows.all("SELECT pg_advisory_xact_lock(%s)", CATALOGUE_LOCK)
        known_uris = {row["uri"] for row in await rows.all("SELECT uri FROM model WHERE status = 'active'")}
        for uri in {entry["uri"] for entry in offered} - known_uris:
            await rows.all(INSERT_MODEL, uuid4(), uri, uri, "local", "disk", Jsonb([]))


@handles("GET /models/")
async def list_models(context: RequestContext) -> Json:
    """List the models of the catalogue. For administrators only."""
    await context.caller(admin=True)
    query = context.query(ModelQuery)
    async with context.clients.store.rows() as rows:
        entries = await rows.all(SELECT_MODELS, None, None if query.search else query.name)
    return query.paginate("models", [entry for entry in entries if (query.name or "") in entry["model"]["name"]])


@handles("GET /models/providers")
async def providers(context: RequestContext) -> Json:
    """List the providers of cloud models. For administrators only."""
    await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        return context.query(Pagination).paginate("providers", await rows.all("SELECT * FROM provider ORDER BY name"))


@handles("POST /proprietary/credentials/")
async def add_provider_credential(context: RequestContext) -> Response:
    """Store a credential for a provider of cloud models, encrypted. For administrators only."""
    await context.caller(admin=True)
    form = await context.read(ProviderCredential)
    encrypted = context.clients.cipher.encrypt(json.dumps(form.other_provider_creds).encode()).decode()
    insert = "INSERT INTO proprietary_credential (name, type, encrypted_values) VALUES (%s, %s, %s) RETURNING id::text"
    async with context.clients.store.rows() as rows:
        row = await rows.first_or_404("credential", insert, form.name, form.type, encrypted)
    return JSONResponse({"result": {**row, "name": form.name, "type": form.type}}, 201)


@handles("DELETE /proprietary/credentials/{id:uuid}")
async def delete_provider_credential(context: RequestContext) -> Json:
    """Delete a credential for a provider of cloud models. For administrators only."""
    await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        await rows.first_or_404(
            "credential", "DELETE FROM proprietary_credential WHERE id = %s RETURNING id", context.id
        )
    return {"object": "credential", "message": "The credential is deleted."}


@handles("GET /models/{id:uuid}")
async def read(context: RequestContext) -> Json:
    """Return one model of the catalogue. For administrators only."""
    await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        return await rows.first_or_404("model", SELECT_MODELS, context.id, None)


@handles("DELETE /models/{id:uuid}")
async def delete(context: RequestContext) -> Json:
    """Delete a model from the catalogue, unless it is deployed. For administrators only."""
    await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        await rows.first_or_404(
            "model", "SELECT 1 FROM model WHERE id = %s AND status = 'active' FOR UPDATE", context.id
        )
        await rules.require_unused(rows, "model", context.id)
        await rows.all("UPDATE model SET status = 'deleted' WHERE id = %s", context.id)
    return {"object": "model", "message": "The model is deleted."}


@handles("POST /models/cloud-model-workflow")
async def add_cloud_model(context: RequestContext) -> Json:
    """Handle one step of the cloud model form.

    Submitting it stores the model, or fails the workflow with the reason.
    """
    caller, form, clients = await context.caller(admin=True), await context.read(CloudModel), context.clients
    async with clients.store.rows() as rows:
        workflow = await form.workflow(rows, caller)
        if form.trigger_workflow:
            workflows.require_inputs(workflow["inputs"], "provider_id", "name", "uri")
            await _reserve_name_and_uri(rows, workflow["inputs"])
        workflow = await form.store(rows, workflow)
    if not form.trigger_workflow:
        return workflows.workflow_response(workflow)
    model_id = uuid4()
    try:
        await _require_known_uri(clients, workflow["inputs"]["uri"])
        await rules.store_before_confirming(lambda: _store_cloud_model(clients, workflow, model_id))
    except ServiceError as refusal:
        async with clients.store.rows() as rows:
            mark_failed = "UPDATE workflow SET status = 'failed', reason = %s WHERE id = %s AND status = 'in_progress'"
            await rows.all(mark_failed, refusal.message, workflow["id"])
        raise
    return workflows.workflow_response(
        workflow | {"status": "completed", "inputs": workflow["inputs"] | {"model_id": model_id}}
    )


async def _reserve_name_and_uri(rows: Transaction, inputs: Json) -> None:
    """Reserve the model's name and URI until the transaction ends. Raise ServiceError 400 if either is taken."""
    await rules.reserve_name(rows, "model", inputs["name"])
    await rules.reserve_name(rows, "origin", inputs["uri"])


async def _require_known_uri(clients: Clients, uri: str) -> None:
    """Raise ServiceError unless the model service recognizes this cloud model's URI."""
    try:
        await clients.services.call("budmodel", "POST /model-info/cloud-model/extract", json={"model_uri": uri})
    except Away:
        if rules.reports_failures():
            raise
    except ServiceError:
        raise ServiceError(400, "unknown_origin", "The model comes from an unknown origin.") from None


async def _store_cloud_model(clients: Clients, workflow: Json, model_id: UUID) -> None:
    """Store the cloud model and complete its workflow, in one transaction."""
    inputs = workflow["inputs"]
    async with clients.store.rows() as rows:
        await _reserve_name_and_uri(rows, inputs)
        source = (
            await rows.first_or_404("provider", "SELECT type FROM provider WHERE id = %s", inputs["provider_id"])
        )["type"]
        await rows.all(
            INSERT_MODEL, model_id, inputs["name"], inputs["uri"], source, "cloud_model", Jsonb(inputs.get("tags", []))
        )
        mark_completed = "UPDATE workflow SET status = 'completed', inputs = inputs || %s WHERE id = %s"
        await rows.all(mark_completed, {"model_id": str(model_id)}, workflow["id"])
