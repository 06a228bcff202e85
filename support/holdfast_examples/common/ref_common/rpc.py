"""A gRPC server with the same request IDs, traces, metrics, logs, errors and graceful shutdown as the HTTP one."""

from __future__ import annotations  # gRPC's handler types are generic only for the type checker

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
from ref_common.errors import ServiceError
from ref_common.settings import Settings

CALLS = Counter("grpc_requests_total", "Calls answered", ["method", "code"])
CALL_DURATION = Histogram("grpc_request_duration_seconds", "Time to the answer", ["method"])
# The gRPC status for each HTTP status of a `ServiceError`. Any other becomes INTERNAL.
CODES = {
    400: grpc.StatusCode.INVALID_ARGUMENT,
    401: grpc.StatusCode.UNAUTHENTICATED,
    403: grpc.StatusCode.PERMISSION_DENIED,
    404: grpc.StatusCode.NOT_FOUND,
    409: grpc.StatusCode.ALREADY_EXISTS,
    503: grpc.StatusCode.UNAVAILABLE,
    504: grpc.StatusCode.DEADLINE_EXCEEDED,
}


class GrpcServer:
    """A gRPC server that runs next to a service's HTTP endpoints. `Service.run` starts and stops it.

    `methods` maps names to unary handlers. `options` are gRPC's server options, without the "grpc." prefix.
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
        """Start serving. The health check reports SERVING until `set_health` changes that."""
        options = [(f"grpc.{name}", value) for name, value in self._options.items()]
        self._server = grpc.aio.server(interceptors=[_TelemetryInterceptor(self._settings)], options=options)
        self._server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler(self._name, self._methods),))
        health_pb2_grpc.add_HealthServicer_to_server(self._health, self._server)
        self._server.add_insecure_port(self._address)
        await self.set_health(healthy=True)
        await self._server.start()

    async def set_health(self, healthy: bool) -> None:
        """Set the gRPC health status, both for the whole server and for the named service."""
        states = health_pb2.HealthCheckResponse
        for name in ("", self._name):
            await self._health.set(name, states.SERVING if healthy else states.NOT_SERVING)

    async def start_draining(self) -> None:
        """Report NOT_SERVING from now on, but keep handling calls."""
        await self._health.enter_graceful_shutdown()

    async def stop(self, grace_s: float) -> None:
        """Stop accepting calls, and give those in flight `grace_s` seconds to finish."""
        await self._server.stop(grace_s)


class _TelemetryInterceptor(grpc.aio.ServerInterceptor):
    """Adds request IDs, a span, metrics, a log line and error mapping to each unary call."""

    def __init__(self, settings: Settings) -> None:
        self._delay_s = settings.response_delay_ms / 1000

    async def intercept_service(
        self,
        continuation: Callable[[grpc.HandlerCallDetails], Awaitable[grpc.RpcMethodHandler[Any, Any] | None]],
        handler_call_details: grpc.HandlerCallDetails,
    ) -> grpc.RpcMethodHandler[Any, Any] | None:
        """Return the method's handler, wrapped with telemetry. Health checks and streaming methods are not wrapped."""
        handler = await continuation(handler_call_details)
        if handler is None:
            return None
        call_method = handler.unary_unary
        if call_method is None or handler_call_details.method.startswith("/grpc.health."):
            return handler
        method = handler_call_details.method.rpartition("/")[2]
        metadata = {name: value for name, value in handler_call_details.invocation_metadata if isinstance(value, str)}

        async def handle_call(message: Any, context: Any) -> Any:
            started_at = time.monotonic()
            ids = request.begin_request(metadata.get)
            with trace.get_tracer("service").start_as_current_span(
                method, propagate.extract(metadata), trace.SpanKind.SERVER
            ):
                code = grpc.StatusCode.UNKNOWN  # the status that the caller gets for an unhandled exception
                try:
                    await asyncio.sleep(self._delay_s)
                    reply = await call_method(message, context)
                    code = grpc.StatusCode.OK
                    # Send this last, because a client no longer retries once it has received response headers.
                    await context.send_initial_metadata(tuple(ids.headers().items()))
                    return reply
                except ServiceError as refusal:
                    code = CODES.get(refusal.status, grpc.StatusCode.INTERNAL)
                    invalid_fields = refusal.details.get("fields", ())
                    problems = [f"{field['field']}: {field['reason']}" for field in invalid_fields]
                    await context.abort(code, "; ".join(problems) or refusal.message)
                except asyncio.CancelledError:  # the caller has given up
                    code = grpc.StatusCode.CANCELLED
                    raise
                except Exception:
                    log.event("unhandled", "a defect of the service", logging.ERROR, exc_info=True)
                    raise
                finally:
                    _record_call(method, code.name, time.monotonic() - started_at, ids.extra_log_fields)

        return grpc.unary_unary_rpc_method_handler(
            handle_call, handler.request_deserializer, handler.response_serializer
        )


def _record_call(method: str, code: str, seconds: float, extra_fields: dict[str, Any]) -> None:
    """Update the metrics and write the log line for a finished gRPC call."""
    CALLS.labels(method, code).inc()
    CALL_DURATION.labels(method).observe(seconds)
    log_fields = {"method": method, "code": code, "duration_ms": round(seconds * 1000, 1)} | extra_fields
    log.event("call", f"{method} {code}", logging.INFO if code == "OK" else logging.WARNING, **log_fields)
