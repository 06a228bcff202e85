"""HTTP helpers that the store's services share, in addition to those in `ref_common`."""

import secrets
from collections.abc import Awaitable, Callable

from ref_common.errors import ServiceError
from ref_common.pages import model_response
from ref_common.sabotage import sabotaged
from ref_common.web import ReadinessCheck
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd.models import PRODUCT_ID, Health
from hello_dd.settings import SettingsWithStaffToken, StoreSettings

TOKEN_HEADER = "x-failure-mode-token"  # noqa: S105, the header's name
_UNDOCUMENTED = {
    ("POST", "/api/v1/products"),
    ("PUT", "/api/v1/products/{product_id}/stock"),
    ("PUT", "/api/v1/prices/{product_id}"),
    ("GET", "/api/v1/orders/{order_id}"),
}


def filter_routes(settings: StoreSettings, routes: list[Route]) -> list[Route]:
    """Return the routes to serve. With DOCUMENTED_ONLY, keep only those that the upstream project documents."""
    disabled = _UNDOCUMENTED if settings.documented_only else set()
    enabled_routes: list[Route] = []
    for route in routes:
        if not any((method, route.path) in disabled for method in route.methods or ()):
            enabled_routes.append(route)
    return enabled_routes


def product_id(request: Request, code: str = "product_not_found") -> str:
    """Return the product ID in the request's path. Raises a 404 `ServiceError` with `code` if it is malformed."""
    requested_id = str(request.path_params["product_id"])
    if not PRODUCT_ID.fullmatch(requested_id):
        raise ServiceError(404, code, "There is no such product.", productId=requested_id)
    return requested_id


def health(settings: StoreSettings, ready: ReadinessCheck) -> Callable[[Request], Awaitable[Response]]:
    """Return a /health handler that responds with 503 while the readiness check `ready` fails."""

    async def handle_health(_request: Request) -> Response:
        if reason := await ready():
            raise ServiceError(503, "unhealthy", "The service cannot work at the moment.", reason=reason)
        return model_response(Health(status="healthy", service=settings.service_name, version=settings.service_version))

    return handle_health


def require_staff_token(request: Request, settings: SettingsWithStaffToken) -> None:
    """Raise a 403 `ServiceError` unless the request has the token for simulating failures.

    The upstream project documents no such token.
    """
    if settings.documented_only or sabotaged("failure-mode-unguarded"):
        return
    sent_token = request.headers.get(TOKEN_HEADER, "")
    expected_token = settings.failure_mode_token.get_secret_value()
    if not secrets.compare_digest(sent_token.encode(), expected_token.encode()):
        raise ServiceError(403, "failure_mode_forbidden", "Only staff may simulate failures.")
