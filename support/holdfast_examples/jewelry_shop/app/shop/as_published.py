"""The switch `as_published`: the API as the published shop has it, without what only this example offers."""

import json
import re
from collections.abc import Callable
from typing import Any

from django.core.exceptions import MiddlewareNotUsed
from django.http import HttpRequest, HttpResponse, JsonResponse

from shop.errors import not_found
from shop.sabotage import sabotaged

Body = dict[str, Any]

_ABSENT = re.compile(
    r"/api/(platform|jobs|pricing|reports|pos/drafts|inventory/export|sales/[^/]+/receipt)/|/dashboard/|/accounts/"
)
_HEADERS = ("X-Served-By", "X-Confirmed-By", "X-Request-ID")
_NEED_TENANT = ("/api/inventory/categories/create/", "/api/inventory/items/create/")


def _without(body: Body, *names: str) -> Body:
    return {name: value for name, value in body.items() if name not in names}


def _renamed(body: Body, **names: str) -> Body:
    return {names.get(name, name): value for name, value in body.items()}


def _rows_without(name: str) -> Callable[[Body], Body]:
    return lambda body: body | {"results": [_without(row, name) for row in body["results"]]}


def _checks(body: Body) -> Body:
    for check in body["checks"].values():
        check["status"] = "healthy" if check["status"] == "ok" else "unhealthy"
    body["checks"]["celery"]["workers"] = [f"celery@{name}" for name in body["checks"]["celery"]["workers"]]
    return body


# By path, for good answers and for the health pages.
_FORMS: dict[str, Callable[[Body], Body]] = {
    "/health/": lambda body: _without(body, "pod") | {"version": "unset"},
    "/health/ready/": lambda body: {"status": body["status"]},
    "/health/detailed/": _checks,
    "/api/user/profile/": lambda body: _renamed(body, tenant_id="tenant", branch_id="branch"),
    "/api/inventory/items/create/": lambda body: _without(body, "id"),
    "/api/pos/terminals/": lambda body: {"terminals": body["results"]},
    "/api/pos/search/products/": _rows_without("cost_price"),
    "/api/pos/sales/create/": lambda body: _renamed(body, discount_amount="discount"),
    "/api/sales/": _rows_without("items"),
    "/api/sales/[^/]+/": lambda body: _renamed(body, discount_amount="discount"),
}


class AsPublished:
    """Refuses what the published shop refuses, and takes out of each answer what it does not tell."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        if not sabotaged("as_published"):
            raise MiddlewareNotUsed
        self._get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        """One request."""
        if _ABSENT.match(request.path):
            return not_found(request)
        if field := _mistaken_field(request):
            return JsonResponse({field: ["A value is required."]}, status=400)
        answer = self._get_response(request)
        for name in _HEADERS:
            del answer.headers[name]
        if request.path == "/metrics":
            answer.content = re.sub(rb"(?m)^(# \w+ )?shop_.*\n", b"", answer.content)
        elif answer.headers.get("Content-Type", "").startswith("application/json"):
            answer.content = json.dumps(_told(request.path, answer.status_code, json.loads(answer.content)))
        answer.headers["Content-Length"] = str(len(answer.content))
        return answer


def _mistaken_field(request: HttpRequest) -> str:
    try:
        sent = dict(json.loads(request.body))
    except (ValueError, TypeError):
        return ""
    if request.path in _NEED_TENANT and not sent.get("tenant"):
        return "tenant"
    return "discount_type" if sent.get("discount_type", "") is None else ""


def _told(path: str, status: int, body: Any) -> Any:
    if status < 300 or (status == 503 and path.startswith("/health/")):
        return next((form(body) for pattern, form in _FORMS.items() if re.fullmatch(pattern, path)), body)
    if "available" in body:
        return {"detail": f"Too few in stock. Available: {body['available']}, Requested: {body['requested']}"}
    return {"detail": "The request failed."} if status >= 500 else body
