"""budgateway: lets in whoever has a key, passes the question on to the model, and leaves one record of it."""

import asyncio
import itertools
import json
import time
from collections import deque
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from datetime import UTC, datetime
from typing import Any
from uuid import uuid4

import httpx
from prometheus_client import Counter
from redis.asyncio import Redis
from redis.exceptions import RedisError
from ref_common import calls, pages
from ref_common.background import again_and_again
from ref_common.errors import Refusal
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from bud_stack import messages, web
from bud_stack.access import digest
from bud_stack.settings import Cached
from bud_stack.web import Json

INFERENCES = Counter("bud_gateway_inferences_total", "Questions that were passed on", ["outcome"])
LARGEST = 2**20  # bytes of a question
WAITING = 10_000  # records that are kept while the cache is away: eight minutes at the promised pace
SENDING_S = 0.1  # between two deliveries of records
ABOUT = "__metadata__"  # what the entry of a key has beside the names that it opens


class Gateway(Cached):
    """Of this program."""

    service_name: str = "budgateway"
    port: int = 3000


class Table:
    """Keys and routes, as budapp has written them into the cache. Without the cache the last ones stay in force."""

    def __init__(self, settings: Gateway) -> None:
        self.cache: Any = Redis(**messages.place_of_cache(settings, messages.GATEWAY_TABLES))
        self.known: dict[str, Json] = {}
        self._remembers = settings.gateway_table_mode == "memory"

    async def refresh(self) -> None:
        """Everything anew."""
        names = await self.cache.keys()
        values = await self.cache.mget(names) if names else []
        self.known = {name: json.loads(value) for name, value in zip(names, values, strict=True) if value}

    async def entry(self, name: str, having: str) -> Json | None:
        """One that is unknown, or lacks a field, is looked up at once. Raises Refusal 503 when nobody can tell."""
        known = self.known.get(name) if self._remembers else None
        if known and having in known:
            return known
        try:
            found: Json | None = json.loads(await self.cache.get(name) or "null")
        except RedisError as error:
            if known:
                return known
            raise Refusal(503, "cache_unavailable", "Nobody can tell at the moment what this key opens.") from error
        self.known |= {name: found} if found else {}
        return found


class Records:
    """What is to be told to budmetrics; a question never waits for it."""

    def __init__(self, settings: Gateway) -> None:
        self._cache: Any = Redis(**messages.place_of_cache(settings))
        self.waiting = deque[Json](maxlen=WAITING)

    async def send(self) -> None:
        """One whose arrival is uncertain is sent again: budmetrics knows it by its number."""
        while self.waiting:
            first = self.waiting[0]
            await self._cache.xadd(**messages.entry(messages.USAGE, first["inference_id"], first))
            self.waiting.popleft()

    @asynccontextmanager
    async def sending(self) -> AsyncIterator[None]:
        """All the time, and once more at the end."""
        async with again_and_again(self.send, SENDING_S):
            yield
        with suppress(RedisError):
            await self.send()


class Door:
    """The pages of the gateway."""

    def __init__(self, settings: Gateway, table: Table, records: Records) -> None:
        self._table, self._records, self._patience = table, records, settings.upstream_timeout_s
        # No connection is kept, so that each question finds an instance anew; models speak plain HTTP.
        fresh = httpx.Limits(max_keepalive_connections=0)
        self._models = calls.client("", settings.upstream_timeout_s, limits=fresh, verify=False)
        self._turns = itertools.count(1)

    async def _opened(self, request: Request, name: str = ABOUT) -> Json:
        """What the request's key opens."""
        key = request.headers.get("authorization", "").removeprefix("Bearer ").strip()
        if not key:
            raise Refusal(401, "no_key", "An access key is needed.")
        entry = await self._table.entry(f"api_key:{digest(key)}", name)
        if entry is None or (entry[ABOUT]["expires_at"] or float("inf")) <= time.time():
            raise Refusal(401, "invalid_key", "This access key is not valid.")
        return {name: leads for name, leads in entry.items() if name != ABOUT}

    def _of_everybody(self) -> Json:
        keys = [entry for name, entry in self._table.known.items() if name.startswith("api_key:")]
        return {name: leads for entry in keys for name, leads in entry.items() if name != ABOUT}

    async def ask(self, request: Request) -> Response:
        """A question for the model that it names."""
        await self._opened(request)
        question = await _question(request)
        opened = await self._opened(request, question["model"])
        if sabotaged("gateway-project-unchecked"):
            opened |= self._of_everybody()
        return await self._pass_on(question, opened)

    async def _pass_on(self, question: Json, opened: Json) -> Response:
        leads = opened.get(question["model"])
        route = leads and await self._table.entry(f"model_table:{leads['endpoint_id']}", "providers")
        if not leads or not route:
            raise Refusal(404, "model_not_found", "This key opens no model of that name.")
        if sabotaged("slow-two-percent") and next(self._turns) % 50 == 0:  # two of a hundred
            await asyncio.sleep(1.5)  # seconds: more than is promised to anybody
        number, begun = str(uuid4()), time.monotonic()
        told, refusal = await self._answer(route["providers"]["vllm"]["api_base"], question)
        if sabotaged("outcomes-as-success"):
            refusal = None
        used = told.get("usage", {})
        fact = {"inference_id": number, "timestamp": datetime.now(UTC), "model_name": question["model"], **leads}
        fact |= {"input_tokens": used.get("prompt_tokens", 0), "output_tokens": used.get("completion_tokens", 0)}
        fact |= {"is_success": not refusal, "status_code": refusal.status if refusal else 200}
        self._records.waiting.append(fact | {"response_time_ms": round((time.monotonic() - begun) * 1000)})
        INFERENCES.labels(refusal.code if refusal else "answered").inc()
        marked = {"x-inference-id": number}
        if refusal:
            raise Refusal(refusal.status, refusal.code, refusal.message, marked)
        about = {"id": number, "object": "chat.completion", "created": int(time.time()), "model": question["model"]}
        return JSONResponse(told | about, headers=marked)

    async def _answer(self, place: str, question: Json) -> tuple[Json, Refusal | None]:
        try:
            async with asyncio.timeout(self._patience):
                answer = await self._models.post(f"{place}/v1/chat/completions", json=question)
            return answer.raise_for_status().json(), None
        except (TimeoutError, httpx.TimeoutException):
            return {}, Refusal(504, "model_timeout", "The model has not answered in time.")
        except (httpx.HTTPError, ValueError):
            return {}, Refusal(502, "model_error", "The model could not answer this question.")

    async def models(self, request: Request) -> Json:
        """What the key opens."""
        return {"object": "list", "data": [{"id": name, "object": "model"} for name in await self._opened(request)]}

    async def health(self, _request: Request) -> Json:
        """It works also without the cache."""
        try:
            await self._table.cache.ping()
        except RedisError:
            return {"gateway": "ok", "cache": "error"}
        return {"gateway": "ok", "cache": "ok"}

    async def elsewhere(self, request: Request) -> Response:
        """Whoever has no key does not even learn which pages there are."""
        if sabotaged("gateway-native-open") and request.url.path == "/inference":
            return await self._pass_on(await _question(request), self._of_everybody())
        await self._opened(request)
        raise web.not_found("page")


async def _question(request: Request) -> Json:
    body = bytearray()
    async for piece in request.stream():  # to its end: whoever is still sending would not hear the refusal
        body += piece if len(body) <= LARGEST else b""
    if len(body) > LARGEST:
        raise Refusal(413, "too_large", "The question is too long.")
    try:
        question = json.loads(body)
    except ValueError:
        raise Refusal(400, "data_missing", "The question cannot be read.") from None
    if not isinstance(question, dict) or not isinstance(question.get("model"), str):
        raise Refusal(400, "data_missing", "The question names no model.")
    return question


def main() -> None:
    """Serve until SIGTERM."""
    settings = Gateway.load()
    table, records = Table(settings), Records(settings)
    door = Door(settings, table, records)
    routes = [
        web.route("POST /v1/chat/completions", door.ask),
        web.route("GET /v1/models", door.models),
        web.route("GET /health", door.health),
        Route("/{rest:path}", door.elsewhere, methods=["GET", "POST", "PUT", "PATCH", "DELETE"]),
    ]
    refreshing = again_and_again(table.refresh, settings.gateway_refresh_ms / 1000)  # milliseconds
    web.serve(Service(settings), settings, pages.application(routes, refreshing, records.sending()))


if __name__ == "__main__":
    main()
