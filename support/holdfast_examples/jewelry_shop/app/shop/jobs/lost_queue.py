"""A worker outlives the loss of its connection to the queue, whatever it had not acknowledged yet."""

from typing import Any

from kombu.transport import redis as transport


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


def install() -> None:
    """For every connection that is made from now on."""
    transport.Channel.QoS = Unacknowledged
