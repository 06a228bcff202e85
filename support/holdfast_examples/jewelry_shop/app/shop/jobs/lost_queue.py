"""A worker outlives the loss of its connection to the queue, whatever it had not acknowledged yet."""

import os
from typing import Any

from kombu.transport import redis as transport

_CONNPARAMS = transport.Channel._connparams


class Unacknowledged(transport.QoS):
    """What the queue has delivered and the worker has not acknowledged.

    Once the connection is gone nothing is told to the queue, which delivers it again after CELERY_VISIBILITY_S.
    kombu 5.7 would look for the settings of the lost connection, and its AttributeError ends the worker.
    """

    @property
    def _lost(self) -> bool:
        return self.channel.connection is None or self.channel.connection.client is None

    def ack(self, delivery_tag: str) -> None:
        """Says that it is done; a job may end after the connection that brought it."""
        if not self._lost:
            super().ack(delivery_tag)

    def reject(self, delivery_tag: str, requeue: bool = False) -> None:
        """Says that it will not be done here."""
        if not self._lost:
            super().reject(delivery_tag, requeue)

    def restore_unacked(self, client: Any = None) -> Any:
        """Gives all of it back."""
        if self._lost:
            self._delivered.clear()
            return None
        return super().restore_unacked(client)


def _unregistering_first(channel: Any, asynchronous: bool = False) -> dict[str, Any]:
    """Parameters of connections that leave the event loop before they close; kombu 5.7 closes first.

    A pool process that replaces a dead one inherits the sockets, and epoll reports a closed socket while a copy is
    open. The next socket with that descriptor would seem readable, and the worker would block on it without a timeout.
    """
    parameters = _CONNPARAMS(channel, asynchronous)

    class Connection(parameters["connection_class"]):
        def disconnect(self, *args: Any, **kwargs: Any) -> None:
            if channel._registered and self.pid == os.getpid():  # a pool process shares its parent's epoll
                channel._on_connection_disconnect(self)
            super().disconnect(*args, **kwargs)

    return {**parameters, "connection_class": Connection} if asynchronous else parameters


def install() -> None:
    """For every connection that is made from now on."""
    transport.Channel.QoS = Unacknowledged
    transport.Channel._connparams = _unregistering_first
