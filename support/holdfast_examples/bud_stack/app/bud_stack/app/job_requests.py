"""Sends job requests to budcluster. Each is stored first, and then retried until budcluster responds."""

import json
import logging

from ref_common import log
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from bud_stack import kinds
from bud_stack.app import rules
from bud_stack.app.clients import Clients
from bud_stack.web import Away, Json

# Workflow type -> budcluster's path, and the workflow's inputs that the request contains.
JOB_ROUTES = {
    kinds.ONBOARDING: ("/cluster", ("name",)),
    kinds.DEPLOYMENT: ("/deployment", ("cluster_id", "endpoint_name", "model", "replicas")),
    kinds.CLUSTER_DELETION: ("/cluster/delete", ("cluster_id",)),
    kinds.ENDPOINT_DELETION: ("/deployment/delete", ("cluster_id", "deployed_by")),
}
SELECT_UNACKNOWLEDGED = """SELECT * FROM workflow WHERE accepted_at IS NULL AND type = ANY(%s)
  AND triggered_at < now() - make_interval(secs => %s)"""


async def _send_job_request(clients: Clients, workflow: Json) -> None:
    """Send a workflow's job request to budcluster. Raise ServiceError unless it is accepted."""
    path, input_names = JOB_ROUTES[workflow["type"]]
    body = {name: workflow["inputs"][name] for name in input_names}
    body |= {"notification_metadata": {"workflow_id": str(workflow["id"])}}
    options: Json = {"json": body}
    if workflow["access_file"]:
        file = ("configuration.yaml", clients.cipher.decrypt(workflow["access_file"]))
        options = {"data": {"cluster_create_request": json.dumps(body)}, "files": {"configuration": file}}
    key = f"{workflow['id']}:{workflow['type']}"
    idempotency_keys = [key, f"{key}:again"] if sabotaged("invocation-repeated") else [key]
    for idempotency_key in idempotency_keys:
        await clients.services.call(
            "budcluster", f"POST {path}", headers={"idempotency-key": idempotency_key}, **options
        )


async def _mark_acknowledged(clients: Clients, workflow: Json) -> None:
    """Record that budcluster has responded, which ends the retries, and drop the stored kubeconfig."""
    async with clients.store.rows() as rows:
        await rows.all("UPDATE workflow SET accepted_at = now(), access_file = NULL WHERE id = %s", workflow["id"])


async def start(clients: Clients, workflow: Json, previous_step: int) -> None:
    """Request the job that adds a cluster or deploys a model.

    If the job has certainly not started, put the form back to its previous step and raise ServiceError. If that is
    uncertain, leave the request to be retried.
    """
    try:
        await _send_job_request(clients, workflow)
    except ServiceError as refusal:
        if (isinstance(refusal, Away) and refusal.arrived) or not rules.reports_failures():
            log.event("order_unanswered", "it is sent again", logging.WARNING, workflow_id=str(workflow["id"]))
            return
        async with clients.store.rows() as rows:
            undo_submission = "UPDATE workflow SET triggered_at = NULL, current_step = %s WHERE id = %s"
            await rows.all(undo_submission, previous_step, workflow["id"])
            await rows.all("DELETE FROM endpoint WHERE workflow_id = %s", workflow["id"])
        raise
    await _mark_acknowledged(clients, workflow)


async def send_or_defer(clients: Clients, workflow: Json) -> None:
    """Send a job request that cannot be undone.

    If budcluster is down it is retried later; a rejection fails the workflow.
    """
    try:
        await _send_job_request(clients, workflow)
    except Away:
        return
    except ServiceError as refusal:
        async with clients.store.rows() as rows:
            mark_failed = "UPDATE workflow SET status = 'failed', reason = %s WHERE id = %s AND status = 'in_progress'"
            if await rows.first(f"{mark_failed} RETURNING id", refusal.message, workflow["id"]):
                await rows.all("UPDATE endpoint SET status = 'deleted' WHERE workflow_id = %s", workflow["id"])
    await _mark_acknowledged(clients, workflow)


async def retry_unacknowledged(clients: Clients) -> None:
    """Retry each job request that budcluster has not acknowledged, once its first attempt must have timed out."""
    async with clients.store.rows() as rows:
        unacknowledged = await rows.all(SELECT_UNACKNOWLEDGED, list(JOB_ROUTES), clients.settings.call_timeout_s + 1)
    for workflow in unacknowledged:
        await send_or_defer(clients, workflow)
