"""Implements the switch `as_published`, which makes this example's API behave like the published (upstream) shop's."""

import json
import re
from collections.abc import Callable
from typing import Any

from django.core.exceptions import MiddlewareNotUsed
from django.http import HttpRequest, HttpResponse, JsonResponse

from shop.errors import not_found
from shop.sabotage import sabotaged

Body = dict[str, Any]

_EXAMPLE_ONLY_PATHS = re.compile(
    r"/api/(platform|jobs|pricing|reports|pos/drafts|inventory/export|sales/[^/]+/receipt)/|/dashboard/|/accounts/"
)
_EXAMPLE_ONLY_HEADERS = ("X-Served-By", "X-Confirmed-By", "X-Request-ID")
_PATHS_REQUIRING_TENANT = ("/api/inventory/categories/create/", "/api/inventory/items/create/")


def _without_fields(body: Body, *names: str) -> Body:
    return {name: value for name, value in body.items() if name not in names}


def _rename_fields(body: Body, **names: str) -> Body:
    """Return a copy of the body with fields renamed, given as old="new"."""
    return {names.get(name, name): value for name, value in body.items()}


def _rows_without(name: str) -> Callable[[Body], Body]:
    """Return a function that removes the field `name` from every row of a list response."""
    return lambda body: body | {"results": [_without_fields(row, name) for row in body["results"]]}


def _convert_health_checks(body: Body) -> Body:
    """Convert a /health/detailed/ body in place to the upstream project's status values and worker names."""
    for check in body["checks"].values():
        check["status"] = "healthy" if check["status"] == "ok" else "unhealthy"
    body["checks"]["celery"]["workers"] = [f"celery@{name}" for name in body["checks"]["celery"]["workers"]]
    return body


# By path pattern. They apply to successful responses, and to a 503 from the health endpoints.
_CONVERTERS: dict[str, Callable[[Body], Body]] = {
    "/health/": lambda body: _without_fields(body, "pod") | {"version": "unset"},
    "/health/ready/": lambda body: {"status": body["status"]},
    "/health/detailed/": _convert_health_checks,
    "/api/user/profile/": lambda body: _rename_fields(body, tenant_id="tenant", branch_id="branch"),
    "/api/inventory/items/create/": lambda body: _without_fields(body, "id"),
    "/api/pos/terminals/": lambda body: {"terminals": body["results"]},
    "/api/pos/search/products/": _rows_without("cost_price"),
    "/api/pos/sales/create/": lambda body: _rename_fields(body, discount_amount="discount"),
    "/api/sales/": _rows_without("items"),
    "/api/sales/[^/]+/": lambda body: _rename_fields(body, discount_amount="discount"),
}


class AsPublished:
    """Middleware that rejects what the published shop rejects, and strips responses of what it does not return."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        if not sabotaged("as_published"):
            raise MiddlewareNotUsed
        self._get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        """Handle a request, and convert the response to the published shop's format."""
        if _EXAMPLE_ONLY_PATHS.match(request.path):
            return not_found(request)
        if field := _find_missing_field(request):
            return JsonResponse({field: ["A value is required."]}, status=400)
        response = self._get_response(request)
        for name in _EXAMPLE_ONLY_HEADERS:
            del response.headers[name]
        if request.path == "/metrics":
            response.content = re.sub(rb"(?m)^(# \w+ )?shop_.*\n", b"", response.content)
        elif response.headers.get("Content-Type", "").startswith("application/json"):
            response.content = json.dumps(
                _convert_body(request.path, response.status_code, json.loads(response.content))
            )
        response.headers["Content-Length"] = str(len(response.content))
        return response


def _find_missing_field(request: HttpRequest) -> str:
    """Return the name of a field for which the published shop requires a value that the request lacks, or ""."""
    try:
        sent = dict(json.loads(request.body))
    except (ValueError, TypeError):
        return ""
    if request.path in _PATHS_REQUIRING_TENANT and not sent.get("tenant"):
        return "tenant"
    return "discount_type" if sent.get("discount_type", "") is None else ""


def _convert_body(path: str, status: int, body: Any) -> Any:
    """Convert a JSON response body to what the published shop would return for this path and status."""
    if status < 300 or (status == 503 and path.startswith("/health/")):
        for pattern, convert in _CONVERTERS.items():
            if re.fullmatch(pattern, path):
                return convert(body)
        return body
    if "available" in body:
        return {"detail": f"Too few in stock. Available: {body['available']}, Requested: {body['requested']}"}
    return {"detail": "The request failed."} if status >= 500 else body
