"""WB-S-10: options for a pool that opens its connections at the start and never another one."""

from typing import Any, Self

import psycopg

_SIZE = 8


class _FirstOnly(psycopg.Connection):
    opened = 0

    @classmethod
    def connect(cls, *arguments: Any, **options: Any) -> Self:
        if cls.opened >= _SIZE:
            raise psycopg.OperationalError("the connection is closed")
        connection = super().connect(*arguments, **options)
        cls.opened += 1
        return connection


OPTIONS = {"connection_class": _FirstOnly, "min_size": _SIZE, "max_size": _SIZE}
