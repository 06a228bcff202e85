"""A connection to Redis or Sentinel through redis-py, and the query that uses it. Both run in the observer's pod."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any, ClassVar

from redis import InvalidResponse, RedisError, ResponseError
from redis._parsers import _AsyncRESP2Parser
from redis.asyncio import Connection
from redis.asyncio.connection import AbstractConnection
from redis.asyncio.retry import Retry
from redis.backoff import NoBackoff

from holdfast.observer.agent.failure import words_of
from holdfast.observer.agent.tls import Tls, calling

_NO_PASSWORD = ("without any password configured", "no password is set")

# Without this option, the versions that have it read their own version number from disk for every connection.
_DRIVER_OPTIONS: dict[str, Any] = {}
if "driver_info" in inspect.signature(AbstractConnection.__init__).parameters:
    from redis.driver_info import DriverInfo

    _DRIVER_OPTIONS["driver_info"] = DriverInfo()


@dataclass(frozen=True, slots=True)
class Login:
    """The credentials and TLS settings of a connection."""

    password: str = ""
    user: str = ""
    tls: Tls | None = None
    optional: bool = False  # whether the server may want no password

    @classmethod
    def of(cls, spec: Mapping[str, Any]) -> Login:
        return cls(spec.get("password", ""), spec.get("user", ""), spec.get("tls"), bool(spec.get("optional")))


class ErrorReply(Exception):
    """An error reply of the server; nothing was applied."""

    @property
    def code(self) -> str:
        """The first word of the reply, such as READONLY."""
        return str(self).split(" ", 1)[0]


class _VerbatimErrors(_AsyncRESP2Parser):
    """Keeps an error reply whole. redis-py would drop its code, and take LOADING or NOAUTH for a lost connection."""

    EXCEPTION_CLASSES: ClassVar[dict[str, Any]] = {}  # type: ignore[misc]


def _skip_handshake(connection: AbstractConnection) -> None:
    """Prepare a new connection without sending anything. redis-py's own handshake differs from version to version."""
    connection._parser.on_connect(connection)  # type: ignore[no-untyped-call]


class _SingleConnection(Connection):
    """Sends only what it is asked to, once: no HELLO, CLIENT SETINFO, retry or reconnect. Replies are not converted."""

    def __init__(self, host: str, port: int, tls: Tls | None) -> None:
        super().__init__(
            host=host,
            port=port,
            protocol=2,
            retry=Retry(NoBackoff(), 0),
            redis_connect_func=_skip_handshake,
            parser_class=_VerbatimErrors,
            socket_timeout=None,
            socket_connect_timeout=None,
            decode_responses=True,
            encoding_errors="replace",
            **_DRIVER_OPTIONS,
        )
        self._tls = tls

    async def _connect(self) -> None:
        """Uses a shared TLS context: redis-py would make one for each connection, which takes longer than a write."""
        secure = None if self._tls is None else calling(self._tls)
        self._reader, self._writer = await asyncio.open_connection(self.host, self.port, ssl=secure)

    async def send(self, *words: str) -> None:
        """Replaces `send_command`, which reconnects without AUTH, and on Python 3.12 raises TypeError after a reset."""
        if not self._writer:
            raise OSError("the line was cut")
        self._writer.write(b"".join(self.pack_command(*words)))
        await self._writer.drain()

    def abort(self) -> None:
        """Does not linger: a TLS goodbye to a frozen server would hold its buffers for half a minute."""
        if self._writer:
            self._writer.transport.abort()
        self._reader = self._writer = None


class RedisConnection:
    """One connection. The caller sets timeouts (asyncio.timeout); a lost connection raises OSError or EOFError."""

    def __init__(self, host: str, port: int, tls: Tls | None) -> None:
        self._connection = _SingleConnection(host, port, tls)

    @classmethod
    async def connect(cls, host: str, port: int, login: Login) -> RedisConnection:
        """Connects, and sends AUTH unless user and password are empty."""
        connection = cls(host, port, login.tls)
        try:
            with _own_errors():
                await connection._connection.connect()  # type: ignore[no-untyped-call]
            if login.password or login.user:
                await connection.ask("AUTH", *([login.user] if login.user else []), login.password)
        except BaseException as error:
            if not (login.optional and any(words in str(error) for words in _NO_PASSWORD)):
                connection.close()
                raise
        return connection

    async def ask(self, *words: str) -> Any:
        """Sends one command and returns its reply: text, a number, a list or None. Raises ErrorReply."""
        with _own_errors():
            await self._connection.send(*words)
            return await self._connection.read_response(disconnect_on_error=False)

    def close(self) -> None:
        self._connection.abort()


@contextlib.contextmanager
def _own_errors() -> Iterator[None]:
    """Raises the socket's own error in place of redis-py's, since the host reads its errno and its words."""
    try:
        yield
    except ResponseError as error:
        raise ErrorReply(str(error)) from None
    except (InvalidResponse, ValueError) as error:
        raise OSError(f"no RESP answer: {str(error)[:100]}") from error
    except RedisError as error:
        cause = error.__context__
        raise cause if isinstance(cause, OSError) else EOFError("the line was cut") from None


async def redis(question: Mapping[str, Any], within: float) -> dict[str, Any]:
    """Sends `commands` in order on a new connection."""
    answers: list[Any] = []
    try:
        async with asyncio.timeout(within):
            connection = await RedisConnection.connect(question["host"], int(question["port"]), Login.of(question))
            with contextlib.closing(connection):
                for words in question["commands"]:
                    try:
                        answers.append(await connection.ask(*map(str, words)))
                    except ErrorReply as error:
                        answers.append({"refused": str(error)})
    except (OSError, EOFError, ErrorReply) as error:
        return {"error": words_of(error), "refused": isinstance(error, ErrorReply), "answers": answers}
    return {"answers": answers}


QUERIES = {"redis": redis}
