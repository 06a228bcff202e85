"""The restore drill's queries on the restored copy and the live server: identity, tables and test rows."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Set
from dataclasses import dataclass
from datetime import UTC, datetime

from holdfast.plugin.store import Explanation, SqlClient, SqlError, StoredRow, Unknown, row_of_table

_READ_TIMEOUT_S = 30.0
_STARTED = "extract(epoch FROM pg_postmaster_start_time())::numeric(20, 6)::text"
_IDENTITY = f"""
SELECT {_STARTED} AS started, pg_is_in_recovery() AS recovering,
  extract(epoch FROM clock_timestamp() - pg_postmaster_start_time())::float AS age"""  # noqa: S608 - constants
# The check and the write share a transaction, so that the write can reach only the server that was verified.
_WRITE = f"""
DO $$ BEGIN
    IF {_STARTED} <> '{{started}}' THEN RAISE EXCEPTION 'the server has restarted'; END IF;
    {{statement}};
END $$"""
_CREATE_SCHEMA = "CREATE SCHEMA holdfast_{mark}"
_INSERT_ROW = "INSERT INTO {table} (ledger_id, client, seq, payload, checksum) VALUES ('{mark}', 'copy', 0, '', '')"
_ROWS = "SELECT client, seq, payload, checksum FROM {table} WHERE ledger_id = %s"
_REPLAYED = "SELECT extract(epoch FROM pg_last_xact_replay_timestamp())::float"
# The table `c` and all below it. pg_partition_tree omits children by inheritance, such as a hypertable's chunks.
TABLE_AND_CHILDREN = """CASE WHEN c.relhassubclass THEN ARRAY(
  WITH RECURSIVE tree (relid) AS (SELECT c.oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = relid)
  SELECT relid FROM tree) ELSE ARRAY[c.oid] END"""
# By sizes and statistics, which every account may read. A table that was emptied keeps its size until a vacuum.
# Reading the size of a locked table would wait for the lock. An unlogged table counts only if the profile names it.
_TABLES = f"""
WITH locked AS (
  SELECT relation FROM pg_locks JOIN pg_database ON pg_database.oid = database
  WHERE mode = 'AccessExclusiveLock' AND datname = current_database() AND NOT %s
), known AS (
  SELECT ARRAY[c.relname::text, n.nspname || '.' || c.relname, c.oid::regclass::text] AS names, EXISTS (
    SELECT FROM pg_class part
    WHERE part.oid = ANY ({TABLE_AND_CHILDREN})
      AND CASE WHEN part.oid IN (SELECT relation FROM locked) THEN true ELSE pg_relation_size(part.oid) > 0 END
      AND (%s OR pg_stat_get_live_tuples(part.oid) > 0 OR part.reltuples > 0)
  ) AS filled, c.relpersistence = 'p' AS logged
  FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
  WHERE c.relkind IN ('r', 'p') AND c.relpersistence <> 't' AND NOT c.relispartition
    AND n.nspname NOT IN ('pg_catalog', 'information_schema') AND n.nspname || '.' || c.relname <> %s
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e'))
SELECT names[2] AS name, NULL AS has_rows FROM known WHERE filled AND (logged OR names && %s::text[])
UNION ALL SELECT name, bool_or(filled) FROM unnest(%s::text[]) AS wanted (name)
JOIN known ON names && ARRAY[name, lower(name)] GROUP BY name"""  # noqa: S608 - constants
_NO_TABLE = ("42P01", "3F000")  # SQLSTATEs undefined_table and invalid_schema_name
_AGE_TOLERANCE_S = 5.0  # how much older than the drill a new server may seem


@dataclass(frozen=True, slots=True)
class TableContents:
    """Which tables of a database have rows, not counting holdfast's test table."""

    tables_with_rows: Set[str]
    named: Mapping[str, bool]  # those of the profile's `tables` that exist -> whether each has rows


@dataclass(frozen=True, slots=True)
class DrillServer:
    """A client for the live server or for a restored copy. Its methods raise SqlError."""

    sql: SqlClient
    address: str
    table: str  # holdfast's test table

    def started(self) -> str:
        """Return the server's start time, which is all that distinguishes a physical copy from the live server."""
        return str(self.sql.ask(self.address, _IDENTITY)[0]["started"])

    def write(self, live: DrillServer, age_s: float, mark: str, *, into_table: bool) -> bool:
        """Commit a test write on the restored copy and return True, or return False if it is still in recovery.

        Raise Unknown, without writing, if this is the live server or one that is older than the copy's `age_s`. With
        `into_table`, insert a row into the test table instead of creating a schema. `mark` names either.
        """
        identity = self.sql.ask(self.address, _IDENTITY)[0]
        if identity["started"] == live.started() or float(identity["age"]) > age_s + _AGE_TOLERANCE_S:
            raise Unknown(
                Explanation(
                    "The copy's address leads to the live database, or to a server that was already running, so "
                    "nothing was written to it.",
                    remedies=["Let the copy's objects start a server of their own."],
                )
            )
        if identity["recovering"]:
            return False
        template = _INSERT_ROW if into_table else _CREATE_SCHEMA
        statement = template.format(table=self.table, mark=re.sub(r"\W", "_", mark))
        self.sql.ask(self.address, _WRITE.format(started=identity["started"], statement=statement))
        return True

    def rows(self, ledger: str) -> list[StoredRow]:
        """Return the test rows with this ledger id. There are none if the backup is older than the test table."""
        try:
            rows = self.sql.ask(self.address, _ROWS.format(table=self.table), [ledger], _READ_TIMEOUT_S)
        except SqlError as error:
            if error.sqlstate in _NO_TABLE:
                return []
            raise
        return [row_of_table(ledger, row["client"], int(row["seq"]), row["payload"], row["checksum"]) for row in rows]

    def last_replayed_commit(self) -> datetime | None:
        """Return the commit time of the last transaction that recovery replayed, or None if there was none."""
        seconds = self.sql.value(self.address, _REPLAYED)
        return None if seconds is None else datetime.fromtimestamp(float(seconds), UTC)

    def contents(self, named: Collection[str], *, restored: bool) -> TableContents:
        """Return which tables have rows, and which of the `named` tables exist.

        With `restored`, only file sizes are used, because a restored copy has no statistics yet.
        """
        rows = self.sql.ask(
            self.address, _TABLES, [restored, restored, self.table, list(named), list(named)], _READ_TIMEOUT_S
        )
        wanted = {str(row["name"]): bool(row["has_rows"]) for row in rows if row["has_rows"] is not None}
        return TableContents({str(row["name"]) for row in rows if row["has_rows"] is None}, wanted)
