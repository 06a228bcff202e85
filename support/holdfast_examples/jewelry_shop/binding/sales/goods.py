"""Adds inventory items, and checks that they are stored correctly and that other users can find them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import Comparison
from holdfast.plugin.store import Complaint
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import watch_for_changes

_COMPARED_FIELDS = ("sku", "karat", "weight_grams", "cost_price", "selling_price", "quantity")
# The API's field for each property in a feature's table.
_PROPERTIES = {
    "karat": "karat",
    "weight in grams": "weight_grams",
    "cost price": "cost_price",
    "selling price": "selling_price",
    "quantity": "quantity",
}


@dataclass(frozen=True, slots=True)
class ItemCreation:
    """A request to create an inventory item, with its response."""

    store: TenantShop
    sent: Mapping[str, Any]
    response: HttpResponse

    def beside_stored(self, world: World) -> Comparison:
        """Compare the item's database row with the request. Raise Broken if the item was not created."""
        expect(self.response, has_http_status(201), "The ring was not taken into stock")
        return compare_stored_item(shop_of(world), self)


def parse_item_table(table: Any) -> Mapping[str, str]:
    """Convert a step's table of ring properties to API fields. Raise Unknown if a property is missing or unknown."""
    values = {str(row["property"]): str(row["value"]) for row in table or []}
    if set(values) != set(_PROPERTIES):
        raise Unknown(f"the step needs a table with the properties {', '.join(_PROPERTIES)}")
    return {_PROPERTIES[name]: value for name, value in values.items()}


def add_item_with_values(store: TenantShop, values: Mapping[str, str]) -> ItemCreation:
    """Create an inventory item with these field values, as the shop's owner.

    The salesperson searches for it first, to check that a cached empty result does not hide the item afterwards.
    """
    integers = {name: int(values[name]) for name in ("karat", "quantity")}
    defaults = store.new_item_body("RING", values["selling_price"], integers["quantity"])
    sent = {**defaults, **values, **integers}
    for path in _search_paths(str(sent["sku"])).values():
        expect(
            store.till.send("GET", path), has_http_status(200), "The search for a ring that does not exist yet failed"
        )
    return ItemCreation(store, sent, store.owner.add_item(sent))


def add_valid_item(store: TenantShop) -> ItemCreation:
    """Request a valid new inventory item in the shop's own branch and category."""
    sent = store.new_item_body("RING", "750.00", 1)
    return ItemCreation(store, sent, store.owner.add_item(sent))


def add_invalid_item(system: Shop, store: TenantShop, mistake: str) -> InvalidRequests:
    """Try to create an invalid item: with an existing SKU if `mistake` is "duplicate", or else priced below cost."""
    sent = store.new_item_body("RING", "750.00", 1)
    sent |= {"sku": store.stock_items[0].sku} if mistake == "duplicate" else {"cost_price": "750.01"}
    changes = watch_for_changes(system.stored_data, store.shop.tenant_id, "a refused ring")
    request = InvalidRequest("an invalid ring", store.owner.add_item(sent))
    return InvalidRequests("Adding an invalid ring to the stock", [request], changes)


def _search_paths(sku: str) -> dict[str, str]:
    """Return the API paths that search for this SKU, by their names in messages."""
    return {"stock list": f"/api/inventory/items/?search={sku}", "till search": f"/api/pos/search/products/?q={sku}"}


@dataclass(frozen=True, slots=True)
class ItemSearchResult:
    """How the search results differ from a new item, and how long the slowest request took."""

    compared: Comparison
    seconds: float


def is_found_within(seconds: float) -> ComplaintMatcher[ItemSearchResult]:
    """Match if every search returned the item with the right values within `seconds`."""

    def complaints(search: ItemSearchResult) -> list[Complaint]:
        late = [f"the slowest search took {search.seconds:.2f} s"] if search.seconds > seconds else []
        return [*search.compared.differences, *late]

    return without_complaints(f"the same values from every search within {seconds:g} s", complaints)


def search_as_salesperson(creation: ItemCreation) -> ItemSearchResult:
    """Look a new item up as the salesperson, and compare the results with the values that were sent.

    This uses the stock list, the till's search and the item's detail page.
    """
    expect(creation.response, has_http_status(201), "The ring was not taken into stock")
    item_id, till = creation.store.created_item_id(creation.sent, creation.response), creation.store.till
    paths = {**_search_paths(str(creation.sent["sku"])), "detail page": f"/api/inventory/items/{item_id}/"}
    problems, slowest = [], 0.0
    for name, path in paths.items():
        response = till.send("GET", path)
        slowest = max(slowest, response.seconds)
        problems += [f"{name}: {text}" for text in _item_differences(creation.sent, item_id, response)]
    return ItemSearchResult(Comparison("what the colleague finds", problems), slowest)


def _item_differences(sent: Mapping[str, Any], item_id: str, response: HttpResponse) -> list[str]:
    """Return the problems with a response that should contain exactly this item, with the values that were sent."""
    if response.status != 200:
        return [response.describe_error()]
    rows = response.body.get("results", [response.body])
    matching = [row for row in rows if str(row["id"]) == item_id]
    if len(matching) != 1 or len(rows) != 1:
        return [f"the item occurs {len(matching)} times among {len(rows)} results, but should be the only one"]
    fields = list(_COMPARED_FIELDS)
    if response.path.startswith("/api/pos/") and "cost_price" not in matching[0]:
        fields.remove("cost_price")  # the till's search may omit it
    return differences(sent, matching[0], fields)


def compare_stored_item(system: Shop, creation: ItemCreation) -> Comparison:
    """Compare the database row of a new item with the values that were sent."""
    rows = system.stored_data.item(creation.store.created_item_id(creation.sent, creation.response))
    if len(rows) != 1:
        return Comparison("the ring", [f"the database has {len(rows)} rows for the item instead of one"])
    return Comparison("the ring", differences(creation.sent, rows[0], _COMPARED_FIELDS))
