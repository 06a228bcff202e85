"""Checks that a database has the tables of the profile, and no child rows without a parent row."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import ClassVar

from holdfast.base.errors import Unknown
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.scenario.inspections.results import Inspection, TimedResponses
from holdfast.scenario.platform.installation import Installation
from holdfast.stores.postgres.accounts import AnyPostgres

# The wanted tables that are there, each with the statement that counts its rows without an owner (none without a
# foreign key); and the number of other sessions. A name is looked for as it is spelt, then as SQL would read it. Names
# reach the server as parameters only, and come back quoted by it.
_THERE = """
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
class Tables(Inspection, TimedResponses):
    """Every database for which tables were agreed."""

    mismatch_headline: ClassVar[str] = "A database does not have what was agreed"
    wrong: Sequence[str]
    slowest: float  # seconds for the answers of one database

    def differences(self) -> Sequence[str]:
        return self.wrong

    def late_or_failed(self, limit: float) -> Sequence[str]:
        return [f"a database took {self.slowest:.1f} s"] if self.slowest > limit else []


def look_up(system: Installation) -> Tables:
    """All of them. Raises SqlError, and Unknown when no tables were agreed."""
    agreed = [one for one in system.components if isinstance(one, AnyPostgres) and one.entry.tables]
    if not agreed:
        raise Unknown("the profile says of no database which tables it must have (key `tables`)")
    wrong, took = list[str](), []
    for one in agreed:
        begun = SYSTEM_CLOCK.now()
        wrong += differences(one)
        took.append(SYSTEM_CLOCK.now() - begun)
    return Tables(wrong, max(took))


def differences(database: AnyPostgres) -> Iterator[str]:
    agreed, where = database.entry.tables, database.leader_address
    rows = database.sql.ask(where, _THERE, [list(agreed), list(agreed.values())])
    counts = {str(row["name"]): str(row["orphans"] or "") for row in rows}
    if missing := sorted(agreed.keys() - counts.keys()):
        yield f"the schema of the {database.name} is incomplete: {', '.join(missing)} missing"
    if rows and not rows[0]["others"]:
        yield f"no program is connected to the {database.name}"
    if changeable := sorted(str(row["name"]) for row in rows if row["open"]):
        yield f"the account that is only to read the {database.name} may change {', '.join(changeable)}"
    for name, owner in agreed.items():
        if owner and name in counts and not counts[name]:
            yield f"the schema of the {database.name} is incomplete: it accepts {name} without {owner}"
        elif owner and name in counts:
            lost = database.sql.value(where, counts[name])
            if int(lost):
                yield f"{lost} {name} in the {database.name} are without {owner}"
