"""Runs an HTTP service with request IDs, traces, logs, metrics, health endpoints and graceful shutdown."""

import asyncio
import contextlib
import logging
import os
import signal
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import TYPE_CHECKING, Any

import uvicorn
from opentelemetry import propagate, trace
from prometheus_client import CONTENT_TYPE_LATEST, Counter, Gauge, Histogram, generate_latest
from ref_common import errors, log, request, sabotage, traces
from ref_common.settings import Settings
from starlette.applications import Starlette
from starlette.datastructures import Headers, MutableHeaders
from starlette.exceptions import HTTPException
from starlette.responses import JSONResponse, Response
from starlette.types import ASGIApp, Message, Receive, Scope, Send

if TYPE_CHECKING:  # most services do not use gRPC
    from ref_common.rpc import GrpcServer

REQUESTS = Counter("http_requests_total", "Requests answered", ["method", "route", "status"])
REQUEST_DURATION = Histogram(
    "http_request_duration_seconds",
    "Time to the whole answer",
    ["method", "route"],
    buckets=(0.01, 0.025, 0.05, 0.1, 0.2, 0.5, 1, 2.5, 5, 10),  # seconds; promises are between 0.2 and 5
)
UNUSED_SETTINGS = Gauge("settings_unread", "Settings that nobody reads")
SABOTAGE = Gauge("sabotage_active", "Deliberate defects that are switched on", ["word"])
Gauge("process_threads", "Threads, also those of libraries").set_function(lambda: len(os.listdir("/proc/self/task")))
TRACER = trace.get_tracer("service")  # a proxy for the tracer that `traces.start` sets up
BUILTIN_PATHS = ("/livez", "/readyz", "/metrics")
EXTRA_JSON_FIELD = b'"x-more":{"nobody":"asked"},'  # EXTRA_FIELDS inserts this at the start of every JSON response
SHUTDOWN_GRACE_S = 5  # for requests in flight at shutdown; even with `drain_s`, well within the 15 s grace period

ReadinessCheck = Callable[[], Awaitable[str]]
Port = tuple[ASGIApp, int] | tuple[ASGIApp, int, dict[str, Any]]


class Service:
    """One service process. Call `wrap` on each of its applications, then `run` to serve them until SIGTERM.

    `ready` is the readiness check. It returns "" if the service is ready, and otherwise the reason. It must not raise.
    """

    def __init__(self, settings: Settings, ready: ReadinessCheck | None = None) -> None:
        self.settings, self._ready, self.draining = settings, ready, False
        log.start(settings)
        sabotage.start(settings)
        traces.start(settings)
        UNUSED_SETTINGS.set(len(settings.unused_variables()))
        for switch in settings.sabotage:
            SABOTAGE.labels(switch).set(1)

    def wrap(self, app: Starlette) -> ASGIApp:
        """Add the shared error handlers, telemetry, /livez, /readyz and /metrics to a Starlette or FastAPI app."""
        app.add_exception_handler(errors.ServiceError, errors.handle_service_error)
        app.add_exception_handler(HTTPException, errors.handle_http_exception)
        app.add_exception_handler(Exception, errors.handle_unexpected_error)
        with contextlib.suppress(ImportError):
            from fastapi.exceptions import RequestValidationError

            app.add_exception_handler(RequestValidationError, errors.handle_validation_error)

        async def wrapped_app(scope: Scope, receive: Receive, send: Send) -> None:
            if scope["type"] != "http":
                await app(scope, receive, send)
            elif scope["path"] in BUILTIN_PATHS:
                response = await self._builtin_response(scope["path"])
                await response(scope, receive, send)
            else:
                await self._handle_request(app, scope, receive, send)

        return wrapped_app

    async def _builtin_response(self, path: str) -> Response:
        """Return the response for /metrics, /livez or /readyz."""
        if path == "/metrics":
            return Response(generate_latest(), media_type=CONTENT_TYPE_LATEST)
        reason = "" if path == "/livez" else await self._unready_reason()
        if reason:
            return JSONResponse({"status": "unavailable", "reason": reason}, 503)
        return JSONResponse({"status": "ok", "reason": reason}, 200)

    async def _unready_reason(self) -> str:
        """Return why the service is not ready, or "" if it is."""
        if self.draining:
            return "ending"
        return await self._ready() if self._ready else ""

    async def _handle_request(self, app: ASGIApp, scope: Scope, receive: Receive, send: Send) -> None:
        """Pass a request to the application, and record its span, metrics and log line."""
        started_at, method, headers = time.monotonic(), scope["method"], Headers(scope=scope)
        ids = request.begin_request(headers.get)
        sender = _ResponseSender(self, send, ids.headers() | {"x-served-by": self.settings.pod_name})
        parent_context = propagate.extract(dict(headers))
        with TRACER.start_as_current_span(method, parent_context, trace.SpanKind.SERVER) as span:
            for name, length in ids.replaced:
                log.event("header_replaced", "a number was not acceptable", logging.WARNING, header=name, length=length)
            try:
                await asyncio.sleep(self.settings.response_delay_ms / 1000)
                await app(scope, receive, sender)
            except Exception:  # the error handler has already sent the response
                log.event("unhandled", "a defect of the service", logging.ERROR, exc_info=True)
            route = getattr(scope.get("route"), "path", "unmatched")
            span.update_name(f"{method} {route}")
            span.set_attributes({"http.route": route, "http.response.status_code": sender.status})
            span.set_attributes({"request.id": ids.request_id, "correlation.id": ids.correlation_id})
            seconds = time.monotonic() - started_at
            REQUESTS.labels(method, route, sender.status).inc()
            REQUEST_DURATION.labels(method, route).observe(seconds)
            log.event(
                "request",
                f"{method} {route} {sender.status}",
                _log_level_for(sender.status),
                method=method,
                route=route,
                path=scope["path"],
                status=sender.status,
                duration_ms=round(seconds * 1000, 1),
                **ids.extra_log_fields,
            )

    def run(self, *ports: Port, rpc: "GrpcServer | None" = None, **options: Any) -> None:
        """Serve until SIGTERM. Then fail readiness, keep serving for `drain_s`, finish open requests, and return.

        Each of `ports` is (application, port) or (application, port, uvicorn options). `options` are uvicorn options
        for all ports. `rpc` is a gRPC server to run alongside.
        """
        loop_factory = uvicorn.Config(ports[0][0], log_config=None).get_loop_factory()  # uvloop, where it is installed
        with asyncio.Runner(loop_factory=loop_factory) as runner:
            runner.run(self._serve(ports, rpc, options))

    async def _serve(self, ports: tuple[Port, ...], rpc: "GrpcServer | None", options: Any) -> None:
        """Run one uvicorn server per port, and the gRPC server if any, until SIGTERM has shut them down."""
        shared_options: dict[str, Any] = {
            "log_config": None,
            "access_log": False,
            "proxy_headers": False,
            "timeout_graceful_shutdown": SHUTDOWN_GRACE_S,
        }
        shared_options |= {"host": "0.0.0.0", **options}  # noqa: S104, requests come from outside the pod
        servers: list[_ServerWithoutSignals] = []
        for app, port, *port_options in ports:
            server_options = shared_options | dict(*port_options)
            servers.append(_ServerWithoutSignals(uvicorn.Config(app, port=port, **server_options)))

        async def shut_down() -> None:
            self.draining = True
            log.event("stopping", "asked to end")
            if rpc:
                await rpc.start_draining()
            await asyncio.sleep(self.settings.drain_s)
            if rpc:
                await rpc.stop(SHUTDOWN_GRACE_S)
            for server in servers:
                server.should_exit = True

        shutdown_tasks: list[asyncio.Task[None]] = []
        loop = asyncio.get_running_loop()

        def on_sigterm() -> None:
            if not shutdown_tasks:
                shutdown_tasks.append(loop.create_task(shut_down()))

        loop.add_signal_handler(signal.SIGTERM, on_sigterm)
        await asyncio.sleep(self.settings.start_delay_s)
        if rpc:
            await rpc.start()
        log.event("started", "serving")
        await asyncio.gather(*(server.serve() for server in servers))


def _log_level_for(status: int) -> int:
    """Return the level at which to log a response with this HTTP status."""
    if status >= 500:
        return logging.ERROR
    if status >= 400:
        return logging.WARNING
    return logging.INFO


class _ResponseSender:
    """An ASGI `send` that adds the standard headers to a response, and remembers its status."""

    def __init__(self, service: Service, send: Send, headers: dict[str, str]) -> None:
        self.status = 0  # none yet
        self._service, self._send, self._headers = service, send, headers
        self._pending_start: Message | None = None

    async def __call__(self, message: Message) -> None:
        if message["type"] == "http.response.start":
            self.status = message["status"]
            headers = MutableHeaders(scope=message)
            headers.update(self._headers)
            if self._service.draining:
                headers["connection"] = "close"
            if self._service.settings.extra_fields and headers.get("content-type", "").startswith("application/json"):
                self._pending_start = message  # held back until the new Content-Length is known
                return
        elif self._pending_start:
            await self._send(_insert_extra_field(self._pending_start, message))
            self._pending_start = None
        await self._send(message)


def _insert_extra_field(start: Message, first_chunk: Message) -> Message:
    """Insert an unexpected JSON field into a response's first chunk. Return `start` with Content-Length updated."""
    body, headers = first_chunk.get("body", b""), MutableHeaders(scope=start)
    if body[:1] == b"{" and body[:2] != b"{}":
        first_chunk["body"] = body[:1] + EXTRA_JSON_FIELD + body[1:]
        if "content-length" in headers:
            headers["content-length"] = str(int(headers["content-length"]) + len(EXTRA_JSON_FIELD))
    return start


class _ServerWithoutSignals(uvicorn.Server):
    @contextlib.contextmanager
    def capture_signals(self) -> Iterator[None]:
        """Install no signal handlers, because `Service` shuts down all its servers together."""
        yield
