"""Deployed models, which the interface calls endpoints: where one fits, its form, and its removal."""

import re
from typing import ClassVar
from uuid import UUID

from pydantic import field_validator
from ref_common.errors import Refusal

from bud_stack import kinds
from bud_stack.app import orders, rules, tables, workflows
from bud_stack.app.means import Caller, Form, Means, Visit, broken, page
from bud_stack.app.projects import OfProject
from bud_stack.store import Rows
from bud_stack.web import Json

NAME = re.compile(r"[a-z0-9-]{1,100}")
# The least and the most of each setting: tokens, tokens, milliseconds, tokens a second, seconds.
RANGES = {
    "avg_sequence_length": (0, 200_000),
    "avg_context_length": (0, 200_000),
    "ttft": (1, 60_000),
    "per_session_tokens_per_sec": (0, 1000),
    "e2e_latency": (0, 600),
}
LISTED = """SELECT endpoint.id, endpoint.name, endpoint.status, endpoint.reason, project_id, created_at,
  jsonb_build_object('id', model.id, 'name', model.name, 'uri', uri) AS model,
  jsonb_build_object('id', cluster.id, 'cluster_id', cluster.cluster_id, 'name', cluster.name) AS cluster,
  jsonb_build_object('namespace', namespace, 'replicas', replicas, 'concurrency', concurrency, 'url', url)
    AS deployment_config
  FROM endpoint JOIN model ON model.id = model_id JOIN cluster ON cluster.id = endpoint.cluster_id
  WHERE endpoint.status <> 'deleted' AND (project_id = %s OR endpoint.id = %s) ORDER BY created_at"""
NEW = """INSERT INTO endpoint (workflow_id, name, project_id, model_id, cluster_id, replicas, concurrency)
  VALUES (%s, %s, %s, %s, %s, %s, %s) RETURNING id::text"""
MILLION = 1_000_000  # tokens, for which the simulator tells a price


class Wishes(Form):
    """For how many users, and how quick; each pair is the least and the most."""

    concurrent_requests: int
    avg_sequence_length: int = 16  # tokens of a short answer
    avg_context_length: int = 16  # and of a short question
    ttft: tuple[float, float] | None = None
    per_session_tokens_per_sec: tuple[float, float] | None = None
    e2e_latency: tuple[float, float] | None = None

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        found = broken(concurrent_requests=(self.concurrent_requests > 0, "at least 1"))
        for name, (least, most) in RANGES.items():
            given = getattr(self, name)
            first, last = given if isinstance(given, tuple) else (given, given)
            if given is not None and not least <= first <= last <= most:
                found[name] = f"{least} to {most}"
        return found


class Deployment(workflows.Step):
    """The form for a deployment."""

    kind: ClassVar[str] = kinds.DEPLOYMENT
    total: ClassVar[int] = 6

    model_id: UUID | None = None
    project_id: UUID | None = None
    endpoint_name: str | None = None
    deploy_config: Wishes | None = None
    cluster_id: UUID | None = None  # what budcluster calls it

    @field_validator("endpoint_name")
    @classmethod
    def _plain(cls, name: str | None) -> str | None:
        return name and name.replace(" ", "-").lower()

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        named = self.endpoint_name is None or NAME.fullmatch(self.endpoint_name)
        found = broken(endpoint_name=(named, "1 to 100 letters, digits, hyphens and blanks"))
        return super().mistakes() | found | (self.deploy_config.mistakes() if self.deploy_config else {})


async def _simulate(means: Means, inputs: Json) -> Json:
    workflows.demand_inputs(inputs, "model", "deploy_config")
    wishes = inputs["deploy_config"]
    asked = {"pretrained_model_uri": inputs["model"], "concurrency": wishes["concurrent_requests"], "debug": True}
    asked |= {"input_tokens": wishes["avg_context_length"], "output_tokens": wishes["avg_sequence_length"]}
    asked |= {f"target_{name}": wishes[name][1] for name in ("ttft", "e2e_latency") if name in wishes}
    asked["target_throughput_per_user"] = wishes.get("per_session_tokens_per_sec", [0])[0]
    return await means.others.ask("budsim", "POST /simulator/run", json=asked)


@page("GET /clusters/recommended/{id:uuid}")
async def suggestions(visit: Visit) -> Json:
    """For the deployment whose form this is, as the clusters are now."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        workflow = await workflows.own(rows, caller, visit.id, kinds.DEPLOYMENT)
        available = await rows.all("SELECT id, cluster_id::text, name FROM cluster WHERE status = 'available'")
    found, known = await _simulate(visit.means, workflow["inputs"]), {one["cluster_id"]: one for one in available}
    clusters = [
        known[one["cluster_id"]] | _offer(one) for one in found["recommendations"] if one["cluster_id"] in known
    ]
    return {"object": "cluster.recommended", "status": "success", "reason": found["reason"], "clusters": clusters}


def _offer(found: Json) -> Json:
    figures = found["metrics"]
    return {
        "cost_per_token": figures["cost_per_million_tokens"] / MILLION,
        "total_resources": found["fit_when_empty"],
        "resources_used": found["fit_when_empty"] - found["fit"],
        "benchmarks": {name: figures[name] for name in ("concurrency", "ttft", "e2e_latency")}
        | {"replicas": figures["replica"], "per_session_tokens_per_sec": figures["throughput_per_user"]},
    }


async def _check(rows: Rows, caller: Caller, inputs: Json) -> Json:
    """Everything that the form names so far can be had, and stays until the transaction ends; what follows from it."""
    found: Json = {}
    if "project_id" in inputs:
        await caller.project(rows, inputs["project_id"])
    if "model_id" in inputs:
        model = "SELECT uri AS model FROM model WHERE id = %s AND status = 'active' FOR KEY SHARE"
        found |= await rows.the("model", model, inputs["model_id"])
    if "endpoint_name" in inputs:
        await rules.claim(rows, "endpoint", inputs["endpoint_name"])
    if "cluster_id" in inputs:
        cluster = "SELECT id::text AS cluster FROM cluster WHERE cluster_id = %s AND status = 'available' FOR KEY SHARE"
        if (row := await rows.first(cluster, inputs["cluster_id"])) is None:
            raise Refusal(400, "cluster_unavailable", "This cluster is not available.")
        found |= row
    return found


async def _replicas(means: Means, inputs: Json) -> int:
    """How many the chosen cluster is to get. Raises Refusal when it is not among the suggestions."""
    for one in (await _simulate(means, inputs))["recommendations"]:
        if one["cluster_id"] == inputs["cluster_id"]:
            return int(one["metrics"]["replica"])
    raise Refusal(400, "cluster_not_suggested", "This cluster cannot carry the model for so many users.")


@page("POST /models/deploy-workflow")
async def deploy(visit: Visit) -> Json:
    """One step of the form. Its start stores the deployment, which reserves the name."""
    caller, form, means = await visit.caller(), await visit.read(Deployment), visit.means
    async with means.store.rows() as rows:
        before = await form.workflow(rows, caller)
        inputs = before["inputs"]
        inputs |= await _check(rows, caller, inputs)
        if "cluster_id" in inputs and (form.cluster_id or form.model_id or form.deploy_config):
            inputs["replicas"] = await _replicas(means, inputs)
        if form.trigger_workflow:
            names = ("endpoint_name", "project_id", "model_id", "cluster", "replicas")
            workflows.demand_inputs(inputs, *names)
            told = [*(inputs[name] for name in names), inputs["deploy_config"]["concurrent_requests"]]
            inputs["endpoint"] = await rows.the("deployment", NEW, before["id"], *told)
        workflow = await form.store(rows, before)
    if form.trigger_workflow:
        await orders.start(means, workflow, before["current_step"])
    return workflows.shown(workflow)


@page("POST /models/cancel-deployment")
async def cancel(visit: Visit) -> Json:
    """See workflows.cancel."""
    return await workflows.cancel(visit, kinds.DEPLOYMENT, "/deployment")


@page("GET /endpoints/")
async def listed(visit: Visit) -> Json:
    """Of one project."""
    caller, asked = await visit.caller(), visit.query(OfProject)
    async with visit.means.store.rows() as rows:
        await caller.project(rows, asked.project_id)
        return asked.of("endpoints", await rows.all(LISTED, asked.project_id, None))


@page("GET /endpoints/{id:uuid}/model-cluster-detail")
async def read(visit: Visit) -> Json:
    """For the members of its project."""
    caller = await visit.caller()
    async with visit.means.store.rows() as rows:
        endpoint = await rows.the("deployment", LISTED, None, visit.id)
        await caller.project(rows, endpoint["project_id"])
    return {"object": "endpoint.detail", "result": endpoint}


@page("POST /endpoints/{id:uuid}/delete-workflow")
async def delete(visit: Visit) -> Json:
    """The route goes at once, the workload after it."""
    caller = await visit.caller()
    finding = """SELECT endpoint.*, cluster.cluster_id::text AS there FROM endpoint
      JOIN cluster ON cluster.id = endpoint.cluster_id WHERE endpoint.id = %s FOR UPDATE OF endpoint"""
    async with visit.means.store.rows() as rows:
        endpoint = await rows.the("deployment", finding, visit.id)
        if not caller.sees_all:
            await caller.project(rows, endpoint["project_id"])
        if endpoint["status"] == "deploying":
            raise Refusal(400, "in_use", "This model is still being deployed, and can be cancelled.")
        inputs = {"cluster_id": endpoint["there"], "deployed_by": str(endpoint["workflow_id"])}
        workflow = await workflows.begin_removal(rows, caller, kinds.ENDPOINT_DELETION, "endpoint", endpoint, inputs)
        await tables.write(visit.means, rows)
    await orders.insist(visit.means, workflow)
    return workflows.shown(workflow)
