"""The publisher and the consumer of holdfast's test queue, which run in the observer's pod."""

from __future__ import annotations

import asyncio
import math
import time
from abc import abstractmethod
from collections.abc import Mapping
from typing import Any

from holdfast.plugin.probe import Consumed, LedgerProbe, Result, describe_network_error
from holdfast.stores.rabbitmq.queries import AmqpConnection

LONGEST_RUN_S = 1500.0  # a policy may drop messages after half an hour
_CONNECT_TIMEOUT_S = 3.0
_CONFIRM_TIMEOUT_S = 3.0
_RECONNECT_INTERVAL_S = 0.2  # a connection costs a server far more than a message
_MAX_DELIVERIES_PER_RESULT = 500


class _AmqpProbe(LedgerProbe):
    """A probe that keeps one AMQP connection at a time, as an application does, and reconnects when it closes."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, _CONNECT_TIMEOUT_S + _CONFIRM_TIMEOUT_S)
        self._spec = spec
        self._queue = str(spec["queue"])
        self._connection: AmqpConnection | None = None
        self._connect_task: asyncio.Task[AmqpConnection | str] | None = None
        self._last_connect_at = -math.inf

    @abstractmethod
    async def _prepare_connection(self, connection: AmqpConnection) -> None:
        """Prepare a newly opened connection for publishing or consuming."""

    def _start_connecting(self) -> asyncio.Task[AmqpConnection | str] | None:
        """Return the connect task that concurrent attempts share, starting it if needed. None if it is too soon."""
        if self._connect_task is None or self._connect_task.done():
            if time.monotonic() < self._last_connect_at + _RECONNECT_INTERVAL_S:
                return None
            self._last_connect_at = time.monotonic()
            self._connect_task = asyncio.create_task(self._open())
        return self._connect_task

    async def _open(self) -> AmqpConnection | str:
        """Open and prepare a new connection. Return it, or an error message."""
        try:
            self._connection = await AmqpConnection.establish(self._spec, _CONNECT_TIMEOUT_S, self._prepare_connection)
        except OSError as error:
            return f"not connected: {describe_network_error(error)}"
        return self._connection

    async def _get_connection(self) -> AmqpConnection | Result:
        """Return an open connection, reconnecting if needed, or else the result to report for this attempt."""
        if self._connection and not self._connection.close_reason:
            return self._connection
        if (opening := self._start_connecting()) is None:
            return Result("unsent")
        connection = await asyncio.shield(opening)
        return Result("fail", connection) if isinstance(connection, str) else connection

    def close(self) -> None:
        if self._connect_task:
            self._connect_task.cancel()
        if self._connection:
            self._connection.close()


class AmqpPublisher(_AmqpProbe):
    """Publishes with `mandatory`, and waits for the confirm. It reconnects after a timeout, unless `keeps` is set."""

    _unroutable = False

    async def _prepare_connection(self, connection: AmqpConnection) -> None:
        """Declare the queue again if it was lost with a server, as an application would."""
        if self._unroutable:
            self._unroutable = False
            await connection.declare()

    async def attempt(self, seq: int) -> Result:
        """Publish message number `seq`. The outcome is "ok" if confirmed, "fail" if not queued, "info" if unknown."""
        connection = await self._get_connection()
        if isinstance(connection, Result):
            return connection
        if connection.close_reason or connection.blocked_reason:
            return Result(
                "fail", connection.close_reason or f"the server blocks publishers: {connection.blocked_reason}"
            )
        sent = time.monotonic()
        try:
            async with asyncio.timeout(_CONFIRM_TIMEOUT_S):
                confirmation = await connection.publish(str(self.note(seq)))
        except OSError as error:
            if not (self._spec.get("keeps") or connection.blocked_reason):
                connection.close()
            return Result("info", f"not confirmed: {describe_network_error(error)}", sent=sent, key=self._queue)
        if confirmation == "ack":
            return Result("ok", sent=sent, key=self._queue)
        if confirmation == "nack":
            return Result("info", "the server responded with basic.nack", sent=sent, key=self._queue)
        self._unroutable = True
        connection.close()
        return Result("fail", "the message was returned as unroutable", sent=sent, key=self._queue)


class AmqpConsumer(_AmqpProbe):
    """Consumes the test queue. It acknowledges a message only when an attempt reports its delivery."""

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec)
        self._arrived: list[tuple[AmqpConnection, int, Consumed]] = []
        self._delivery_count = 0

    def intent(self, seq: int) -> Mapping[str, Any]:
        """Return no details of a planned write for the journal, because a consumer writes nothing."""
        del seq
        return {}

    async def _prepare_connection(self, connection: AmqpConnection) -> None:
        """Subscribe to the test queue, and buffer its deliveries for the next attempt."""

        def on_message(tag: int, text: str, redelivered: bool) -> None:
            self._delivery_count += 1
            position = None if redelivered else self._delivery_count
            self._arrived.append((connection, tag, Consumed("deliver", text, key=self._queue, position=position)))

        await connection.consume(on_message)

    async def attempt(self, seq: int) -> Result:
        """Report and acknowledge the messages that have arrived since the last attempt."""
        del seq
        if not self._arrived:
            connection_or_failure = await self._get_connection()
            if isinstance(connection_or_failure, Result):
                return connection_or_failure
        batch = self._arrived[:_MAX_DELIVERIES_PER_RESULT]
        self._arrived = self._arrived[_MAX_DELIVERIES_PER_RESULT:]
        last_tags = {connection: tag for connection, tag, _ in batch}
        acked_connections = {connection for connection, tag in last_tags.items() if connection.ack(tag)}
        events = [delivery for _, _, delivery in batch]
        for connection, _, delivery in batch:
            if connection in acked_connections:
                events.append(Consumed("ack", delivery.note, "info", self._queue))
        return Result("ok", consumed=events)


def PROBE(spec: Mapping[str, Any]) -> LedgerProbe:  # noqa: N802 (the name that the observer looks for)
    """Return a consumer if the spec sets `consumes`, or else a publisher."""
    return AmqpConsumer(spec) if spec.get("consumes") else AmqpPublisher(spec)
