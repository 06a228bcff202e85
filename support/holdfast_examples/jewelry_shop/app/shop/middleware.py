"""The middleware that gives each request an id and a deadline, limits concurrency, and writes the access log."""

import logging
import re
import time
from collections.abc import Callable

from django.core.exceptions import DisallowedHost
from django.http import HttpRequest, HttpResponse
from rest_framework.response import Response

from shop.concurrency import ConcurrencyLimiter
from shop.config import config
from shop.errors import bad_request, response_for_exception, unavailable_response
from shop.health.checker import database_outage_reason
from shop.logs import log_event
from shop.request import RequestState, new_request_id, set_current_request
from shop.sabotage import sabotaged

_MAX_QUEUE_WAIT_S = 3.0  # this wait counts towards the request's deadline
_VALID_REQUEST_ID = re.compile(r"[A-Za-z0-9_.-]{8,64}")
_TRACEPARENT = re.compile(r"[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}")


class RequestMiddleware:
    """Tracks and logs each request, and responds with a 503 `busy` if this process is handling too many."""

    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self._get_response = get_response
        self._limiter = ConcurrencyLimiter(config.web_concurrent_max)

    def __call__(self, request: HttpRequest) -> HttpResponse:
        """Handle a request, add the response headers, and log it. Health and metrics bypass the concurrency limit."""
        state = _new_request_state(request)
        set_current_request(state)
        unlimited = request.path.startswith("/health/") or request.path == "/metrics"
        if not _host_allowed(request):
            response = bad_request(request)
        elif unlimited:
            response = self._get_response(request)
        else:
            response = self._handle_with_limit(request)
        if not response.streaming:
            response.headers["Content-Length"] = str(len(response.content))
        response.headers["X-Request-ID"] = state.request_id
        if config.shop_served_by:
            response.headers["X-Served-By"] = config.pod_name
        if not sabotaged("as_published"):
            _log_request(request, response, state)
        return response

    def process_exception(self, _request: HttpRequest, exception: Exception) -> HttpResponse | None:
        """Return the response for an expected exception, or None to leave it to `errors.server_error`."""
        return response_for_exception(exception)

    def _handle_with_limit(self, request: HttpRequest) -> HttpResponse:
        """Handle the request once a concurrency slot is free, or return a 503 if none becomes free in time."""
        timeout = 0.0 if database_outage_reason() else _MAX_QUEUE_WAIT_S  # do not queue while the database is down
        with self._limiter.slot(timeout) as admitted:
            if not admitted:
                return unavailable_response(
                    "busy", database_outage_reason() or "this instance has too many requests at work"
                )
            if config.shop_delay_ms:
                time.sleep(config.shop_delay_ms / 1000)
            return self._get_response(request)


def _new_request_state(request: HttpRequest) -> RequestState:
    """Create a request's state from its X-Request-ID and traceparent headers, generating an id if necessary."""
    given_id = request.headers.get("X-Request-ID", "")
    trace = _TRACEPARENT.fullmatch(request.headers.get("traceparent", ""))
    return RequestState(
        request_id=given_id if _VALID_REQUEST_ID.fullmatch(given_id) else new_request_id(),
        kubelet=not given_id,
        trace_id=trace[1] if trace else "",
    )


def _host_allowed(request: HttpRequest) -> bool:
    """Return whether the Host header is acceptable. "localhost" is allowed only for the health endpoints."""
    if request.path == "/metrics":  # scrapers use the pod's address
        return True
    try:
        host = request.get_host().partition(":")[0]
    except DisallowedHost:
        return False
    return host != "localhost" or request.path.startswith("/health/")


def _log_request(request: HttpRequest, response: HttpResponse, state: RequestState) -> None:
    """Write the access log line for a request."""
    # The proxy gives every request an id, so only the kubelet's probes and other direct callers have none.
    level = logging.DEBUG if state.kubelet else logging.INFO
    api_request = getattr(response, "renderer_context", {}).get("request") if isinstance(response, Response) else None
    token = getattr(api_request, "auth", None)
    resolved = request.resolver_match
    fields = {
        "method": request.method,
        "path": request.path,
        "route": resolved.route if resolved else "",
        "status": response.status_code,
        "duration_ms": round((time.monotonic() - state.started) * 1000, 1),
    }
    if token is not None:
        fields |= {"tenant_id": token.get("tenant_id"), "user_id": token.get("user_id")}
    if state.error:
        fields["error"] = state.error
    log_event("request", f"{request.method} {request.path} {response.status_code}", level, **fields)
