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
from ref_common.background import run_periodically
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.datastructures import UploadFile
from starlette.requests import Request
from starlette.routing import Route

from bud_stack import kinds, web
from bud_stack.cluster import watch
from bud_stack.cluster.clients import Clients, ClusterSettings
from bud_stack.cluster.kubernetes import ClusterError
from bud_stack.cluster.workflows import Workflows
from bud_stack.store import UNAVAILABLE_ERROR
from bud_stack.web import Json


class Origin(BaseModel):
    """Identifies the budapp workflow that has requested a job."""

    workflow_id: UUID


class JobRequest(BaseModel):
    """The fields of every job request."""

    notification_metadata: Origin


class NewCluster(JobRequest):
    """A request to add a cluster. Its kubeconfig is uploaded as a separate file."""

    name: str


class ClusterJobRequest(JobRequest):
    """A job request for an existing cluster. With no further fields, it is the request to remove that cluster."""

    cluster_id: UUID


class NewDeployment(ClusterJobRequest):
    """A request to deploy the model whose URI is `model`."""

    endpoint_name: str
    model: str
    replicas: int = Field(ge=1)


class Removal(ClusterJobRequest):
    """A request to remove the model that the budapp workflow `deployed_by` has deployed."""

    deployed_by: UUID


async def _run_in_thread(function: Callable[..., Json], *arguments: Any) -> Json:
    """Run a blocking function in a thread. Raise ServiceError 502 if it loses the database."""
    try:
        return await asyncio.to_thread(function, *arguments)
    except OperationalError as error:  # not 503, which would tell the caller that nothing was done
        raise ServiceError(502, *next(iter(UNAVAILABLE_ERROR.items()))) from error


class Handlers:
    """budcluster's HTTP handlers, which accept jobs and describe clusters."""

    def __init__(self, clients: Clients, workflows: Workflows) -> None:
        self._clients, self._workflows = clients, workflows

    def routes(self) -> list[Route]:
        """Return the routes. All of them require the services' token."""
        handlers: dict[str, web.Handler] = {
            "POST /cluster": self.add_cluster,
            "POST /deployment": partial(self.accept_job, kinds.DEPLOYMENT, NewDeployment),
            "POST /cluster/delete": partial(self.accept_job, kinds.CLUSTER_DELETION, ClusterJobRequest),
            "POST /deployment/delete": partial(self.accept_job, kinds.ENDPOINT_DELETION, Removal),
            "POST /cluster/cancel/{id:uuid}": lambda request: _run_in_thread(
                self._cancel_job, request.path_params["id"]
            ),
            "POST /deployment/cancel/{id:uuid}": lambda request: _run_in_thread(
                self._cancel_job, request.path_params["id"]
            ),
            "GET /cluster/inventory": lambda _: _run_in_thread(lambda: {"clusters": watch.inventory(self._clients)}),
            "GET /cluster/{id:uuid}/nodes": lambda request: _run_in_thread(self._list_nodes, request.path_params["id"]),
        }
        return [web.route(route, handler, self._clients.settings) for route, handler in handlers.items()]

    async def add_cluster(self, request: Request) -> Json:
        """Start the job that adds a cluster. The uploaded kubeconfig is encrypted before it is stored."""
        async with request.form() as form:
            order = pages.validate_input(NewCluster, str(form.get("cluster_create_request")).encode())
            file = form.get("configuration")
            if not isinstance(file, UploadFile):
                raise pages.invalid_request_error({"field": "configuration", "reason": "a file is needed"})
            encrypted = self._clients.cipher.encrypt(await file.read()).decode()
        return await _run_in_thread(
            self._start_job, _build_job(request, kinds.ONBOARDING, order) | {"configuration": encrypted}
        )

    async def accept_job(self, kind: str, order_class: type[ClusterJobRequest], request: Request) -> Json:
        """Start a job in an existing cluster: a deployment, or the removal of a model or of the cluster."""
        return await _run_in_thread(
            self._start_job, _build_job(request, kind, await pages.parse_json_body(request, order_class))
        )

    def _start_job(self, job: Json) -> Json:
        """Store a job, start its DBOS workflow, and return the response body. Repeating this is harmless."""
        execute = self._clients.rows
        job_id = job["id"]
        if "cluster_id" in job:
            clusters = execute("SELECT * FROM cluster WHERE id = %s", job["cluster_id"])
            is_retry = execute("SELECT 1 FROM job WHERE id = %s", job_id)
            is_available = [cluster["status"] for cluster in clusters] == ["available"]
            if job["kind"] == kinds.DEPLOYMENT and not is_retry and not is_available:
                raise ServiceError(400, "cluster_unavailable", "This cluster is not available.")
            if clusters:
                job["configuration"] = clusters[0]["configuration_encrypted"]
            else:
                job["configuration"] = self._clients.cipher.encrypt(b"").decode()
        insert = """WITH new AS (INSERT INTO job VALUES (%s, %s, %s) ON CONFLICT DO NOTHING RETURNING *)
          INSERT INTO deployment SELECT id, %s, %s, %s FROM new WHERE kind = %s"""
        deployment_values = (job.get(name) for name in ("cluster_id", "endpoint_name", "replicas"))
        execute(insert, job_id, job["workflow_id"], job["kind"], *deployment_values, kinds.DEPLOYMENT)
        mark_deleting = (
            "UPDATE deployment SET status = 'deleting' WHERE id IN (SELECT id FROM job WHERE workflow_id = %s)"
        )
        execute(mark_deleting, job.get("deployed_by"))
        self._workflows.start(job)
        return {
            "workflow_id": job_id,
            "status": "PENDING",
            "steps": [{"id": name} for name in kinds.STEPS[job["kind"]]],
        }

    def _cancel_job(self, workflow_id: UUID) -> Json:
        """Flag a workflow's job for cancellation. Raise ServiceError 409 if it has no running job."""
        request_cancel = "UPDATE job SET cancel_requested_at = now() WHERE workflow_id = %s AND NOT ended RETURNING id"
        if not sabotaged("cancel-only-marks") and not self._clients.rows(request_cancel, workflow_id):
            raise ServiceError(409, "not_cancellable", "This work cannot be cancelled any more.")
        return {"message": "The work is being stopped."}

    def _list_nodes(self, cluster_id: UUID) -> Json:
        """Return the response body that lists a cluster's nodes. Raise ServiceError if it is unknown or unreachable."""
        if not (rows := self._clients.rows("SELECT * FROM cluster WHERE id = %s", cluster_id)):
            raise web.not_found("cluster")
        try:
            with self._clients.cluster(rows[0]["configuration_encrypted"]) as cluster:
                return {"nodes": cluster.nodes()}
        except ClusterError as error:
            raise ServiceError(400, "cluster_unavailable", "This cluster is not available.") from error


def _build_job(request: Request, kind: str, order: JobRequest) -> Json:
    """Build the job for a request. Its id derives from the Idempotency-Key header, so a retry yields the same job."""
    if not (key := request.headers.get("idempotency-key")):
        raise pages.invalid_request_error({"field": "Idempotency-Key", "reason": "every order has one"})
    fields = order.model_dump(mode="json")
    return {"id": str(uuid5(NAMESPACE_URL, key)), "kind": kind, **fields.pop("notification_metadata"), **fields}


def main() -> None:
    """Serve until SIGTERM."""
    settings = ClusterSettings.load().with_redis_if_needed()
    service = Service(settings)
    clients = Clients(settings, service)

    async def look_at_clusters() -> None:
        await asyncio.to_thread(watch.poll_clusters, clients)

    status_sync = run_periodically(look_at_clusters, settings.status_sync_s)
    web.serve(service, settings, pages.application(Handlers(clients, Workflows(clients)).routes(), status_sync))
    os._exit(0)  # a normal exit would wait for the threads of jobs that the next pod will resume


if __name__ == "__main__":
    main()
