"""A shop that tries to attach its goods to a branch or a category of another one."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import Store
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import watch

# What the attempt could leave; receipts and sums of the day come from the background and have their own time.
_CONCERNED = ("inventory_items", "stock_adjustments", "inventory_categories", "branches", "sales_terminals")
_ITEM = "SELECT tenant_id, branch_id, category_id FROM inventory_items WHERE sku = %s"


def attach(system: Shop, intruder: Store, victim: Store, what: str, owner: Store) -> InvalidRequests:
    """The intruder takes a piece into stock with the victim's branch, category or both, in the name of `owner`."""
    parts = {"branch": victim.shop.branch_id, "category": victim.category()}
    foreign = parts if what == "both" else {what: parts[what]}
    shop = owner.shop.tenant_id
    # Every name under which a careless application could look for the shop in what it is sent.
    named = {"tenant_id": shop, "tenant": shop, "shop": shop, "shop_id": shop}
    sent = intruder.description("RING", "750.00", 1, **foreign, **named)
    watches = [
        (one.shop.company_name, watch(system.truth, one.shop.tenant_id, "a refused piece", _CONCERNED))
        for one in (intruder, victim)
    ]
    answer = intruder.owner.add_item(sent)

    def attached() -> list[str]:
        return [text for row in system.truth.ask(_ITEM, [sent["sku"]]) for text in stored(row, foreign)]

    def changes() -> list[str]:
        return [*attached(), *(f"{name}: {text}" for name, changed in watches for text in changed())]

    tried = InvalidRequest("a ring of another shop's branch or category", answer, "; ".join(attached()))
    return InvalidRequests("Attaching a ring to another shop", [tried], changes)


def stored(row: Row, foreign: Mapping[str, str]) -> list[str]:
    """What is wrong with a row of a piece that must not be there, whoever owns it."""
    wrong = [name for name, id_wanted in foreign.items() if str(row[f"{name}_id"]) == id_wanted]
    return [f"item stored with a {name} of another shop" for name in wrong] or ["the refused piece is stored"]
