"""The database engine's entry point: Django imports `DatabaseWrapper` from a module named `base`."""

import time
from typing import Any

from django.db.backends.postgresql.base import DatabaseWrapper as PostgresWrapper
from psycopg_pool import TooManyRequests
from psycopg_pool.base import AttemptWithBackoff

from shop.database.connection import DeadlineExceededError
from shop.health.checker import database_is_down
from shop.request import current_request

# After a failed connection attempt the pool backs off for 1, 2, 4 ... seconds, and it has no setting for this.
# A planned switchover takes only two seconds, and requests should not wait much longer than that.
AttemptWithBackoff.INITIAL_DELAY = 0.5
AttemptWithBackoff.DELAY_BACKOFF = 1.0

_MAX_WAITERS_IN_OUTAGE = (
    1  # requests per process that may wait while the database is down; one is enough to notice its recovery
)


class DatabaseWrapper(PostgresWrapper):
    """Makes requests fail fast during an outage, and records whether a failed request may have been committed."""

    def get_new_connection(self, conn_params: dict[str, Any]) -> Any:
        """Get a connection from the pool, or fail at once if waiting for one is pointless.

        A request that is past its deadline would only get the connection closed. While the database is down, only one
        request may wait.
        """
        state = current_request()
        if state is not None and time.monotonic() >= state.deadline:
            raise DeadlineExceededError("no time left")
        if (
            state is not None
            and database_is_down()
            and self.pool.get_stats()["requests_waiting"] >= _MAX_WAITERS_IN_OUTAGE
        ):
            # A backlog would hit the new primary while it is still slow, and compete with new requests. They would
            # then keep failing for seconds after the recovery.
            raise TooManyRequests("the database is away, and somebody waits for it already")
        return super().get_new_connection(conn_params)

    def set_autocommit(self, autocommit: bool, *args: Any, **kwargs: Any) -> None:
        """Set autocommit as Django does, but do not reconnect just to end a transaction that has lost its
        connection.
        """
        if autocommit and self.connection is None:
            return  # the next transaction reconnects, which sets autocommit
        super().set_autocommit(autocommit, *args, **kwargs)

    def _commit(self) -> Any:
        """Commit, and record that COMMIT was sent. From then on, a failure's outcome is `unknown`, not `not_done`."""
        state = current_request()
        if self.connection is not None and state is not None:
            state.commit_sent = True
        return super()._commit()
