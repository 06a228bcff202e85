"""budgateway: checks API keys, forwards inference requests to the models, and records the usage of each."""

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
from ref_common.background import run_periodically
from ref_common.errors import ServiceError
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from bud_stack import messages, web
from bud_stack.access import digest
from bud_stack.settings import RedisSettings
from bud_stack.web import Json

INFERENCES = Counter("bud_gateway_inferences_total", "Questions that were passed on", ["outcome"])
MAX_BODY_BYTES = 2**20  # bytes of a request's body
MAX_BUFFERED_RECORDS = 10_000  # usage records that are buffered while Redis is down: eight minutes at the promised rate
FLUSH_INTERVAL_S = 0.1  # between two flushes of that buffer
METADATA_KEY = "__metadata__"  # the only field of an API key's entry that is not a model's name


class Gateway(RedisSettings):
    """The settings of budgateway."""

    service_name: str = "budgateway"
    port: int = 3000


class RoutingTable:
    """An in-memory copy of the API keys and routes that budapp writes to Redis.

    It stays in use while Redis is down.
    """

    def __init__(self, settings: Gateway) -> None:
        self.cache: Any = Redis(**messages.redis_options(settings, messages.GATEWAY_TABLES))
        self.entries: dict[str, Json] = {}
        self._uses_memory = settings.gateway_table_mode == "memory"

    async def refresh(self) -> None:
        """Reload all API keys and routes from Redis."""
        names = await self.cache.keys()
        values = await self.cache.mget(names) if names else []
        self.entries = {name: json.loads(value) for name, value in zip(names, values, strict=True) if value}

    async def entry(self, name: str, required_field: str) -> Json | None:
        """Return the entry of an API key or a route, or None if it does not exist.

        Read it from Redis unless the copy in memory has the required field. Raise ServiceError 503 if Redis is down and
        there is no copy.
        """
        cached = self.entries.get(name) if self._uses_memory else None
        if cached and required_field in cached:
            return cached
        try:
            fetched: Json | None = json.loads(await self.cache.get(name) or "null")
        except RedisError as error:
            if cached:
                return cached
            raise ServiceError(
                503, "cache_unavailable", "Nobody can tell at the moment what this key opens."
            ) from error
        if fetched:
            self.entries[name] = fetched
        return fetched


class UsageBuffer:
    """A buffer of usage records for budmetrics, so that no inference request has to wait for Redis."""

    def __init__(self, settings: Gateway) -> None:
        self._cache: Any = Redis(**messages.redis_options(settings))
        self.waiting = deque[Json](maxlen=MAX_BUFFERED_RECORDS)

    async def send(self) -> None:
        """Publish the buffered usage records.

        After an error one may be sent twice, and budmetrics deduplicates it by id.
        """
        while self.waiting:
            record = self.waiting[0]
            await self._cache.xadd(**messages.xadd_arguments(messages.USAGE, record["inference_id"], record))
            self.waiting.popleft()

    @asynccontextmanager
    async def sending(self) -> AsyncIterator[None]:
        """Publish the buffered usage records periodically while the context is open, and once more on exit."""
        async with run_periodically(self.send, FLUSH_INTERVAL_S):
            yield
        with suppress(RedisError):
            await self.send()


class Handlers:
    """The gateway's HTTP handlers."""

    def __init__(self, settings: Gateway, table: RoutingTable, records: UsageBuffer) -> None:
        self._table = table
        self._records = records
        self._timeout_s = settings.upstream_timeout_s
        # Without keep-alive, each request is load-balanced on its own. Models serve plain HTTP.
        no_keepalive = httpx.Limits(max_keepalive_connections=0)
        self._models = calls.client("", settings.upstream_timeout_s, limits=no_keepalive, verify=False)
        self._request_numbers = itertools.count(1)

    async def _authorize(self, request: Request, model_name: str = METADATA_KEY) -> Json:
        """Return the models that the request's API key may use, by name. Raise ServiceError 401 without a valid key.

        If the copy in memory lacks `model_name`, the key's entry is reloaded from Redis.
        """
        key = request.headers.get("authorization", "").removeprefix("Bearer ").strip()
        if not key:
            raise ServiceError(401, "no_key", "An access key is needed.")
        entry = await self._table.entry(f"api_key:{digest(key)}", model_name)
        if entry is None or (entry[METADATA_KEY]["expires_at"] or float("inf")) <= time.time():
            raise ServiceError(401, "invalid_key", "This access key is not valid.")
        return {name: model_ids for name, model_ids in entry.items() if name != METADATA_KEY}

    def _models_of_all_keys(self) -> Json:
        """Return the models of all API keys, by name. Only sabotages use this."""
        models: Json = {}
        for redis_key, entry in self._table.entries.items():
            if redis_key.startswith("api_key:"):
                models |= {name: model_ids for name, model_ids in entry.items() if name != METADATA_KEY}
        return models

    async def complete_chat(self, request: Request) -> Response:
        """Authenticate an inference request, and forward it to the model that it names."""
        await self._authorize(request)
        inference = await _read_inference_request(request)
        allowed_models = await self._authorize(request, inference["model"])
        if sabotaged("gateway-project-unchecked"):
            allowed_models |= self._models_of_all_keys()
        return await self._forward(inference, allowed_models)

    async def _forward(self, inference: Json, allowed_models: Json) -> Response:
        """Forward an inference request to its model and record the usage.

        Raise ServiceError 404 if the model is not allowed.
        """
        model_ids = allowed_models.get(inference["model"])
        route = model_ids and await self._table.entry(f"model_table:{model_ids['endpoint_id']}", "providers")
        if not model_ids or not route:
            raise ServiceError(404, "model_not_found", "This key opens no model of that name.")
        if sabotaged("slow-two-percent") and next(self._request_numbers) % 50 == 0:
            await asyncio.sleep(1.5)  # longer than the promised latency
        inference_id, started_at = str(uuid4()), time.monotonic()
        completion, refusal = await self._call_model(route["providers"]["vllm"]["api_base"], inference)
        if sabotaged("outcomes-as-success"):
            refusal = None
        usage = completion.get("usage", {})
        record = {
            "inference_id": inference_id,
            "timestamp": datetime.now(UTC),
            "model_name": inference["model"],
            **model_ids,
        }
        record |= {"input_tokens": usage.get("prompt_tokens", 0), "output_tokens": usage.get("completion_tokens", 0)}
        record |= {"is_success": not refusal, "status_code": refusal.status if refusal else 200}
        self._records.waiting.append(record | {"response_time_ms": round((time.monotonic() - started_at) * 1000)})
        INFERENCES.labels(refusal.code if refusal else "answered").inc()
        headers = {"x-inference-id": inference_id}
        if refusal:
            raise ServiceError(refusal.status, refusal.code, refusal.message, headers)
        metadata = {
            "id": inference_id,
            "object": "chat.completion",
            "created": int(time.time()),
            "model": inference["model"],
        }
        return JSONResponse(completion | metadata, headers=headers)

    async def _call_model(self, base_url: str, inference: Json) -> tuple[Json, ServiceError | None]:
        """Send an inference request to a model. Return (completion, None), or ({}, the error for the client)."""
        try:
            async with asyncio.timeout(self._timeout_s):
                response = await self._models.post(f"{base_url}/v1/chat/completions", json=inference)
            return response.raise_for_status().json(), None
        except (TimeoutError, httpx.TimeoutException):
            return {}, ServiceError(504, "model_timeout", "The model has not answered in time.")
        except (httpx.HTTPError, ValueError):
            return {}, ServiceError(502, "model_error", "The model could not answer this question.")

    async def models(self, request: Request) -> Json:
        """List the models that the request's API key may use."""
        return {"object": "list", "data": [{"id": name, "object": "model"} for name in await self._authorize(request)]}

    async def health(self, _request: Request) -> Json:
        """Report the health of the gateway and of Redis. The gateway stays healthy while Redis is down."""
        try:
            await self._table.cache.ping()
        except RedisError:
            return {"gateway": "ok", "cache": "error"}
        return {"gateway": "ok", "cache": "ok"}

    async def fallback(self, request: Request) -> Response:
        """Respond to any other path with 404, but only after authentication, so that anonymous callers
        learn no routes.
        """
        if sabotaged("gateway-native-open") and request.url.path == "/inference":
            return await self._forward(await _read_inference_request(request), self._models_of_all_keys())
        await self._authorize(request)
        raise web.not_found("page")


async def _read_inference_request(request: Request) -> Json:
    """Read and parse the body of an inference request.

    Raise ServiceError if it is too large, not JSON, or names no model.
    """
    body = bytearray()
    async for chunk in request.stream():  # read it all, because a client that is still sending would miss the error
        if len(body) <= MAX_BODY_BYTES:
            body += chunk
    if len(body) > MAX_BODY_BYTES:
        raise ServiceError(413, "too_large", "The question is too long.")
    try:
        inference = json.loads(body)
    except ValueError:
        raise ServiceError(400, "data_missing", "The question cannot be read.") from None
    if not isinstance(inference, dict) or not isinstance(inference.get("model"), str):
        raise ServiceError(400, "data_missing", "The question names no model.")
    return inference


def main() -> None:
    """Serve until SIGTERM."""
    settings = Gateway.load()
    table, records = RoutingTable(settings), UsageBuffer(settings)
    handlers = Handlers(settings, table, records)
    routes = [
        web.route("POST /v1/chat/completions", handlers.complete_chat),
        web.route("GET /v1/models", handlers.models),
        web.route("GET /health", handlers.health),
        Route("/{rest:path}", handlers.fallback, methods=["GET", "POST", "PUT", "PATCH", "DELETE"]),
    ]
    refreshing = run_periodically(table.refresh, settings.gateway_refresh_ms / 1000)
    web.serve(Service(settings), settings, pages.application(routes, refreshing, records.sending()))


if __name__ == "__main__":
    main()
