"""The Celery tasks that the workers run."""

import logging
from collections.abc import Callable
from functools import partial
from typing import Any

from celery.exceptions import Reject
from django.db import Error as DatabaseError
from kombu.exceptions import OperationalError
from redis.exceptions import RedisError

from shop.jobs import sweeps
from shop.jobs.app import app
from shop.jobs.valuation import RequeueError, run_valuation
from shop.logs import log_event


@app.task(name="shop.valuation")
def valuation(job_id: str, tenant_id: str, request_id: str) -> None:
    """Run or resume a stock valuation job, and requeue it if it cannot be finished now."""
    try:
        run_valuation(job_id, tenant_id, request_id)
    except RequeueError as error:
        raise Reject(str(error), requeue=True) from error


@app.task(name="shop.receipts")
def receipts() -> None:
    """Create receipts for new sales."""
    _run_periodic_task("receipts", sweeps.make_receipts)


@app.task(name="shop.resend")
def resend() -> None:
    """Queue again the jobs that never started."""
    _run_periodic_task("resend", sweeps.resend_jobs)


@app.task(name="shop.gold", bind=True)
def gold(self: Any) -> None:
    """Store the gold price of the current period."""
    _run_periodic_task("gold", partial(sweeps.set_gold_price, self.request.id))


def _run_periodic_task(name: str, work: Callable[[], Any]) -> None:
    """Call `work`, and only log a database or broker error, because the next periodic run will catch up."""
    try:
        work()
    except (DatabaseError, OSError, OperationalError, RedisError) as error:
        log_event("sweep_failed", f"{name}: {error}".splitlines()[0], logging.WARNING, error=type(error).__name__)
