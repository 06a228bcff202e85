"""Sabotage WB-S-10: options for a pool that opens its connections at startup and never reconnects."""

from typing import Any, Self

import psycopg

_SIZE = 8


class _StartupOnlyConnection(psycopg.Connection):
    """A connection class that fails to connect once the pool's initial connections have been opened."""

    opened = 0

    @classmethod
    def connect(cls, *arguments: Any, **options: Any) -> Self:
        """Open a connection for the first eight successful calls, and raise `OperationalError` from then on.

        This is a deliberate bug: the pool fills at startup, but can never replace a broken connection.
        """
        if cls.opened >= _SIZE:
            raise psycopg.OperationalError("the connection is closed")
        connection = super().connect(*arguments, **options)
        cls.opened += 1
        return connection


OPTIONS = {"connection_class": _StartupOnlyConnection, "min_size": _SIZE, "max_size": _SIZE}
