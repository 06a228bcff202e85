"""Sends invalid sales, each with exactly one mistake. The shop must reject them without storing anything."""

from __future__ import annotations

import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from holdfast import World
from holdfast_examples.common.binding.mistake_tables import read_mistakes
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.jewelry_shop.binding.api import Body, sale_body
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import StockItem, TenantShop
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import watch_for_changes

_BAND_QUANTITY = 2  # so that a sale of three exceeds the stock
_ACTION = "a refused sale"
_RECEIPT_DELAY_S = 5.0  # by then, a wrongly stored sale would also have got a receipt


def _sale_line(piece: StockItem, quantity: int = 1) -> Body:
    return {"inventory_item_id": piece.id, "quantity": quantity}


@dataclass(frozen=True, slots=True)
class _SaleFixture:
    """The till and the items for invalid sales: a well-stocked ring at 750.00, and a band with little stock."""

    till: str
    ring: StockItem
    band: StockItem

    def split(self, card_amount: str) -> Body:
        """Build a sale of one ring for 825.00 including tax, paid with 400.00 in cash and `card_amount` by card."""
        parts = [{"method": "CASH", "amount": "400.00"}, {"method": "CARD", "amount": card_amount}]
        return sale_body(self.till, [_sale_line(self.ring)], payment_method="SPLIT", split_payments=parts)


def _random_id() -> str:
    return str(uuid.uuid4())


# Builds the request body for each mistake that a feature can name.
_MISTAKES: Mapping[str, Callable[[_SaleFixture], Body]] = {
    "more rings than are in stock": lambda fixture: sale_body(
        fixture.till, [_sale_line(fixture.ring), _sale_line(fixture.band, _BAND_QUANTITY + 1)]
    ),
    "an unknown till": lambda fixture: sale_body(_random_id(), [_sale_line(fixture.ring), _sale_line(fixture.band)]),
    "a quantity of zero": lambda fixture: sale_body(
        fixture.till, [_sale_line(fixture.band), _sale_line(fixture.ring, 0)]
    ),
    "a quantity below zero": lambda fixture: sale_body(
        fixture.till, [_sale_line(fixture.band), _sale_line(fixture.ring, -1)]
    ),
    "no goods at all": lambda fixture: sale_body(fixture.till, []),
    "payments below the total": lambda fixture: fixture.split("424.99"),
    "payments above the total": lambda fixture: fixture.split("425.01"),
    "the same goods on two lines": lambda fixture: sale_body(
        fixture.till, [_sale_line(fixture.ring), _sale_line(fixture.ring)]
    ),
    "unknown goods": lambda fixture: sale_body(
        fixture.till, [_sale_line(fixture.ring), {"inventory_item_id": _random_id(), "quantity": 1}]
    ),
    "a discount higher than the price": lambda fixture: sale_body(
        fixture.till, [_sale_line(fixture.ring)], discount_type="FIXED", discount_value="750.01"
    ),
}


def try_sales_from_table(world: World, table: Any) -> InvalidRequests:
    """Send one invalid sale to the scenario's shop for each mistake in the step's table."""
    return try_invalid_sales(shop_of(world), world.things.get(TenantShop), read_mistakes(table, _MISTAKES))


def try_invalid_sales(system: Shop, store: TenantShop, mistakes: Sequence[str]) -> InvalidRequests:
    """Send one invalid sale through the ingress for each of the named mistakes.

    The database is checked after each sale, so that a change can be traced to its mistake, and once more later.
    """
    fixture = _SaleFixture(store.shop.terminal_id, store.stock_items[0], store.stock("BAND", "19.99", _BAND_QUANTITY))
    all_changes, traces = watch_for_changes(system.stored_data, store.shop.tenant_id, _ACTION), []
    requests = []
    for mistake in mistakes:
        new_changes = watch_for_changes(system.stored_data, store.shop.tenant_id, _ACTION)
        requests.append(InvalidRequest(f"a sale with {mistake}", store.till.submit_sale(_MISTAKES[mistake](fixture))))
        traces += [f"{mistake}: {text}" for text in new_changes()]
    return InvalidRequests("A sale with a mistake", requests, lambda: [*traces, *all_changes()], _RECEIPT_DELAY_S)
