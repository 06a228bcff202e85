"""A minimal HTTP/1.1 client that knows whether the request was sent before the connection broke."""

from __future__ import annotations

import asyncio
import json
from collections import deque
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

from .tls import Tls, calling

CONNECT_S = 2.0  # for a connection, unless its client is a patient one
LONGEST_HEAD = 64 * 1024  # bytes of a head or a line; also asyncio's own limit for one line
LONGEST_BODY = 32 * 1024 * 1024  # bytes; the agent's memory is limited

Line = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@dataclass(frozen=True, slots=True)
class Reply:
    """A response. Status 0: there was none; `error` says why, and `sent` whether the request may have arrived."""

    status: int
    headers: Mapping[str, str] = field(default_factory=dict)  # names in lower case
    body: bytes = b""
    sent: bool = True
    error: str = ""

    def json(self) -> Any:
        """The JSON of the body, None when it holds none."""
        try:
            return json.loads(self.body)
        except ValueError:
            return None


class BadHttp(Exception):
    """A malformed or truncated HTTP/1.1 message."""


async def exchange(
    url: str,
    method: str,
    headers: Mapping[str, str],
    body: bytes | None,
    within: float,
    connect_within: float = CONNECT_S,
    *,
    sending_s: float = 0.0,
    tls: Tls | None = None,
    kept: deque[Line] | None = None,
    address: Callable[[str], str] = str,
) -> Reply:
    """One request, within `within` seconds in all. Network and protocol errors are returned, not raised.

    `sending_s` delays the request's last byte, as a slow client would. `kept` is a pool of keep-alive connections.
    `address` says where to connect for a host name.
    """
    loop = asyncio.get_running_loop()
    end = loop.time() + within
    parts = urlsplit(url)
    host, port = parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
    secure: dict[str, Any] = {}
    if parts.scheme == "https":  # an Ingress controller chooses the certificate, and often the site, by SNI
        named = next((value for name, value in headers.items() if name.lower() == "host"), parts.netloc)
        name = (tls or {}).get("name") or urlsplit(f"//{named}").hostname
        secure = {"ssl": calling(tls or {}), "server_hostname": name}
    try:
        async with asyncio.timeout(min(connect_within, within)):
            reader, writer = _idle(kept) or await asyncio.open_connection(
                address(host), port, limit=LONGEST_HEAD, **secure
            )
    except (OSError, TimeoutError) as error:
        return Reply(0, sent=False, error=f"not connected: {_said(error)}")
    path = (parts.path or "/") + (f"?{parts.query}" if parts.query else "")
    headers, keeps = headers if kept is None else {**headers, "connection": "keep-alive"}, False
    try:
        async with asyncio.timeout_at(end):
            request = _head(method, path, parts.netloc, headers, body) + (body or b"")
            if sending_s:
                writer.write(request[:-1])
                await asyncio.sleep(sending_s)
                request = request[-1:]
            writer.write(request)
            await writer.drain()
            reply = await _reply(reader, method)
            keeps = reply.headers.get("connection", "").lower() != "close"
            return reply
    except (OSError, TimeoutError, EOFError, BadHttp, ValueError, asyncio.LimitOverrunError) as error:
        return Reply(0, error=f"no answer: {_said(error)}")
    finally:
        if keeps and kept is not None:
            kept.append((reader, writer))
        else:
            writer.transport.abort()  # no lingering: the next attempt has a connection of its own


def _idle(kept: deque[Line] | None) -> Line | None:
    """The oldest pooled connection that is still open."""
    while kept:
        reader, writer = kept.popleft()
        if not (reader.at_eof() or writer.is_closing()):
            return reader, writer
        writer.transport.abort()
    return None


def _head(method: str, path: str, host: str, headers: Mapping[str, str], body: bytes | None) -> bytes:
    told = {"host": host, "user-agent": "holdfast", "accept": "application/json", "connection": "close"}
    told |= {name.lower(): value for name, value in headers.items()}
    if body is not None:
        told["content-length"] = str(len(body))
    lines = [f"{method} {path} HTTP/1.1", *(f"{name}: {value}" for name, value in told.items())]
    return ("\r\n".join(lines) + "\r\n\r\n").encode("latin-1")


async def read_head(reader: asyncio.StreamReader) -> tuple[str, dict[str, str]]:
    """First line and headers of a message, names in lower case. Raises BadHttp, EOFError, OSError."""
    try:
        raw = await reader.readuntil(b"\r\n\r\n")
    except asyncio.IncompleteReadError as error:
        raise EOFError("the line was cut") from error
    first, *lines = raw.decode("latin-1").rstrip("\r\n").split("\r\n")
    headers: dict[str, str] = {}
    for line in lines:
        name, colon, value = line.partition(":")
        if not colon:
            raise BadHttp(f"a header without a colon: {line[:80]}")
        name = name.strip().lower()
        earlier = f"{headers[name]}\n" if name == "set-cookie" and name in headers else ""  # a line for each cookie
        headers[name] = earlier + value.strip()
    return first, headers


async def read_body(reader: asyncio.StreamReader, headers: Mapping[str, str], *, until_end: bool) -> bytes:
    """The body that the headers announce; without announcement everything to the end, or nothing."""
    try:
        if "chunked" in headers.get("transfer-encoding", "").lower():
            return await _chunks(reader)
        if "content-length" in headers:
            length = int(headers["content-length"])
            if not 0 <= length <= LONGEST_BODY:
                raise BadHttp(f"a body of {length} bytes")
            return await reader.readexactly(length)
        return await _rest(reader) if until_end else b""
    except asyncio.IncompleteReadError as error:
        raise EOFError("the line was cut in the middle of the answer") from error


async def _reply(reader: asyncio.StreamReader, method: str) -> Reply:
    status = 0
    headers: dict[str, str] = {}
    while status < 200:  # 1xx answers are announcements, the real one follows
        first, headers = await read_head(reader)
        words = first.split(" ", 2)
        if not words[0].startswith("HTTP/1.") or len(words) < 2 or not words[1].isdigit():
            raise BadHttp(f"no HTTP answer: {first[:80]}")
        status = int(words[1])
    if method == "HEAD" or status in (204, 304):  # these have no body whatever the headers say
        return Reply(status, headers)
    return Reply(status, headers, await read_body(reader, headers, until_end=True))


async def _rest(reader: asyncio.StreamReader) -> bytes:
    whole = bytearray()
    while piece := await reader.read(LONGEST_BODY):
        whole += piece
        if len(whole) > LONGEST_BODY:
            raise BadHttp("a body without end")
    return bytes(whole)


async def _chunks(reader: asyncio.StreamReader) -> bytes:
    whole = bytearray()
    while True:
        size = int((await reader.readuntil(b"\r\n")).split(b";")[0], 16)
        piece = await reader.readexactly(size + 2)  # with the line end behind it
        if not size:
            return bytes(whole)
        whole += piece[:-2]
        if len(whole) > LONGEST_BODY:
            raise BadHttp("a body without end")


def _said(error: BaseException) -> str:
    return "time is over" if isinstance(error, TimeoutError) and not error.args else f"{error}"
