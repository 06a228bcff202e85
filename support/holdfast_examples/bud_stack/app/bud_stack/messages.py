"""Redis connections, and the streams that services use without Dapr.

Each entry has a CloudEvent in its field `data`.
"""

import json
import logging
from collections.abc import Awaitable, Callable
from typing import Any

from pydantic_core import to_json
from redis.asyncio import Redis
from redis.exceptions import ResponseError
from ref_common import log
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged

from bud_stack.settings import RedisSettings
from bud_stack.sidecar import DEAD_LETTERS

USAGE = "budMetricsInferences"
MAX_STREAM_LENGTH = 20_000  # the approximate length of a stream: 15 minutes of requests at the promised rate
GATEWAY_TABLES = 2  # the Redis database with API keys and routes; the streams are in database 0
REDIS_TIMEOUT_S = 1.0  # the Redis timeout; it is short because a customer's request may be waiting
WAIT_MS = 500  # how long a read blocks, well below that timeout
REDELIVER_MS = 5000  # after which an unacknowledged message is delivered again

Entry = tuple[str, dict[str, str]]  # a stream entry's id and fields


def redis_options(settings: RedisSettings, database: int = 0) -> dict[str, Any]:
    """Return the keyword arguments for a Redis client that does not retry."""
    return {
        "host": settings.redis_host,
        "port": settings.redis_port,
        "db": database,
        "password": settings.redis_password.get_secret_value(),
        "socket_timeout": REDIS_TIMEOUT_S,
        "socket_connect_timeout": REDIS_TIMEOUT_S,
        "retry": None,
        "protocol": 2,  # in which replies are plain lists
        "decode_responses": True,
    }


def xadd_arguments(topic: str, message_id: str, data: Any, /, **attributes: str) -> dict[str, Any]:
    """Return the keyword arguments of `xadd` that publish a message. `attributes` are added to its CloudEvent."""
    event = {"specversion": "1.0", "id": message_id, "source": "bud-stack", "type": topic, "data": data, **attributes}
    return {"name": topic, "fields": {"data": to_json(event)}, "maxlen": MAX_STREAM_LENGTH}


def acknowledges_early() -> bool:
    """Return whether the sabotage is on that acknowledges messages before they have been handled."""
    return bool(sabotaged("acknowledge-before-handling"))


class Reader:
    """Consumes a Redis stream in a consumer group: each message goes to one pod, and is redelivered until it is
    handled.

    `handle` receives the message's id and data. It raises ServiceError to have the message redelivered. If it fails
    because the message is malformed, the message goes to the dead-letter topic.
    """

    def __init__(
        self, settings: RedisSettings, topic: str, handle: Callable[[str, Any], Awaitable[None]], batch_size: int
    ) -> None:
        self._cache: Any = Redis(**redis_options(settings))
        self._topic, self._handle, self._batch_size = topic, handle, batch_size
        self._group, self._consumer = settings.service_name, settings.pod_name

    async def read(self) -> None:
        """Handle new and overdue unacknowledged messages in an endless loop, until Redis raises an error."""
        try:
            await self._cache.xgroup_create(self._topic, self._group, "0", mkstream=True)
        except ResponseError as error:
            if "BUSYGROUP" not in str(error):  # BUSYGROUP means that the group already exists
                raise
        while True:
            _, reclaimed, *_ = await self._cache.xautoclaim(
                self._topic, self._group, self._consumer, REDELIVER_MS, count=self._batch_size
            )
            streams = await self._cache.xreadgroup(
                self._group, self._consumer, {self._topic: ">"}, self._batch_size, WAIT_MS
            )
            unread = streams[0][1] if streams else []
            for message in [*reclaimed, *unread]:
                await self._process(message)

    async def _process(self, message: Entry) -> None:
        """Handle and acknowledge one message.

        Leave it pending after a ServiceError, and dead-letter it if it is malformed.
        """
        entry_id, fields = message
        if acknowledges_early():
            await self._cache.xack(self._topic, self._group, entry_id)
        try:
            event = json.loads(fields["data"])
            await self._handle(event["id"], event["data"])
        except ServiceError as refusal:
            log.event("message_postponed", "a message comes again", logging.WARNING, reason=refusal.code)
            return
        except (LookupError, TypeError, ValueError) as error:
            log.event("message_set_aside", "a message cannot be read", logging.WARNING, entry=entry_id)
            dead_letter = {"id": entry_id, "data": fields.get("data"), "error": type(error).__name__}
            await self._cache.xadd(**xadd_arguments(DEAD_LETTERS, entry_id, dead_letter))
        await self._cache.xack(self._topic, self._group, entry_id)
