"""Checks the shop's tables and indexes for corruption, with amcheck."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast import Installation, SqlError, Unknown
from holdfast_examples.common.binding import stores

_TIMEOUT_S = 15.0  # seconds for one check on a busy node
# amcheck of every B-tree index in the schema public, against its table
_CHECK_INDEXES_SQL = """
SELECT count(bt_index_check(i.indexrelid, true)) AS checked FROM pg_index i
JOIN pg_class c ON c.oid = i.indexrelid JOIN pg_am a ON a.oid = c.relam JOIN pg_class t ON t.oid = i.indrelid
JOIN pg_namespace n ON n.oid = t.relnamespace
WHERE n.nspname = 'public' AND a.amname = 'btree' AND i.indisvalid
"""


_TABLES_SQL = """
SELECT c.oid::regclass::text AS name FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE n.nspname = 'public' AND c.relkind = 'r'
"""


def find_corruption(system: Installation) -> Sequence[str]:
    """Run amcheck on the primary's indexes and tables, and return a message for each problem that it finds."""
    primary, problems = stores.postgres(system).primary_address, []
    try:
        if int(system.sql.value(primary, _CHECK_INDEXES_SQL, within=_TIMEOUT_S)) == 0:
            raise Unknown("amcheck found no index to check")
    except SqlError as error:
        problems.append(f"the index check (amcheck) failed: {error.error}")
    for table in [str(row["name"]) for row in system.sql.ask(primary, _TABLES_SQL)]:
        rows = system.sql.ask(primary, "SELECT blkno, msg FROM verify_heapam(%s::regclass)", [table], within=_TIMEOUT_S)
        problems += [f"{table}, block {row['blkno']}: {row['msg']}" for row in rows]
    return problems
