"""The HTTP helpers that the six services share."""

import hmac
from collections.abc import Awaitable, Callable
from typing import Any

import httpx
from pydantic_core import to_json
from ref_common import calls, log
from ref_common.errors import ServiceError
from ref_common.web import Service
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from bud_stack.settings import PlatformSettings, ServiceCallSettings

Json = dict[str, Any]
Handler = Callable[[Request], Awaitable[Any]]
CREDENTIAL = "x-app-api-token"
# The internal services' names in error messages.
SERVICE_NAMES = {
    "budcluster": "cluster service",
    "budsim": "simulator",
    "budmodel": "model service",
    "budmetrics": "usage service",
}
MAX_LOGGED_BYTES = 4096  # the bytes of a body that are logged, if LOG_BODIES is set


def route(method_and_path: str, handler: Handler, internal: ServiceCallSettings | None = None) -> Route:
    """Return the route for a method and path such as "GET /users", which sends the handler's result as JSON.

    Pass the settings as `internal` to require the services' token.
    """
    method, path = method_and_path.split()

    async def endpoint(request: Request) -> Response:
        if internal:
            require_service_token(request, internal)
        result = await handler(request)
        return result if isinstance(result, Response) else Response(to_json(result), media_type="application/json")

    return Route(path, endpoint, methods=[method])


def require_service_token(request: Request, settings: ServiceCallSettings) -> None:
    """Raise ServiceError 403 unless the request has the token with which the services authenticate to each other."""
    given = request.headers.get(CREDENTIAL) or request.headers.get("dapr-api-token", "")
    expected = settings.app_api_token.get_secret_value()
    if settings.internal_token_required and not hmac.compare_digest(given.encode(), expected.encode()):
        raise ServiceError(403, "not_a_service", "Only the services of the platform may do this.")


def not_found(resource: str) -> ServiceError:
    """Return the 404 error for a missing resource, such as a "project"."""
    return ServiceError(404, "not_found", f"There is no such {resource}.")


class Away(ServiceError):
    """A call to another service has failed. `arrived` is true if the service may have processed it anyway."""

    def __init__(self, service: str, *, arrived: bool) -> None:
        super().__init__(
            503, f"{service}_unavailable", f"The {SERVICE_NAMES[service]} is away. Please try again later."
        )
        self.arrived = arrived


class ServiceClient:
    """The HTTP client for calls to the other services."""

    def __init__(self, settings: ServiceCallSettings) -> None:
        credential = {CREDENTIAL: settings.app_api_token.get_secret_value()}
        self._client = calls.client("", settings.call_timeout_s, headers=credential, verify=False)  # plain HTTP
        self._urls = {name: getattr(settings, f"{name}_url") for name in SERVICE_NAMES}

    async def call(self, service: str, method_and_path: str, **options: Any) -> Json:
        """Call a service, and return its JSON response.

        Raise its own ServiceError if it rejects the call, or `Away` if it fails.
        """
        method, path = method_and_path.split()
        request = self._client.build_request(method, self._urls[service] + path, **options)
        # Send a multipart body in one write. A proxy's early 503 would break later writes, and be lost with them.
        await request.aread()
        try:
            response = await self._client.send(request)
            body: Json = response.json()
        except (httpx.HTTPError, ValueError) as error:
            raise Away(service, arrived=not isinstance(error, httpx.ConnectError)) from error
        if response.is_success:
            return body
        failure = body.get("error", {})
        if response.is_client_error or failure.get("code") in {f"{name}_unavailable" for name in SERVICE_NAMES}:
            raise ServiceError(response.status_code, failure["code"], failure["message"], **failure["details"])
        raise Away(service, arrived=response.status_code != httpx.codes.SERVICE_UNAVAILABLE)


async def _health(_request: Request) -> Response:
    """Report that the service is running."""
    return JSONResponse({"object": "info", "message": "ok"})


async def _published_error(_request: Request, error: Any) -> Response:
    """Return a ServiceError in the published platform's format. There, a service that is down gives a 400."""
    status = 400 if isinstance(error, Away) else error.status
    body = {"object": "error", "code": status, "message": error.message, "param": error.details}
    return JSONResponse(body, status, error.headers)


def serve(service: Service, settings: PlatformSettings, app: Starlette) -> None:
    """Serve the application until SIGTERM. It gets a page /health, unless it has its own."""
    app.add_route("/health", _health)
    wrapped = service.wrap(app)
    if settings.documented_only and settings.service_name not in SERVICE_NAMES:
        app.add_exception_handler(ServiceError, _published_error)
    service.run((_with_body_logging(wrapped) if settings.log_bodies else wrapped, settings.port), host=settings.listen)


def _with_body_logging(app: ASGIApp) -> ASGIApp:
    """Wrap an ASGI application so that it logs the body of every request."""

    async def logging_app(scope: Scope, receive: Receive, send: Send) -> None:
        async def receive_and_log() -> Message:
            message = await receive()
            if body := message.get("body"):
                log.event("body", body[:MAX_LOGGED_BYTES].decode(errors="replace"))
            return message

        await app(scope, receive_and_log, send)

    return logging_app
