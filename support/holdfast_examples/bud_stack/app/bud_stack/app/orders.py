"""What budcluster is told to do. An order is stored before it is sent, and sent again until it is answered."""

import json
import logging

from ref_common import log
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from bud_stack import kinds
from bud_stack.app import rules
from bud_stack.app.means import Means
from bud_stack.web import Away, Json

# The path of each kind of order, and which inputs of its workflow it has.
ORDERS = {
    kinds.ONBOARDING: ("/cluster", ("name",)),
    kinds.DEPLOYMENT: ("/deployment", ("cluster_id", "endpoint_name", "model", "replicas")),
    kinds.CLUSTER_DELETION: ("/cluster/delete", ("cluster_id",)),
    kinds.ENDPOINT_DELETION: ("/deployment/delete", ("cluster_id", "deployed_by")),
}
UNANSWERED = """SELECT * FROM workflow WHERE accepted_at IS NULL AND type = ANY(%s)
  AND triggered_at < now() - make_interval(secs => %s)"""


async def _send(means: Means, workflow: Json) -> None:
    """Raises Refusal unless budcluster has accepted it."""
    path, names = ORDERS[workflow["type"]]
    order = {name: workflow["inputs"][name] for name in names}
    order |= {"notification_metadata": {"workflow_id": str(workflow["id"])}}
    content: Json = {"json": order}
    if workflow["access_file"]:
        file = ("configuration.yaml", means.safe.decrypt(workflow["access_file"]))
        content = {"data": {"cluster_create_request": json.dumps(order)}, "files": {"configuration": file}}
    key = f"{workflow['id']}:{workflow['type']}"
    for one in [key, f"{key}:again"] if sabotaged("invocation-repeated") else [key]:
        await means.others.ask("budcluster", f"POST {path}", headers={"idempotency-key": one}, **content)


async def _accepted(means: Means, workflow: Json) -> None:
    async with means.store.rows() as rows:
        await rows.all("UPDATE workflow SET accepted_at = now(), access_file = NULL WHERE id = %s", workflow["id"])


async def start(means: Means, workflow: Json, step_before: int) -> None:
    """Sends the order for something new. Raises Refusal when it is certain that no work has begun.

    The workflow is then as it was before its start.
    """
    try:
        await _send(means, workflow)
    except Refusal as refusal:
        if (isinstance(refusal, Away) and refusal.arrived) or not rules.failures_count():
            log.event("order_unanswered", "it is sent again", logging.WARNING, workflow_id=str(workflow["id"]))
            return
        async with means.store.rows() as rows:
            back = "UPDATE workflow SET triggered_at = NULL, current_step = %s WHERE id = %s"
            await rows.all(back, step_before, workflow["id"])
            await rows.all("DELETE FROM endpoint WHERE workflow_id = %s", workflow["id"])
        raise
    await _accepted(means, workflow)


async def insist(means: Means, workflow: Json) -> None:
    """Sends an order that cannot be taken back; one that budcluster refuses fails its workflow."""
    try:
        await _send(means, workflow)
    except Away:
        return
    except Refusal as refusal:
        async with means.store.rows() as rows:
            failing = "UPDATE workflow SET status = 'failed', reason = %s WHERE id = %s AND status = 'in_progress'"
            if await rows.first(f"{failing} RETURNING id", refusal.message, workflow["id"]):
                await rows.all("UPDATE endpoint SET status = 'deleted' WHERE workflow_id = %s", workflow["id"])
    await _accepted(means, workflow)


async def repeat(means: Means) -> None:
    """Every order whose first sender has given up."""
    async with means.store.rows() as rows:
        waiting = await rows.all(UNANSWERED, list(ORDERS), means.settings.call_timeout_s + 1)  # and a second more
    for workflow in waiting:
        await insist(means, workflow)
