"""Reads the HTTP requests that come to the agent. It needs no package, since packages arrive by such a request."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping

LONGEST_BODY = 32 * 1024 * 1024  # bytes; the agent's memory is limited


class BadHttp(Exception):
    """A malformed or truncated HTTP/1.1 message."""


async def read_head(reader: asyncio.StreamReader) -> tuple[str, dict[str, str]]:
    """First line and headers of a request, names in lower case. Raises BadHttp, EOFError, OSError."""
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
        headers[name.strip().lower()] = value.strip()
    return first, headers


async def read_body(reader: asyncio.StreamReader, headers: Mapping[str, str]) -> bytes:
    """The body that the headers announce, else an empty one."""
    try:
        if "chunked" in headers.get("transfer-encoding", "").lower():
            return await _chunks(reader)
        if "content-length" in headers:
            length = int(headers["content-length"])
            if not 0 <= length <= LONGEST_BODY:
                raise BadHttp(f"a body of {length} bytes")
            return await reader.readexactly(length)
        return b""
    except asyncio.IncompleteReadError as error:
        raise EOFError("the line was cut in the middle of the request") from error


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
