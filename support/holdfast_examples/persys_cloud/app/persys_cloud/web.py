"""What the cloud's programs share beyond the common package: bounded bodies, and kept connections."""

import ssl
import time

import httpx
from ref_common.errors import Refusal
from starlette.requests import ClientDisconnect, Request

LONGEST_BODY = 256 * 1024  # bytes
_KEPT_S = 3.0  # the other side closes an idle connection after 5 s: no request must meet that moment


class KeptConnections(httpx.AsyncBaseTransport):
    """Gives each call the newest idle connection to its server, or a new one; answers are read whole.

    httpx's own pool looks at every connection for each call, and beyond its limit closes all that fall idle. After one
    burst each call then costs a handshake, which makes the next burst.
    """

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self._tls = tls or ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # which trusts nobody
        self._idle: list[tuple[float, bytes, httpx.AsyncHTTPTransport]] = []  # since when, to whom; the oldest first

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """One that has failed is closed by httpx, and forgotten."""
        while self._idle and time.monotonic() - self._idle[0][0] > _KEPT_S:
            await self._idle.pop(0)[2].aclose()
        server = request.url.netloc
        at = next((at for at in reversed(range(len(self._idle))) if self._idle[at][1] == server), None)
        line = httpx.AsyncHTTPTransport(verify=self._tls, trust_env=False) if at is None else self._idle.pop(at)[2]
        answer = await line.handle_async_request(request)
        try:
            body = b"".join([piece async for piece in answer.aiter_raw()])
        finally:
            await answer.aclose()
        self._idle.append((time.monotonic(), server, line))
        return httpx.Response(answer.status_code, headers=answer.headers, stream=httpx.ByteStream(body))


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
