"""HTTP helpers for the cloud's programs: size-limited request bodies, and a keep-alive connection pool."""

import ssl
import time

import httpx
from ref_common.errors import ServiceError
from starlette.requests import ClientDisconnect, Request

MAX_BODY_BYTES = 256 * 1024  # bytes
_MAX_IDLE_S = 3.0  # servers close an idle connection after 5 s, and no request should race with that


class KeepAliveTransport(httpx.AsyncBaseTransport):
    """A connection pool that reuses the most recently idle connection to a server, and reads responses in full.

    httpx's own pool scans every connection for each request, and closes idle ones above its limit. After one burst,
    each request then costs a handshake, which causes the next burst.
    """

    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self._tls = tls or ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # the default trusts no CA
        # (idle since, server, connection), oldest first
        self._idle: list[tuple[float, bytes, httpx.AsyncHTTPTransport]] = []

    def _take_connection(self, server: bytes) -> httpx.AsyncHTTPTransport:
        """Remove and return the newest idle connection to a server, or create a new one."""
        for index in reversed(range(len(self._idle))):
            _, idle_server, connection = self._idle[index]
            if idle_server == server:
                del self._idle[index]
                return connection
        return httpx.AsyncHTTPTransport(verify=self._tls, trust_env=False)

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        """Send a request on a pooled connection. httpx closes a connection that fails, and it leaves the pool."""
        while self._idle and time.monotonic() - self._idle[0][0] > _MAX_IDLE_S:
            _, _, expired = self._idle.pop(0)
            await expired.aclose()
        server = request.url.netloc
        connection = self._take_connection(server)
        response = await connection.handle_async_request(request)
        try:
            body = b"".join([chunk async for chunk in response.aiter_raw()])
        finally:
            await response.aclose()
        self._idle.append((time.monotonic(), server, connection))
        return httpx.Response(response.status_code, headers=response.headers, stream=httpx.ByteStream(body))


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
