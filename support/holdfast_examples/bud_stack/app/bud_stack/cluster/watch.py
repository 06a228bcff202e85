"""How clusters and deployed models are when their workflows are long over."""

from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

from psycopg.rows import DictRow
from ref_common import log

from bud_stack import kinds
from bud_stack.cluster import objects
from bud_stack.cluster.kubernetes import Failed
from bud_stack.cluster.means import Means, only_pretends
from bud_stack.web import Json

CLUSTERS = """SELECT cluster.*, workflow_id::text FROM cluster JOIN job USING (id)
  WHERE status IN ('available', 'not_available')"""
DEPLOYMENTS = """SELECT deployment.*, workflow_id::text FROM deployment JOIN job USING (id)
  WHERE cluster_id = %s AND status IN ('running', 'unhealthy')"""
AT_ONCE = 8  # clusters: one that does not answer must not hold up the others


def inventory(means: Means) -> list[Json]:
    """Every cluster with the room that it has now."""

    def look(row: DictRow) -> Json:
        told = {name: row[name] for name in ("id", "name", "status", "namespace")}
        try:
            with means.cluster(row["configuration_encrypted"]) as cluster:
                return told | cluster.room() if row["status"] == "available" else told
        except Failed:
            return told | {"status": "not_available"}

    with ThreadPoolExecutor(AT_ONCE) as threads:
        return list(threads.map(look, means.rows(CLUSTERS)))


def look_at_all(means: Means) -> None:
    """Tells budapp what has changed."""
    if only_pretends():
        return
    with ThreadPoolExecutor(AT_ONCE) as threads:
        list(threads.map(lambda row: _look_at(means, row), means.rows(CLUSTERS)))


def _look_at(means: Means, row: DictRow) -> None:
    deployed = means.rows(DEPLOYMENTS, row["id"])  # first: what is in service by now must be found afterwards
    try:
        with means.cluster(row["configuration_encrypted"]) as cluster:
            there = {one["metadata"]["name"]: one.get("status", {}) for one in cluster.listed("deployments")}
    except Failed as why:
        _note(means, "cluster", row, "not_available", str(why))
        return
    _note(means, "cluster", row, "available")
    for one in deployed:
        status = there.get(objects.name_of(one["id"]))
        if status is None:
            _note(means, "deployment", one, "failure", "The model is not in its cluster any more")
        elif status.get("readyReplicas", 0) < one["replicas"]:
            _note(means, "deployment", one, "unhealthy", "Not all instances of the model are ready")
        else:
            _note(means, "deployment", one, "running")


def _note(means: Means, table: str, row: DictRow, status: str, why: str = "") -> None:
    """Told first and then noted: what could not be told is found again at the next look."""
    if status == row["status"]:
        return
    event, now = kinds.CLUSTER_STATUS if table == "cluster" else kinds.DEPLOYMENT_STATUS, datetime.now(UTC).isoformat()
    content = {"status": status, "message": why, "result": {"at": now}}
    means.tell(f"{row['id']}:{event}:{status}:{now}", row["workflow_id"], event, content)
    means.rows(f"UPDATE {table} SET status = %s WHERE id = %s AND status = %s", status, row["id"], row["status"])  # noqa: S608
    log.event("status_changed", f"a {table} is {status}", workflow_id=row["workflow_id"], status=status)
