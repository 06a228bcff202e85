"""Clusters, as operators add and remove them."""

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

LARGEST = 64 * 1024  # bytes of an access file
LISTED = """SELECT id, cluster_id, name, status, reason, cpu_count, total_nodes, available_nodes,
  (SELECT count(*) FROM endpoint WHERE endpoint.cluster_id = cluster.id AND status <> 'deleted') AS endpoint_count
  FROM cluster WHERE status <> 'deleted' AND coalesce(id = %s, true) ORDER BY name"""


class Cluster(workflows.Step):
    """The form for a cluster."""

    kind: ClassVar[str] = kinds.ONBOARDING
    total: ClassVar[int] = 3

    cluster_type: Literal["ON_PREM"] | None = None
    name: str | None = None
    icon: str | None = None
    ingress_url: str | None = None
    file: tuple[str, str] | None = Field(None, exclude=True)  # name and text of the access file

    def mistakes(self) -> dict[str, str]:
        """See Form."""
        named, wrong = self.name is None or 0 < len(self.name.strip()) <= LONGEST, self.file and _flaw(*self.file)
        return super().mistakes() | broken(
            name=(named, "1 to 100 characters"), configuration_file=(not wrong, f"the access file {wrong}")
        )


def _flaw(name: str, text: str) -> str:
    if not name.endswith((".yaml", ".yml")):
        return "has another ending than yaml"
    if len(text) > LARGEST:
        return "is too long"
    try:
        AccessFile.read(text)
    except ValueError as error:
        return str(error)
    return ""


@page("POST /clusters/clusters")
async def add(visit: Visit) -> Json:
    """One step of the form. The cluster is listed when budcluster has finished, or never."""
    caller, means = await visit.caller(admin=True), visit.means
    async with visit.request.form() as sent:
        given: Json = {name: value for name, value in sent.items() if isinstance(value, str) and name != "file"}
        if isinstance(file := sent.get("configuration_file"), UploadFile):
            given["file"] = (file.filename or "", (await file.read(LARGEST + 1)).decode(errors="replace"))
    form = checked(pages.taken(Cluster, given))
    async with means.store.rows() as rows:
        before = await form.workflow(rows, caller)
        before |= {"access_file": means.safe.encrypt(form.file[1].encode()).decode()} if form.file else {}
        if form.trigger_workflow:
            workflows.demand_inputs(before["inputs"] | {"file": before["access_file"]}, "name", "file")
        if "name" in before["inputs"]:
            await rules.claim(rows, "cluster", before["inputs"]["name"])
        workflow = await form.store(rows, before)
    if form.trigger_workflow:
        await orders.start(means, workflow, before["current_step"])
    return workflows.shown(workflow)


@page("POST /clusters/cancel-onboarding")
async def cancel(visit: Visit) -> Json:
    """See workflows.cancel."""
    return await workflows.cancel(visit, kinds.ONBOARDING, "/cluster")


@page("GET /clusters/clusters")
async def listed(visit: Visit) -> Json:
    """For administrators."""
    await visit.caller(admin=True)
    async with visit.means.store.rows() as rows:
        return visit.query(Leaf).of("clusters", await rows.all(LISTED, None))


@page("GET /clusters/{id:uuid}")
async def read(visit: Visit) -> Json:
    """For administrators."""
    await visit.caller(admin=True)
    async with visit.means.store.rows() as rows:
        return {"object": "cluster", "cluster": await rows.the("cluster", LISTED, visit.id)}


@page("POST /clusters/{id:uuid}/delete-workflow")
async def delete(visit: Visit) -> Json:
    """Unless a model is deployed there. In one that is away no removal of a model can end, and none is waited for."""
    caller = await visit.caller(admin=True)
    async with visit.means.store.rows() as rows:
        cluster = await rows.the("cluster", "SELECT * FROM cluster WHERE id = %s FOR UPDATE", visit.id)
        await rules.demand_unused(rows, "cluster", visit.id, away=cluster["status"] == "not_available")
        inputs = {"cluster_id": str(cluster["cluster_id"])}
        workflow = await workflows.begin_removal(rows, caller, kinds.CLUSTER_DELETION, "cluster", cluster, inputs)
    await orders.insist(visit.means, workflow)
    return workflows.shown(workflow)
