"""The routes that suggest clusters for a model, and deploy and remove it.

The API calls a deployed model an endpoint.
"""

import re
from typing import ClassVar
from uuid import UUID

from pydantic import field_validator
from ref_common.errors import ServiceError

from bud_stack import kinds
from bud_stack.app import job_requests, rules, tables, workflows
from bud_stack.app.clients import Caller, Clients, Form, RequestContext, broken_rules, handles
from bud_stack.app.projects import ProjectQuery
from bud_stack.store import Transaction
from bud_stack.web import Json

NAME = re.compile(r"[a-z0-9-]{1,100}")
# The minimum and maximum of each setting. Their units: tokens, tokens, milliseconds, tokens per second, seconds.
RANGES = {
    "avg_sequence_length": (0, 200_000),
    "avg_context_length": (0, 200_000),
    "ttft": (1, 60_000),
    "per_session_tokens_per_sec": (0, 1000),
    "e2e_latency": (0, 600),
}
SELECT_ENDPOINTS = """SELECT endpoint.id, endpoint.name, endpoint.status, endpoint.reason, project_id, created_at,
  jsonb_build_object('id', model.id, 'name', model.name, 'uri', uri) AS model,
  jsonb_build_object('id', cluster.id, 'cluster_id', cluster.cluster_id, 'name', cluster.name) AS cluster,
  jsonb_build_object('namespace', namespace, 'replicas', replicas, 'concurrency', concurrency, 'url', url)
    AS deployment_config
  FROM endpoint JOIN model ON model.id = model_id LEFT JOIN cluster ON cluster.id = endpoint.cluster_id
  WHERE endpoint.status <> 'deleted' AND (project_id = %s OR endpoint.id = %s) ORDER BY created_at"""
INSERT_ENDPOINT = """INSERT INTO endpoint (workflow_id, name, project_id, model_id, cluster_id, replicas, concurrency)
  VALUES (%s, %s, %s, %s, %s, %s, %s) RETURNING id::text"""
INSERT_CLOUD_ENDPOINT = """INSERT INTO endpoint
  (workflow_id, name, project_id, model_id, concurrency, url, replicas, status)
  VALUES (%s, %s, %s, %s, %s, %s, 1, 'running') RETURNING id::text"""
# For a workflow that needs no job in budcluster.
COMPLETE_WORKFLOW = "UPDATE workflow SET status = 'completed', accepted_at = now() WHERE id = %s RETURNING *"
PROVIDER_URL = "http://127.0.0.1:1"  # the example calls no provider, so a question to a cloud model gets a 502
MILLION = 1_000_000  # the simulator's prices are per million tokens


class DeployConfig(Form):
    """A deployment's concurrent users and performance targets. Each pair is a minimum and a maximum."""

    concurrent_requests: int
    avg_sequence_length: int = 16  # tokens per completion
    avg_context_length: int = 16  # tokens per prompt
    ttft: tuple[float, float] | None = None
    per_session_tokens_per_sec: tuple[float, float] | None = None
    e2e_latency: tuple[float, float] | None = None

    def validation_errors(self) -> dict[str, str]:
        """Return the allowed range of each setting that is outside it, by field."""
        errors = broken_rules(concurrent_requests=(self.concurrent_requests > 0, "at least 1"))
        for name, (minimum, maximum) in RANGES.items():
            value = getattr(self, name)
            first, last = value if isinstance(value, tuple) else (value, value)
            if value is not None and not minimum <= first <= last <= maximum:
                errors[name] = f"{minimum} to {maximum}"
        return errors


class Deployment(workflows.Step):
    """One step of the form that deploys a model."""

    kind: ClassVar[str] = kinds.DEPLOYMENT
    total: ClassVar[int] = 6

    model_id: UUID | None = None
    project_id: UUID | None = None
    endpoint_name: str | None = None
    deploy_config: DeployConfig | None = None
    cluster_id: UUID | None = None  # budcluster's id, not that of this service's table
    credential_id: UUID | None = None  # for the provider of a cloud model

    @field_validator("endpoint_name")
    @classmethod
    def _normalize_name(cls, name: str | None) -> str | None:
        """Convert an endpoint's name to lower case, with hyphens for spaces."""
        return name and name.replace(" ", "-").lower()

    def validation_errors(self) -> dict[str, str]:
        """Return the validation errors of the step number, the name and the deployment's settings, by field."""
        is_valid_name = self.endpoint_name is None or NAME.fullmatch(self.endpoint_name)
        errors = broken_rules(endpoint_name=(is_valid_name, "1 to 100 letters, digits, hyphens and blanks"))
        if self.deploy_config:
            errors |= self.deploy_config.validation_errors()
        return super().validation_errors() | errors


async def _simulate(clients: Clients, inputs: Json) -> Json:
    """Query the simulator for the clusters that can run the deployment that the form's inputs describe."""
    workflows.require_inputs(inputs, "model", "deploy_config")
    config = inputs["deploy_config"]
    body = {"pretrained_model_uri": inputs["model"], "concurrency": config["concurrent_requests"], "debug": True}
    body |= {"input_tokens": config["avg_context_length"], "output_tokens": config["avg_sequence_length"]}
    body |= {f"target_{name}": config[name][1] for name in ("ttft", "e2e_latency") if name in config}
    body["target_throughput_per_user"] = config.get("per_session_tokens_per_sec", [0])[0]
    return await clients.services.call("budsim", "POST /simulator/run", json=body)


@handles("GET /clusters/recommended/{id:uuid}")
async def suggestions(context: RequestContext) -> Json:
    """List the available clusters that currently have capacity for this workflow's deployment."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        workflow = await workflows.load_workflow(rows, caller, context.id, kinds.DEPLOYMENT)
        available = await rows.all("SELECT id, cluster_id::text, name FROM cluster WHERE status = 'available'")
    simulation = await _simulate(context.clients, workflow["inputs"])
    available_by_id = {cluster["cluster_id"]: cluster for cluster in available}
    clusters = []
    for recommendation in simulation["recommendations"]:
        if cluster := available_by_id.get(recommendation["cluster_id"]):
            clusters.append(cluster | _format_recommendation(recommendation))
    return {"object": "cluster.recommended", "status": "success", "reason": simulation["reason"], "clusters": clusters}


def _format_recommendation(recommendation: Json) -> Json:
    """Convert one of the simulator's recommendations to the API's fields for cost, capacity and benchmarks."""
    metrics = recommendation["metrics"]
    return {
        "cost_per_token": metrics["cost_per_million_tokens"] / MILLION,
        "total_resources": recommendation["fit_when_empty"],
        "resources_used": recommendation["fit_when_empty"] - recommendation["fit"],
        "benchmarks": {name: metrics[name] for name in ("concurrency", "ttft", "e2e_latency")}
        | {"replicas": metrics["replica"], "per_session_tokens_per_sec": metrics["throughput_per_user"]},
    }


async def _validate_and_lock(rows: Transaction, caller: Caller, inputs: Json) -> Json:
    """Check the form's project, model, name and cluster, and lock them until the transaction ends.

    Return the inputs that follow from them: the model's URI and provider type, and the cluster's row id.
    """
    derived: Json = {}
    if "project_id" in inputs:
        await caller.project(rows, inputs["project_id"])
    if "model_id" in inputs:
        lock_model = "SELECT uri AS model, provider_type FROM model WHERE id = %s AND status = 'active' FOR KEY SHARE"
        derived |= await rows.first_or_404("model", lock_model, inputs["model_id"])
    if "credential_id" in inputs:
        lock_credential = "SELECT 1 FROM proprietary_credential WHERE id = %s FOR KEY SHARE"
        await rows.first_or_404("credential", lock_credential, inputs["credential_id"])
    if "endpoint_name" in inputs:
        await rules.reserve_name(rows, "endpoint", inputs["endpoint_name"])
    if "cluster_id" in inputs:
        lock_cluster = (
            "SELECT id::text AS cluster FROM cluster WHERE cluster_id = %s AND status = 'available' FOR KEY SHARE"
        )
        if (row := await rows.first(lock_cluster, inputs["cluster_id"])) is None:
            raise ServiceError(400, "cluster_unavailable", "This cluster is not available.")
        derived |= row
    return derived


async def _recommended_replicas(clients: Clients, inputs: Json) -> int:
    """Return the number of replicas that the simulator recommends.

    Raise ServiceError if the chosen cluster does not fit.
    """
    for recommendation in (await _simulate(clients, inputs))["recommendations"]:
        if recommendation["cluster_id"] == inputs["cluster_id"]:
            return int(recommendation["metrics"]["replica"])
    raise ServiceError(400, "cluster_not_suggested", "This cluster cannot carry the model for so many users.")


async def _deploy_cloud_model(clients: Clients, rows: Transaction, form: Deployment, draft: Json) -> Json:
    """Store a cloud model's endpoint and route, and return the completed workflow. No cluster takes part."""
    inputs = draft["inputs"]
    names = ("endpoint_name", "project_id", "model_id")
    workflows.require_inputs(inputs, *names, "deploy_config", "credential_id")
    values = [*(inputs[name] for name in names), inputs["deploy_config"]["concurrent_requests"], PROVIDER_URL]
    inputs["endpoint"] = await rows.first_or_404("deployment", INSERT_CLOUD_ENDPOINT, draft["id"], *values)
    await form.store(rows, draft)
    workflow = await rows.first_or_404("workflow", COMPLETE_WORKFLOW, draft["id"])
    await tables.write(clients, rows)
    return workflow


@handles("POST /models/deploy-workflow")
async def deploy(context: RequestContext) -> Json:
    """Handle one step of the deployment form. Submitting it stores the endpoint, which reserves its name."""
    caller, form, clients = await context.caller(), await context.read(Deployment), context.clients
    async with clients.store.rows() as rows:
        draft = await form.workflow(rows, caller)
        inputs = draft["inputs"]
        inputs |= await _validate_and_lock(rows, caller, inputs)
        is_cloud_model = inputs.get("provider_type") == "cloud_model"
        if is_cloud_model and form.trigger_workflow:
            return workflows.workflow_response(await _deploy_cloud_model(clients, rows, form, draft))
        if "cluster_id" in inputs and (form.cluster_id or form.model_id or form.deploy_config):
            inputs["replicas"] = await _recommended_replicas(clients, inputs)
        elif form.deploy_config and not is_cloud_model:
            await _simulate(clients, inputs)  # as on the published platform, this step needs the simulator
        if form.trigger_workflow:
            names = ("endpoint_name", "project_id", "model_id", "cluster", "replicas")
            workflows.require_inputs(inputs, *names)
            values = [*(inputs[name] for name in names), inputs["deploy_config"]["concurrent_requests"]]
            inputs["endpoint"] = await rows.first_or_404("deployment", INSERT_ENDPOINT, draft["id"], *values)
        workflow = await form.store(rows, draft)
    if form.trigger_workflow:
        await job_requests.start(clients, workflow, draft["current_step"])
    return workflows.workflow_response(workflow)


@handles("POST /models/cancel-deployment")
async def cancel(context: RequestContext) -> Json:
    """Cancel a running workflow that deploys a model."""
    return await workflows.cancel(context, kinds.DEPLOYMENT, "/deployment")


@handles("GET /endpoints/")
async def list_endpoints(context: RequestContext) -> Json:
    """List the deployed models of one project."""
    caller, query = await context.caller(), context.query(ProjectQuery)
    async with context.clients.store.rows() as rows:
        await caller.project(rows, query.project_id)
        return query.paginate("endpoints", await rows.all(SELECT_ENDPOINTS, query.project_id, None))


@handles("GET /endpoints/{id:uuid}/model-cluster-detail")
async def read(context: RequestContext) -> Json:
    """Return the details of a deployed model to a member of its project."""
    caller = await context.caller()
    async with context.clients.store.rows() as rows:
        endpoint = await rows.first_or_404("deployment", SELECT_ENDPOINTS, None, context.id)
        await caller.project(rows, endpoint["project_id"])
    return {"object": "endpoint.detail", "result": endpoint}


@handles("POST /endpoints/{id:uuid}/delete-workflow")
async def delete(context: RequestContext) -> Json:
    """Start the removal of a deployed model. Its gateway route is removed at once, and its pods afterwards."""
    caller = await context.caller()
    lock_endpoint = """SELECT endpoint.*, cluster.cluster_id::text AS there FROM endpoint
      LEFT JOIN cluster ON cluster.id = endpoint.cluster_id WHERE endpoint.id = %s FOR UPDATE OF endpoint"""
    async with context.clients.store.rows() as rows:
        endpoint = await rows.first_or_404("deployment", lock_endpoint, context.id)
        if not caller.sees_all:
            await caller.project(rows, endpoint["project_id"])
        if endpoint["status"] == "deploying":
            raise ServiceError(400, "in_use", "This model is still being deployed, and can be cancelled.")
        inputs = {"cluster_id": endpoint["there"], "deployed_by": str(endpoint["workflow_id"])}
        workflow = await workflows.begin_removal(rows, caller, kinds.ENDPOINT_DELETION, "endpoint", endpoint, inputs)
        if not endpoint["there"]:  # a cloud model
            await rows.all("UPDATE endpoint SET status = 'deleted' WHERE id = %s", context.id)
            workflow = await rows.first_or_404("workflow", COMPLETE_WORKFLOW, workflow["id"])
        await tables.write(context.clients, rows)
    if endpoint["there"]:
        await job_requests.send_or_defer(context.clients, workflow)
    return workflows.workflow_response(workflow)
