"""The cache, and the streams that services use without a sidecar: each entry is a CloudEvent in the field `data`."""

import json
import logging
from collections.abc import Awaitable, Callable
from typing import Any

from pydantic_core import to_json
from redis.asyncio import Redis
from redis.exceptions import ResponseError
from ref_common import log
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged

from bud_stack.settings import Cached
from bud_stack.sidecar import SET_ASIDE

USAGE = "budMetricsInferences"
KEPT = 20_000  # entries of a stream, roughly: a quarter of an hour of questions at the promised pace
GATEWAY_TABLES = 2  # the cache's database with keys and routes; the streams are in the first
ANSWER_S = 1.0  # of the cache; whoever waits for it longer costs a customer's time
WAIT_MS = 500  # for the next message, well below that
AGAIN_MS = 5000  # after which a message that nobody has confirmed is taken up again

Entry = tuple[str, dict[str, str]]  # its place in the stream, and its fields


def place_of_cache(settings: Cached, database: int = 0) -> dict[str, Any]:
    """What a client is told; it repeats nothing by itself."""
    return {
        "host": settings.redis_host,
        "port": settings.redis_port,
        "db": database,
        "password": settings.redis_password.get_secret_value(),
        "socket_timeout": ANSWER_S,
        "socket_connect_timeout": ANSWER_S,
        "retry": None,
        "protocol": 2,  # in which answers are plain lists
        "decode_responses": True,
    }


def entry(topic: str, name: str, data: Any, /, **attributes: str) -> dict[str, Any]:
    """What XADD is told for a message with this id; `attributes` are those of its CloudEvent."""
    event = {"specversion": "1.0", "id": name, "source": "bud-stack", "type": topic, "data": data, **attributes}
    return {"name": topic, "fields": {"data": to_json(event)}, "maxlen": KEPT}


def confirms_at_once() -> bool:
    """Whether a message counts as handled as soon as it has come."""
    return bool(sabotaged("acknowledge-before-handling"))


class Reader:
    """Hands each message of a topic to one instance of a service, and again until it was handled.

    `handle` gets id and data. It raises Refusal when it cannot work now; after any other error that a message can
    cause, the message is set aside.
    """

    def __init__(self, settings: Cached, topic: str, handle: Callable[[str, Any], Awaitable[None]], most: int) -> None:
        self._cache: Any = Redis(**place_of_cache(settings))
        self._topic, self._handle, self._most = topic, handle, most
        self._group, self._name = settings.service_name, settings.pod_name

    async def read(self) -> None:
        """Until something goes wrong with the cache."""
        try:
            await self._cache.xgroup_create(self._topic, self._group, "0", mkstream=True)
        except ResponseError as error:
            if "BUSYGROUP" not in str(error):  # it is there already
                raise
        while True:
            _, left, *_ = await self._cache.xautoclaim(self._topic, self._group, self._name, AGAIN_MS, count=self._most)
            new = await self._cache.xreadgroup(self._group, self._name, {self._topic: ">"}, self._most, WAIT_MS)
            for one in [*left, *(new[0][1] if new else ())]:
                await self._take(one)

    async def _take(self, one: Entry) -> None:
        place, fields = one
        if confirms_at_once():
            await self._cache.xack(self._topic, self._group, place)
        try:
            event = json.loads(fields["data"])
            await self._handle(event["id"], event["data"])
        except Refusal as refusal:
            log.event("message_postponed", "a message comes again", logging.WARNING, reason=refusal.code)
            return
        except (LookupError, TypeError, ValueError) as error:
            log.event("message_set_aside", "a message cannot be read", logging.WARNING, entry=place)
            told = {"id": place, "data": fields.get("data"), "error": type(error).__name__}
            await self._cache.xadd(**entry(SET_ASIDE, place, told))
        await self._cache.xack(self._topic, self._group, place)
