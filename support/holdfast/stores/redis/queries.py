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

from holdfast.plugin.probe import Tls, describe_network_error, tls_context

_NO_PASSWORD_ERRORS = ("without any password configured", "no password is set")

# Without this option, the redis-py versions that have it read their version number from disk for every connection.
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
    optional: bool = False  # whether to continue if the server turns out to have no password

    @classmethod
    def from_spec(cls, spec: Mapping[str, Any]) -> Login:
        """Read the login from the settings of a probe or query."""
        return cls(spec.get("password", ""), spec.get("user", ""), spec.get("tls"), bool(spec.get("optional")))


class ErrorReply(Exception):
    """An error reply from the server, which means that the command was not applied."""

    @property
    def code(self) -> str:
        """The first word of the reply, such as READONLY."""
        return str(self).split(" ", 1)[0]


class _VerbatimErrors(_AsyncRESP2Parser):
    """A parser that keeps error replies unchanged.

    redis-py's default drops the error code, and treats LOADING or NOAUTH as a lost connection.
    """

    EXCEPTION_CLASSES: ClassVar[dict[str, Any]] = {}  # type: ignore[misc]


def _skip_handshake(connection: AbstractConnection) -> None:
    """Prepare a new connection without sending anything. redis-py's own handshake differs from version to version."""
    connection._parser.on_connect(connection)  # type: ignore[no-untyped-call]


class _SingleConnection(Connection):
    """A connection that sends each command once, and returns raw replies.

    It sends neither HELLO nor CLIENT SETINFO, and never retries or reconnects.
    """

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
        """Open the socket with a shared TLS context.

        redis-py would create a context each time, which takes longer than a write.
        """
        context = None if self._tls is None else tls_context(self._tls)
        self._reader, self._writer = await asyncio.open_connection(self.host, self.port, ssl=context)

    async def send(self, *command: str) -> None:
        """Send one command without reading its reply.

        This replaces `send_command`, which reconnects without AUTH, and on Python 3.12 raises TypeError after a reset.
        """
        if not self._writer:
            raise OSError("the line was cut")
        self._writer.write(b"".join(self.pack_command(*command)))
        await self._writer.drain()

    def abort(self) -> None:
        """Drop the connection at once. A TLS shutdown with a frozen server would hold the buffers for 30 s."""
        if self._writer:
            self._writer.transport.abort()
        self._reader = self._writer = None


class RedisConnection:
    """A connection to a Redis server or Sentinel.

    The caller sets timeouts with `asyncio.timeout`. A lost connection raises OSError or EOFError.
    """

    def __init__(self, host: str, port: int, tls: Tls | None) -> None:
        self._connection = _SingleConnection(host, port, tls)

    @classmethod
    async def connect(cls, host: str, port: int, login: Login) -> RedisConnection:
        """Open a connection, and send AUTH if the login has a user or password."""
        connection = cls(host, port, login.tls)
        try:
            with _translate_errors():
                await connection._connection.connect()  # type: ignore[no-untyped-call]
            if login.user:
                await connection.execute("AUTH", login.user, login.password)
            elif login.password:
                await connection.execute("AUTH", login.password)
        except BaseException as error:
            if not (login.optional and any(phrase in str(error) for phrase in _NO_PASSWORD_ERRORS)):
                connection.close()
                raise
        return connection

    async def execute(self, *command: str) -> Any:
        """Send one command, and return its reply: text, a number, a list or None. Raise ErrorReply for an error."""
        with _translate_errors():
            await self._connection.send(*command)
            return await self._connection.read_response(disconnect_on_error=False)

    def close(self) -> None:
        self._connection.abort()


@contextlib.contextmanager
def _translate_errors() -> Iterator[None]:
    """Convert redis-py's exceptions into ErrorReply, OSError or EOFError.

    The socket's original error is raised if there is one, because holdfast classifies failures by errno and message. It
    also matches the two messages here.
    """
    try:
        yield
    except ResponseError as error:
        raise ErrorReply(str(error)) from None
    except (InvalidResponse, ValueError) as error:
        raise OSError(f"no RESP answer: {str(error)[:100]}") from error
    except RedisError as error:
        cause = error.__context__
        raise cause if isinstance(cause, OSError) else EOFError("the line was cut") from None


async def redis(request: Mapping[str, Any], within: float) -> dict[str, Any]:
    """Run the request's `commands` in order on a new connection, and return the replies under "answers".

    An error reply becomes `{"refused": message}`. If the connection fails or takes more than `within` seconds, the
    result also has an "error".
    """
    replies: list[Any] = []
    try:
        async with asyncio.timeout(within):
            connection = await RedisConnection.connect(request["host"], int(request["port"]), Login.from_spec(request))
            with contextlib.closing(connection):
                for command in request["commands"]:
                    try:
                        replies.append(await connection.execute(*map(str, command)))
                    except ErrorReply as error:
                        replies.append({"refused": str(error)})
    except (OSError, EOFError, ErrorReply) as error:
        return {"error": describe_network_error(error), "refused": isinstance(error, ErrorReply), "answers": replies}
    return {"answers": replies}


QUERIES = {"redis": redis}
