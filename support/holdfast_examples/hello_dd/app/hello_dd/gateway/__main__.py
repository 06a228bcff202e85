"""Starts the gateway."""

from ref_common import errors, web
from ref_common.pages import application
from ref_common.sabotage import sabotaged
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from hello_dd import defects
from hello_dd.calls import Dependency, client_with_breaker
from hello_dd.database import Database
from hello_dd.gateway.cascade import Cascade
from hello_dd.gateway.orders import Orders
from hello_dd.gateway.pages import Pages
from hello_dd.gateway.reports import Reports
from hello_dd.settings import SettingsWithStaffToken
from hello_dd.web import filter_routes


class Settings(SettingsWithStaffToken):
    """The gateway's settings."""

    service_name: str = "api-gateway"
    port: int = 8000


class GatewayHealth:
    """The gateway's own /health endpoint. The gateway keeps serving without its database or backend services."""

    def __init__(self, settings: Settings, database: Database, *services: Dependency) -> None:
        self._settings, self._database, self._services = settings, database, services

    async def health(self, _request: Request) -> Response:
        """Respond with 200, and list any reasons why the gateway is degraded."""
        states = {service.name: service.breaker.current_state for service in self._services if service.breaker}
        reasons = [f"{name} is left alone: {state}" for name, state in states.items() if state != "closed"]
        if database_problem := await self._database.ready():
            reasons.append(database_problem)
        identity = {"service": self._settings.service_name, "version": self._settings.service_version}
        return JSONResponse({"status": "degraded" if reasons else "healthy", **identity, "reasons": reasons})


def main() -> None:
    """Serve until SIGTERM."""
    settings = Settings.load()
    service = web.Service(settings)  # no readiness check, so that customers get a response even if backends are down
    database = Database(settings, "orders")
    inventory = client_with_breaker(settings, "inventory", settings.inventory_service_url)
    pricing = client_with_breaker(settings, "pricing", settings.pricing_service_url)
    routes = [
        Route("/health", GatewayHealth(settings, database, inventory, pricing).health),
        *Cascade(settings, inventory, pricing).routes(),
        *Pages(inventory, pricing, settings.call_timeout_s).routes(),
        *Orders(database, inventory, pricing, settings.call_timeout_s).routes(),
        *Reports(database).routes(),
    ]
    if sabotaged("naive-errors"):
        errors.handle_service_error = defects.naive_error
    if sabotaged("failures-uncounted"):
        web.REQUESTS = defects.SuccessOnlyCounter(web.REQUESTS)  # type: ignore[assignment]
    app = service.wrap(application(filter_routes(settings, routes), database, inventory, pricing))
    if sabotaged("plain-logs"):
        app = defects.plain_logs(app)
    service.run((app, settings.port))


if __name__ == "__main__":
    main()
