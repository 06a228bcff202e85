"""What the cloud's programs share beyond the common package: bounded bodies, and kept connections."""

import httpx
from ref_common.errors import Refusal
from starlette.requests import ClientDisconnect, Request

LONGEST_BODY = 256 * 1024  # bytes
# The other side closes an idle connection after 5 s: it is given up before, so that no request meets that moment.
# With more than 20 at once none is kept, and each call costs a handshake just when there is the least time for it.
KEPT = httpx.Limits(max_connections=200, max_keepalive_connections=20, keepalive_expiry=3)


async def body_of(request: Request) -> bytes:
    """The request's body. Raises Refusal 413; what is too much is read to its end, so that the answer arrives."""
    body = b""
    try:
        async for piece in request.stream():
            body = (body + piece)[: LONGEST_BODY + 1]
    except ClientDisconnect as gone:
        raise Refusal(400, "incomplete_request", "The request has not arrived whole.") from gone
    if len(body) > LONGEST_BODY:
        fields = [{"field": "body", "reason": f"It may have {LONGEST_BODY} bytes at most"}]
        raise Refusal(413, "too_large", "The request is too long.", fields=fields)
    return body


def target_of(request: Request) -> str:
    """Path and query as they were sent."""
    path, query = request.scope["raw_path"].decode(), request.scope["query_string"].decode()
    return f"{path}?{query}" if query else str(path)
