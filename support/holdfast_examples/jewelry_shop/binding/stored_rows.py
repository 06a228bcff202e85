"""What is really stored: the rows of one shop, read by SQL with the suite's own read-only account."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from holdfast import SqlClient
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.jewelry_shop.binding.api import spelt_alike

# Tables whose rows belong to a shop, with the columns that a change would show in.
_TABLES_OF_A_SHOP = ("tenants", "branches", "sales_terminals", "users")
# In the published shop these have no tenant_id, and belong to a shop through their parent.
THROUGH_PARENT = {
    "sales_terminals": "branch_id IN (SELECT id FROM branches WHERE tenant_id = %s)",
    "sale_items": "sale_id IN (SELECT id FROM sales WHERE tenant_id = %s)",
}


def of_shop(table: str) -> str:
    """The condition for a shop's rows in a table; its parameter is the shop's id."""
    return "id = %s" if table == "tenants" else THROUGH_PARENT.get(table, "tenant_id = %s")


class Truth:
    """Questions to the leading database member."""

    def __init__(self, sql: SqlClient, leader: str, unread: Collection[str] = ()) -> None:
        self._sql = sql
        self.unread = unread  # tables that this deployment lacks, or that only keep an audit trail
        self._leader = leader  # address of the leader Service: whoever leads answers

    def ask(self, statement: str, params: Sequence[Any] = ()) -> list[Row]:
        """The rows of any question to the leader. Raises SqlError."""
        return self._sql.ask(self._leader, statement, params)

    def shops(self, slug: str) -> list[Row]:
        """The rows of shops with this short name."""
        return self.ask("SELECT id, slug, company_name, status FROM tenants WHERE slug = %s", [slug])

    def belongings(self, tenant: str) -> Mapping[str, int]:
        """How many shops, branches, tills and people are stored under a shop's id."""
        counts = {}
        for table in _TABLES_OF_A_SHOP:
            # The names are constants of this file; the id is a parameter.
            rows = self.ask(f"SELECT count(*) AS number FROM {table} WHERE {of_shop(table)}", [tenant])  # noqa: S608
            counts[table] = int(rows[0]["number"])
        return counts

    def people_named_like(self, prefix: str) -> int:
        """How many user names begin like this."""
        rows = self.ask("SELECT count(*) AS number FROM users WHERE starts_with(username, %s)", [prefix])
        return int(rows[0]["number"])

    def person(self, username: str) -> list[Row]:
        """The rows of people with this name."""
        columns = "id, username, role, tenant_id, branch_id, last_login"
        return self.ask(f"SELECT {columns} FROM users WHERE username = %s", [username])  # noqa: S608

    def item(self, item: str) -> list[Row]:
        """The rows of one piece, all columns."""
        return self.ask("SELECT * FROM inventory_items WHERE id = %s", [item])

    def ids(self, table: str, tenant: str) -> set[str]:
        """The ids of a shop's rows in one of its tables (a constant of the caller)."""
        return {str(row["id"]) for row in self.ask(f"SELECT id FROM {table} WHERE {of_shop(table)}", [tenant])}  # noqa: S608

    def count(self, table: str, tenant: str, piece: str) -> int:
        """How many rows a shop has got in one of its tables since it took this piece into stock."""
        since = "created_at >= (SELECT created_at FROM inventory_items WHERE id = %s)"
        return len(self.ask(f"SELECT id FROM {table} WHERE {of_shop(table)} AND {since}", [tenant, piece]))  # noqa: S608

    def sale(self, sale: str) -> list[Row]:
        """The rows of sales with this id."""
        rows = self.ask("SELECT * FROM sales WHERE id = %s", [sale])
        return [spelt_alike(row, discount_amount="discount") for row in rows]

    def lines(self, sale: str) -> list[Row]:
        """The lines of a sale."""
        return self.ask("SELECT * FROM sale_items WHERE sale_id = %s ORDER BY inventory_item_id", [sale])
