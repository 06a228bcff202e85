"""Pings the Celery workers through the broker."""

from concurrent.futures import ThreadPoolExecutor
from concurrent.futures import TimeoutError as FutureTimeoutError
from typing import Any

from kombu.exceptions import OperationalError
from redis.exceptions import RedisError

_PING_S = 1.0
_PING_LIMIT_S = 2.5  # includes finding the Redis primary; the health page must respond within 3 s
_ping_executor = ThreadPoolExecutor(max_workers=2, thread_name_prefix="ping")


def responding_workers() -> list[str] | None:
    """Return the pod names of the Celery workers that reply to a ping in time, or None if the broker is down."""
    replies: list[dict[str, Any]] = []
    try:
        _ping_executor.submit(_ping, replies).result(_PING_LIMIT_S)
    except (FutureTimeoutError, OperationalError, RedisError, OSError):
        # Celery keeps listening for _PING_S after the last reply. Replies from before the timeout still count.
        if not replies:
            return None
    pod_names: set[str] = set()
    for reply in list(replies):  # a copy, because the ping thread may still append
        pod_names.update(worker_name.partition("@")[2] for worker_name in reply)
    return sorted(pod_names)


def connect_in_background() -> None:
    """Connect to the broker with a background ping, so that the next health request need not find the Redis
    primary.
    """
    _ping_executor.submit(_ping, [])


def _ping(replies: list[dict[str, Any]]) -> None:
    """Ping all Celery workers, and append their replies to the list. Retry once after a connection error."""
    from shop.jobs.app import app  # the database's backend imports this module, before Django is set up

    try:
        app.control.ping(timeout=_PING_S, callback=replies.append)
    except (OperationalError, RedisError, OSError):
        # The connection may predate a Redis failover, which only shows when it is used.
        app.control.ping(timeout=_PING_S, callback=replies.append)
