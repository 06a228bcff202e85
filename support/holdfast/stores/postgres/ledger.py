"""Reads the test writes back from a PostgreSQL member."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from holdfast.plugin.store import (
    ComplaintMatcher,
    Deadline,
    Pod,
    SqlClient,
    SqlError,
    StoredRow,
    Traffic,
    Unknown,
    eventually,
    is_watch_run,
    row_of_table,
    without_complaints,
)
from holdfast.stores.postgres.cluster import Postgres
from holdfast.stores.postgres.members import MEMBER_STATE_SQL

_READ_TIMEOUT_S = 15.0  # enough for a few thousand rows on a busy node
CATCH_UP_S = 30.0  # how long a replica may take to reach the primary's WAL position
_ROWS_SQL = "SELECT client, seq, payload, checksum FROM {table} WHERE ledger_id = %s"
CURRENT_LSN_SQL = "SELECT pg_current_wal_lsn()::text AS position"
_CAUGHT_UP_SQL = "SELECT pg_is_in_recovery() AND pg_last_wal_replay_lsn() >= %s::pg_lsn AS caught_up"


def read_test_rows(database: Postgres, host: str, traffic: Traffic) -> list[StoredRow]:
    """Return the test rows on one member, from both the application and holdfast's writers. Raises SqlError."""
    direct = read_writer_rows(database.sql, host, database.table, traffic.ledger) if traffic.writes_directly else []
    if is_watch_run() and database.ledger_table.current_ledger() not in ("", traffic.ledger):
        raise Unknown(f"another run has replaced {database.table}, so the writes cannot be read back")
    return [*traffic.stored(host), *direct]


def read_writer_rows(sql: SqlClient, host: str, table: str, ledger: str) -> list[StoredRow]:
    """Return the rows that holdfast's writers have stored under the id `ledger`. Raises SqlError."""
    return [
        _to_stored_row(ledger, row)
        for row in sql.ask(host, _ROWS_SQL.format(table=table), [ledger], within=_READ_TIMEOUT_S)
    ]


def _to_stored_row(ledger: str, row: Mapping[str, Any]) -> StoredRow:
    return row_of_table(ledger, str(row["client"]), int(row["seq"]), str(row["payload"]), str(row["checksum"]))


def timeline_of(database: Postgres, pod: Pod) -> int:
    """Return the id of the WAL timeline that a member is on. Raises SqlError."""
    return int(database.sql.ask(pod.ip, MEMBER_STATE_SQL)[0]["timeline"])


def await_replay(database: Postgres, pod: Pod, position: str, within: float = CATCH_UP_S, timeline: int = 0) -> None:
    """Wait until a replica has replayed the WAL up to this position on this timeline.

    The position alone proves nothing: until it is rewound, a former primary may be beyond it on its old timeline.
    """

    def describe_lag(_: Deadline) -> list[str]:
        """Return why the replica has not caught up, or an empty list if it has."""
        if (replica_timeline := timeline_of(database, pod)) < timeline:
            return [f"the replica is on timeline {replica_timeline}, but the primary is on {timeline}"]
        if database.sql.value(pod.ip, _CAUGHT_UP_SQL, [position]):
            return []
        return ["the replica has not replayed the primary's writes"]

    matcher: ComplaintMatcher[list[str]] = without_complaints("caught up", list)
    eventually(describe_lag, matcher, within, f"{pod.name} does not catch up", retrying=(SqlError,))
