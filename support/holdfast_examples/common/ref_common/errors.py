"""One form for every answer from status 400."""

from collections.abc import Mapping
from typing import Any

from pydantic import ValidationError
from ref_common import request
from starlette.exceptions import HTTPException
from starlette.requests import Request
from starlette.responses import JSONResponse, Response

WORDS = {404: "not_found", 405: "method_not_allowed", 413: "too_large"}  # what the framework itself refuses


class Refusal(Exception):
    """Ends a request with a status, a stable word, a sentence for people and details for programs."""

    def __init__(
        self, status: int, code: str, message: str, headers: Mapping[str, str] | None = None, **details: Any
    ) -> None:
        super().__init__(message)
        self.status, self.code, self.message, self.headers, self.details = status, code, message, headers, details


def answer(
    status: int, code: str, message: str, details: dict[str, Any], headers: Mapping[str, str] | None = None
) -> JSONResponse:
    """The answer in the common form, with the numbers of the present request."""
    numbers = request.present.get()
    ids = {"requestId": numbers.request_id, "correlationId": numbers.correlation_id} if numbers else {}
    return JSONResponse({"error": {"code": code, "message": message, "details": details}, **ids}, status, headers)


async def refused(_request: Request, error: Any, /) -> Response:
    """For a `Refusal`."""
    return answer(error.status, error.code, error.message, error.details, error.headers)


async def by_framework(_request: Request, error: Any) -> JSONResponse:
    """For an `HTTPException`: no such page, wrong method."""
    refusal: HTTPException = error
    code = WORDS.get(refusal.status_code, "refused")
    return answer(refusal.status_code, code, str(refusal.detail), {}, refusal.headers)


async def unforeseen(_request: Request, _error: Exception) -> JSONResponse:
    """For everything else; the log has the cause."""
    return answer(500, "internal_error", "The service failed.", {})


async def invalid(_request: Request, error: Any) -> JSONResponse:
    """For a `RequestValidationError` of FastAPI or a `ValidationError` of pydantic: which field, and why."""
    skipped = 0 if isinstance(error, ValidationError) else 1  # FastAPI says first which part of the request it means
    fields = [
        {"field": ".".join(map(str, one["loc"][skipped:] or one["loc"])), "reason": one["msg"]}
        for one in error.errors()
    ]
    return answer(422, "invalid_request", "The request cannot be accepted as sent.", {"fields": fields})
