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
from .bodies import TOO_MANY_LARGE_RESPONSES, BodyBuffer, BodyTooLarge
from .failure import NetworkFailure, classify_network_error, describe_network_error, is_own_timeout
from .incoming import BadHttp
from .tls import Tls, tls_context

TOO_MANY_REQUESTS = 429
CONNECT_S = 2.0  # the default connect timeout
LONGEST_HEAD = 64 * 1024  # bytes
_CHUNK_BYTES = 64 * 1024  # bytes that are read at once
_SPACED_NAME = re.compile(rb"\n([\w-]+)[ \t]+:")
_INVALID_HEADER = re.compile(rb"\n(?![ \t]|[\w!#$%&'*+.^`|~-]+:)[^:\n]*:.*")
_TRANSFER_ENCODING = re.compile(rb"\ntransfer-encoding:(.*)", re.IGNORECASE)

StreamPair = tuple[asyncio.StreamReader, asyncio.StreamWriter]


@dataclass(frozen=True, slots=True)
class Reply:
    """A response. Status 0: there was none; `error` says why, and `sent` whether the request may have arrived."""

    status: int
    headers: Mapping[str, str] = field(default_factory=dict)  # names in lower case; see `_merge_headers`
    body: bytes = b""
    sent: bool = True
    error: str = ""
    failure: str = ""  # a `NetworkFailure`
    coding: str = ""  # the Content-Encoding that the body still has, such as br
    timed_out: bool = False  # whether the request's own deadline has passed

    def json(self) -> Any:
        """Return the parsed body, or None if it is not JSON."""
        try:
            return json.loads(reading.json_text(self))
        except (ValueError, RecursionError):
            return None


def unreadable_reply(reason: str) -> Reply:
    """Return a reply with status 0 that stands in for a response which the observer cannot read."""
    return Reply(0, error=f"holdfast cannot read the response: {reason}", failure=NetworkFailure.UNREADABLE)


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
    kept: deque[StreamPair] | None = None,
    address: Callable[[str], str] = str,
) -> Reply:
    """Send one HTTP request, with a total timeout of `within` seconds. Network errors are returned, not raised.

    `sending_s` delays the request's last byte, as a slow client would. `kept` is a pool of keep-alive connections.
    `address` says where to connect for a host name.
    """
    loop = asyncio.get_running_loop()
    deadline = loop.time() + within
    parts = urlsplit(url)
    host, port = parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
    tls_options: dict[str, Any] = {}
    if parts.scheme == "https":  # an Ingress controller chooses the certificate, and often the site, by SNI
        host_header = next((value for name, value in headers.items() if name.lower() == "host"), parts.netloc)
        name = (tls or {}).get("name") or urlsplit(f"//{host_header}").hostname
        tls_options = {"ssl": tls_context(tls or {}), "server_hostname": name}
    protocol = h11.Connection(h11.CLIENT, LONGEST_HEAD)
    if kept is not None:
        headers = {**headers, "connection": "keep-alive"}
    is_reusable = False
    try:
        request = _encode_request(protocol, method, url, headers, body)
    except (h11.LocalProtocolError, UnicodeError):  # their texts quote the header, which may be a secret
        return Reply(0, sent=False, error="not sent: the request's method or one of its headers is not valid HTTP")
    try:
        async with asyncio.timeout(min(connect_within, within)):
            reader, writer = _take_idle_connection(kept) or await asyncio.open_connection(
                address(host), port, **tls_options
            )
    except (OSError, TimeoutError) as error:
        return Reply(
            0,
            sent=False,
            error=f"not connected: {describe_network_error(error)}",
            failure=classify_network_error(error, connected=False),
            timed_out=is_own_timeout(error),
        )
    received, sent = BodyBuffer(len(request)), False
    try:
        async with asyncio.timeout_at(deadline):
            with received:
                sent = True
                if sending_s:
                    writer.write(request[:-1])
                    await asyncio.sleep(sending_s)
                    request = request[-1:]
                writer.write(request)
                await writer.drain()
                reply = await _read_reply(protocol, reader, received)
            is_reusable = protocol.their_state is h11.DONE
            return reply
    except BodyTooLarge as error:
        return replace(unreadable_reply(str(error)), sent=sent)
    except (OSError, TimeoutError, EOFError, BadHttp) as error:
        if received.waited:  # the server may have given up meanwhile, too
            return unreadable_reply(TOO_MANY_LARGE_RESPONSES)
        return Reply(
            0,
            error=f"no answer: {describe_network_error(error)}",
            failure=classify_network_error(error, connected=True),
            timed_out=is_own_timeout(error),
        )
    finally:
        if is_reusable and kept is not None:
            kept.append((reader, writer))
        else:
            writer.transport.abort()  # no lingering: the next attempt has a connection of its own


def _take_idle_connection(pool: deque[StreamPair] | None) -> StreamPair | None:
    """Remove and return the oldest pooled connection that is still open, or None."""
    while pool:
        reader, writer = pool.popleft()
        if not (reader.at_eof() or writer.is_closing()):
            return reader, writer
        writer.transport.abort()
    return None


def _encode_request(
    protocol: h11.Connection, method: str, url: str, headers: Mapping[str, str], body: bytes | None
) -> bytes:
    """Return the bytes of an HTTP/1.1 request, with default headers added."""
    parts = urlsplit(url)
    target = quote((parts.path or "/") + (f"?{parts.query}" if parts.query else ""), string.punctuation)
    fields = {"host": parts.netloc, "user-agent": "holdfast", "accept": "application/json", "connection": "close"}
    fields |= {name.lower(): str(value) for name, value in headers.items()}
    if body is not None:
        fields["content-length"] = str(len(body))
    encoded = [(name.encode(), value.encode("latin-1").strip()) for name, value in fields.items()]
    head = protocol.send(h11.Request(method=method, target=target, headers=encoded))
    return head + (body or b"")


async def _read_reply(protocol: h11.Connection, reader: asyncio.StreamReader, body: BodyBuffer) -> Reply:
    """Read a complete HTTP response into the buffer `body`, and decompress it."""
    status, headers = 0, dict[str, str]()
    while not isinstance(event := await _next_event(protocol, reader), h11.EndOfMessage):
        if isinstance(event, h11.Response):  # a 1xx before it is only an announcement
            status, headers = event.status_code, _merge_headers(event.headers)
        elif isinstance(event, h11.Data):
            body.check_size(int(headers.get("content-length", 0)))
            await body.add(event.data)
    coding = await body.decompress(headers.get("content-encoding", ""))
    return Reply(status, headers, body.content.getvalue(), coding=coding)


async def _next_event(protocol: h11.Connection, reader: asyncio.StreamReader) -> object:
    """Read until h11 has parsed its next event. Raises EOFError if truncated, and `BadHttp` if malformed."""
    closed = False
    try:
        while (event := protocol.next_event()) is h11.NEED_DATA:
            in_body = protocol.their_state is h11.SEND_BODY
            chunk = await reader.read(_CHUNK_BYTES) if in_body else _repair_head(await _read_head(reader))
            protocol.receive_data(chunk)
            closed = not chunk
    except h11.RemoteProtocolError as error:
        if closed:
            raise EOFError("the line was cut in the middle of the answer") from error
        reason = str(error).partition(":")[0]  # the rest may quote a cookie
        raise BadHttp(f"invalid HTTP response: {reason}") from error
    if event is h11.PAUSED:
        raise BadHttp("invalid HTTP response: the server has switched to another protocol")
    return event


async def _read_head(reader: asyncio.StreamReader) -> bytes:
    """Read a response's status line and headers, including the blank line after them."""
    head = b""
    try:
        while not head.endswith((b"\n\r\n", b"\n\n")):
            head += await reader.readuntil(b"\n")
            if len(head) > LONGEST_HEAD:
                raise BadHttp("the response headers are too long")
    except asyncio.IncompleteReadError as error:
        raise EOFError("the line was cut") from error
    except asyncio.LimitOverrunError as error:
        raise BadHttp("the response headers are too long") from error
    return head


def _repair_head(head: bytes) -> bytes:
    """Rewrite raw response headers that browsers accept but the h11 parser rejects.

    Headers with invalid names are dropped. Transfer-Encoding is reduced to a single `chunked`, or removed: some
    gateways send `chunked` twice, and older servers send `identity`.
    """
    head = _INVALID_HEADER.sub(b"", _SPACED_NAME.sub(rb"\n\1:", head))
    is_chunked = b"chunked" in b"".join(_TRANSFER_ENCODING.findall(head)).lower()
    after_status_line = b"\ntransfer-encoding: chunked\r\n" if is_chunked else b"\n"
    return _TRANSFER_ENCODING.sub(b"", head).replace(b"\n", after_status_line, 1)


def _merge_headers(headers: Iterable[tuple[bytes, bytes]]) -> dict[str, str]:
    """Return the headers as a dict. Repeated headers are joined with commas, except Set-Cookie, with newlines."""
    values: dict[str, list[str]] = {}
    for name, value in headers:
        values.setdefault(name.decode(), []).append(value.decode("latin-1"))
    merged: dict[str, str] = {}
    for header, lines in values.items():
        if header == "set-cookie":
            merged[header] = "\n".join(lines)
        elif header == "content-encoding":  # a body may be compressed twice in the same way
            merged[header] = ", ".join(lines)
        else:
            merged[header] = ", ".join(dict.fromkeys(lines))
    return merged
