"""Tries to create an inventory item that refers to a branch or a category of another shop."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import TenantShop
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import watch_for_changes

# The tables that the request could change. Background jobs write receipts and daily totals at any time.
_WATCHED_TABLES = ("inventory_items", "stock_adjustments", "inventory_categories", "branches", "sales_terminals")
_ITEM_SQL = "SELECT tenant_id, branch_id, category_id FROM inventory_items WHERE sku = %s"


def add_cross_tenant_item(
    system: Shop, intruder: TenantShop, victim: TenantShop, reference: str, owner: TenantShop
) -> InvalidRequests:
    """As the `intruder` shop, try to create an item in a branch or category of the `victim` shop.

    `reference` is "branch", "category" or "both". The request body names `owner` as the item's tenant.
    """
    victim_ids = {"branch": victim.shop.branch_id, "category": victim.category()}
    foreign_ids = victim_ids if reference == "both" else {reference: victim_ids[reference]}
    shop = owner.shop.tenant_id
    # Every field from which a careless application might read the tenant.
    tenant_fields = {"tenant_id": shop, "tenant": shop, "shop": shop, "shop_id": shop}
    sent = intruder.new_item_body("RING", "750.00", 1, **foreign_ids, **tenant_fields)
    watches = [
        (
            store.shop.company_name,
            watch_for_changes(system.stored_data, store.shop.tenant_id, "a rejected item", _WATCHED_TABLES),
        )
        for store in (intruder, victim)
    ]
    response = intruder.owner.add_item(sent)

    def check_item_not_stored() -> list[str]:
        problems = []
        for row in system.stored_data.query(_ITEM_SQL, [sent["sku"]]):
            problems += describe_stored_item(row, foreign_ids)
        return problems

    def describe_changes() -> list[str]:
        changes = check_item_not_stored()
        for company, find_changes in watches:
            changes += [f"{company}: {change}" for change in find_changes()]
        return changes

    consequence = "; ".join(check_item_not_stored())
    request = InvalidRequest("a ring in another shop's branch or category", response, consequence)
    return InvalidRequests("Attaching a ring to another shop", [request], describe_changes)


def describe_stored_item(row: Row, foreign_ids: Mapping[str, str]) -> list[str]:
    """Return messages about an item row that should have been rejected, naming its references to another shop."""
    foreign_fields = [name for name, foreign_id in foreign_ids.items() if str(row[f"{name}_id"]) == foreign_id]
    if not foreign_fields:
        return ["the item is stored, although it should have been rejected"]
    return [f"item stored with a {name} of another shop" for name in foreign_fields]
