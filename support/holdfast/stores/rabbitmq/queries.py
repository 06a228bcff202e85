"""An AMQP connection on pika's asyncio adapter, and the queries that use it. They run in the observer's pod."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import secrets
import socket
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

import pika
from pika.adapters.asyncio_connection import AsyncioConnection
from pika.adapters.utils.connection_workflow import AMQPConnectionWorkflowFailed, AMQPConnectorPhaseErrorBase
from pika.spec import Basic

from holdfast.plugin.probe import describe_network_error, tls_context

AmqpSettings = Mapping[str, Any]  # host, port, user, password, vhost, tls; and queue, durable, arguments, persistent
_HEARTBEAT_S = 5  # pika then drops an unresponsive server after 10 to 20 seconds
_PREFETCH = 400  # each is reported as delivered and as acknowledged, and a result holds 1000 entries
_CONSUMER_POLL_INTERVAL_S = 0.5

logging.getLogger("pika").setLevel(logging.CRITICAL)  # it logs every refused connection with a traceback


class AmqpConnection:
    """A connection with one channel in confirm mode. It resends nothing, and every error is a ConnectionError."""

    def __init__(self, settings: AmqpSettings) -> None:
        self._settings = settings
        self._loop = asyncio.get_running_loop()
        self._connection: Any = None
        self._channel: Any = None
        self._pending_futures: set[asyncio.Future[Any]] = set()
        self._unconfirmed: dict[int, tuple[str, Callable[[Any], None]]] = {}
        self._returned: set[str] = set()
        self._published = 0
        self.close_reason = ""  # why it can no longer be used
        self.blocked_reason = ""  # the alarm for which the server has stopped reading from it

    @classmethod
    async def establish(
        cls, settings: AmqpSettings, within: float, prepare: Callable[[AmqpConnection], Awaitable[object]] | None = None
    ) -> AmqpConnection:
        """Open a connection and run `prepare` on it, all in `within` seconds. Raise OSError if that fails."""
        connection = cls(settings)
        try:
            async with asyncio.timeout(within):
                await connection._open(within)
                if prepare:
                    await prepare(connection)
        except BaseException:
            connection.close()
            raise
        return connection

    async def _open(self, within: float) -> None:
        """Connect to a random address of the host, open a channel, and enable publisher confirms."""
        settings = self._settings
        tls = settings.get("tls")
        addresses = await self._loop.getaddrinfo(settings["host"], None, type=socket.SOCK_STREAM)
        parameters = pika.ConnectionParameters(
            str(secrets.choice(addresses)[4][0]),  # with a headless Service, pika would always try the same pod first
            settings["port"],
            settings["vhost"],
            pika.PlainCredentials(settings["user"], settings["password"]),
            heartbeat=_HEARTBEAT_S,
            ssl_options=None if tls is None else pika.SSLOptions(tls_context(tls)),
            connection_attempts=1,
            socket_timeout=within,
            stack_timeout=2 * within,
            client_properties={"connection_name": "holdfast"},
        )

        def connect(done: Callable[[Any], None]) -> None:
            self._connection = AsyncioConnection(parameters, done, self._on_closed, self._on_closed, self._loop)

        await self._as_future(connect)
        self._connection.add_on_connection_blocked_callback(self._on_alarm)
        self._connection.add_on_connection_unblocked_callback(self._on_alarm)
        self._channel = await self._as_future(lambda done: self._connection.channel(on_open_callback=done))
        self._channel.add_on_close_callback(self._on_closed)
        self._channel.add_on_cancel_callback(lambda _: self.close("the server has cancelled the consumer"))
        self._channel.add_on_return_callback(lambda *returned: self._returned.add(returned[-1].decode()))
        await self._as_future(lambda done: self._channel.confirm_delivery(self._on_confirm, done))

    async def declare(self, *, passive: bool = False) -> int:
        """Declare the test queue, or with `passive` only check that it exists. Return its number of consumers."""
        name = self._settings["queue"]
        options = {key: self._settings[key] for key in ("durable", "arguments")}
        frame = await self._as_future(lambda done: self._channel.queue_declare(name, passive, callback=done, **options))
        return int(frame.method.consumer_count)

    async def delete(self) -> None:
        """Delete the test queue."""
        await self._as_future(lambda done: self._channel.queue_delete(self._settings["queue"], callback=done))

    async def publish(self, text: str) -> str:
        """Publish a message to the test queue. Return "ack", "nack", or "return" if it was unroutable."""

        def send(done: Callable[[Any], None]) -> None:
            properties = pika.BasicProperties(delivery_mode=2 if self._settings["persistent"] else 1)
            self._channel.basic_publish("", self._settings["queue"], text.encode(), properties, mandatory=True)
            self._published += 1
            self._unconfirmed[self._published] = (text, done)

        return str(await self._as_future(send))

    async def consume(self, on_message: Callable[[int, str, bool], None]) -> None:
        """Subscribe to the test queue. `on_message` receives each delivery tag, body and `redelivered` flag."""

        def deliver(_channel: object, method: Any, _properties: object, body: bytes) -> None:
            on_message(method.delivery_tag, body.decode(errors="replace"), method.redelivered)

        await self._as_future(lambda done: self._channel.basic_qos(prefetch_count=_PREFETCH, callback=done))
        await self._as_future(lambda done: self._channel.basic_consume(self._settings["queue"], deliver, callback=done))

    def ack(self, tag: int) -> bool:
        """Acknowledge all deliveries up to `tag`. Return whether the ack was sent; AMQP does not confirm it."""
        if self.close_reason or not self._channel.is_open:
            return False
        self._channel.basic_ack(tag, multiple=True)
        return True

    async def run_until_done(self, start: Callable[[Callable[[Any], None]], Awaitable[object]]) -> None:
        """Run `start(done)`, and wait until `done` is called. Raise ConnectionError if the connection closes first."""
        callbacks: list[Callable[[Any], None]] = []
        waiting = self._as_future(callbacks.append)
        try:
            await start(callbacks[0])
            await waiting
        finally:
            waiting.cancel()

    def close(self, reason: str = "holdfast abandoned the connection") -> None:
        """Fail all pending operations with `reason`, and start closing the connection without waiting.

        If the server is unresponsive, its missing heartbeats end the connection.
        """
        self.close_reason = self.close_reason or reason
        for future in [*self._pending_futures]:
            if not future.done():
                future.set_exception(ConnectionError(self.close_reason))
        with contextlib.suppress(pika.exceptions.AMQPError):
            if self._connection and not (self._connection.is_closing or self._connection.is_closed):
                self._connection.close()

    def _as_future(self, start: Callable[[Callable[[Any], None]], object]) -> asyncio.Future[Any]:
        """Start a callback-style pika operation, and return a future for the value that its callback receives."""
        if self.close_reason:
            raise ConnectionError(self.close_reason)
        future = self._loop.create_future()
        try:
            start(lambda result: None if future.done() else future.set_result(result))
        except pika.exceptions.AMQPError as error:
            self._on_closed(None, error)
            raise ConnectionError(self.close_reason) from error
        self._pending_futures.add(future)
        future.add_done_callback(self._pending_futures.discard)
        return future

    def _on_closed(self, _: object, error: BaseException) -> None:
        """Record why pika closed the connection or channel, and fail all pending operations."""
        self.close(repr(_root_cause(error)))

    def _on_alarm(self, _: object, frame: Any) -> None:
        """Record the resource alarm for which the server blocks publishers, or clear it when they are unblocked."""
        self.blocked_reason = getattr(frame.method, "reason", "")

    def _on_confirm(self, frame: Any) -> None:
        """Complete the publishes that a basic.ack or basic.nack frame covers."""
        last_tag = frame.method.delivery_tag
        verdict = "ack" if isinstance(frame.method, Basic.Ack) else "nack"
        tags = [tag for tag in self._unconfirmed if tag <= last_tag] if frame.method.multiple else [last_tag]
        for tag in tags:
            text, done = self._unconfirmed.pop(tag)
            done("return" if text in self._returned else verdict)
            self._returned.discard(text)


def _root_cause(error: BaseException) -> BaseException:
    """Unwrap the error of a failed connection attempt, such as ConnectionRefusedError. Return others unchanged."""
    if error.args and isinstance(error.args[0], AMQPConnectionWorkflowFailed):
        error = error.args[0]
    if isinstance(error, AMQPConnectionWorkflowFailed):
        error = error.exceptions[-1]
    if isinstance(error, AMQPConnectorPhaseErrorBase):
        error = error.exception
    return error


async def _drain(connection: AmqpConnection) -> dict[str, Any]:
    """Consume the whole test queue, and return (body, redelivered) pairs under "messages".

    An end marker is published to find the end, because the server's message count may be stale.
    """
    end_marker = f"end:{secrets.token_hex(8)}"
    messages: list[tuple[str, bool]] = []
    try:
        # Unacknowledged messages are requeued only once the server notices that their consumer is gone.
        while await connection.declare(passive=True):
            await asyncio.sleep(_CONSUMER_POLL_INTERVAL_S)
    except ConnectionError as error:
        if "NOT_FOUND - no queue" in str(error):  # the queue and its messages were lost with a server
            return {"messages": []}
        raise

    async def consume_to_marker(done: Callable[[Any], None]) -> None:
        def on_message(tag: int, text: str, redelivered: bool) -> None:
            connection.ack(tag)
            if text == end_marker:
                done(None)
            else:
                messages.append((text, redelivered))

        if await connection.publish(end_marker) != "ack":
            raise ConnectionError("the test queue rejected the end marker that holdfast needs to read it back")
        await connection.consume(on_message)

    await connection.run_until_done(consume_to_marker)
    return {"messages": messages}


def _with_new_connection(
    operation: Callable[[AmqpConnection], Awaitable[object]],
) -> Callable[[AmqpSettings, float], Awaitable[dict[str, Any]]]:
    """Wrap an operation as a query that opens its own connection, and returns any failure under "error"."""

    async def query(request: AmqpSettings, within: float) -> dict[str, Any]:
        try:
            async with asyncio.timeout(within):
                with contextlib.closing(await AmqpConnection.establish(request, within)) as connection:
                    result = await operation(connection)
        except OSError as error:
            return {"error": describe_network_error(error)}
        return result if isinstance(result, dict) else {}

    return query


QUERIES = {
    "sign_in": _with_new_connection(lambda _: asyncio.sleep(0)),
    "declare": _with_new_connection(AmqpConnection.declare),
    "delete": _with_new_connection(AmqpConnection.delete),
    "drain": _with_new_connection(_drain),
}
