"""The shop's jobs as they are stored."""

from __future__ import annotations

from datetime import datetime

from holdfast_examples.common.binding.rows import Row
from holdfast_examples.jewelry_shop.binding.background.jobs import StoredJob
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import Store

ALWAYS = "-infinity"  # a moment before every job
_NOW = "SELECT clock_timestamp()::text AS now"
_JOBS = """
SELECT j.id::text AS id, j.status AS status, (j.params->>'steps')::int AS steps, count(l.step) AS lines,
       count(DISTINCT l.step) AS different, coalesce(j.total = sum(l.amount), false) AS adds_up,
       coalesce(j.worker, '') AS worker, j.finished_at::text AS finished,
       extract(epoch FROM j.finished_at - greatest(j.created_at, %s::timestamptz))::float AS seconds
FROM jobs j LEFT JOIN job_lines l ON l.job_id = j.id WHERE j.tenant_id = %s GROUP BY j.id
"""


def now(system: Shop) -> str:
    """The present moment on the database's clock."""
    return str(system.truth.ask(_NOW)[0]["now"])


def read(system: Shop, store: Store, fault: str = ALWAYS) -> list[StoredJob]:
    """Every job of a shop. `fault`: from when on its time counts, on the database's clock."""
    return [_job(row) for row in system.truth.ask(_JOBS, [fault, store.shop.tenant_id])]


def _job(row: Row) -> StoredJob:
    return StoredJob(
        id=str(row["id"]),
        status=str(row["status"]),
        done=row["status"] == "DONE",
        steps=int(row["steps"]),
        lines=int(row["lines"]),
        different=int(row["different"]),
        adds_up=bool(row["adds_up"]),
        worker=str(row["worker"]),
        finished=datetime.fromisoformat(str(row["finished"])) if row["finished"] else None,
        seconds=None if row["seconds"] is None else float(row["seconds"]),
    )
