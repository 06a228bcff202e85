"""The routes with which operators add, list and remove clusters."""

from typing import ClassVar, Literal

from pydantic import Field
from ref_common import pages
from starlette.datastructures import UploadFile

from bud_stack import kinds
from bud_stack.access import AccessFile
from bud_stack.app import orders, rules, workflows
from bud_stack.app.means import Leaf, Visit, broken, checked, page
from bud_stack.app.projects import LONGEST
from bud_stack.web import Json

LARGEST = 64 * 1024  # bytes of a kubeconfig
LISTED = """SELECT id, cluster_id, name, status, reason, cpu_count, total_nodes, available_nodes,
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

    def mistakes(self) -> dict[str, str]:
        """Return the validation errors of the step number, the name and the kubeconfig, by field."""
        is_valid_name = self.name is None or 0 < len(self.name.strip()) <= LONGEST
        problem = _kubeconfig_problem(*self.file) if self.file else ""
        return super().mistakes() | broken(
            name=(is_valid_name, "1 to 100 characters"), configuration_file=(not problem, f"the access file {problem}")
        )


def _kubeconfig_problem(filename: str, text: str) -> str:
    """Return what is wrong with an uploaded kubeconfig, as a phrase such as "is too long", or "" if it is valid."""
    if not filename.endswith((".yaml", ".yml")):
        return "has another ending than yaml"
    if len(text) > LARGEST:
        return "is too long"
    try:
        AccessFile.read(text)
    except ValueError as error:
        return str(error)
    return ""


@page("POST /clusters/clusters")
async def add(context: Visit) -> Json:
    """Handle one step of the form that adds a cluster. The cluster is listed only after budcluster has set it up."""
    caller, clients = await context.caller(admin=True), context.means
    async with context.request.form() as form_data:
        fields: Json = {name: value for name, value in form_data.items() if isinstance(value, str) and name != "file"}
        if isinstance(file := form_data.get("configuration_file"), UploadFile):
            fields["file"] = (file.filename or "", (await file.read(LARGEST + 1)).decode(errors="replace"))
    form = checked(pages.taken(Cluster, fields))
    async with clients.store.rows() as rows:
        draft = await form.workflow(rows, caller)
        if form.file:
            draft["access_file"] = clients.safe.encrypt(form.file[1].encode()).decode()
        if form.trigger_workflow:
            workflows.demand_inputs(draft["inputs"] | {"file": draft["access_file"]}, "name", "file")
        if "name" in draft["inputs"]:
            await rules.claim(rows, "cluster", draft["inputs"]["name"])
        workflow = await form.store(rows, draft)
    if form.trigger_workflow:
        await orders.start(clients, workflow, draft["current_step"])
    return workflows.shown(workflow)


@page("POST /clusters/cancel-onboarding")
async def cancel(context: Visit) -> Json:
    """Cancel a running workflow that adds a cluster."""
    return await workflows.cancel(context, kinds.ONBOARDING, "/cluster")


@page("GET /clusters/clusters")
async def listed(context: Visit) -> Json:
    """List the clusters. For administrators only."""
    await context.caller(admin=True)
    async with context.means.store.rows() as rows:
        return context.query(Leaf).of("clusters", await rows.all(LISTED, None))


@page("GET /clusters/{id:uuid}")
async def read(context: Visit) -> Json:
    """Return one cluster. For administrators only."""
    await context.caller(admin=True)
    async with context.means.store.rows() as rows:
        return {"object": "cluster", "cluster": await rows.the("cluster", LISTED, context.id)}


@page("POST /clusters/{id:uuid}/delete-workflow")
async def delete(context: Visit) -> Json:
    """Start the removal of a cluster, unless a model is deployed there.

    If the cluster is unreachable, models that are being removed do not count, because their removal cannot finish.
    """
    caller = await context.caller(admin=True)
    async with context.means.store.rows() as rows:
        cluster = await rows.the("cluster", "SELECT * FROM cluster WHERE id = %s FOR UPDATE", context.id)
        is_unreachable = cluster["status"] == "not_available"
        await rules.demand_unused(rows, "cluster", context.id, ignore_deleting=is_unreachable)
        inputs = {"cluster_id": str(cluster["cluster_id"])}
        workflow = await workflows.begin_removal(rows, caller, kinds.CLUSTER_DELETION, "cluster", cluster, inputs)
    await orders.insist(context.means, workflow)
    return workflows.shown(workflow)
