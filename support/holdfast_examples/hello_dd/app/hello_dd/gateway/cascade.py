"""One look at the health of all services behind; for staff also a failure that is simulated."""

import asyncio
import time
from typing import Any

from ref_common.errors import Refusal
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from hello_dd.calls import Dependency, Failure
from hello_dd.settings import Guarded
from hello_dd.shapes import Health
from hello_dd.web import TOKEN_HEADER, admit_staff

SIMULATED = {"inventory": "?mode=error", "timeout": "?mode=slow"}  # what the stock service is asked to do
STATUSES = {"breaker_open": "not_called", "timeout": "timeout"}  # of a service that failed; otherwise "failed"


class Cascade:
    """Asks every service once."""

    def __init__(self, settings: Guarded, *services: Dependency) -> None:
        self._settings, self._services = settings, services

    def routes(self) -> list[Route]:
        """Where it is."""
        return [Route("/api/v1/health/cascade", self.look)]

    async def look(self, request: Request) -> Response:
        """200 if all are healthy, else 503 that says which is not."""
        mode = request.query_params.get("failure_mode")
        if mode is not None:
            admit_staff(request, self._settings)
            if mode not in SIMULATED:
                message = "No such failure can be simulated."
                raise Refusal(400, "unknown_failure_mode", message, allowed=list(SIMULATED))
        token = request.headers.get(TOKEN_HEADER, "")
        looks = await asyncio.gather(*(self._ask(service, mode, token) for service in self._services))
        services = {service.name: look for service, look in zip(self._services, looks, strict=True)}
        if any(look["status"] != "healthy" for look in looks):
            raise Refusal(503, "unhealthy", "Not every service is healthy.", services=services)
        return JSONResponse({"status": "healthy", "services": services})

    async def _ask(self, service: Dependency, mode: str | None, token: str) -> dict[str, Any]:
        began = time.monotonic()
        route, query, headers = "/health", "", dict[str, str]()
        if mode and service.name == "inventory":
            route, query, headers = "/health/simulate", SIMULATED[mode], {TOKEN_HEADER: token}
        until = began + self._settings.call_timeout_s
        try:
            answer = await service.ask(Health, "GET", route, until=until, query=query, headers=headers, once=True)
            status = answer.status
        except Failure as failure:
            status = STATUSES.get(failure.why, "failed")
        except Refusal:
            status = "failed"
        return {"status": status, "durationMs": round((time.monotonic() - began) * 1000, 1)}
