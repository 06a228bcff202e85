"""Has MySQL or MariaDB count and hash the rows of a team's query."""

from __future__ import annotations

from holdfast.plugin.rows import (
    COUNT_DIGITS,
    HASH_DIGITS,
    PAGE_ENTRIES,
    RowQuery,
    RowsGone,
    RowsTimedOut,
    RowSummary,
    RowsUnavailable,
    RowsUnreadable,
)
from holdfast.plugin.store import Deadline
from holdfast.stores.mysql.client import MysqlClient, MysqlQueryFailed

_ENTRY = f"LOWER(CONCAT(LPAD(HEX(hash), {HASH_DIGITS}, '0'), LPAD(HEX(copies), {COUNT_DIGITS}, '0')))"
# The texts of these errors quote only the statement or the account. Any other may quote a row.
_UNDEFINED = (1049, 1054, 1146)  # a database, a column, a table
_ACCESS_DENIED = (1044, 1045, 1142, 1143)
_MALFORMED = (1060, 1064, 1792)  # a repeated column name, the syntax, a write
_CLIENT_ERRORS = range(2000, 3000)
_CONNECTION_LOST = 2013
_TIMED_OUT = (1969, 3024)  # MariaDB's and MySQL's
_SERVER_TROUBLE = (1040, 1047, 1053)  # too many connections, a Galera member that is not ready, a shutdown


def summarize_rows(client: MysqlClient, host: str, query: RowQuery, within: float, **address: int) -> RowSummary:
    """Run the query on `host`, and return the summary of its rows. Raise RowsUnreadable."""
    deadline = Deadline(within)
    source = f"(\n{query.sql}\n) AS team"  # the query may end with a comment
    session = {"database": query.database or client.database, "galera": client.entry.galera, **address}
    try:
        check = f"SELECT * FROM {source} LIMIT 0"
        columns = client.run_query("read", host, within, statement=check, **session)["columns"]
        statement = _build_statement(query, source, columns)
        (row,) = client.run_query("read", host, max(deadline.left(), 0.1), statement=statement, **session)["rows"]
    except MysqlQueryFailed as failed:
        raise _explain(failed, client.login["user"]) from None
    return RowSummary(int(row["total"] or 0), str(row["digest"] or ""))


def _build_statement(query: RowQuery, source: str, columns: list[str]) -> str:
    names = [f"team.`{name.replace('`', '``')}`" for name in columns]
    values = ", ".join(map(_value_hash, names))
    row_hash = f"CAST(CONV(LEFT(SHA2(CONCAT({values}), 256), {HASH_DIGITS}), 16, 10) AS SIGNED)"
    # LIMIT makes the server hash each row once.
    hashes = f"(SELECT {row_hash} AS hash FROM {source} LIMIT 18446744073709551615) AS hashes"
    page = f"""SELECT hash, COUNT(*) AS copies FROM {hashes} WHERE hash > {query.after}
      GROUP BY hash ORDER BY hash LIMIT {PAGE_ENTRIES}"""
    entries = f"GROUP_CONCAT({_ENTRY} ORDER BY hash SEPARATOR '')"
    summaries = {
        "count": f"COUNT(*) AS total, '' AS digest FROM {source}",
        "checksum": f"COUNT(*) AS total, SUM(hash) AS digest FROM {hashes}",
        "page": f"SUM(copies) AS total, {entries} AS digest FROM ({page}) AS page",
    }
    return f"SELECT {summaries[query.summary]}"


def _value_hash(column: str) -> str:
    """Return SQL that hashes one value, so that no length limit cuts it. Text is hashed as UTF-8."""
    as_utf8 = f"CAST(CONVERT({column} USING utf8mb4) AS BINARY)"
    return f"IFNULL(IF(CHARSET({column}) = 'binary', SHA2({column}, 256), SHA2({as_utf8}, 256)), '-')"


def _explain(failed: MysqlQueryFailed, user: str) -> RowsUnreadable:
    only_select = "Write one SELECT statement that only reads. Try it in the server's own client."
    if failed.code in _TIMED_OUT or (failed.code in (0, _CONNECTION_LOST) and "timed out" in failed.error):
        return RowsTimedOut()
    if failed.code in _UNDEFINED:
        return RowsGone(failed.error, "Correct its `query`, or set its `database` to the application's.")
    if failed.code in _ACCESS_DENIED:
        return RowsUnreadable(failed.error, f"Set its `database` to the application's, and grant {user} SELECT there.")
    if failed.code in _CLIENT_ERRORS or failed.code in _SERVER_TROUBLE:
        return RowsUnavailable(failed.error, "Check the store with `holdfast profile check`.")
    if failed.code in _MALFORMED:
        return RowsUnreadable(failed.error, only_select)
    return RowsUnreadable(f"error {failed.code}, whose text is not shown because it may quote a row", only_select)
