"""What a sidecar does, for a service that has none: messages and shared values in the cache, in the format of Dapr.

A service has no sidecar when DAPR_URL is empty. All of this raises RedisError when the cache is away.
"""

import json
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from datetime import UTC, datetime
from typing import Any

from pydantic_core import to_json
from ref_common.background import again_and_again

from bud_stack import messages, sidecar
from bud_stack.settings import Cached

AT_ONCE = 1  # messages that an instance takes, so that steps are shown in their order


def publish(cache: Any, source: str, topic: str, name: str, data: Any) -> Any:
    """Adds a message with this id to the stream of its topic. With an asynchronous client, the result is awaited."""
    return cache.xadd(
        **messages.entry(
            topic,
            name,
            data,
            source=source,
            type="com.dapr.event.sent",
            datacontenttype="application/json",
            pubsubname=sidecar.MESSAGES,
            time=datetime.now(UTC).isoformat(timespec="seconds"),
            topic=topic,
        )
    )


def subscription(
    settings: Cached, topic: str, handle: Callable[[str, Any], Awaitable[None]]
) -> AbstractAsyncContextManager[None]:
    """While it is open, the instance is a member of the consumer group that is called like its service."""
    return again_and_again(messages.Reader(settings, topic, handle, AT_ONCE).read, pause_s=1)


def keep(cache: Any, key: str, content: Any) -> None:
    """Stores a value for a while, as a hash of its JSON and its version. It blocks."""
    whole = cache.pipeline(transaction=True)
    whole.hset(key, "data", to_json(content)).hincrby(key, "version").expire(key, sidecar.KEPT_S).execute()


async def kept(cache: Any, key: str) -> Any:
    """A stored value; None when there is none."""
    text = await cache.hget(key, "data")
    return json.loads(text) if text else None
