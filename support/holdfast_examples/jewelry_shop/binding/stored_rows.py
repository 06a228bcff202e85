"""Reads the shops' rows directly from the database, with holdfast's read-only account."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from holdfast import SqlClient
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.jewelry_shop.binding.api import with_field_aliases

# The tables that get rows when a shop is created.
_NEW_SHOP_TABLES = ("tenants", "branches", "sales_terminals", "users")
# In the published shop these have no tenant_id, and belong to a shop through their parent.
TENANT_FILTER_VIA_PARENT = {
    "sales_terminals": "branch_id IN (SELECT id FROM branches WHERE tenant_id = %s)",
    "sale_items": "sale_id IN (SELECT id FROM sales WHERE tenant_id = %s)",
}


def tenant_filter(table: str) -> str:
    """Return the SQL condition that selects one shop's rows in a table. Its placeholder takes the tenant id."""
    return "id = %s" if table == "tenants" else TENANT_FILTER_VIA_PARENT.get(table, "tenant_id = %s")


class ShopDatabase:
    """Runs read-only queries for the shops' data on the database primary."""

    def __init__(self, sql: SqlClient, primary: str, unread: Collection[str] = ()) -> None:
        self._sql = sql
        self.ignored_tables = unread  # tables that this deployment lacks, or that only keep an audit trail
        self._primary = primary  # the address of the Service that points to the current primary

    def query(self, statement: str, params: Sequence[Any] = ()) -> list[Row]:
        """Run a query on the primary, and return its rows. Raise SqlError if it fails."""
        return self._sql.ask(self._primary, statement, params)

    def shops(self, slug: str) -> list[Row]:
        """Return the tenant rows with this slug."""
        return self.query("SELECT id, slug, company_name, status FROM tenants WHERE slug = %s", [slug])

    def row_counts(self, tenant: str) -> Mapping[str, int]:
        """Return the number of tenant, branch, till and user rows that have this tenant id, by table."""
        counts = {}
        for table in _NEW_SHOP_TABLES:
            # The names are constants of this file; the id is a parameter.
            rows = self.query(f"SELECT count(*) AS number FROM {table} WHERE {tenant_filter(table)}", [tenant])  # noqa: S608
            counts[table] = int(rows[0]["number"])
        return counts

    def count_users_with_prefix(self, prefix: str) -> int:
        """Return the number of users whose name starts with the prefix."""
        rows = self.query("SELECT count(*) AS number FROM users WHERE starts_with(username, %s)", [prefix])
        return int(rows[0]["number"])

    def person(self, username: str) -> list[Row]:
        """Return the user rows with this user name."""
        columns = "id, username, role, tenant_id, branch_id, last_login"
        return self.query(f"SELECT {columns} FROM users WHERE username = %s", [username])  # noqa: S608

    def item(self, item: str) -> list[Row]:
        """Return the inventory item rows with this id."""
        return self.query("SELECT * FROM inventory_items WHERE id = %s", [item])

    def ids(self, table: str, tenant: str) -> set[str]:
        """Return the ids of a shop's rows in a table. `table` is not escaped, so it must be a constant."""
        return {str(row["id"]) for row in self.query(f"SELECT id FROM {table} WHERE {tenant_filter(table)}", [tenant])}  # noqa: S608

    def count_since_item(self, table: str, tenant: str, item_id: str) -> int:
        """Return the number of a shop's rows in a table that were created since the given item was."""
        since = "created_at >= (SELECT created_at FROM inventory_items WHERE id = %s)"
        return len(self.query(f"SELECT id FROM {table} WHERE {tenant_filter(table)} AND {since}", [tenant, item_id]))  # noqa: S608

    def sale(self, sale: str) -> list[Row]:
        """Return the sale rows with this id."""
        rows = self.query("SELECT * FROM sales WHERE id = %s", [sale])
        return [with_field_aliases(row, discount_amount="discount") for row in rows]

    def lines(self, sale: str) -> list[Row]:
        """Return the line rows of the sale with this id, ordered by item id."""
        return self.query("SELECT * FROM sale_items WHERE sale_id = %s ORDER BY inventory_item_id", [sale])
