"""Starts the cluster service."""

import asyncio
import os
from collections.abc import Callable
from functools import partial
from typing import Any
from uuid import NAMESPACE_URL, UUID, uuid5

from psycopg import OperationalError
from pydantic import BaseModel, Field
from ref_common import pages
from ref_common.background import again_and_again
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.datastructures import UploadFile
from starlette.requests import Request
from starlette.routing import Route

from bud_stack import kinds, web
from bud_stack.cluster import watch
from bud_stack.cluster.kubernetes import Failed
from bud_stack.cluster.means import ClusterService, Means
from bud_stack.cluster.workflows import Workflows
from bud_stack.store import AWAY
from bud_stack.web import Json


class Origin(BaseModel):
    """The workflow of budapp that has given an order."""

    workflow_id: UUID


class Order(BaseModel):
    """What every order says."""

    notification_metadata: Origin


class NewCluster(Order):
    """Its access file comes beside it."""

    name: str


class InCluster(Order):
    """For a cluster that is known; this alone removes it."""

    cluster_id: UUID


class NewDeployment(InCluster):
    """So many instances of the model with this uri."""

    endpoint_name: str
    model: str
    replicas: int = Field(ge=1)


class Removal(InCluster):
    """Of what a workflow of budapp has deployed."""

    deployed_by: UUID


async def _in_thread(work: Callable[..., Json], *arguments: Any) -> Json:
    try:
        return await asyncio.to_thread(work, *arguments)
    except OperationalError as lost:  # some of it may have been done: this is no certain refusal
        raise Refusal(502, *next(iter(AWAY.items()))) from lost


class Desk:
    """Takes orders, and tells of clusters."""

    def __init__(self, means: Means, workflows: Workflows) -> None:
        self._means, self._workflows = means, workflows

    def routes(self) -> list[Route]:
        """All are for the services of the platform alone."""
        own: dict[str, web.Page] = {
            "POST /cluster": self.add_cluster,
            "POST /deployment": partial(self.order, kinds.DEPLOYMENT, NewDeployment),
            "POST /cluster/delete": partial(self.order, kinds.CLUSTER_DELETION, InCluster),
            "POST /deployment/delete": partial(self.order, kinds.ENDPOINT_DELETION, Removal),
            "POST /cluster/cancel/{id:uuid}": lambda request: _in_thread(self._cancel, request.path_params["id"]),
            "POST /deployment/cancel/{id:uuid}": lambda request: _in_thread(self._cancel, request.path_params["id"]),
            "GET /cluster/inventory": lambda _: _in_thread(lambda: {"clusters": watch.inventory(self._means)}),
            "GET /cluster/{id:uuid}/nodes": lambda request: _in_thread(self._machines, request.path_params["id"]),
        }
        return [web.route(asked, page, self._means.settings) for asked, page in own.items()]

    async def add_cluster(self, request: Request) -> Json:
        """A form with the order and the access file, which is kept encrypted from here on."""
        async with request.form() as form:
            order, file = (
                pages.taken(NewCluster, str(form.get("cluster_create_request")).encode()),
                form.get("configuration"),
            )
            if not isinstance(file, UploadFile):
                raise pages.invalid({"field": "configuration", "reason": "a file is needed"})
            encrypted = self._means.safe.encrypt(await file.read()).decode()
        return await _in_thread(self._start, _job(request, kinds.ONBOARDING, order) | {"configuration": encrypted})

    async def order(self, kind: str, shape: type[InCluster], request: Request) -> Json:
        """Any other."""
        return await _in_thread(self._start, _job(request, kind, await pages.read(request, shape)))

    def _start(self, job: Json) -> Json:
        rows, own = self._means.rows, job["id"]
        if "cluster_id" in job:
            found = rows("SELECT * FROM cluster WHERE id = %s", job["cluster_id"])
            again = rows("SELECT 1 FROM job WHERE id = %s", own)
            if job["kind"] == kinds.DEPLOYMENT and not again and [one["status"] for one in found] != ["available"]:
                raise Refusal(400, "cluster_unavailable", "This cluster is not available.")
            job |= {
                "configuration": found[0]["configuration_encrypted"]
                if found
                else self._means.safe.encrypt(b"").decode()
            }
        new = """WITH new AS (INSERT INTO job VALUES (%s, %s, %s) ON CONFLICT DO NOTHING RETURNING *)
          INSERT INTO deployment SELECT id, %s, %s, %s FROM new WHERE kind = %s"""
        deployed = (job.get(name) for name in ("cluster_id", "endpoint_name", "replicas"))
        rows(new, own, job["workflow_id"], job["kind"], *deployed, kinds.DEPLOYMENT)
        going = "UPDATE deployment SET status = 'deleting' WHERE id IN (SELECT id FROM job WHERE workflow_id = %s)"
        rows(going, job.get("deployed_by"))
        self._workflows.start(job)
        return {"workflow_id": own, "status": "PENDING", "steps": [{"id": name} for name in kinds.STEPS[job["kind"]]]}

    def _cancel(self, workflow: UUID) -> Json:
        marking = "UPDATE job SET cancel_requested_at = now() WHERE workflow_id = %s AND NOT ended RETURNING id"
        if not sabotaged("cancel-only-marks") and not self._means.rows(marking, workflow):
            raise Refusal(409, "not_cancellable", "This work cannot be cancelled any more.")
        return {"message": "The work is being stopped."}

    def _machines(self, cluster: UUID) -> Json:
        if not (found := self._means.rows("SELECT * FROM cluster WHERE id = %s", cluster)):
            raise web.not_found("cluster")
        try:
            with self._means.cluster(found[0]["configuration_encrypted"]) as opened:
                return {"nodes": opened.machines()}
        except Failed as why:
            raise Refusal(400, "cluster_unavailable", "This cluster is not available.") from why


def _job(request: Request, kind: str, order: Order) -> Json:
    """Its id follows from the order's key: the same order again is the same job."""
    if not (key := request.headers.get("idempotency-key")):
        raise pages.invalid({"field": "Idempotency-Key", "reason": "every order has one"})
    told = order.model_dump(mode="json")
    return {"id": str(uuid5(NAMESPACE_URL, key)), "kind": kind, **told.pop("notification_metadata"), **told}


def main() -> None:
    """Serve until SIGTERM."""
    settings = ClusterService.load().completed()
    means = Means(settings, service := Service(settings))

    async def look_at_clusters() -> None:
        await asyncio.to_thread(watch.look_at_all, means)

    watching = again_and_again(look_at_clusters, settings.status_sync_s)
    web.serve(service, settings, pages.application(Desk(means, Workflows(means)).routes(), watching))
    os._exit(0)  # jobs that are left to the next instance would be waited for


if __name__ == "__main__":
    main()
