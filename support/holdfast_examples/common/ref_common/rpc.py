"""Around a gRPC service: the same numbers, span, figures, log line and refusals as for HTTP, health, an orderly end."""

from __future__ import annotations  # gRPC's handlers have parameters for the type checker only

import asyncio
import logging
import time
from collections.abc import Awaitable, Callable
from typing import Any

import grpc
from grpc_health.v1 import health, health_pb2, health_pb2_grpc
from opentelemetry import propagate, trace
from prometheus_client import Counter, Histogram
from ref_common import log, request
from ref_common.errors import Refusal
from ref_common.settings import Settings

CALLS = Counter("grpc_requests_total", "Calls answered", ["method", "code"])
SECONDS = Histogram("grpc_request_duration_seconds", "Time to the answer", ["method"])
# How a `Refusal` is told, by the status that it has over HTTP; the others are INTERNAL.
CODES = {
    400: grpc.StatusCode.INVALID_ARGUMENT,
    401: grpc.StatusCode.UNAUTHENTICATED,
    403: grpc.StatusCode.PERMISSION_DENIED,
    404: grpc.StatusCode.NOT_FOUND,
    409: grpc.StatusCode.ALREADY_EXISTS,
    503: grpc.StatusCode.UNAVAILABLE,
    504: grpc.StatusCode.DEADLINE_EXCEEDED,
}


class Server:
    """A gRPC service beside the pages of its program: `Service.run` starts and ends it.

    `methods` are handlers by name, with one message there and one back; `options` are those of gRPC.
    """

    def __init__(
        self,
        settings: Settings,
        address: str,
        name: str,
        methods: dict[str, grpc.RpcMethodHandler[Any, Any]],
        servicer: health.aio.HealthServicer | None = None,
        **options: Any,
    ) -> None:
        self._settings, self._address, self._name, self._methods = settings, address, name, methods
        self._health, self._options = servicer or health.aio.HealthServicer(), options

    async def start(self) -> None:
        """Serve. It calls itself healthy as long as nobody has told otherwise."""
        options = [(f"grpc.{name}", value) for name, value in self._options.items()]
        self._server = grpc.aio.server(interceptors=[_Around(self._settings)], options=options)
        self._server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler(self._name, self._methods),))
        health_pb2_grpc.add_HealthServicer_to_server(self._health, self._server)
        self._server.add_insecure_port(self._address)
        await self.tell(healthy=True)
        await self._server.start()

    async def tell(self, healthy: bool) -> None:
        """Whether the service can work: what health answers for the whole server and for the service by its name."""
        states = health_pb2.HealthCheckResponse
        for name in ("", self._name):
            await self._health.set(name, states.SERVING if healthy else states.NOT_SERVING)

    async def withdraw(self) -> None:
        """Call itself unhealthy for good, and serve on."""
        await self._health.enter_graceful_shutdown()

    async def stop(self, grace_s: float) -> None:
        """Take no more calls; those that are open may take so long."""
        await self._server.stop(grace_s)


class _Around(grpc.aio.ServerInterceptor):
    def __init__(self, settings: Settings) -> None:
        self._delay_s = settings.response_delay_ms / 1000

    async def intercept_service(
        self,
        continuation: Callable[[grpc.HandlerCallDetails], Awaitable[grpc.RpcMethodHandler[Any, Any] | None]],
        handler_call_details: grpc.HandlerCallDetails,
    ) -> grpc.RpcMethodHandler[Any, Any] | None:
        """Put everything around the method's own function; health checks are left alone."""
        handler = await continuation(handler_call_details)
        if (
            handler is None
            or (work := handler.unary_unary) is None
            or handler_call_details.method.startswith("/grpc.health.")
        ):
            return handler
        method = handler_call_details.method.rpartition("/")[2]
        given = {name: value for name, value in handler_call_details.invocation_metadata if isinstance(value, str)}

        async def answer(message: Any, context: Any) -> Any:
            began = time.monotonic()
            numbers = request.enter(given.get)
            with trace.get_tracer("service").start_as_current_span(
                method, propagate.extract(given), trace.SpanKind.SERVER
            ):
                code = grpc.StatusCode.UNKNOWN  # what the caller sees of an exception
                try:
                    await asyncio.sleep(self._delay_s)
                    reply = await work(message, context)
                    code = grpc.StatusCode.OK
                    # Not earlier: with the first word of an answer the caller gives up trying again.
                    await context.send_initial_metadata(tuple(numbers.headers().items()))
                    return reply
                except Refusal as refusal:
                    code = CODES.get(refusal.status, grpc.StatusCode.INTERNAL)
                    wrong = [f"{one['field']}: {one['reason']}" for one in refusal.details.get("fields", ())]
                    await context.abort(code, "; ".join(wrong) or refusal.message)
                except asyncio.CancelledError:  # the caller has given up
                    code = grpc.StatusCode.CANCELLED
                    raise
                except Exception:
                    log.event("unhandled", "a defect of the service", logging.ERROR, exc_info=True)
                    raise
                finally:
                    _tell(method, code.name, time.monotonic() - began, numbers.noted)

        return grpc.unary_unary_rpc_method_handler(answer, handler.request_deserializer, handler.response_serializer)


def _tell(method: str, code: str, seconds: float, noted: dict[str, Any]) -> None:
    CALLS.labels(method, code).inc()
    SECONDS.labels(method).observe(seconds)
    told = {"method": method, "code": code, "duration_ms": round(seconds * 1000, 1)} | noted
    log.event("call", f"{method} {code}", logging.INFO if code == "OK" else logging.WARNING, **told)
