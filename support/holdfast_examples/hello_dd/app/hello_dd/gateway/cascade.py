"""The health check of all backend services, which also lets staff simulate a failure."""

import asyncio
import time
from typing import Any

from ref_common.errors import ServiceError
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from hello_dd.calls import CallFailure, Dependency
from hello_dd.models import Health
from hello_dd.settings import SettingsWithStaffToken
from hello_dd.web import TOKEN_HEADER, require_staff_token

SIMULATED = {"inventory": "?mode=error", "timeout": "?mode=slow"}  # failure mode -> query for the stock service
STATUSES = {"breaker_open": "not_called", "timeout": "timeout"}  # by failure reason; any other is "failed"


class Cascade:
    """The endpoint that checks each backend service once, without retries."""

    def __init__(self, settings: SettingsWithStaffToken, *services: Dependency) -> None:
        self._settings, self._services = settings, services

    def routes(self) -> list[Route]:
        """Return the route of the health check."""
        return [Route("/api/v1/health/cascade", self.check_health)]

    async def check_health(self, request: Request) -> Response:
        """Respond with each service's health: 200 if all are healthy, and otherwise 503."""
        mode = request.query_params.get("failure_mode")
        if mode is not None:
            require_staff_token(request, self._settings)
            if mode not in SIMULATED:
                message = "No such failure can be simulated."
                raise ServiceError(400, "unknown_failure_mode", message, allowed=list(SIMULATED))
        token = request.headers.get(TOKEN_HEADER, "")
        results = await asyncio.gather(*(self._check_service(service, mode, token) for service in self._services))
        services = {service.name: result for service, result in zip(self._services, results, strict=True)}
        if any(result["status"] != "healthy" for result in results):
            raise ServiceError(503, "unhealthy", "Not every service is healthy.", services=services)
        return JSONResponse({"status": "healthy", "services": services})

    async def _check_service(self, service: Dependency, mode: str | None, token: str) -> dict[str, Any]:
        """Return a service's health status and response time. `mode` makes the stock service simulate a failure."""
        started_at = time.monotonic()
        route, query, headers = "/health", "", dict[str, str]()
        if mode and service.name == "inventory":
            route, query, headers = "/health/simulate", SIMULATED[mode], {TOKEN_HEADER: token}
        deadline = started_at + self._settings.call_timeout_s
        try:
            health = await service.call(Health, "GET", route, until=deadline, query=query, headers=headers, once=True)
            status = health.status
        except CallFailure as failure:
            status = STATUSES.get(failure.reason, "failed")
        except ServiceError:
            status = "failed"
        return {"status": status, "durationMs": round((time.monotonic() - started_at) * 1000, 1)}
