"""The writers' rows as one PostgreSQL member has them."""

from __future__ import annotations

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline, eventually
from holdfast.clients.sql import Row, SqlClient, SqlError
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.traffic import Traffic
from holdfast.stores.postgres.cluster import Postgres
from holdfast.stores.postgres.members import OWN_VIEW
from holdfast.verdicts.ledger import StoredRow, row_of_table

_READ_S = 15.0  # seconds for one reading of a few thousand rows on a busy node
CATCH_UP_S = 30.0  # seconds until a replica has replayed what the primary had written when it was asked
_DIRECT = "SELECT client, seq, payload, checksum FROM {table} WHERE ledger_id = %s"
WRITTEN = "SELECT pg_current_wal_lsn()::text AS position"
_REPLAYED = "SELECT pg_is_in_recovery() AND pg_last_wal_replay_lsn() >= %s::pg_lsn AS caught_up"


def rows_at(database: Postgres, host: str, traffic: Traffic) -> list[StoredRow]:
    """The rows of the system's clients and of holdfast's writers on one member. Raises SqlError."""
    direct = own_rows(database.sql, host, database.table, traffic.ledger) if traffic.writes_directly else []
    return [*traffic.stored(host), *direct]


def own_rows(sql: SqlClient, host: str, table: str, ledger: str) -> list[StoredRow]:
    """Those of holdfast's writers. Raises SqlError."""
    return [_direct(ledger, row) for row in sql.ask(host, _DIRECT.format(table=table), [ledger], within=_READ_S)]


def _direct(ledger: str, row: Row) -> StoredRow:
    return row_of_table(ledger, str(row["client"]), int(row["seq"]), str(row["payload"]), str(row["checksum"]))


def timeline_of(database: Postgres, pod: Pod) -> int:
    """Raises SqlError."""
    return int(database.sql.ask(pod.ip, OWN_VIEW)[0]["timeline"])


def catch_up(database: Postgres, pod: Pod, position: str, within: float = CATCH_UP_S, timeline: int = 0) -> None:
    """Waits until a replica has replayed up to this position of this timeline.

    The position alone proves nothing: until it is rewound, a former primary may be beyond it on its old timeline.
    """

    def lacks(_: Deadline) -> list[str]:
        if (own := timeline_of(database, pod)) < timeline:
            return [f"it is on timeline {own}, and the leader on {timeline}"]
        return [] if database.sql.value(pod.ip, _REPLAYED, [position]) else ["it has not replayed the leader's writes"]

    matcher: ComplaintMatcher[list[str]] = without_complaints("caught up", list)
    eventually(lacks, matcher, within, f"{pod.name} does not catch up", retrying=(SqlError,))
