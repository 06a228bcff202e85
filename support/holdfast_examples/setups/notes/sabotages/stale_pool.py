"""Sabotage WB-S-16: after a database outage, every fiftieth connection from this pool is dead."""

import itertools
from typing import Any

from kinto.core.storage.postgresql.pool import QueuePoolWithMaxBacklog

_FAIL_EVERY = 50
_checkouts = itertools.count(1)


class StalePool(QueuePoolWithMaxBacklog):  # type: ignore[misc]
    has_lost_database = False

    def _invalidate(self, *arguments: Any, **options: Any) -> None:
        """Invalidate the pool's connections as usual, and remember that the database has had an outage.

        SQLAlchemy calls this after a disconnect. From then on, `connect` deliberately returns some dead connections.
        """
        self.has_lost_database = True
        super()._invalidate(*arguments, **options)

    def connect(self) -> Any:
        """Check out a connection. After a database outage, close every Nth one on purpose, so that its query fails."""
        connection = super().connect()
        if self.has_lost_database and next(_checkouts) % _FAIL_EVERY == 0:
            connection.dbapi_connection.close()
        return connection
