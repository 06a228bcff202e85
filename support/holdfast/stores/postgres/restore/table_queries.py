"""Reads the sizes and the newest rows of the team's tables, in the live database and in a restored copy.

Every statement is a SELECT with a timeout. On the live server it reads the catalog, two rows through an index,
or a small table.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass

from holdfast.plugin.store import SqlError
from holdfast.stores.postgres.restore.freshness import COMMIT_DELAY_S, MissingRow, TableComparison
from holdfast.stores.postgres.restore.server import TABLE_AND_CHILDREN, DrillServer

_TIMEOUT_S = 10.0
_LARGEST_TABLES = 10  # how many are compared if the profile names none
_SMALL_LIVE_BYTES = 8 * 2**20  # a larger live table is never counted
_SMALL_COPY_BYTES = 256 * 2**20

# Every account may read these statistics. A crash resets the counters, but not reltuples.
_STATISTICS = f"""
SELECT format('%%I.%%I', n.nspname, c.relname) AS name,
  has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT') AND NOT row_security_active(c.oid)
    AND (c.relkind = 'p' OR NOT c.relhassubclass) AS readable,
  extract(epoch FROM now())::float AS read_at, totals.*
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace, LATERAL (
  SELECT sum(pg_relation_size(oid))::bigint AS size_bytes,
    sum(CASE WHEN analyzed IS NULL THEN greatest(live, reltuples - deleted) ELSE live END)::bigint AS estimated_rows,
    sum(inserted)::bigint AS inserted, sum(deleted)::bigint AS deleted,
    extract(epoch FROM max(analyzed))::float AS analyzed_at,
    sum(CASE WHEN analyzed IS NULL THEN 0 ELSE greatest(0, least(live, reltuples) - changed) END)::bigint
      AS rows_since_analysis
  FROM (
    SELECT part.oid, part.reltuples::bigint, pg_stat_get_live_tuples(part.oid) AS live,
      pg_stat_get_tuples_inserted(part.oid) AS inserted, pg_stat_get_tuples_deleted(part.oid) AS deleted,
      pg_stat_get_mod_since_analyze(part.oid) AS changed,
      greatest(pg_stat_get_last_analyze_time(part.oid), pg_stat_get_last_autoanalyze_time(part.oid)) AS analyzed
    FROM pg_class part
    WHERE part.relkind = 'r' AND part.oid = ANY ({TABLE_AND_CHILDREN})
  ) parts
) totals
WHERE c.relkind IN ('r', 'p') AND NOT c.relispartition AND totals.size_bytes > 0
  AND (c.relpersistence = 'p' OR c.relpersistence = 'u' AND %s)
  AND n.nspname NOT IN ('pg_catalog', 'information_schema') AND n.nspname || '.' || c.relname <> %s
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
  AND (%s OR %s::text[] && ARRAY[
    c.relname::text, n.nspname || '.' || c.relname, c.oid::regclass::text, format('%%I.%%I', n.nspname, c.relname)])
ORDER BY totals.size_bytes DESC, name LIMIT %s"""  # noqa: S608 - constants

# A column that says when a row was written, and an indexed column that sorts the rows by age:
# the same one, or else an integer primary key.
_DATE_COLUMN = r"""
SELECT quote_ident(dated.attname) AS date_column, quote_ident(sorted.attname) AS sort_column,
  dated.atttypid = 'timestamptz'::regtype AS has_time_zone, set_by_server
FROM pg_attribute dated
LEFT JOIN pg_attrdef d ON d.adrelid = dated.attrelid AND d.adnum = dated.attnum
CROSS JOIN LATERAL (SELECT coalesce(
  pg_get_expr(d.adbin, d.adrelid) ~* '^(now|(current|clock|statement|transaction)_timestamp)(\(\d?\))?$', false
) AS set_by_server) defaults
JOIN pg_index i ON i.indrelid = dated.attrelid AND i.indisvalid AND i.indpred IS NULL AND i.indoption[0] IN (0, 3)
JOIN pg_class ic ON ic.oid = i.indexrelid AND ic.relam = (SELECT oid FROM pg_am WHERE amname = 'btree')
JOIN pg_attribute sorted ON sorted.attrelid = i.indrelid AND sorted.attnum = i.indkey[0]
WHERE dated.attrelid = %s::regclass AND dated.atttypid IN ('timestamptz'::regtype, 'timestamp'::regtype)
  AND (set_by_server OR dated.attname ~* '^(date_?)?(created|inserted)(_?(at|on))?$')
  AND (sorted.attnum = dated.attnum
    OR i.indisprimary AND i.indnkeyatts = 1 AND sorted.atttypid IN ('int4'::regtype, 'int8'::regtype))
ORDER BY dated.attname ~* 'updat|modif|last', set_by_server DESC, sorted.attnum <> dated.attnum, dated.attnum
LIMIT 1"""
# JSON has one format for timestamps, whatever the DateStyle of the two servers.
_NEWEST_ROW = """
SELECT to_json(t.{sort}) #>> '{{}}' AS position, extract(epoch FROM t.{date})::float AS written_at
FROM {table} t WHERE t.{sort} IS NOT NULL ORDER BY t.{sort} DESC LIMIT %s"""
_NEXT_ROW = """
SELECT extract(epoch FROM t.{date})::float AS written_at FROM {table} t WHERE t.{sort} > %s ORDER BY t.{sort} LIMIT 1"""
_COUNT = "SELECT count(*) FROM {table}"


@dataclass(frozen=True, slots=True)
class TableStatistics:
    """What the catalog says about a table and its partitions. Times are seconds since the epoch."""

    name: str  # with its schema, quoted for SQL
    readable: bool
    read_at: float
    size_bytes: int
    estimated_rows: int
    inserted: int
    deleted: int
    analyzed_at: float | None
    rows_since_analysis: int  # the fewest rows that it can have had at any time since `analyzed_at`


def read_statistics(server: DrillServer, tables: Collection[str]) -> dict[str, TableStatistics]:
    """Return the statistics of the named tables, or of the largest if none is named. Raises SqlError."""
    names = [*tables, *(name.lower() for name in tables)]
    limit = None if tables else _LARGEST_TABLES
    parameters = [bool(tables), server.table, not tables, names, limit]
    rows = server.sql.ask(server.address, _STATISTICS, parameters, 3 * _TIMEOUT_S)
    return {row["name"]: TableStatistics(**row) for row in rows}


def compare_tables(
    live: DrillServer, copy: DrillServer, at_start: Mapping[str, TableStatistics]
) -> list[TableComparison]:
    """Compare the copy with the live tables, whose statistics were `at_start` when the drill began.

    Tables that are missing or empty in the copy are left out, because another check judges them.
    Raises SqlError if the statistics cannot be read.
    """
    if not at_start:
        return []
    live_now = read_statistics(live, at_start)
    restored = read_statistics(copy, at_start)
    comparisons = []
    for name, table in at_start.items():
        if name not in restored:
            continue
        live_rows = table.estimated_rows or _count(live, table, _SMALL_LIVE_BYTES) or 0
        copy_rows = _count(copy, restored[name], _SMALL_COPY_BYTES)
        if copy_rows is None:
            # A physical copy has outdated statistics, and a loaded dump lacks the live table's bloat.
            # So each estimate can be too low, and the higher one counts.
            rows_by_size = live_rows * restored[name].size_bytes // table.size_bytes
            copy_rows = max(restored[name].estimated_rows, rows_by_size)
        newest_in_copy_at, first_missing = None, None
        if table.readable and restored[name].readable:
            with suppress(SqlError):  # after a migration or a timeout, the table counts as undated
                newest_in_copy_at, first_missing = _compare_dates(live, copy, name)
        comparisons.append(
            TableComparison(
                name=name,
                live_rows=live_rows,
                copy_rows=copy_rows,
                removed_rows=max(table.deleted, table.inserted - live_rows),  # TRUNCATE counts no deletions
                inserts_per_second=_insert_rate(table, live_now.get(name, table)),
                analyzed_at=table.analyzed_at,
                rows_since_analysis=table.rows_since_analysis,
                readable=table.readable,
                first_missing=first_missing,
                newest_in_copy_at=newest_in_copy_at,
            )
        )
    return comparisons


def _insert_rate(earlier: TableStatistics, later: TableStatistics) -> float:
    """Return the rows inserted per second between two readings of a table's statistics."""
    return max(0, later.inserted - earlier.inserted) / max(1.0, later.read_at - earlier.read_at)


def _count(server: DrillServer, table: TableStatistics, max_bytes: int) -> int | None:
    """Count the rows of a table. Return None if it is too large or cannot be read."""
    if table.readable and table.size_bytes <= max_bytes:
        with suppress(SqlError):
            return int(server.sql.value(server.address, _COUNT.format(table=table.name), within=_TIMEOUT_S))
    return None


def _compare_dates(live: DrillServer, copy: DrillServer, table: str) -> tuple[float | None, MissingRow | None]:
    """Return the date of the copy's newest row, and the live row that follows it if there is one.

    Both are None if the dates say nothing about the copy's age.
    """
    candidates = live.sql.ask(live.address, _DATE_COLUMN, [table], _TIMEOUT_S)
    if not candidates:
        return None, None
    column = candidates[0]
    identifiers = {"table": table, "date": column["date_column"], "sort": column["sort_column"]}
    escaped = {key: identifier.replace("%", "%%") for key, identifier in identifiers.items()}
    newest = copy.sql.ask(copy.address, _NEWEST_ROW.format(**escaped), [1], _TIMEOUT_S)
    if not newest or newest[0]["written_at"] is None:
        return None, None
    newest_at = float(newest[0]["written_at"])
    following = live.sql.ask(live.address, _NEXT_ROW.format(**escaped), [newest[0]["position"]], _TIMEOUT_S)
    if not following:
        return newest_at, None
    if following[0]["written_at"] is None:
        return None, None
    written_at = float(following[0]["written_at"])
    # Concurrent writers date their rows slightly out of order. A much older date is an import's, and says nothing.
    if written_at < newest_at - COMMIT_DELAY_S:
        return None, None
    newest_live = live.sql.ask(live.address, _NEWEST_ROW.format(**escaped), [1], _TIMEOUT_S)
    newest_live_at = float(newest_live[0]["written_at"] or 0.0) if newest_live else 0.0
    return newest_at, MissingRow(
        column["date_column"], written_at, column["set_by_server"], column["has_time_zone"], newest_live_at
    )
