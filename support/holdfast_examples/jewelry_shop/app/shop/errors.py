"""Maps exceptions to HTTP error responses."""

import logging
import sys
from typing import Any

import psycopg
from django.core.exceptions import RequestDataTooBig
from django.db import Error as DatabaseError
from django.db import IntegrityError
from django.http import HttpRequest, HttpResponse, JsonResponse
from django_redis.exceptions import ConnectionInterrupted
from psycopg_pool import PoolTimeout, TooManyRequests
from redis.exceptions import RedisError

from shop import metrics
from shop.config import config
from shop.database.connection import DeadlineExceededError
from shop.health.checker import database_outage_reason
from shop.logs import log_event
from shop.request import current_request


class RequestRejected(Exception):
    """An exception that ends the request with the given HTTP status and JSON body."""

    def __init__(self, status: int, body: dict[str, Any]) -> None:
        super().__init__(body)
        self.status = status
        self.body = body


def invalid_request(detail: str) -> RequestRejected:
    """Return an exception that rejects the request with a 400 and this message."""
    return RequestRejected(400, {"detail": detail})


def unavailable_response(error: str, reason: str) -> HttpResponse:
    """Log and count an outage error, and return its 503 response.

    The body's `outcome` is "unknown" if COMMIT was already sent, and otherwise "not_done".
    """
    state = current_request()
    outcome, request_id = "not_done", ""
    if state is not None:
        state.error = error
        outcome = "unknown" if state.commit_sent else "not_done"
        request_id = state.request_id
    metrics.REFUSALS.labels(error).inc()
    log_event("refused", reason, logging.WARNING, error=error, outcome=outcome)
    body = {"error": error, "reason": reason, "outcome": outcome, "request_id": request_id}
    return JsonResponse(body, status=503, headers={"Retry-After": "1"})


def response_for_exception(error: BaseException) -> HttpResponse | None:
    """Return the HTTP response for a rejection or a database or cache outage, or None for any other exception."""
    if isinstance(error, RequestRejected):
        return JsonResponse(error.body, status=error.status)
    if isinstance(error, IntegrityError) or not isinstance(error, DatabaseError | psycopg.Error):
        return _cache_error_response(error)
    return _database_error_response(error)


def _database_error_response(error: BaseException) -> HttpResponse | None:
    """Return a 503 if the error means that the database is unavailable or read-only, and otherwise None."""
    cause = error if isinstance(error, psycopg.Error) else error.__cause__
    if isinstance(cause, psycopg.errors.ReadOnlySqlTransaction):
        return unavailable_response("database_read_only", "connected to a follower: read-only transaction")
    if isinstance(cause, PoolTimeout | TooManyRequests):
        return unavailable_response(
            "database_unavailable", database_outage_reason() or "all connections to the database are in use"
        )
    if not isinstance(cause, psycopg.OperationalError | psycopg.InterfaceError | type(None)):
        return None
    return unavailable_response("database_unavailable", _describe_database_error(cause))


def _describe_database_error(cause: BaseException | None) -> str:
    """Return the one-line `reason` that a 503 response gives for this database error."""
    if isinstance(cause, DeadlineExceededError):
        return f"no answer from the database within {config.db_deadline_s:g} s"
    if isinstance(cause, psycopg.errors.LockNotAvailable):
        return "another sale holds the goods for too long"
    lines = str(cause).strip().splitlines()
    return lines[0] if lines else "no connection to the database"


def _cache_error_response(error: BaseException) -> HttpResponse | None:
    """Return a 503 if this is a Redis error, and otherwise None."""
    if isinstance(error, ConnectionInterrupted | RedisError):
        return unavailable_response("cache_unavailable", "no cache master answers")
    return None


def not_found(_request: HttpRequest, exception: Exception | None = None) -> HttpResponse:  # noqa: ARG001 - Django names it
    """Return a 404 in JSON, in place of Django's HTML page."""
    return JsonResponse({"detail": "Not found."}, status=404)


def bad_request(_request: HttpRequest, exception: Exception | None = None) -> HttpResponse:
    """Return a 400 in JSON, for example for an unknown host name, or a 413 if the body is too large."""
    status = 413 if isinstance(exception, RequestDataTooBig) else 400
    return JsonResponse({"detail": "The request cannot be accepted as sent."}, status=status)


def server_error(_request: HttpRequest) -> HttpResponse:
    """Log an unhandled exception, and return a 500 in JSON.

    Exceptions from other middleware also arrive here, so expected ones still get their usual response.
    """
    error = sys.exc_info()[1]
    response = response_for_exception(error) if error is not None else None
    if response is not None:
        return response
    state = current_request()
    if state is not None:
        state.error = "internal"
    log_event("defect", "a defect of the application", logging.ERROR, error="internal", exc_info=True)
    request_id = state.request_id if state is not None else ""
    return JsonResponse({"error": "internal", "request_id": request_id}, status=500)
