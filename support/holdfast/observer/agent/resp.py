"""A minimal RESP (Redis protocol) client."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .tls import Tls, calling

Place = tuple[str, int]  # host and port

_HEAD_START_S = 0.1  # of a server before the next is asked, too: one that is well answers from memory
_ANSWER_S = 1.0
_NO_PASSWORD = ("without any password configured", "no password is set")


@dataclass(frozen=True, slots=True)
class Login:
    """How to sign in."""

    password: str = ""
    user: str = ""
    tls: Tls | None = None
    optional: bool = False  # whether the server may want no password

    @classmethod
    def of(cls, told: Mapping[str, Any]) -> Login:
        return cls(told.get("password", ""), told.get("user", ""), told.get("tls"), bool(told.get("optional")))


class Refused(Exception):
    """An error answer of the server; nothing was applied. `code` is its first word, such as READONLY."""

    @property
    def code(self) -> str:
        """First word of the answer."""
        return str(self).split(" ", 1)[0]


class Redis:
    """One connection. The caller sets timeouts (asyncio.timeout); a lost connection raises OSError or EOFError."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._reader, self._writer = reader, writer

    @classmethod
    async def connect(cls, host: str, port: int, login: Login) -> Redis:
        """Connects, and sends AUTH unless user and password are empty."""
        secure = None if login.tls is None else calling(login.tls)
        connection = cls(*await asyncio.open_connection(host, port, ssl=secure))
        try:
            if login.password or login.user:
                await connection.ask("AUTH", *([login.user] if login.user else []), login.password)
        except BaseException as error:
            if not (login.optional and any(words in str(error) for words in _NO_PASSWORD)):
                connection.close()
                raise
        return connection

    async def ask(self, *words: str) -> Any:
        """One command and its answer (text, number, list or None). Raises Refused."""
        parts = [f"*{len(words)}\r\n".encode()]
        for word in words:
            raw = word.encode()
            parts.append(b"$%d\r\n%b\r\n" % (len(raw), raw))
        self._writer.write(b"".join(parts))
        await self._writer.drain()
        answer = await self._answer()
        if isinstance(answer, Refused):
            raise answer
        return answer

    async def _answer(self) -> Any:
        line = await self._reader.readline()
        if not line.endswith(b"\r\n"):
            raise EOFError("the line was cut")
        kind, text = chr(line[0]), line[1:-2].decode(errors="replace")
        if kind == "+":
            return text
        if kind == "-":
            return Refused(text)
        if kind == ":":
            return int(text)
        if kind == "$":
            return await self._bulk(int(text))
        if kind == "*":
            return [await self._answer() for _ in range(int(text))] if int(text) >= 0 else None
        raise OSError(f"no RESP answer: {line[:80]!r}")

    async def _bulk(self, length: int) -> str | None:
        if length < 0:
            return None
        raw = await self._reader.readexactly(length + 2)  # with the line end behind it
        return raw[:-2].decode(errors="replace")

    def close(self) -> None:
        self._writer.transport.abort()


def address_of(text: str, default_port: int) -> tuple[str, int]:
    """Host and port of `host`, `host:port`; IPv6 in brackets."""
    host, colon, port = text.rpartition(":")
    if not colon or "]" in port or not port.isdigit():
        return text.strip("[]"), default_port
    return host.strip("[]"), int(port)


async def first_to_name(
    servers: Sequence[Place], login: Login, ask: Callable[[Redis, str], Awaitable[Place]], nobody: str
) -> Place:
    """The first master that one of these servers names, asked in order. Raises OSError, which begins with `nobody`.

    A silent one holds the others up for a moment only: how long a client waits for it is not the platform's doing.
    """

    async def one(host: str, port: int) -> Place:
        async with asyncio.timeout(_ANSWER_S):
            connection = await Redis.connect(host, port, login)
            try:
                return await ask(connection, host)
            finally:
                connection.close()

    waiting, errors = list(servers), []
    asked: dict[asyncio.Task[Place], str] = {}
    try:
        while waiting or asked:
            if waiting:
                host, port = waiting.pop(0)
                asked[asyncio.create_task(one(host, port))] = host
            patience = _HEAD_START_S if waiting else None
            for task in (await asyncio.wait(asked, timeout=patience, return_when=asyncio.FIRST_COMPLETED))[0]:
                host = asked.pop(task)
                try:
                    return task.result()
                except (OSError, EOFError, Refused) as error:
                    errors.append(f"{host}: {str(error) or 'time is over'}")
    finally:
        for task in asked:
            if not task.cancel():
                task.exception()  # looked at, so that asyncio does not complain about it
    raise OSError(f"{nobody}: {'; '.join(errors)}")
