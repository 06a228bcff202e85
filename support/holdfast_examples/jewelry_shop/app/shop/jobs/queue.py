"""Sends jobs to the Celery queue, with a short timeout."""

from concurrent.futures import ThreadPoolExecutor
from concurrent.futures import TimeoutError as FutureTimeoutError
from uuid import UUID

from kombu.exceptions import OperationalError
from redis.exceptions import RedisError

from shop.jobs.app import app

_SEND_LIMIT_S = 1.5  # a periodic task resends the jobs that miss this limit
_send_executor = ThreadPoolExecutor(max_workers=2, thread_name_prefix="send")


def send_valuation(job_id: UUID, tenant_id: UUID, request_id: str) -> bool:
    """Queue a stock valuation job, and return whether the broker accepted it within the timeout.

    It does no harm if the message gets through later, because the job's steps are idempotent.
    """
    try:
        _send_executor.submit(send_valuation_now, job_id, tenant_id, request_id).result(_SEND_LIMIT_S)
    except (FutureTimeoutError, OperationalError, RedisError, OSError):
        return False
    return True


def send_valuation_now(job_id: UUID, tenant_id: UUID, request_id: str) -> None:
    """Queue a stock valuation job from the calling thread, without retries. Broker errors propagate."""
    app.send_task("shop.valuation", args=[str(job_id), str(tenant_id), request_id], retry=False)


def queue_length() -> int:
    """Return the number of messages that no worker has taken yet. Broker errors propagate."""
    with app.pool.acquire(block=True) as connection:
        return int(connection.default_channel.client.llen(app.conf.task_default_queue))
