"""The tables that a database must have, and whether what belongs to something is ever there without it."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import ClassVar

from support.components.installation import Installation
from support.components.looked_up import Agreement, Answers
from support.components.postgres.cluster import Postgres
from support.waiting import SYSTEM_CLOCK, Unknown

# The wanted tables that are there, each with the column that leads to another one; and whether anybody works here.
_THERE = """
SELECT t.name, a.attname AS key, has_table_privilege(t.name, 'INSERT, UPDATE, DELETE') AS open,
  (SELECT count(*) FROM pg_stat_activity
   WHERE datname = current_database() AND usename <> current_user AND backend_type = 'client backend') AS others
FROM unnest(%s::text[], %s::text[]) AS t (name, owner)
LEFT JOIN pg_constraint c ON c.convalidated
  AND c.conrelid = to_regclass(t.name) AND c.confrelid = to_regclass(nullif(t.owner, ''))
LEFT JOIN pg_attribute a ON a.attrelid = c.conrelid AND a.attnum = c.conkey[1]
WHERE to_regclass(t.name) IS NOT NULL
"""
_LOST = "SELECT count(*) FROM {name} WHERE {key} IS NOT NULL AND {key} NOT IN (SELECT id FROM {owner})"


@dataclass(frozen=True, slots=True)
class Tables(Agreement, Answers):
    """Every database for which tables were agreed."""

    broken: ClassVar[str] = "A database does not have what was agreed"
    wrong: Sequence[str]
    slowest: float  # seconds for the answers of one database

    def differences(self) -> Sequence[str]:
        """See Agreement."""
        return self.wrong

    def trouble(self, limit: float) -> Sequence[str]:
        """See Answers."""
        return [f"a database took {self.slowest:.1f} s"] if self.slowest > limit else []


def look_up(system: Installation) -> Tables:
    """All of them. Raises QuestionFailed, and Unknown when no tables were agreed."""
    agreed = [one for one in system.components if isinstance(one, Postgres) and one.entry.tables]
    if not agreed:
        raise Unknown("the profile says of no database which tables it must have (key `tables`)")
    wrong, took = list[str](), []
    for one in agreed:
        begun = SYSTEM_CLOCK.now()
        wrong += differences(one)
        took.append(SYSTEM_CLOCK.now() - begun)
    return Tables(wrong, max(took))


def differences(database: Postgres) -> Iterator[str]:
    """What is wrong with the tables of one database."""
    agreed, where = database.entry.tables, database.leader_address
    rows = database.sql.ask(where, _THERE, [list(agreed), list(agreed.values())])
    keys = {str(row["name"]): str(row["key"] or "") for row in rows}
    if missing := sorted(agreed.keys() - keys.keys()):
        yield f"the schema of the {database.name} is incomplete: {', '.join(missing)} missing"
    if rows and not rows[0]["others"]:
        yield f"no program is connected to the {database.name}"
    if changeable := sorted(str(row["name"]) for row in rows if row["open"]):
        yield f"the account that is only to read the {database.name} may change {', '.join(changeable)}"
    for name, owner in agreed.items():
        if owner and name in keys and not keys[name]:
            yield f"the schema of the {database.name} is incomplete: it accepts {name} without {owner}"
        elif owner and name in keys:
            lost = database.sql.value(where, _LOST.format(name=name, key=keys[name], owner=owner))
            if int(lost):
                yield f"{lost} {name} in the {database.name} are without {owner}"
