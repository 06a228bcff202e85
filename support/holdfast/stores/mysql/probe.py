"""The writer to a MySQL or a MariaDB. It runs in the observer's pod."""

from __future__ import annotations

import socket
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pymysql

from holdfast.plugin.probe import BlockingProbe, Result
from holdfast.stores.mysql.queries import MysqlConnection, begin_and_identify, connect, execute_sql, format_mysql_error

# Rejections due to max_connect_errors or the account's limits: the server is up, and the writer may be the cause.
_LIMIT_ERRORS = tuple(f"not connected: ({code}," for code in (1129, 1203, 1226))
_COMMIT = "COMMIT /* holdfast */"
# A commit that waits for other members outlives its client, and keeps one of the server's max_connections.
_STUCK_SQL = f"SELECT COUNT(*) AS commits FROM information_schema.PROCESSLIST WHERE INFO = '{_COMMIT}' AND TIME >= 2"
_MAX_STUCK_COMMITS = 3


class MysqlWriter(BlockingProbe[MysqlConnection]):
    """Inserts one row per attempt, each in its own transaction.

    An error before COMMIT means that nothing is stored.
    """

    errors = (pymysql.Error,)

    def __init__(self, spec: Mapping[str, Any]) -> None:
        super().__init__(spec, within=3.0)
        self._settings = spec
        self._unconfirmed: set[int] = set()  # the commits sent since the last confirmed one
        self._insert_sql = f"INSERT INTO `{spec['table']}` (client, seq, note) VALUES (%s, %s, %s)"

    async def attempt(self, seq: int) -> Result:
        """Insert one row. A rejection by a connection limit is marked, so that it is not blamed on the server."""
        result = await super().attempt(seq)
        return replace(result, unreadable=result.error.startswith(_LIMIT_ERRORS))

    def connect(self) -> MysqlConnection:
        return connect(self._settings, self.within)

    def send(self, connection: MysqlConnection, seq: int) -> Result:
        """Insert and commit row number `seq`, unless the server is a replica or earlier commits are stuck."""
        try:
            connection.select_db(self._settings["database"])  # replication filters go by the default database
            identity = begin_and_identify(connection, self._settings)
            if not identity["primary"]:  # a row on a replica would be an errant transaction
                return Result("fail", f"{identity['server']} is read-only, or a replica")
            if (
                len(self._unconfirmed) >= _MAX_STUCK_COMMITS
                and execute_sql(connection, _STUCK_SQL)[0]["commits"] >= _MAX_STUCK_COMMITS
            ):
                return Result("fail", f"earlier commits are still waiting on {identity['server']}")
            execute_sql(connection, self._insert_sql, self.name, seq, str(self.note(seq)))
        except pymysql.Error as error:
            return Result("fail", format_mysql_error(error))
        self._unconfirmed.add(seq)
        execute_sql(connection, _COMMIT)  # if this fails, the outcome is unknown: other members may still have the row
        self._unconfirmed.clear()
        return Result("ok", answered_by=identity["server"])

    def disconnect(self, connection: MysqlConnection) -> None:
        connection.close()

    def socket_of(self, connection: MysqlConnection) -> socket.socket | None:
        """Return the connection's underlying socket, or None if it is closed."""
        sock: socket.socket | None = connection._sock
        return sock


LONGEST_RUN_S = 24 * 3600.0  # its rows never expire
PROBE = MysqlWriter
