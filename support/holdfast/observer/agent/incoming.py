"""Reads HTTP requests to the agent. It uses only the standard library, because packages arrive by such a request."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping

LONGEST_BODY = 32 * 1024 * 1024  # bytes; the agent's memory is limited


class BadHttp(Exception):
    """A malformed or truncated HTTP/1.1 message."""


async def read_head(reader: asyncio.StreamReader) -> tuple[str, dict[str, str]]:
    """Return the request line and the headers, with lower-case names. Raises `BadHttp`, EOFError or OSError."""
    try:
        raw = await reader.readuntil(b"\r\n\r\n")
    except asyncio.IncompleteReadError as error:
        raise EOFError("the line was cut") from error
    request_line, *lines = raw.decode("latin-1").rstrip("\r\n").split("\r\n")
    headers: dict[str, str] = {}
    for line in lines:
        name, colon, value = line.partition(":")
        if not colon:
            raise BadHttp(f"a request header has no colon: {line[:80]}")
        headers[name.strip().lower()] = value.strip()
    return request_line, headers


async def read_body(reader: asyncio.StreamReader, headers: Mapping[str, str]) -> bytes:
    """Read a request body, by Content-Length or chunked encoding. With neither header, the body is empty."""
    try:
        if "chunked" in headers.get("transfer-encoding", "").lower():
            return await _read_chunked_body(reader)
        if "content-length" in headers:
            length = int(headers["content-length"])
            if not 0 <= length <= LONGEST_BODY:
                raise BadHttp(f"Content-Length is {length}, but must be from 0 to {LONGEST_BODY}")
            return await reader.readexactly(length)
        return b""
    except asyncio.IncompleteReadError as error:
        raise EOFError("the client closed the connection in the middle of the request") from error


async def _read_chunked_body(reader: asyncio.StreamReader) -> bytes:
    """Read and return a request body in chunked transfer encoding. Raises `BadHttp` if it exceeds 32 MiB."""
    body = bytearray()
    while True:
        size = int((await reader.readuntil(b"\r\n")).split(b";")[0], 16)
        chunk = await reader.readexactly(size + 2)  # with the line end behind it
        if not size:
            return bytes(body)
        body += chunk[:-2]
        if len(body) > LONGEST_BODY:
            raise BadHttp(f"the chunked request body exceeds {LONGEST_BODY} bytes")
