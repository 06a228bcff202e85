"""A psycopg connection that never waits past the deadline of the current HTTP request."""

import time
from typing import Any

import psycopg
from psycopg import errors

from shop.config import config
from shop.request import current_request
from shop.sabotage import sabotaged

_pinned_hosts: list[str] = []  # the first primary's address, for the sabotage pin_leader_address


class DeadlineExceededError(psycopg.OperationalError):
    """The database did not respond before the deadline, and the connection was closed."""


class DeadlineConnection(psycopg.Connection[Any]):
    """Limits every wait for the server to the request's deadline, or outside a request to DB_DEADLINE_S.

    Nothing else helps against a frozen server. Its kernel keeps acknowledging packets, so TCP timeouts do not fire, and
    its own timeouts are frozen with it.
    """

    wait_limit_s: float | None = None  # overrides the deadline; the health checker sets it

    @classmethod
    def connect(cls, conninfo: str = "", **kwargs: Any) -> "DeadlineConnection":
        """Connect to PostgreSQL. With the sabotage `pin_leader_address`, always use the first primary's IP address."""
        if not sabotaged("pin_leader_address"):
            return super().connect(conninfo, **kwargs)
        if _pinned_hosts:
            kwargs["host"] = _pinned_hosts[0]
        connection = super().connect(conninfo, **kwargs)
        if not _pinned_hosts:
            row = connection.execute("SELECT host(inet_server_addr())").fetchone()
            _pinned_hosts.append(next(iter(row.values())) if isinstance(row, dict) else row[0])
            if not connection.autocommit:
                connection.rollback()
        return connection

    def wait(self, gen: Any, *args: Any, timeout: float | None = None, **kwargs: Any) -> Any:
        """Wait for the server until the deadline, and close the connection after an error that makes it unusable.

        psycopg does all of its waiting in this method.
        """
        limit = self._remaining_seconds()
        limit = limit if timeout is None else min(limit, timeout)
        try:
            if limit <= 0:
                raise errors._WaitTimeout("no time left")
            return super().wait(gen, *args, timeout=limit, **kwargs)
        except errors._WaitTimeout as error:
            self.close()
            raise DeadlineExceededError("no answer from the database in time") from error
        except (errors.LockNotAvailable, errors.QueryCanceled):
            # A primary whose Patroni is frozen never learns that it was replaced. Its commits hang for lack of a
            # replica, and keep their locks. A client that was blocked by one must reconnect to find the new primary.
            if not sabotaged("keep_blocked_connections"):
                self.close()
                self._drain_pool_if_closed()
            raise
        except psycopg.OperationalError:
            self._drain_pool_if_closed()
            raise
        except errors.ReadOnlySqlTransaction:
            # The server is now a replica, so the pool must not reuse this connection.
            self.close()
            raise

    def _drain_pool_if_closed(self) -> None:
        """If this connection is closed, have its pool replace the other connections, which are probably dead too.

        Otherwise the pool would try them one by one, with pauses of a second or more. A request would then give up
        after DB_POOL_WAIT_S, although the new primary is up.
        """
        pool = getattr(self, "_pool", None)  # the health checker's connection has no pool
        if self.closed and pool is not None:
            pool.drain()

    def _remaining_seconds(self) -> float:
        """Return how many seconds the next wait for the server may take."""
        if self.wait_limit_s is not None:
            return self.wait_limit_s
        state = current_request()
        if state is None:
            return config.db_deadline_s
        return state.deadline - time.monotonic()
