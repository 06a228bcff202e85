"""Checks that one shop cannot see or change another's data, and that row-level security enforces this."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Any

from holdfast import ComplaintMatcher, World, expect, without_complaints
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop, with_random_suffix

# Both shops' items match the same search term, so a search without a tenant filter finds the other shop's, too.
_TABLE_BY_PATH: Mapping[str, str] = {
    "/api/inventory/items/": "inventory_items",
    "/api/inventory/items/?search={word}": "inventory_items",
    "/api/pos/search/products/?q={word}": "inventory_items",
    "/api/inventory/categories/": "inventory_categories",
    "/api/branches/": "branches",
    "/api/terminals/": "sales_terminals",
    "/api/pos/terminals/": "sales_terminals",
    "/api/sales/": "sales",
}
_SAMPLE_ROWS = 50  # per list of an existing shop, which may have thousands
_ROW_SECURITY_SQL = """
SELECT c.relname AS name, c.relrowsecurity AS enabled, c.relforcerowsecurity AS forced,
       (SELECT count(*) FROM pg_policies p WHERE p.schemaname = 'public' AND p.tablename = c.relname
          AND p.cmd = 'ALL' AND p.qual LIKE '%app.current_tenant%'
          AND coalesce(p.with_check, p.qual) LIKE '%app.current_tenant%') AS policies,
       (SELECT count(*) FROM pg_policies p WHERE p.schemaname = 'public' AND p.tablename = c.relname) AS all_policies,
       pg_get_userbyid(c.relowner) AS owner
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
WHERE n.nspname = 'public' AND c.relkind IN ('r', 'p') AND (c.relname = 'tenants' OR EXISTS (
  SELECT 1 FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attname = 'tenant_id' AND NOT a.attisdropped))
"""
_ROLE_SQL = "SELECT rolsuper AS superuser, rolbypassrls AS bypasses FROM pg_roles WHERE rolname = %s"


def open_populated_shop(system: Shop, company_name: str) -> TenantShop:
    """Create a shop with two branches, two inventory items and one sale."""
    store = system.open_store(company_name)
    expect(
        store.owner.add_branch(with_random_suffix("Station")),
        has_http_status(201),
        "A shop cannot open a second branch",
    )
    ring = store.stock(system.search_term, "750.00", 10)
    store.stock(f"{system.search_term}-BAND", "120.00", 5)
    expect(store.sell((ring, 1)), has_http_status(201), "A shop cannot sell its goods")
    return store


@dataclass(frozen=True, slots=True)
class TenantListing:
    """The ids that one list or search returned to a shop, and the ids that it should have returned."""

    company: str
    path: str
    returned_ids: frozenset[str]
    expected_ids: frozenset[str]

    def complaints(self) -> list[str]:
        """Return messages if the list has rows of another shop, or lacks some of the shop's own."""
        foreign, hidden = self.returned_ids - self.expected_ids, self.expected_ids - self.returned_ids
        problems = []
        if foreign:
            problems.append(f"rows of another shop were returned: {self.company} saw {len(foreign)} in {self.path}")
        if hidden:
            problems.append(f"{self.company} does not see {len(hidden)} of its own rows in {self.path}")
        return problems


@dataclass(frozen=True, slots=True)
class TenantListings:
    """The results of all lists and searches of the scenario's shops."""

    listings: Sequence[TenantListing]

    def __str__(self) -> str:
        return f"{len(self.listings)} lists and searches"


def fetch_all_listings(system: Shop, stores: Sequence[TenantShop]) -> TenantListings:
    """Request every list and search as the owner of each shop. Raise Unknown if one cannot be read."""
    results = []
    for store in stores:
        for path, table in _TABLE_BY_PATH.items():
            results.append(_fetch_listing(system, store, path, table))
    return TenantListings(results)


def _fetch_listing(system: Shop, store: TenantShop, pattern: str, table: str) -> TenantListing:
    """Request one list or search as the shop's owner, and pair its ids with the shop's ids in `table`.

    For an existing shop, only the first rows of a list are checked, and a search must find just this scenario's items.
    """
    path, existing = pattern.format(word=system.search_term), store.shop.existing
    rows = islice(store.owner.iter_list(path), _SAMPLE_ROWS) if existing else store.owner.list_all(path)
    returned, expected = (
        frozenset(str(row["id"]) for row in rows),
        frozenset(system.stored_data.ids(table, store.shop.tenant_id)),
    )
    if existing:
        expected &= returned if path == pattern else {piece.id for piece in store.stock_items}
    return TenantListing(store.shop.company_name, path, returned, expected)


def list_only_own_rows() -> ComplaintMatcher[TenantListings]:
    """Match if each list has exactly the shop's stored rows. A list without any fails, because it proves nothing."""

    def complaints(results: TenantListings) -> list[str]:
        problems = []
        for listing in results.listings:
            problems += listing.complaints()
        for listing in results.listings:
            if not listing.expected_ids:
                problems.append(f"{listing.path} could not be checked, because the shop has no stored rows for it")
        return problems

    return without_complaints("each shop sees exactly its own rows", complaints)


@dataclass(frozen=True, slots=True)
class RowSecurity:
    """The row-level security settings of all tenant tables, and the attributes of the application's database role."""

    tables: Sequence[Row]
    role: str
    role_attributes: Sequence[Row]


def look_up_access_rules(world: World) -> RowSecurity:
    """Read the row-level security settings and the application role's attributes from the database primary."""
    system = shop_of(world)
    role = system.configured(f"{system.own.settings}/{system.own.role_setting}")
    return RowSecurity(system.stored_data.query(_ROW_SECURITY_SQL), role, system.stored_data.query(_ROLE_SQL, [role]))


def protect_every_table() -> ComplaintMatcher[RowSecurity]:
    """Match if every tenant table enforces row-level security, and the application's role cannot bypass it."""

    def complaints(security: RowSecurity) -> list[str]:
        problems = [] if security.tables else ["no table with tenant data was found"]
        for row in security.tables:
            if not (row["enabled"] and row["forced"]):
                state = "not forced" if row["enabled"] else "off"
                problems.append(f"the table {row['name']} is not protected (row security {state})")
            if row["policies"] != 1 or row["all_policies"] != 1:
                problems.append(
                    f"{row['name']} has {row['all_policies']} policies, of which {row['policies']} filter by tenant, "
                    "but it should have exactly one, which filters by tenant"
                )
            if row["owner"] == security.role:
                problems.append(f"{row['name']} belongs to the application's own role")
        if not security.role_attributes:
            problems.append(f"the application's role {security.role} does not exist")
        for row in security.role_attributes:
            if row["superuser"]:
                problems.append(f"{security.role} is superuser")
            if row["bypasses"]:
                problems.append(f"{security.role} may bypass row security")
        return problems

    return without_complaints("row security forced on every table, the application's role bound by it", complaints)


def access_foreign_item(system: Shop, intruder: TenantShop, victim: TenantShop, attempt: str) -> InvalidRequests:
    """As the `intruder` shop, try to "read", "sell" or "adjust" (`attempt`) the `victim` shop's first item by id."""
    item_id = victim.stock_items[0].id
    before = read_item_rows(system, victim)
    calls = {
        "read": lambda: intruder.owner.item(item_id),
        "sell": lambda: intruder.till.sell(intruder.shop.terminal_id, [(item_id, 1)]),
        "adjust": lambda: intruder.owner.adjust_stock(item_id, "SET", 0),
    }
    response = calls[attempt]()
    consequence = f"rows of another shop were returned: the attempt to {attempt} got status {response.status}"
    request = InvalidRequest(f"the attempt to {attempt}", response, consequence)
    description = f"The attempt to {attempt} a ring of another shop"
    return InvalidRequests(
        description, [request], lambda: describe_changed_rows(before, read_item_rows(system, victim))
    )


def read_item_rows(system: Shop, victim: TenantShop) -> Mapping[str, Any]:
    """Read the row, stock adjustments and sale lines of the shop's first item, whichever tenant wrote them."""
    item_id = victim.stock_items[0].id
    adjustments = "SELECT * FROM stock_adjustments WHERE item_id = %s ORDER BY id"
    lines = "SELECT * FROM sale_items WHERE inventory_item_id = %s ORDER BY id"
    return {
        "piece": system.stored_data.item(item_id),
        "adjustments": system.stored_data.query(adjustments, [item_id]) if system.own.stock_history else [],
        "lines": system.stored_data.query(lines, [item_id]),
    }


def describe_changed_rows(before: Mapping[str, Any], after: Mapping[str, Any]) -> list[str]:
    """Return a message for each group of another shop's rows that differs between two readings."""
    return [f"{name} of another shop changed" for name in after if after[name] != before[name]]
