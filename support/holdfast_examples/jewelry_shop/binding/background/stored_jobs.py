"""Reads a shop's background jobs from the database."""

from __future__ import annotations

from datetime import datetime

from holdfast_examples.common.binding.rows import Row
from holdfast_examples.jewelry_shop.binding.background.jobs import StoredJob
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import TenantShop

BEFORE_ALL_JOBS = "-infinity"  # a PostgreSQL timestamp before every job
_NOW_SQL = "SELECT clock_timestamp()::text AS now"
_JOBS_SQL = """
SELECT j.id::text AS id, j.status AS status, (j.params->>'steps')::int AS steps, count(l.step) AS lines,
       count(DISTINCT l.step) AS different, coalesce(j.total = sum(l.amount), false) AS adds_up,
       coalesce(j.worker, '') AS worker, j.finished_at::text AS finished,
       extract(epoch FROM j.finished_at - greatest(j.created_at, %s::timestamptz))::float AS seconds
FROM jobs j LEFT JOIN job_lines l ON l.job_id = j.id WHERE j.tenant_id = %s GROUP BY j.id
"""


def database_time(system: Shop) -> str:
    """Return the current time on the database's clock, as text."""
    return str(system.stored_data.query(_NOW_SQL)[0]["now"])


def read_jobs(system: Shop, store: TenantShop, fault_time: str = BEFORE_ALL_JOBS) -> list[StoredJob]:
    """Return all jobs of a shop. Each job's duration counts from its creation, or from `fault_time` if later."""
    return [_job_from_row(row) for row in system.stored_data.query(_JOBS_SQL, [fault_time, store.shop.tenant_id])]


def _job_from_row(row: Row) -> StoredJob:
    return StoredJob(
        id=str(row["id"]),
        status=str(row["status"]),
        done=row["status"] == "DONE",
        steps=int(row["steps"]),
        lines=int(row["lines"]),
        distinct_steps=int(row["different"]),
        adds_up=bool(row["adds_up"]),
        worker=str(row["worker"]),
        finished=datetime.fromisoformat(str(row["finished"])) if row["finished"] else None,
        seconds=None if row["seconds"] is None else float(row["seconds"]),
    )
