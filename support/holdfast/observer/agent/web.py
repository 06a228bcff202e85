"""One HTTP/1.1 exchange that knows whether the request was sent before the connection broke.

h11 writes and parses the messages, as it does for httpx. The connection is asyncio's: httpx's own transport
takes several times the CPU, so it cannot hold a dense schedule (support/tests/bench/clients.py), and it races the
addresses of a name, which hides a dead one.
"""

from __future__ import annotations

import asyncio
import json
import re
import string
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import Any
from urllib.parse import quote, urlsplit

import h11

from . import reading
from .bodies import CROWDED, Body, NoRoom
from .failure import NetworkFailure, failure_of, is_own_timeout, words_of
from .incoming import BadHttp
from .tls import Tls, calling

TOO_MANY = 429
CONNECT_S = 2.0  # for a connection, unless its client is a patient one
LONGEST_HEAD = 64 * 1024  # bytes
_PIECE = 64 * 1024  # bytes that are read at once
_SPACED_NAME = re.compile(rb"\n([\w-]+)[ \t]+:")
_ODD_NAME = re.compile(rb"\n(?![ \t]|[\w!#$%&'*+.^`|~-]+:)[^:\n]*:.*")
_CODING = re.compile(rb"\ntransfer-encoding:(.*)", re.IGNORECASE)

Line = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@dataclass(frozen=True, slots=True)
class Reply:
    """A response. Status 0: there was none; `error` says why, and `sent` whether the request may have arrived."""

    status: int
    headers: Mapping[str, str] = field(default_factory=dict)  # names in lower case; see `_joined` for repeated ones
    body: bytes = b""
    sent: bool = True
    error: str = ""
    failure: str = ""  # a `NetworkFailure`
    coding: str = ""  # the Content-Encoding that the body still has, such as br
    timed_out: bool = False  # whether the request's own deadline has passed

    def json(self) -> Any:
        """The JSON of the body, None when it holds none."""
        try:
            return json.loads(reading.json_text(self))
        except (ValueError, RecursionError):
            return None


def unread(why: str) -> Reply:
    """Stands for a response that the observer cannot read."""
    return Reply(0, error=f"holdfast cannot read the answer: {why}", failure=NetworkFailure.UNREADABLE)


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
    protocol = h11.Connection(h11.CLIENT, LONGEST_HEAD)
    headers, keeps = headers if kept is None else {**headers, "connection": "keep-alive"}, False
    try:
        request = _request(protocol, method, url, headers, body)
    except (h11.LocalProtocolError, UnicodeError):  # their texts quote the header, which may be a secret
        return Reply(0, sent=False, error="not sent: HTTP does not allow its method or one of its headers")
    try:
        async with asyncio.timeout(min(connect_within, within)):
            reader, writer = _idle(kept) or await asyncio.open_connection(address(host), port, **secure)
    except (OSError, TimeoutError) as error:
        return Reply(
            0,
            sent=False,
            error=f"not connected: {words_of(error)}",
            failure=failure_of(error, connected=False),
            timed_out=is_own_timeout(error),
        )
    received, sent = Body(len(request)), False
    try:
        async with asyncio.timeout_at(end):
            with received:
                sent = True
                if sending_s:
                    writer.write(request[:-1])
                    await asyncio.sleep(sending_s)
                    request = request[-1:]
                writer.write(request)
                await writer.drain()
                reply = await _reply(protocol, reader, received)
            keeps = protocol.their_state is h11.DONE
            return reply
    except NoRoom as error:
        return replace(unread(str(error)), sent=sent)
    except (OSError, TimeoutError, EOFError, BadHttp) as error:
        if received.waited:  # the server may have given up meanwhile, too
            return unread(CROWDED)
        return Reply(
            0,
            error=f"no answer: {words_of(error)}",
            failure=failure_of(error, connected=True),
            timed_out=is_own_timeout(error),
        )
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


def _request(protocol: h11.Connection, method: str, url: str, headers: Mapping[str, str], body: bytes | None) -> bytes:
    parts = urlsplit(url)
    target = quote((parts.path or "/") + (f"?{parts.query}" if parts.query else ""), string.punctuation)
    fields = {"host": parts.netloc, "user-agent": "holdfast", "accept": "application/json", "connection": "close"}
    fields |= {name.lower(): str(value) for name, value in headers.items()}
    if body is not None:
        fields["content-length"] = str(len(body))
    encoded = [(name.encode(), value.encode("latin-1").strip()) for name, value in fields.items()]
    head = protocol.send(h11.Request(method=method, target=target, headers=encoded))
    return head + (body or b"")


async def _reply(protocol: h11.Connection, reader: asyncio.StreamReader, body: Body) -> Reply:
    status, headers = 0, dict[str, str]()
    while not isinstance(event := await _next_event(protocol, reader), h11.EndOfMessage):
        if isinstance(event, h11.Response):  # a 1xx before it is only an announcement
            status, headers = event.status_code, _joined(event.headers)
        elif isinstance(event, h11.Data):
            body.expect(int(headers.get("content-length", 0)))
            await body.add(event.data)
    coding = await body.decompress(headers.get("content-encoding", ""))
    return Reply(status, headers, body.content.getvalue(), coding=coding)


async def _next_event(protocol: h11.Connection, reader: asyncio.StreamReader) -> object:
    closed = False
    try:
        while (event := protocol.next_event()) is h11.NEED_DATA:
            in_body = protocol.their_state is h11.SEND_BODY
            piece = await reader.read(_PIECE) if in_body else _repaired(await _head(reader))
            protocol.receive_data(piece)
            closed = not piece
    except h11.RemoteProtocolError as error:
        if closed:
            raise EOFError("the line was cut in the middle of the answer") from error
        raise BadHttp(f"no HTTP answer: {str(error).partition(':')[0]}") from error  # the rest may quote a cookie
    if event is h11.PAUSED:
        raise BadHttp("no HTTP answer: the server has switched to another protocol")
    return event


async def _head(reader: asyncio.StreamReader) -> bytes:
    head = b""
    try:
        while not head.endswith((b"\n\r\n", b"\n\n")):
            head += await reader.readuntil(b"\n")
            if len(head) > LONGEST_HEAD:
                raise BadHttp("a head without end")
    except asyncio.IncompleteReadError as error:
        raise EOFError("the line was cut") from error
    except asyncio.LimitOverrunError as error:
        raise BadHttp("a head without end") from error
    return head


def _repaired(head: bytes) -> bytes:
    """Mends what browsers accept and h11 refuses: odd header names, and any Transfer-Encoding but a single `chunked`.

    A gateway that copies its upstream's headers sends `chunked` twice, and older servers send `identity`.
    """
    head = _ODD_NAME.sub(b"", _SPACED_NAME.sub(rb"\n\1:", head))
    is_chunked = b"chunked" in b"".join(_CODING.findall(head)).lower()
    return _CODING.sub(b"", head).replace(b"\n", b"\ntransfer-encoding: chunked\r\n" if is_chunked else b"\n", 1)


def _joined(headers: Iterable[tuple[bytes, bytes]]) -> dict[str, str]:
    """Joins the different values of a repeated header by commas; Set-Cookie gets a line for each cookie."""
    values: dict[str, list[str]] = {}
    for name, value in headers:
        values.setdefault(name.decode(), []).append(value.decode("latin-1"))
    return {
        name: "\n".join(lines)
        if name == "set-cookie"
        else ", ".join(lines if name == "content-encoding" else dict.fromkeys(lines))
        for name, lines in values.items()
    }
