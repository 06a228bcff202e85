"""Takes snapshots of all of a shop's rows, to check that a rejected request has changed nothing."""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any

from holdfast import Unknown
from holdfast_examples.jewelry_shop.binding.stored_rows import TENANT_FILTER_VIA_PARENT, ShopDatabase, tenant_filter

# Finds the tables by their tenant_id column, so that future tables are covered too.
_TENANT_TABLES_SQL = """
SELECT format('%I', c.relname) AS name FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
JOIN pg_attribute a ON a.attrelid = c.oid AND a.attname = 'tenant_id' AND NOT a.attisdropped
WHERE n.nspname = 'public' AND c.relkind IN ('r', 'p') ORDER BY c.relname
"""
# A rejected sale may use up a sale number.
_IGNORED_TABLES = frozenset({"sale_counters"})
STOCK_TABLE = "inventory_items"

Rows = Mapping[str, Mapping[str, Any]]  # by `_row_key`


@dataclass(frozen=True, slots=True)
class RowSnapshot:
    """All rows of a shop at one moment, by table."""

    tables: Mapping[str, Rows]

    def __str__(self) -> str:
        return ", ".join(f"{name} {len(rows)}" for name, rows in self.tables.items() if rows)

    def only(self, names: Collection[str]) -> RowSnapshot:
        """Return a snapshot with only the named tables."""
        return RowSnapshot({name: rows for name, rows in self.tables.items() if name in names})


def read_snapshot(database: ShopDatabase, tenant: str) -> RowSnapshot:
    """Read all of a shop's rows in one query, so that they are consistent.

    Raise Unknown if there is no tenant table.
    """
    tenant_tables = {str(row["name"]) for row in database.query(_TENANT_TABLES_SQL)} - {
        *_IGNORED_TABLES,
        *database.ignored_tables,
    }
    if not tenant_tables:
        raise Unknown("the database has no table with a tenant_id column")
    names = sorted({*tenant_tables, *TENANT_FILTER_VIA_PARENT})
    where = {name: "tenant_id = %s" if name in tenant_tables else tenant_filter(name) for name in names}
    # The names come from the database's own catalogue, quoted by it; the id is a parameter.
    parts = [f"SELECT '{name}' AS name, to_jsonb(x)::text AS row FROM {name} x WHERE {where[name]}" for name in names]  # noqa: S608
    tables: dict[str, dict[str, Mapping[str, Any]]] = {name: {} for name in names}
    for stored in database.query(" UNION ALL ".join(parts), [tenant] * len(names)):
        row = json.loads(str(stored["row"]))
        tables[str(stored["name"])][_row_key(row)] = row
    return RowSnapshot(tables)


def _row_key(row: Mapping[str, Any]) -> str:
    """Return the row's id, or the whole row as JSON if it has none."""
    return str(row["id"]) if "id" in row else json.dumps(row, sort_keys=True)


def describe_row_changes(before: RowSnapshot, after: RowSnapshot, action: str) -> list[str]:
    """Describe the rows that were added, removed or changed. The messages blame `action`, such as "a refused sale"."""
    messages = []
    for name in sorted({*before.tables, *after.tables}):
        old, new = before.tables.get(name, {}), after.tables.get(name, {})
        if name == STOCK_TABLE:
            messages += _describe_stock_decreases(old, new, action)
        added, removed = len(new.keys() - old.keys()), len(old.keys() - new.keys())
        changed = sum(1 for key in old.keys() & new.keys() if old[key] != new[key])
        counts = (("added", added), ("removed", removed), ("changed", changed))
        changes = [f"{verb} {count}" for verb, count in counts if count]
        if changes:
            messages.append(f"{action} {' and '.join(changes)} rows of {name}")
    return messages


def watch_for_changes(
    database: ShopDatabase, tenant: str, action: str, tables: Collection[str] = ()
) -> Callable[[], list[str]]:
    """Take a snapshot of a shop's rows, and return a function that describes what has changed since.

    The messages blame `action`, such as "a refused sale". `tables` limits the snapshot to those tables.
    """

    def take_snapshot() -> RowSnapshot:
        snapshot = read_snapshot(database, tenant)
        return snapshot.only(tables) if tables else snapshot

    before = take_snapshot()
    return lambda: describe_row_changes(before, take_snapshot(), action)


def _describe_stock_decreases(old: Rows, new: Rows, action: str) -> list[str]:
    """Return a message that blames `action` for each item whose quantity has decreased."""
    return [
        f"stock lowered by {action}: {row['sku']} had {row['quantity']}, has {new[key]['quantity']}"
        for key, row in old.items()
        if key in new and int(new[key]["quantity"]) < int(row["quantity"])
    ]
