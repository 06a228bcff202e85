"""Patches kombu's Redis transport, so that a worker with unacknowledged jobs survives the loss of its broker."""

import os
from typing import Any

from kombu.transport import redis as transport

_ORIGINAL_CONNPARAMS = transport.Channel._connparams


class DisconnectSafeQoS(transport.QoS):
    """Tracks unacknowledged messages, and sends nothing to the broker once the connection is lost.

    The broker redelivers them after CELERY_VISIBILITY_S. kombu 5.7 would read the settings of the lost connection, and
    the resulting AttributeError would end the worker.
    """

    @property
    def _is_disconnected(self) -> bool:
        return self.channel.connection is None or self.channel.connection.client is None

    def ack(self, delivery_tag: str) -> None:
        """Acknowledge a message, unless the connection that delivered it was lost while the job ran."""
        if not self._is_disconnected:
            super().ack(delivery_tag)

    def reject(self, delivery_tag: str, requeue: bool = False) -> None:
        """Reject a message, unless the connection that delivered it is lost."""
        if not self._is_disconnected:
            super().reject(delivery_tag, requeue)

    def restore_unacked(self, client: Any = None) -> Any:
        """Return all unacknowledged messages to the queue, or just forget them if the connection is lost."""
        if self._is_disconnected:
            self._delivered.clear()
            return None
        return super().restore_unacked(client)


def _patched_connparams(channel: Any, asynchronous: bool = False) -> dict[str, Any]:
    """Return kombu's connection parameters, with a connection class that leaves the event loop before it closes.

    kombu 5.7 closes first. A pool process that replaces a dead one inherits the sockets, and epoll keeps reporting a
    closed socket while a copy is open. The next socket with that descriptor would seem readable, and the worker would
    block on it without a timeout.
    """
    parameters = _ORIGINAL_CONNPARAMS(channel, asynchronous)

    class Connection(parameters["connection_class"]):
        def disconnect(self, *args: Any, **kwargs: Any) -> None:
            """Unregister the socket from the event loop, and then close it."""
            if channel._registered and self.pid == os.getpid():  # a pool process shares its parent's epoll
                channel._on_connection_disconnect(self)
            super().disconnect(*args, **kwargs)

    return {**parameters, "connection_class": Connection} if asynchronous else parameters


def install() -> None:
    """Apply this module's patches to kombu, for all broker connections that are opened from now on."""
    transport.Channel.QoS = DisconnectSafeQoS
    transport.Channel._connparams = _patched_connparams
