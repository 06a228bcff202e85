"""The JSON format of all error responses (status 400 and above), and the exception handlers that produce it."""

from collections.abc import Mapping
from typing import Any

from pydantic import ValidationError
from ref_common import request
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import JSONResponse, Response

FRAMEWORK_ERROR_CODES = {
    404: "not_found",
    405: "method_not_allowed",
    413: "too_large",
}  # codes for the framework's own errors


class ServiceError(Exception):
    """Ends a request with an HTTP status, a stable error code, a message for people and details for programs."""

    def __init__(
        self, status: int, code: str, message: str, headers: Mapping[str, str] | None = None, **details: Any
    ) -> None:
        super().__init__(message)
        self.status, self.code, self.message, self.headers, self.details = status, code, message, headers, details


def build_error_response(
    status: int, code: str, message: str, details: dict[str, Any], headers: Mapping[str, str] | None = None
) -> JSONResponse:
    """Build a JSON error response that includes the current request's IDs."""
    ids = request.current_request_ids.get()
    id_fields = {"requestId": ids.request_id, "correlationId": ids.correlation_id} if ids else {}
    return JSONResponse({"error": {"code": code, "message": message, "details": details}, **id_fields}, status, headers)


async def handle_service_error(_request: Request, error: Any, /) -> Response:
    """Convert a `ServiceError` to its error response."""
    return build_error_response(error.status, error.code, error.message, error.details, error.headers)


async def handle_http_exception(_request: Request, error: Any) -> JSONResponse:
    """Convert Starlette's `HTTPException`, such as an unknown path or a wrong method, to an error response."""
    http_error: HTTPException = error
    code = FRAMEWORK_ERROR_CODES.get(http_error.status_code, "refused")
    return build_error_response(http_error.status_code, code, str(http_error.detail), {}, http_error.headers)


async def handle_unexpected_error(_request: Request, _error: Exception) -> JSONResponse:
    """Respond to an unexpected exception with a generic 500. The cause goes only to the log."""
    return build_error_response(500, "internal_error", "The service failed.", {})


async def handle_validation_error(_request: Request, error: Any) -> JSONResponse:
    """Convert a validation error from FastAPI or pydantic to a 422 response that lists the invalid fields."""
    # FastAPI starts each location with the part of the request, such as "body".
    prefix_length = 0 if isinstance(error, ValidationError) else 1
    fields: list[dict[str, str]] = []
    for problem in error.errors():
        location = problem["loc"][prefix_length:] or problem["loc"]
        fields.append({"field": ".".join(map(str, location)), "reason": problem["msg"]})
    return build_error_response(422, "invalid_request", "The request cannot be accepted as sent.", {"fields": fields})
