"""The HTTP client with which the cloud's programs call each other, etcd and GitHub.

It uses aiohttp, which takes a fraction of httpx's CPU time. On a small host, that decides how many customers the
gateway can serve.
"""

import asyncio
import json
import ssl
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from aiohttp import (
    ClientConnectorError,
    ClientError,
    ClientSession,
    ClientTimeout,
    ConnectionTimeoutError,
    DummyCookieJar,
    TCPConnector,
)
from ref_common import calls
from yarl import URL

_MAX_IDLE_S = 3.0  # servers close an idle connection after 5 s, and no request should race with that


class CallFailed(Exception):
    """A call got no usable response. `maybe_delivered` is False if no connection was made."""

    def __init__(self, reason: str, maybe_delivered: bool = True) -> None:
        super().__init__(reason)
        self.maybe_delivered = maybe_delivered


@dataclass(frozen=True)
class Reply:
    """A response that has been read in full."""

    status: int
    headers: Mapping[str, str]
    body: bytes

    def require_success(self) -> "Reply":
        """Return this response. Raise `CallFailed` unless its status is 2xx."""
        if not 200 <= self.status < 300:
            raise CallFailed(f"status {self.status}")
        return self

    def successful_json(self) -> Any:
        """Return the parsed body. Raise `CallFailed` unless the status is 2xx, and ValueError if it is not JSON."""
        return json.loads(self.require_success().body)


class Client:
    """Sends requests on keep-alive connections, with the current request IDs and trace context. It never retries.

    With `tls`, it speaks HTTPS and requires `server_name` in the certificate, whatever the server's address.
    """

    def __init__(self, timeout_s: float, tls: ssl.SSLContext | None = None, server_name: str | None = None) -> None:
        self._timeout_s, self._tls, self._server_name = timeout_s, tls, server_name

    @cached_property
    def _session(self) -> ClientSession:
        """The connection pool. It is created on first use, because it needs the running event loop."""
        tls = self._tls or ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # the default trusts no CA
        connector = TCPConnector(limit=0, keepalive_timeout=_MAX_IDLE_S, ssl=tls, use_dns_cache=False)
        session = ClientSession(connector=connector, cookie_jar=DummyCookieJar())
        session._retry_connection = False  # aiohttp would otherwise repeat a request on a closed connection
        self._closer = asyncio.create_task(_close_when_cancelled(session))
        return session

    async def request(
        self,
        method: str,
        url: str,
        body: bytes = b"",
        headers: Mapping[str, str] | None = None,
        *,
        timeout_s: float | None = None,
        connect_s: float | None = None,
    ) -> Reply:
        """Send a request, and return the response, whatever its status. Raise `CallFailed` if there is none.

        `url` is sent as it is, so it must be percent-encoded. Connecting, with the TLS handshake, may take
        `connect_s`, and the rest of the call `timeout_s`. Both default to the client's timeout.
        """
        timeout_s = timeout_s or self._timeout_s
        connect_s = min(timeout_s, connect_s or timeout_s)
        try:
            async with self._session.request(
                method,
                URL(url, encoded=True),
                data=body or None,
                headers={**calls.headers(), **(headers or {})},
                timeout=ClientTimeout(total=connect_s + timeout_s, connect=connect_s, sock_read=timeout_s),
                server_hostname=self._server_name,
                allow_redirects=False,
            ) as response:
                return Reply(response.status, response.headers, await response.read())
        except (ClientError, OSError, ValueError) as error:
            connected = not isinstance(error, ClientConnectorError | ConnectionTimeoutError)
            raise CallFailed(type(error).__name__, maybe_delivered=connected) from error


async def _close_when_cancelled(session: ClientSession) -> None:
    """Close the session when the program ends, which cancels all tasks. aiohttp would otherwise log an error."""
    async with session:
        await asyncio.Future()
