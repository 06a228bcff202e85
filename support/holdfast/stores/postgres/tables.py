"""Checks that a database has the tables of the profile, and no child rows without a parent row."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast.plugin.checks import Inspection, TimedResponses
from holdfast.plugin.store import SYSTEM_CLOCK, Installation, Unknown
from holdfast.stores.postgres.accounts import PostgresBase

# Lists the required tables that exist, and the number of other users' sessions. For a table with a foreign key to its
# parent, `orphans` is the statement that counts its orphaned rows. A name is looked up literally, and then as SQL would
# parse it. Names are sent only as parameters, and the server quotes them.
_EXISTING_TABLES_SQL = """
WITH wanted AS (SELECT * FROM unnest(%s::text[], %s::text[]) AS t (name, owner)),
known AS (
  SELECT name, coalesce(
    to_regclass(quote_ident(name)),
    CASE WHEN name ~ '^[^.]+[.][^.]+$'
      THEN to_regclass(quote_ident(split_part(name, '.', 1)) || '.' || quote_ident(split_part(name, '.', 2))) END,
    CASE WHEN name ~ '^([[:alnum:]_$]+|"[^"]+")([.]([[:alnum:]_$]+|"[^"]+"))?$' THEN to_regclass(name) END) AS id
  FROM (SELECT name FROM wanted UNION SELECT owner FROM wanted) AS names WHERE name <> '')
SELECT t.name, has_table_privilege(child.id, 'INSERT, UPDATE, DELETE') AS open,
  (SELECT count(*) FROM pg_stat_activity
   WHERE datname = current_database() AND usename <> current_user AND backend_type = 'client backend') AS others,
  (SELECT 'SELECT count(*) FROM ' || child.id::text || ' AS c WHERE ' || string_agg(
     '(' || key.given || ' AND NOT EXISTS (SELECT FROM ' || parent.id::text || ' AS p WHERE ' || key.same || '))',
     ' OR ')
   FROM pg_constraint f, LATERAL (
     SELECT string_agg('c.' || quote_ident(a.attname) || ' IS NOT NULL', ' AND ') AS given,
       string_agg('p.' || quote_ident(b.attname) || ' = c.' || quote_ident(a.attname), ' AND ') AS same
     FROM unnest(f.conkey, f.confkey) AS pair (here, there)
     JOIN pg_attribute a ON a.attrelid = f.conrelid AND a.attnum = pair.here
     JOIN pg_attribute b ON b.attrelid = f.confrelid AND b.attnum = pair.there) AS key
   WHERE f.convalidated AND f.conrelid = child.id AND f.confrelid = parent.id) AS orphans
FROM wanted t JOIN known child ON child.name = t.name LEFT JOIN known parent ON parent.name = t.owner
WHERE child.id IS NOT NULL
"""


@dataclass(frozen=True, slots=True)
class TableCheck(Inspection, TimedResponses):
    """The result of checking every database whose profile entry lists `tables`."""

    mismatch_headline: ClassVar[str] = "A database does not match its description in the profile"
    problems: Sequence[str]
    slowest: float  # the longest time that checking one database took, in seconds

    def differences(self) -> Sequence[str]:
        """Return a message for each way in which a database differs from the profile."""
        return self.problems

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a message if checking any database took more than `limit` seconds."""
        return [f"a database took {self.slowest:.1f} s"] if self.slowest > limit else []


def check_required_tables(system: Installation) -> TableCheck:
    """Check every database whose profile entry lists `tables`. Raises SqlError, or Unknown if none lists any."""
    databases = [store for store in system.components if isinstance(store, PostgresBase) and store.entry.tables]
    if not databases:
        raise Unknown("the profile lists no required tables for any database; set the key `tables`")
    problems: list[str] = []
    durations = []
    for database in databases:
        started = SYSTEM_CLOCK.now()
        problems += differences(database)
        durations.append(SYSTEM_CLOCK.now() - started)
    return TableCheck(problems, max(durations))


def differences(database: PostgresBase) -> Iterator[str]:
    """Yield messages about missing tables and foreign keys, orphaned rows, excess privileges and a lack of clients."""
    parent_by_table = database.entry.tables
    address = database.primary_address
    rows = database.sql.ask(address, _EXISTING_TABLES_SQL, [list(parent_by_table), list(parent_by_table.values())])
    orphan_queries = {str(row["name"]): str(row["orphans"] or "") for row in rows}
    if missing := sorted(parent_by_table.keys() - orphan_queries.keys()):
        yield f"the schema of the {database.name} is incomplete: {', '.join(missing)} missing"
    if rows and not rows[0]["others"]:
        yield f"no application is connected to the {database.name}"
    if writable := sorted(str(row["name"]) for row in rows if row["open"]):
        yield f"the read-only account of the {database.name} may change {', '.join(writable)}"
    for name, parent in parent_by_table.items():
        if not parent or name not in orphan_queries:
            continue
        if not orphan_queries[name]:
            yield f"the schema of the {database.name} is incomplete: {name} has no validated foreign key to {parent}"
            continue
        orphans = database.sql.value(address, orphan_queries[name])
        if int(orphans):
            yield f"{orphans} rows of {name} in the {database.name} have no parent row in {parent}"
