"""AMQP in the observer: one connection on pika's asyncio adapter, and what the store asks through it."""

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

from holdfast.plugin.probe import tls_context, words_of

Told = Mapping[str, Any]  # host, port, user, password, vhost, tls; and queue, durable, arguments, persistent
_HEARTBEAT_S = 5  # pika gives a silent server up after 10 to 20 seconds then
_PREFETCH = 400  # each is reported as delivered and as acknowledged, and a result holds 1000 entries
_EVERY_S = 0.5  # between two looks for a consumer that is still there

logging.getLogger("pika").setLevel(logging.CRITICAL)  # it logs every refused connection with a traceback


class Line:
    """A connection with one channel in confirm mode. It resends nothing, and every error is a ConnectionError."""

    def __init__(self, told: Told) -> None:
        self._told, self._loop = told, asyncio.get_running_loop()
        self._connection: Any = None
        self._channel: Any = None
        self._awaited: set[asyncio.Future[Any]] = set()
        self._unconfirmed: dict[int, tuple[str, Callable[[Any], None]]] = {}
        self._returned: set[str] = set()
        self._published = 0
        self.ended = ""  # why it can no longer be used
        self.blocked = ""  # the alarm for which the server has stopped reading from it

    @classmethod
    async def opened(cls, told: Told, within: float, then: Callable[[Line], Awaitable[object]] | None = None) -> Line:
        """`then`: what else must succeed in that time. Raises OSError."""
        line = cls(told)
        try:
            async with asyncio.timeout(within):
                await line._open(within)
                if then:
                    await then(line)
        except BaseException:
            line.close()
            raise
        return line

    async def _open(self, within: float) -> None:
        told, tls = self._told, self._told.get("tls")
        found = await self._loop.getaddrinfo(told["host"], None, type=socket.SOCK_STREAM)
        parameters = pika.ConnectionParameters(
            str(secrets.choice(found)[4][0]),  # of a headless Service, pika would always begin with the same pod
            told["port"],
            told["vhost"],
            pika.PlainCredentials(told["user"], told["password"]),
            heartbeat=_HEARTBEAT_S,
            ssl_options=None if tls is None else pika.SSLOptions(tls_context(tls)),
            connection_attempts=1,
            socket_timeout=within,
            stack_timeout=2 * within,
            client_properties={"connection_name": "holdfast"},
        )

        def connect(done: Callable[[Any], None]) -> None:
            self._connection = AsyncioConnection(parameters, done, self._end, self._end, self._loop)

        await self._call(connect)
        self._connection.add_on_connection_blocked_callback(self._on_alarm)
        self._connection.add_on_connection_unblocked_callback(self._on_alarm)
        self._channel = await self._call(lambda done: self._connection.channel(on_open_callback=done))
        self._channel.add_on_close_callback(self._end)
        self._channel.add_on_cancel_callback(lambda _: self.close("the server has cancelled the consumer"))
        self._channel.add_on_return_callback(lambda *returned: self._returned.add(returned[-1].decode()))
        await self._call(lambda done: self._channel.confirm_delivery(self._on_confirm, done))

    async def declare(self, *, passive: bool = False) -> int:
        """Makes holdfast's queue, or with `passive` only looks for it. Returns the number of its consumers."""
        name, how = self._told["queue"], {key: self._told[key] for key in ("durable", "arguments")}
        frame = await self._call(lambda done: self._channel.queue_declare(name, passive, callback=done, **how))
        return int(frame.method.consumer_count)

    async def delete(self) -> None:
        await self._call(lambda done: self._channel.queue_delete(self._told["queue"], callback=done))

    async def publish(self, text: str) -> str:
        """Returns "ack", "nack", or "return" where no queue has taken it."""

        def send(done: Callable[[Any], None]) -> None:
            properties = pika.BasicProperties(delivery_mode=2 if self._told["persistent"] else 1)
            self._channel.basic_publish("", self._told["queue"], text.encode(), properties, mandatory=True)
            self._published += 1
            self._unconfirmed[self._published] = (text, done)

        return str(await self._call(send))

    async def consume(self, take: Callable[[int, str, bool], None]) -> None:
        """`take` gets the tag and the text of each message, and whether it may have been delivered before."""

        def deliver(_channel: object, method: Any, _properties: object, body: bytes) -> None:
            take(method.delivery_tag, body.decode(errors="replace"), method.redelivered)

        await self._call(lambda done: self._channel.basic_qos(prefetch_count=_PREFETCH, callback=done))
        await self._call(lambda done: self._channel.basic_consume(self._told["queue"], deliver, callback=done))

    def ack(self, tag: int) -> bool:
        """Acknowledges all up to this one. Whether that was sent: AMQP does not confirm it."""
        if sent := not self.ended and bool(self._channel.is_open):
            self._channel.basic_ack(tag, multiple=True)
        return sent

    async def until(self, start: Callable[[Callable[[Any], None]], Awaitable[object]]) -> None:
        """Waits until the function that `start` gets is called."""
        called: list[Callable[[Any], None]] = []
        waiting = self._call(called.append)
        try:
            await start(called[0])
            await waiting
        finally:
            waiting.cancel()

    def close(self, why: str = "the connection was given up") -> None:
        """Says goodbye without waiting. If the server is silent, its missing heartbeats end the connection."""
        self.ended = self.ended or why
        for future in [*self._awaited]:
            if not future.done():
                future.set_exception(ConnectionError(self.ended))
        with contextlib.suppress(pika.exceptions.AMQPError):
            if self._connection and not (self._connection.is_closing or self._connection.is_closed):
                self._connection.close()

    def _call(self, start: Callable[[Callable[[Any], None]], object]) -> asyncio.Future[Any]:
        if self.ended:
            raise ConnectionError(self.ended)
        future = self._loop.create_future()
        try:
            start(lambda answer: None if future.done() else future.set_result(answer))
        except pika.exceptions.AMQPError as error:
            self._end(None, error)
            raise ConnectionError(self.ended) from error
        self._awaited.add(future)
        future.add_done_callback(self._awaited.discard)
        return future

    def _end(self, _: object, error: BaseException) -> None:
        self.close(repr(_root_cause(error)))

    def _on_alarm(self, _: object, frame: Any) -> None:
        self.blocked = getattr(frame.method, "reason", "")

    def _on_confirm(self, frame: Any) -> None:
        last, verdict = frame.method.delivery_tag, "ack" if isinstance(frame.method, Basic.Ack) else "nack"
        for tag in [one for one in self._unconfirmed if one <= last] if frame.method.multiple else [last]:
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


async def _drain(line: Line) -> dict[str, Any]:
    """Takes everything up to a mark of its own: the number of messages that a server tells may be stale."""
    mark, taken = f"end:{secrets.token_hex(8)}", list[tuple[str, bool]]()
    try:
        while await line.declare(passive=True):  # what a consumer holds comes back only when the server misses it
            await asyncio.sleep(_EVERY_S)
    except ConnectionError as error:
        if "NOT_FOUND - no queue" in str(error):  # it has gone with a server, and so have its messages
            return {"messages": []}
        raise

    async def start(done: Callable[[Any], None]) -> None:
        def take(tag: int, text: str, again: bool) -> None:
            line.ack(tag)
            if text == mark:
                done(None)
            else:
                taken.append((text, again))

        if await line.publish(mark) != "ack":
            raise ConnectionError("the queue has not accepted the mark for its end")
        await line.consume(take)

    await line.until(start)
    return {"messages": taken}


def _query(ask: Callable[[Line], Awaitable[object]]) -> Callable[[Told, float], Awaitable[dict[str, Any]]]:
    async def query(question: Told, within: float) -> dict[str, Any]:
        try:
            async with asyncio.timeout(within):
                with contextlib.closing(await Line.opened(question, within)) as line:
                    answer = await ask(line)
        except OSError as error:
            return {"error": words_of(error)}
        return answer if isinstance(answer, dict) else {}

    return query


QUERIES = {
    "sign_in": _query(lambda _: asyncio.sleep(0)),
    "declare": _query(Line.declare),
    "delete": _query(Line.delete),
    "drain": _query(_drain),
}
