"""Monitors clusters and deployed models after their workflows have ended."""

from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

from psycopg.rows import DictRow
from ref_common import log

from bud_stack import kinds
from bud_stack.cluster import objects
from bud_stack.cluster.clients import Clients, uses_fake_driver
from bud_stack.cluster.kubernetes import ClusterError
from bud_stack.web import Json

CLUSTERS = """SELECT cluster.*, workflow_id::text FROM cluster JOIN job USING (id)
  WHERE status IN ('available', 'not_available')"""
DEPLOYMENTS = """SELECT deployment.*, workflow_id::text FROM deployment JOIN job USING (id)
  WHERE cluster_id = %s AND status IN ('running', 'unhealthy')"""
MAX_THREADS = 8  # clusters are polled in parallel, so that an unresponsive one does not delay the others


def inventory(clients: Clients) -> list[Json]:
    """Return every cluster with its status, and with its current capacity if it is available."""

    def describe(row: DictRow) -> Json:
        summary = {name: row[name] for name in ("id", "name", "status", "namespace")}
        try:
            with clients.cluster(row["configuration_encrypted"]) as cluster:
                return summary | cluster.capacity() if row["status"] == "available" else summary
        except ClusterError:
            return summary | {"status": "not_available"}

    with ThreadPoolExecutor(MAX_THREADS) as threads:
        return list(threads.map(describe, clients.rows(CLUSTERS)))


def poll_clusters(clients: Clients) -> None:
    """Poll all clusters and their models, and report each change of status to budapp."""
    if uses_fake_driver():
        return
    with ThreadPoolExecutor(MAX_THREADS) as threads:
        list(threads.map(lambda row: _poll_cluster(clients, row), clients.rows(CLUSTERS)))


def _poll_cluster(clients: Clients, row: DictRow) -> None:
    """Poll one cluster and its models, and report each change of status to budapp."""
    # Read the database first: every model that is in service by now must then appear in the cluster's list.
    deployments = clients.rows(DEPLOYMENTS, row["id"])
    try:
        with clients.cluster(row["configuration_encrypted"]) as cluster:
            statuses = {
                item["metadata"]["name"]: item.get("status", {}) for item in cluster.list_objects("deployments")
            }
    except ClusterError as error:
        _update_status(clients, "cluster", row, "not_available", str(error))
        return
    _update_status(clients, "cluster", row, "available")
    for deployment in deployments:
        status = statuses.get(objects.name_of(deployment["id"]))
        if status is None:
            _update_status(clients, "deployment", deployment, "failure", "The model is not in its cluster any more")
        elif status.get("readyReplicas", 0) < deployment["replicas"]:
            _update_status(clients, "deployment", deployment, "unhealthy", "Not all instances of the model are ready")
        else:
            _update_status(clients, "deployment", deployment, "running")


def _update_status(clients: Clients, table: str, row: DictRow, status: str, reason: str = "") -> None:
    """If the status has changed, report it to budapp and then store it.

    In this order, the next poll retries a failure.
    """
    if status == row["status"]:
        return
    event = kinds.CLUSTER_STATUS if table == "cluster" else kinds.DEPLOYMENT_STATUS
    now = datetime.now(UTC).isoformat()
    content = {"status": status, "message": reason, "result": {"at": now}}
    clients.publish(f"{row['id']}:{event}:{status}:{now}", row["workflow_id"], event, content)
    clients.rows(f"UPDATE {table} SET status = %s WHERE id = %s AND status = %s", status, row["id"], row["status"])  # noqa: S608
    log.event("status_changed", f"a {table} is {status}", workflow_id=row["workflow_id"], status=status)
