"""The routes with which operators add, list and remove clusters."""

from typing import ClassVar, Literal

from pydantic import Field
from ref_common import pages
from starlette.datastructures import UploadFile

from bud_stack import kinds
from bud_stack.access import Kubeconfig
from bud_stack.app import job_requests, rules, workflows
from bud_stack.app.clients import Pagination, RequestContext, broken_rules, handles, validated
from bud_stack.app.projects import MAX_NAME_LENGTH
from bud_stack.web import Json

MAX_KUBECONFIG_BYTES = 64 * 1024  # bytes of a kubeconfig
SELECT_CLUSTERS = """SELECT id, cluster_id, name, status, reason, cpu_count, total_nodes, available_nodes,
  (SELECT count(*) FROM endpoint WHERE endpoint.cluster_id = cluster.id AND status <> 'deleted') AS endpoint_count
  FROM cluster WHERE status <> 'deleted' AND coalesce(id = %s, true) ORDER BY name"""


class Cluster(workflows.Step):
    """One step of the form that adds a cluster."""

    kind: ClassVar[str] = kinds.ONBOARDING
    total: ClassVar[int] = 3

    cluster_type: Literal["ON_PREM"] | None = None
    name: str | None = None
    icon: str | None = None
    ingress_url: str | None = None
    file: tuple[str, str] | None = Field(None, exclude=True)  # the kubeconfig's file name and content

    def validation_errors(self) -> dict[str, str]:
        """Return the validation errors of the step number, the name and the kubeconfig, by field."""
        is_valid_name = self.name is None or 0 < len(self.name.strip()) <= MAX_NAME_LENGTH
        problem = _kubeconfig_problem(*self.file) if self.file else ""
        return super().validation_errors() | broken_rules(
            name=(is_valid_name, "1 to 100 characters"), configuration_file=(not problem, f"the access file {problem}")
        )


def _kubeconfig_problem(filename: str, text: str) -> str:
    """Return what is wrong with an uploaded kubeconfig, as a phrase such as "is too long", or "" if it is valid."""
    if not filename.endswith((".yaml", ".yml")):
        return "has another ending than yaml"
    if len(text) > MAX_KUBECONFIG_BYTES:
        return "is too long"
    try:
        Kubeconfig.read(text)
    except ValueError as error:
        return str(error)
    return ""


@handles("POST /clusters/clusters")
async def add(context: RequestContext) -> Json:
    """Handle one step of the form that adds a cluster. The cluster is listed only after budcluster has set it up."""
    caller, clients = await context.caller(admin=True), context.clients
    async with context.request.form() as form_data:
        fields: Json = {name: value for name, value in form_data.items() if isinstance(value, str) and name != "file"}
        if isinstance(file := form_data.get("configuration_file"), UploadFile):
            fields["file"] = (file.filename or "", (await file.read(MAX_KUBECONFIG_BYTES + 1)).decode(errors="replace"))
    form = validated(pages.validate_input(Cluster, fields))
    async with clients.store.rows() as rows:
        draft = await form.workflow(rows, caller)
        if form.file:
            draft["access_file"] = clients.cipher.encrypt(form.file[1].encode()).decode()
        if form.trigger_workflow:
            workflows.require_inputs(draft["inputs"] | {"file": draft["access_file"]}, "name", "file")
        if "name" in draft["inputs"]:
            await rules.reserve_name(rows, "cluster", draft["inputs"]["name"])
        workflow = await form.store(rows, draft)
    if form.trigger_workflow:
        await job_requests.start(clients, workflow, draft["current_step"])
    return workflows.workflow_response(workflow)


@handles("POST /clusters/cancel-onboarding")
async def cancel(context: RequestContext) -> Json:
    """Cancel a running workflow that adds a cluster."""
    return await workflows.cancel(context, kinds.ONBOARDING, "/cluster")


@handles("GET /clusters/clusters")
async def list_clusters(context: RequestContext) -> Json:
    """List the clusters. For administrators only."""
    await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        return context.query(Pagination).paginate("clusters", await rows.all(SELECT_CLUSTERS, None))


@handles("GET /clusters/{id:uuid}")
async def read(context: RequestContext) -> Json:
    """Return one cluster. For administrators only."""
    await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        return {"object": "cluster", "cluster": await rows.first_or_404("cluster", SELECT_CLUSTERS, context.id)}


@handles("POST /clusters/{id:uuid}/delete-workflow")
async def delete(context: RequestContext) -> Json:
    """Start the removal of a cluster, unless a model is deployed there.

    If the cluster is unreachable, models that are being removed do not count, because their removal cannot finish.
    """
    caller = await context.caller(admin=True)
    async with context.clients.store.rows() as rows:
        cluster = await rows.first_or_404("cluster", "SELECT * FROM cluster WHERE id = %s FOR UPDATE", context.id)
        is_unreachable = cluster["status"] == "not_available"
        await rules.require_unused(rows, "cluster", context.id, ignore_deleting=is_unreachable)
        inputs = {"cluster_id": str(cluster["cluster_id"])}
        workflow = await workflows.begin_removal(rows, caller, kinds.CLUSTER_DELETION, "cluster", cluster, inputs)
    await job_requests.send_or_defer(context.clients, workflow)
    return workflows.workflow_response(workflow)
