"""Pub/sub and shared state directly in Redis, in Dapr's format, for a service without a sidecar.

A service has no sidecar if DAPR_URL is empty. These functions raise RedisError if Redis is down.
"""

import json
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from datetime import UTC, datetime
from typing import Any

from pydantic_core import to_json
from ref_common.background import run_periodically

from bud_stack import messages, sidecar
from bud_stack.settings import RedisSettings

BATCH_SIZE = 1  # a pod reads one message at a time, so that steps are shown in order


def publish(cache: Any, source: str, topic: str, message_id: str, data: Any) -> Any:
    """Add a message to its topic's Redis stream. With an asynchronous client, await the result."""
    return cache.xadd(
        **messages.xadd_arguments(
            topic,
            message_id,
            data,
            source=source,
            type="com.dapr.event.sent",
            datacontenttype="application/json",
            pubsubname=sidecar.PUBSUB_NAME,
            time=datetime.now(UTC).isoformat(timespec="seconds"),
            topic=topic,
        )
    )


def subscription(
    settings: RedisSettings, topic: str, handle: Callable[[str, Any], Awaitable[None]]
) -> AbstractAsyncContextManager[None]:
    """Return a context manager that consumes a topic in the background, in the service's consumer group."""
    return run_periodically(messages.Reader(settings, topic, handle, BATCH_SIZE).read, pause_s=1)


def save_state(cache: Any, key: str, value: Any) -> None:
    """Store a value with an expiry, as a Redis hash of its JSON and a version. This needs a synchronous client."""
    pipeline = cache.pipeline(transaction=True)
    pipeline.hset(key, "data", to_json(value)).hincrby(key, "version").expire(key, sidecar.STATE_TTL_S).execute()


async def read_state(cache: Any, key: str) -> Any:
    """Return a value from the shared state in Redis, or None if the key does not exist."""
    text = await cache.hget(key, "data")
    return json.loads(text) if text else None
