"""Has PostgreSQL count and hash the rows of a team's query."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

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

_HASH = f"""('x' || encode(substr(sha256(convert_to(ROW(team.*)::text, 'UTF8')), 1, 8), 'hex'))
  ::bit({4 * HASH_DIGITS})::bigint"""
_ENTRY = f"lpad(to_hex(hash), {HASH_DIGITS}, '0') || lpad(to_hex(copies), {COUNT_DIGITS}, '0')"
_UNDEFINED = ("42P01", "42703", "3F000")  # a table, a column, a schema
_NO_DATABASE = re.compile(r'database ".*" does not exist|no such database')  # the second is PgBouncer's
_TIMED_OUT = "57014"
_ACCESS_DENIED = "42501"
_SERVER_TROUBLE = ("08", "40", "57P")  # a lost connection, a conflict with recovery, a shutdown
_ONLY_SELECT = "Write one SELECT statement that only reads."


def build_statements(query: RowQuery) -> dict[str, str]:
    """Return the arguments `check` and `statement` of the observer's query `summarize`."""
    source = f"(\n{query.sql}\n) AS team"  # the query may end with a comment
    hashes = f"(SELECT {_HASH} AS hash FROM {source} OFFSET 0) AS hashes"  # noqa: S608 - OFFSET: hash each row once
    page = f"""SELECT hash, count(*) AS copies FROM {hashes} WHERE hash > {query.after}
      GROUP BY hash ORDER BY hash LIMIT {PAGE_ENTRIES}"""  # noqa: S608
    summaries = {
        "count": f"count(*), '' FROM {source}",
        "checksum": f"count(*), sum(hash) FROM {hashes}",
        "page": f"sum(copies), string_agg({_ENTRY}, '' ORDER BY hash) FROM ({page}) AS page",
    }
    return {"check": f"SELECT team.* FROM {source} LIMIT 0", "statement": f"SELECT {summaries[query.summary]}"}  # noqa: S608


def parse_summary(response: Mapping[str, Any], user: str) -> RowSummary:
    """Return the summary in the observer's response, or raise the RowsUnreadable that its error stands for."""
    if not response["error"]:
        return RowSummary(int(response["rows"] or 0), response["digest"])
    error, sqlstate = response["error"], response["sqlstate"]
    if sqlstate == _TIMED_OUT:
        raise RowsTimedOut
    if sqlstate in _UNDEFINED or (not sqlstate and _NO_DATABASE.search(error)):
        raise RowsGone(error, "Correct its `query`, or set its `database` to the application's.")
    if not sqlstate or sqlstate.startswith(_SERVER_TROUBLE):
        raise RowsUnavailable(error, "Check the store with `holdfast profile check`.")
    if sqlstate == _ACCESS_DENIED:
        raise RowsUnreadable(
            error, f"Let {user} read every row: grant it SELECT on the tables, and USAGE on the schema."
        )
    raise RowsUnreadable(error, f"{_ONLY_SELECT} Try it in psql.")
