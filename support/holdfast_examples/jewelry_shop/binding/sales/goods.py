"""Goods that the owner takes into stock: a colleague finds them, and they are stored as they were described."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Unknown, World, expect, without_complaints
from holdfast.plugin.checks import Comparison
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import Store
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import watch

_VALUES = ("sku", "karat", "weight_grams", "cost_price", "selling_price", "quantity")
# The shop's own names for what a feature says of a ring.
_PROPERTIES = {
    "karat": "karat",
    "weight in grams": "weight_grams",
    "cost price": "cost_price",
    "selling price": "selling_price",
    "quantity": "quantity",
}


@dataclass(frozen=True, slots=True)
class Adding:
    """An attempt to take a piece into stock."""

    store: Store
    sent: Mapping[str, Any]
    answer: HttpResponse

    def beside_stored(self, world: World) -> Comparison:
        """The row of a new piece has the values that were sent."""
        expect(self.answer, answered(201), "The ring was not taken into stock")
        return stored_piece(shop_of(world), self)


def properties(table: Any) -> Mapping[str, str]:
    """A table of what is said of a ring. Raises Unknown when the sentence came without one, or with an unknown word."""
    told = {str(row["property"]): str(row["value"]) for row in table or []}
    if set(told) != set(_PROPERTIES):
        raise Unknown(f"the sentence needs a table with {', '.join(_PROPERTIES)}")
    return {_PROPERTIES[name]: value for name, value in told.items()}


def add_described(store: Store, values: Mapping[str, str]) -> Adding:
    """The owner takes a ring with these values into stock; a colleague has looked for it before, in vain.

    What is remembered of that look must not hide the ring afterwards.
    """
    whole_numbers = {name: int(values[name]) for name in ("karat", "quantity")}
    described = store.description("RING", values["selling_price"], whole_numbers["quantity"])
    sent = {**described, **values, **whole_numbers}
    for path in _searches(str(sent["sku"])).values():
        expect(store.till.send("GET", path), answered(200), "A colleague cannot look for what is not there yet")
    return Adding(store, sent, store.owner.add_item(sent))


def add_own(store: Store) -> Adding:
    """A ring with nothing wrong, in the shop's own branch and category."""
    sent = store.description("RING", "750.00", 1)
    return Adding(store, sent, store.owner.add_item(sent))


def add_mistaken(system: Shop, store: Store, mistake: str) -> InvalidRequests:
    """The owner takes a ring into stock that must be refused."""
    sent = store.description("RING", "750.00", 1)
    sent |= {"sku": store.pieces[0].sku} if mistake == "duplicate" else {"cost_price": "750.01"}
    changes = watch(system.truth, store.shop.tenant_id, "a refused ring")
    tried = InvalidRequest("a ring with a mistake", store.owner.add_item(sent))
    return InvalidRequests("Taking a ring with a mistake into stock", [tried], changes)


def _searches(sku: str) -> dict[str, str]:
    return {"stock list": f"/api/inventory/items/?search={sku}", "till search": f"/api/pos/search/products/?q={sku}"}


@dataclass(frozen=True, slots=True)
class Search:
    """What a colleague found, and the seconds that the slowest way took."""

    compared: Comparison
    seconds: float


def is_found_within(seconds: float) -> ComplaintMatcher[Search]:
    """Matches a search that found the right values by every way, in time."""

    def complaints(search: Search) -> list[str]:
        late = [f"it took {search.seconds:.2f} s"] if search.seconds > seconds else []
        return [*search.compared.differences, *late]

    return without_complaints(f"the same values by every way within {seconds:g} s", complaints)


def found_by_colleague(adding: Adding) -> Search:
    """A colleague looks in the stock list, on the ring's own page and in the search of the till."""
    expect(adding.answer, answered(201), "The ring was not taken into stock")
    item, till = adding.store.id_of(adding.sent, adding.answer), adding.store.till
    ways = {**_searches(str(adding.sent["sku"])), "own page": f"/api/inventory/items/{item}/"}
    found, slowest = [], 0.0
    for name, path in ways.items():
        answer = till.send("GET", path)
        slowest = max(slowest, answer.seconds)
        found += [f"{name}: {text}" for text in _piece_differences(adding.sent, item, answer)]
    return Search(Comparison("what the colleague finds", found), slowest)


def _piece_differences(sent: Mapping[str, Any], item: str, answer: HttpResponse) -> list[str]:
    if answer.status != 200:
        return [answer.describe_error()]
    rows = answer.body.get("results", [answer.body])
    matching = [row for row in rows if str(row["id"]) == item]
    if len(matching) != 1 or len(rows) != 1:
        return [f"the piece occurs {len(matching)} times among {len(rows)}"]
    at_till = answer.path.startswith("/api/pos/") and "cost_price" not in matching[0]  # it need not tell that
    return differences(sent, matching[0], [name for name in _VALUES if not (at_till and name == "cost_price")])


def stored_piece(system: Shop, adding: Adding) -> Comparison:
    """The row of a new piece has the values that were sent."""
    rows = system.truth.item(adding.store.id_of(adding.sent, adding.answer))
    found = differences(adding.sent, rows[0], _VALUES) if len(rows) == 1 else [f"{len(rows)} rows"]
    return Comparison("the ring", found)
