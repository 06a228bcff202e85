"""Reads the body and the target of an incoming request."""

from ref_common.errors import ServiceError
from starlette.requests import ClientDisconnect, Request

MAX_BODY_BYTES = 256 * 1024  # bytes


async def read_body(request: Request) -> bytes:
    """Return a request's body, or raise a 413 `ServiceError` if it is too large.

    An oversized body is still read to its end, so that the client receives the error.
    """
    body = b""
    try:
        async for chunk in request.stream():
            body = (body + chunk)[: MAX_BODY_BYTES + 1]
    except ClientDisconnect as error:
        raise ServiceError(400, "incomplete_request", "The request has not arrived whole.") from error
    if len(body) > MAX_BODY_BYTES:
        fields = [{"field": "body", "reason": f"It may have {MAX_BODY_BYTES} bytes at most"}]
        raise ServiceError(413, "too_large", "The request is too long.", fields=fields)
    return body


def request_target(request: Request) -> str:
    """Return a request's path and query string exactly as they were sent."""
    path, query = request.scope["raw_path"].decode(), request.scope["query_string"].decode()
    return f"{path}?{query}" if query else str(path)
