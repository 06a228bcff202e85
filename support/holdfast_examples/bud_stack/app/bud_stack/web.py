"""What the six services have in common over HTTP."""

import hmac
from collections.abc import Awaitable, Callable
from typing import Any

import httpx
from pydantic_core import to_json
from ref_common import calls, log
from ref_common.errors import Refusal
from ref_common.web import Service
from starlette.applications import Starlette
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route
from starlette.types import ASGIApp, Message, Receive, Scope, Send

from bud_stack.settings import Platform, Trusted

Json = dict[str, Any]
Page = Callable[[Request], Awaitable[Any]]
CREDENTIAL = "x-app-api-token"
# What people call the services that others depend on.
CALLED = {
    "budcluster": "cluster service",
    "budsim": "simulator",
    "budmodel": "model service",
    "budmetrics": "usage service",
}
LOGGED = 4096  # bytes of a body that a log line has, where bodies are logged


def route(asked: str, page: Page, inside: Trusted | None = None) -> Route:
    """A page under a method and a path, such as "GET /users". `inside`: only for the services of that platform."""
    method, path = asked.split()

    async def answer(request: Request) -> Response:
        if inside:
            demand_service(request, inside)
        told = await page(request)
        return told if isinstance(told, Response) else Response(to_json(told), media_type="application/json")

    return Route(path, answer, methods=[method])


def demand_service(request: Request, settings: Trusted) -> None:
    """Raises Refusal 403 unless the request has the credential of the services."""
    given = request.headers.get(CREDENTIAL) or request.headers.get("dapr-api-token", "")
    own = settings.app_api_token.get_secret_value()
    if settings.internal_token_required and not hmac.compare_digest(given.encode(), own.encode()):
        raise Refusal(403, "not_a_service", "Only the services of the platform may do this.")


def not_found(what: str) -> Refusal:
    """For something that is not there."""
    return Refusal(404, "not_found", f"There is no such {what}.")


class Away(Refusal):
    """A service has not answered well. `arrived`: it may have got the call all the same."""

    def __init__(self, service: str, *, arrived: bool) -> None:
        super().__init__(503, f"{service}_unavailable", f"The {CALLED[service]} is away. Please try again later.")
        self.arrived = arrived


class Others:
    """The other services."""

    def __init__(self, settings: Trusted) -> None:
        credential = {CREDENTIAL: settings.app_api_token.get_secret_value()}
        self._client = calls.client("", settings.call_timeout_s, headers=credential, verify=False)  # plain HTTP
        self._places = {name: getattr(settings, f"{name}_url") for name in CALLED}

    async def ask(self, service: str, asked: str, **content: Any) -> Json:
        """What a service answers to "POST /path". Raises Away, or the service's own Refusal."""
        method, path = asked.split()
        try:
            answer = await self._client.request(method, self._places[service] + path, **content)
            told: Json = answer.json()
        except (httpx.HTTPError, ValueError) as error:
            raise Away(service, arrived=not isinstance(error, httpx.ConnectError)) from error
        if answer.is_success:
            return told
        said = told.get("error", {})
        if answer.is_client_error or said.get("code") in {f"{name}_unavailable" for name in CALLED}:
            raise Refusal(answer.status_code, said["code"], said["message"], **said["details"])
        raise Away(service, arrived=answer.status_code != httpx.codes.SERVICE_UNAVAILABLE)


def serve(service: Service, settings: Platform, app: Starlette) -> None:
    """Until SIGTERM."""
    whole = service.wrap(app)
    service.run((_logging_bodies(whole) if settings.log_bodies else whole, settings.port), host=settings.listen)


def _logging_bodies(app: ASGIApp) -> ASGIApp:
    async def around(scope: Scope, receive: Receive, send: Send) -> None:
        async def read() -> Message:
            message = await receive()
            if body := message.get("body"):
                log.event("body", body[:LOGGED].decode(errors="replace"))
            return message

        await app(scope, read, send)

    return around
