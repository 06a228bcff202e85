"""What the store's HTTP services share beside the common package."""

import secrets
from collections.abc import Awaitable, Callable

from ref_common.errors import Refusal
from ref_common.pages import answer
from ref_common.sabotage import sabotaged
from ref_common.web import Ready
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd.settings import Guarded, Store
from hello_dd.shapes import PRODUCT_ID, Health

TOKEN_HEADER = "x-failure-mode-token"  # noqa: S105, the header's name
_UNDOCUMENTED = {
    ("GET", "/health/simulate"),
    ("POST", "/api/v1/products"),
    ("PUT", "/api/v1/products/{product_id}/stock"),
    ("PUT", "/api/v1/prices/{product_id}"),
    ("GET", "/api/v1/orders/{order_id}"),
}


def offered(settings: Store, routes: list[Route]) -> list[Route]:
    """All of these routes, or with DOCUMENTED_ONLY those that a store built to the document has."""
    shut = _UNDOCUMENTED if settings.documented_only else set()
    return [one for one in routes if not any((method, one.path) in shut for method in one.methods or ())]


def product_id(request: Request, code: str = "product_not_found") -> str:
    """The product that the address names. Raises Refusal 404 for what cannot be the id of one."""
    given = str(request.path_params["product_id"])
    if not PRODUCT_ID.fullmatch(given):
        raise Refusal(404, code, "There is no such product.", productId=given)
    return given


def health(settings: Store, ready: Ready) -> Callable[[Request], Awaitable[Response]]:
    """The page /health of a service that cannot work without its database."""

    async def page(_request: Request) -> Response:
        if reason := await ready():
            raise Refusal(503, "unhealthy", "The service cannot work at the moment.", reason=reason)
        return answer(Health(status="healthy", service=settings.service_name, version=settings.service_version))

    return page


def admit_staff(request: Request, settings: Guarded) -> None:
    """Raises Refusal 403 unless the request may simulate a failure."""
    if sabotaged("failure-mode-unguarded"):
        return
    given, wanted = request.headers.get(TOKEN_HEADER, ""), settings.failure_mode_token.get_secret_value()
    if not secrets.compare_digest(given.encode(), wanted.encode()):
        raise Refusal(403, "failure_mode_forbidden", "Only staff may simulate failures.")
