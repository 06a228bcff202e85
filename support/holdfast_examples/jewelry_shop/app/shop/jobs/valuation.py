"""The stock valuation job. It has one idempotent step per item, so it is safe to deliver more than once."""

import logging
import time
from collections.abc import Callable
from datetime import UTC, datetime
from decimal import Decimal
from typing import Any, TypeVar

import psycopg
from django.db import Error as DatabaseError
from django.db import InterfaceError, OperationalError, connection
from django.db.models import Sum

from shop.config import config
from shop.database.tenancy import shop_transaction
from shop.inventory.models import Item
from shop.jobs import tick
from shop.jobs.models import Job
from shop.logs import log_event
from shop.sabotage import sabotaged

_RETRY_FOR_S = 60  # while the database is unavailable
_RETRY_INTERVAL_S = 1


T = TypeVar("T")


class RequeueError(Exception):
    """The job cannot be finished now, so its message must be requeued."""


def run_valuation(job_id: str, tenant_id: str, request_id: str) -> None:
    """Run the remaining steps of a stock valuation job. Raise RequeueError if it has to be resumed later."""
    job = _with_database_retries(lambda: _claim_job(job_id, tenant_id, request_id))
    if job is None:
        return
    step = _first_pending_step(job)
    while step < job.params["steps"]:
        if tick.is_shutting_down():
            raise RequeueError("the worker is asked to end")
        _with_database_retries(lambda number=step: _value_item(job, number))
        step += 1
        time.sleep(job.params["pace_ms"] / 1000)
    _with_database_retries(lambda: _finish_job(job, request_id))


def _claim_job(job_id: str, tenant_id: str, request_id: str) -> Job | None:
    """Mark the job as running on this pod, and return it. Return None if it does not exist or has already ended."""
    with shop_transaction(tenant_id):
        job = Job.objects.select_for_update().filter(id=job_id).first()
        if job is None or job.status in {Job.DONE, Job.FAILED}:
            return None
        event = "job_continued" if job.deliveries else "job_started"
        job.deliveries += 1
        job.status = Job.RUNNING
        job.worker = config.pod_name
        job.started_at = job.started_at or datetime.now(UTC)
        job.save(update_fields=["deliveries", "status", "worker", "started_at"])
    _log_job_event(event, job, request_id)
    return job


def _first_pending_step(job: Job) -> int:
    """Return the index of the job's first step without a result. This only saves time, as steps are idempotent."""
    if sabotaged("run_job_blindly"):
        return 0

    def count_finished_steps() -> int:
        with shop_transaction(job.tenant_id):
            return job.lines.count()

    return _with_database_retries(count_finished_steps)


def _value_item(job: Job, step: int) -> None:
    """Store the value of the shop's item at the index `step` as a line of the job, unless it is already stored.

    The index is stable, because items are never deleted and new ones sort last.
    """
    delivery = job.deliveries - 1 if sabotaged("run_job_blindly") else 0
    with shop_transaction(job.tenant_id):
        item = Item.objects.filter(tenant_id=job.tenant_id).order_by("created_at", "id")[step]
        with connection.cursor() as cursor:
            cursor.execute(
                "INSERT INTO job_lines (job_id, step, delivery, tenant_id, item_id, amount, worker, created_at)"
                " VALUES (%s, %s, %s, %s, %s, %s, %s, now()) ON CONFLICT DO NOTHING",
                [job.id, step, delivery, job.tenant_id, item.id, item.cost_price * item.quantity, config.pod_name],
            )


def _finish_job(job: Job, request_id: str) -> None:
    """Store the total of the job's lines, and mark the job as done."""
    with shop_transaction(job.tenant_id):
        total = job.lines.aggregate(total=Sum("amount"))["total"] or Decimal("0.00")
        Job.objects.filter(id=job.id).update(status=Job.DONE, total=total, finished_at=datetime.now(UTC))
    _log_job_event("job_finished", job, request_id)


def _with_database_retries(work: Callable[[], T]) -> T:
    """Call `work`, and retry while the database is unavailable or read-only.

    Raise RequeueError after a minute, or if the worker is shutting down.
    """
    deadline = time.monotonic() + _RETRY_FOR_S
    while True:
        try:
            return work()
        except (OperationalError, InterfaceError) as error:
            problem: DatabaseError = error
        except DatabaseError as error:
            if not isinstance(error.__cause__, psycopg.errors.ReadOnlySqlTransaction):
                raise
            problem = error
        if time.monotonic() > deadline or tick.is_shutting_down():
            raise RequeueError("no database") from problem
        time.sleep(_RETRY_INTERVAL_S)


def _log_job_event(event: str, job: Job, request_id: str) -> None:
    fields: dict[str, Any] = {"job_id": str(job.id), "delivery": job.deliveries, "request_id": request_id}
    log_event(event, f"valuation {job.id}, delivery {job.deliveries}", logging.INFO, **fields)
