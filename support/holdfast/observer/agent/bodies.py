"""Collects and decompresses the bodies of responses, which share the memory of the observer's pod."""

from __future__ import annotations

import asyncio
import contextlib
import io
import zlib
from collections.abc import Iterator

from .incoming import BadHttp
from .reading import ASK_FOR_LESS, MIB

LONGEST_BODY = 32 * MIB  # bytes, also when decompressed
TOO_MANY_LARGE_RESPONSES = (
    f"too many large responses at once for the observer's memory; {ASK_FOR_LESS}, or lower `most_per_second`"
)
_SMALL_BODY_BYTES = 128 * 1024  # a body up to this size never waits for memory
_SHARED_BUDGET_BYTES = 16 * MIB  # for all larger bodies except the oldest, which may grow to the size limit
_MAX_UPLOAD_BYTES = 12 * MIB  # for all requests in flight; each is in memory three times
_MOST_WAITING = 64  # each has a full buffer
_POLL_S = 0.01
_CHUNK_BYTES = 64 * 1024  # bytes that are decompressed at once
_GZIP_MAGIC = b"\x1f\x8b"
_SUPPORTED = ("gzip", "x-gzip", "deflate")
_UNSUPPORTED = ("br", "zstd", "compress", "x-compress", "dcb", "dcz")  # browsers ignore any other word, such as UTF-8

_large_bodies: dict[BodyBuffer, int] = {}  # bytes received so far, oldest body first
_requests: dict[BodyBuffer, int] = {}  # the size of each large request in flight


class BodyTooLarge(Exception):
    """A body does not fit into the observer's memory. This is not the server's fault; the message has the fix."""


class BodyBuffer:
    """A buffer for one response body, used as a context manager. Large bodies share a memory budget."""

    def __init__(self, request_bytes: int) -> None:
        self._request_bytes = request_bytes
        self.waited = self._waiting = False
        self.content = io.BytesIO()  # hands out its bytes without a copy

    def __enter__(self) -> BodyBuffer:
        """Reserve memory for the request before it is sent. Raises `BodyTooLarge` if too many uploads are in flight."""
        if self._request_bytes > _CHUNK_BYTES // 2:
            if _requests and sum(_requests.values()) + self._request_bytes > _MAX_UPLOAD_BYTES:
                raise BodyTooLarge("too many uploads are in flight; upload a smaller file, or lower `most_per_second`")
            _requests[self] = self._request_bytes
        return self

    def __exit__(self, *_: object) -> None:
        _large_bodies.pop(self, None)
        _requests.pop(self, None)

    def check_size(self, length: int) -> None:
        """Raise `BodyTooLarge` if a body of `length` bytes would exceed the size limit."""
        if length > LONGEST_BODY:
            raise BodyTooLarge(f"it has more than {LONGEST_BODY / MIB:g} MiB; {ASK_FOR_LESS}")

    async def add(self, chunk: bytes) -> None:
        """Append a chunk, waiting while other bodies use up the memory budget. Raises `BodyTooLarge`."""
        length = self.content.tell() + len(chunk)
        self.check_size(length)
        if length > _SMALL_BODY_BYTES:
            _large_bodies[self] = _large_bodies.get(self, 0) + len(chunk)
            while True:
                bodies = list(_large_bodies.items())
                is_oldest = bodies[0][0] is self
                if is_oldest or sum(size for _, size in bodies[1:]) <= _SHARED_BUDGET_BYTES:
                    break
                if not self._waiting and sum(body._waiting for body, _ in bodies) >= _MOST_WAITING:
                    raise BodyTooLarge(TOO_MANY_LARGE_RESPONSES)
                self.waited = self._waiting = True
                await asyncio.sleep(_POLL_S)
            self._waiting = False
        self.content.write(chunk)

    async def decompress(self, encodings: str) -> str:
        """Decode gzip and deflate in place, with a size limit that httpx's decoders lack.

        Return the unsupported encoding that remains, such as "br", or "". Raises `BadHttp` and `BodyTooLarge`.
        """
        previous = ""
        for name in reversed([encoding.strip() for encoding in encodings.lower().split(",")]):
            compressed = self.content.getvalue()
            if compressed and name in _UNSUPPORTED:
                return name
            is_repeated_header = name == previous and not compressed.startswith(_GZIP_MAGIC)
            if compressed and name in _SUPPORTED and not is_repeated_header:
                previous = name
                await self._inflate(compressed, name)
        return ""

    async def _inflate(self, compressed: bytes, name: str) -> None:
        """Decompress gzip or deflate data into this buffer, replacing its content.

        Invalid data raises `BadHttp`, whose message quotes `name`, the response's Content-Encoding.
        """
        for window in (32 + zlib.MAX_WBITS, -zlib.MAX_WBITS):  # with a gzip or zlib header; and bare, as some send it
            self.content = io.BytesIO()
            with contextlib.suppress(zlib.error):
                for chunk in _decompress_chunks(compressed, window):
                    await self.add(chunk)
                    await asyncio.sleep(0)  # or other requests would time out meanwhile
                return
        raise BadHttp(f"the body is not the {name} that its Content-Encoding header declares")


def _decompress_chunks(compressed: bytes, window: int) -> Iterator[bytes]:
    """Yield the decompressed data in chunks, including all members of a gzip stream. Raises `zlib.error`.

    `window` is zlib's `wbits` argument, which selects the header format.
    """
    source = io.BytesIO(compressed)
    while not source.tell() or compressed.startswith(_GZIP_MAGIC, source.tell()):
        stream = zlib.decompressobj(window)
        while not stream.eof:
            pending = stream.unconsumed_tail or source.read(_CHUNK_BYTES)
            chunk = stream.decompress(pending, _CHUNK_BYTES)
            yield chunk
            if not (pending or chunk or stream.eof):
                raise zlib.error("the compressed stream is truncated")
        source.seek(-len(stream.unused_data), io.SEEK_CUR)
