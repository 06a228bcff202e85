"""Makes a Celery worker reconnect to its broker at a fixed interval."""

from functools import partial
from typing import Any

from celery.worker.consumer import Consumer

_RETRY_INTERVAL_S = 1  # after all Sentinels have been tried


class FixedRetryConsumer(Consumer):
    """A Celery consumer that reconnects without backoff.

    Celery's own pauses grow by 2 s each time, so after an outage of 31 s it would reconnect at 42 s. The heartbeat
    stops during that time, and the liveness probe would restart the worker.
    """

    def ensure_connected(self, conn: Any) -> Any:
        """Connect to the broker, retrying once a second."""
        conn.ensure_connection = partial(conn.ensure_connection, interval_start=_RETRY_INTERVAL_S, interval_step=0)
        return super().ensure_connected(conn)
