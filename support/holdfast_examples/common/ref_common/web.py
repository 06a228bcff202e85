"""Around every HTTP service: numbers, span, log line, figures, health pages, and an orderly end."""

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

if TYPE_CHECKING:  # most programs have nothing to do with gRPC
    from ref_common.rpc import Server

REQUESTS = Counter("http_requests_total", "Requests answered", ["method", "route", "status"])
SECONDS = Histogram(
    "http_request_duration_seconds",
    "Time to the whole answer",
    ["method", "route"],
    buckets=(0.01, 0.025, 0.05, 0.1, 0.2, 0.5, 1, 2.5, 5, 10),  # seconds; promises are between 0.2 and 5
)
UNREAD = Gauge("settings_unread", "Settings that nobody reads")
SABOTAGE = Gauge("sabotage_active", "Deliberate defects that are switched on", ["word"])
Gauge("process_threads", "Threads, also those of libraries").set_function(lambda: len(os.listdir("/proc/self/task")))
PAGES = ("/livez", "/readyz", "/metrics")
EXTRA = b'"x-more":{"nobody":"asked"},'  # what EXTRA_FIELDS puts first into every JSON object
FINISHING_S = 5  # seconds for requests that are still open at the end; with `drain_s` well below a pod's grace of 15

Ready = Callable[[], Awaitable[str]]
Port = tuple[ASGIApp, int] | tuple[ASGIApp, int, dict[str, Any]]


class Service:
    """One program: `wrap` its applications, then `run` them, each on its port, until SIGTERM.

    `ready` says "" when the program can work, or the reason why not; it must not raise.
    """

    def __init__(self, settings: Settings, ready: Ready | None = None) -> None:
        self.settings, self._ready, self.draining = settings, ready, False
        log.start(settings)
        sabotage.start(settings)
        traces.start(settings)
        UNREAD.set(len(settings.unread()))
        for word in settings.sabotage:
            SABOTAGE.labels(word).set(1)

    def wrap(self, app: Starlette) -> ASGIApp:
        """The application, also one of FastAPI, with everything around it that all services have."""
        app.add_exception_handler(errors.Refusal, errors.refused)
        app.add_exception_handler(HTTPException, errors.by_framework)
        app.add_exception_handler(Exception, errors.unforeseen)
        with contextlib.suppress(ImportError):
            from fastapi.exceptions import RequestValidationError

            app.add_exception_handler(RequestValidationError, errors.invalid)

        async def around(scope: Scope, receive: Receive, send: Send) -> None:
            if scope["type"] != "http":
                await app(scope, receive, send)
            elif scope["path"] in PAGES:
                page = await self._page(scope["path"])
                await page(scope, receive, send)
            else:
                await self._request(app, scope, receive, send)

        return around

    async def _page(self, path: str) -> Response:
        if path == "/metrics":
            return Response(generate_latest(), media_type=CONTENT_TYPE_LATEST)
        reason = "" if path == "/livez" else await self._why_not_ready()
        return JSONResponse({"status": "unavailable" if reason else "ok", "reason": reason}, 503 if reason else 200)

    async def _why_not_ready(self) -> str:
        if self.draining:
            return "ending"
        return await self._ready() if self._ready else ""

    async def _request(self, app: ASGIApp, scope: Scope, receive: Receive, send: Send) -> None:
        began, method, headers = time.monotonic(), scope["method"], Headers(scope=scope)
        numbers = request.enter(headers.get)
        answer = _Answer(self, send, numbers.headers() | {"x-served-by": self.settings.pod_name})
        caller = propagate.extract(dict(headers))
        with trace.get_tracer("service").start_as_current_span(method, caller, trace.SpanKind.SERVER) as span:
            for name, length in numbers.replaced:
                log.event("header_replaced", "a number was not acceptable", logging.WARNING, header=name, length=length)
            try:
                await asyncio.sleep(self.settings.response_delay_ms / 1000)
                await app(scope, receive, answer)
            except Exception:  # the caller has his answer already
                log.event("unhandled", "a defect of the service", logging.ERROR, exc_info=True)
            route = getattr(scope.get("route"), "path", "unmatched")
            span.update_name(f"{method} {route}")
            span.set_attributes({"http.route": route, "http.response.status_code": answer.status})
            span.set_attributes({"request.id": numbers.request_id, "correlation.id": numbers.correlation_id})
            seconds = time.monotonic() - began
            REQUESTS.labels(method, route, answer.status).inc()
            SECONDS.labels(method, route).observe(seconds)
            log.event(
                "request",
                f"{method} {route} {answer.status}",
                logging.ERROR if answer.status >= 500 else logging.WARNING if answer.status >= 400 else logging.INFO,
                method=method,
                route=route,
                path=scope["path"],
                status=answer.status,
                duration_ms=round(seconds * 1000, 1),
                **numbers.noted,
            )

    def run(self, *ports: Port, rpc: "Server | None" = None, **options: Any) -> None:
        """Serve until SIGTERM: unready at once, go on for `drain_s`, finish what is open, return.

        A gRPC service may run beside; `options` are those of uvicorn, and a port may have further ones of its own.
        """
        loop = uvicorn.Config(ports[0][0], log_config=None).get_loop_factory()  # uvloop, where it is installed
        with asyncio.Runner(loop_factory=loop) as runner:
            runner.run(self._run(ports, rpc, options))

    async def _run(self, ports: tuple[Port, ...], rpc: "Server | None", options: Any) -> None:
        common: dict[str, Any] = {
            "log_config": None,
            "access_log": False,
            "proxy_headers": False,
            "timeout_graceful_shutdown": FINISHING_S,
        }
        common |= {"host": "0.0.0.0", **options}  # noqa: S104, a pod is asked from outside
        servers = [_Server(uvicorn.Config(app, port=port, **common | dict(*own))) for app, port, *own in ports]

        async def end() -> None:
            self.draining = True
            log.event("stopping", "asked to end")
            if rpc:
                await rpc.withdraw()
            await asyncio.sleep(self.settings.drain_s)
            if rpc:
                await rpc.stop(FINISHING_S)
            for server in servers:
                server.should_exit = True

        ending: list[asyncio.Task[None]] = []
        loop = asyncio.get_running_loop()

        def asked_to_end() -> None:
            if not ending:
                ending.append(loop.create_task(end()))

        loop.add_signal_handler(signal.SIGTERM, asked_to_end)
        await asyncio.sleep(self.settings.start_delay_s)
        if rpc:
            await rpc.start()
        log.event("started", "serving")
        await asyncio.gather(*(server.serve() for server in servers))


class _Answer:
    """Sends an answer on with what every answer has, and remembers its status."""

    def __init__(self, service: Service, send: Send, headers: dict[str, str]) -> None:
        self.status = 0  # none yet
        self._service, self._send, self._headers = service, send, headers
        self._held: Message | None = None

    async def __call__(self, message: Message) -> None:
        if message["type"] == "http.response.start":
            self.status = message["status"]
            headers = MutableHeaders(scope=message)
            headers.update(self._headers)
            if self._service.draining:
                headers["connection"] = "close"
            if self._service.settings.extra_fields and headers.get("content-type", "").startswith("application/json"):
                self._held = message  # until its length is known
                return
        elif self._held:
            await self._send(_with_extra_field(self._held, message))
            self._held = None
        await self._send(message)


def _with_extra_field(start: Message, first: Message) -> Message:
    """Put a field that nobody asked for into the first part of a body, and its length into the answer's beginning."""
    body, headers = first.get("body", b""), MutableHeaders(scope=start)
    if body[:1] == b"{" and body[:2] != b"{}":
        first["body"] = body[:1] + EXTRA + body[1:]
        if "content-length" in headers:
            headers["content-length"] = str(int(headers["content-length"]) + len(EXTRA))
    return start


class _Server(uvicorn.Server):
    @contextlib.contextmanager
    def capture_signals(self) -> Iterator[None]:
        """Leave the signals to `Service`, which ends all its servers in good order."""
        yield
