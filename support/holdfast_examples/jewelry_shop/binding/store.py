"""One shop (tenant) in a scenario, with its signed-in users, its inventory items and its sales."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any

from holdfast import Broken, Explanation, HttpResponse, Skipped, expect
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.api import Body, OpenShop, Person, Session

_NO_CATEGORY = ""


def with_random_suffix(name: str) -> str:
    """Append a random suffix to a name, so that it cannot collide with data from earlier runs in an existing shop."""
    return f"{name}-{secrets.token_hex(4)}"


@dataclass(frozen=True, slots=True)
class StockItem:
    """An inventory item, with the request that created it and the response body."""

    id: str
    sku: str
    sent: Mapping[str, Any]
    confirmed: Mapping[str, Any]

    @property
    def initial_quantity(self) -> int:
        """The quantity with which the item was created."""
        return int(self.sent["quantity"])


@dataclass(slots=True)
class TenantShop:
    """One shop, with the sessions of its owner and its salesperson (`till`), and the scenario's items and sales."""

    shop: OpenShop
    owner: Session
    till: Session
    stock_items: list[StockItem] = field(default_factory=list)
    sales: list[HttpResponse] = field(default_factory=list)
    _category: str = _NO_CATEGORY
    _adjustments: Counter[str] = field(default_factory=Counter)  # the net stock adjustment, by item id

    def person(self, role: str) -> Person:
        """Return the owner for the role "owner", and otherwise the employee. Raise Skipped if there is no employee."""
        if role != "owner" and self.shop.employee == self.shop.owner:
            raise Skipped("needs the account of a salesperson (profile key own.shops)")
        return self.shop.owner if role == "owner" else self.shop.employee

    def new_item_body(self, article: str, price: str, quantity: int, **overrides: Any) -> Body:
        """Build the request body for a new inventory item. Its SKU is `article` with a random suffix."""
        cost = str((Decimal(price) * Decimal("0.6")).quantize(Decimal("0.01")))  # it must not exceed the price
        body = {
            "tenant": self.shop.tenant_id,
            "sku": with_random_suffix(article),
            "name": f"Ring {article}",
            "category": self.category(),
            "karat": 18,
            "weight_grams": "4.250",
            "cost_price": cost,
            "selling_price": price,
            "quantity": quantity,
            "branch": self.shop.branch_id,
        }
        return {**body, **overrides}

    def category(self) -> str:
        """Return the id of the category for this scenario's items, creating it on first use."""
        if self._category == _NO_CATEGORY:
            response = self.owner.add_category(with_random_suffix("Rings"), self.shop.tenant_id)
            expect(response, has_http_status(201), "A new shop cannot add a category of goods")
            self._category = str(response.json_field("id"))
        return self._category

    def stock(self, article: str, price: str, quantity: int) -> StockItem:
        """Create an inventory item with this price and quantity. Raise Broken if the shop rejects it."""
        sent = self.new_item_body(article, price, quantity)
        response = self.owner.add_item(sent)
        expect(response, has_http_status(201), "A new shop cannot take goods into stock")
        piece = StockItem(self.created_item_id(sent, response), str(sent["sku"]), sent, response.body)
        self.stock_items.append(piece)
        return piece

    def created_item_id(self, sent: Mapping[str, Any], confirmed: HttpResponse) -> str:
        """Return the id of a new item, from the response that confirmed it or else from the stock list.

        The published shop's response has no id. Raise Broken if the item is not in the list either.
        """
        if confirmed.json_field("id"):
            return str(confirmed.json_field("id"))
        for row in self.owner.iter_list(f"/api/inventory/items/?search={sent['sku']}"):
            if row["sku"] == sent["sku"]:
                return str(row["id"])
        headline = "Goods that were taken into stock are not in the stock list"
        raise Broken(Explanation(headline, observations=[f"the list has no item with the SKU {sent['sku']}"]))

    def adjust_stock(self, piece: StockItem, kind: str, quantity: int) -> None:
        """Adjust an item's stock, and record the change. `kind` is ADD, DEDUCT or SET.

        No sale may be in progress. Raise Broken if the shop rejects the request.
        """
        expect(
            self.owner.adjust_stock(piece.id, kind, quantity), has_http_status(200), "A stock adjustment was refused"
        )
        in_stock = self.stocked[piece.id]
        for sale in self.confirmed:
            for line in sale.json_field("items"):
                if line["inventory_item"] == piece.id:
                    in_stock -= int(line["quantity"])
        self._adjustments[piece.id] += {"ADD": quantity, "DEDUCT": -quantity, "SET": quantity - in_stock}[kind]

    @property
    def stocked(self) -> dict[str, int]:
        """The initial quantity plus all confirmed adjustments, by item id. Sales are not subtracted."""
        return {piece.id: piece.initial_quantity + self._adjustments[piece.id] for piece in self.stock_items}

    def sell(self, *lines: tuple[StockItem, int], tax: str = "10.00", terminal: str = "") -> HttpResponse:
        """Try to make a sale of (item, quantity) lines. Record and return the response, whatever its status."""
        quantities = [(piece.id, quantity) for piece, quantity in lines]
        response = self.till.sell(terminal or self.shop.terminal_id, quantities, tax)
        self.sales.append(response)
        return response

    def open_tills(self, number: int) -> list[str]:
        """Create `number` more tills in the shop's branch, and return their ids."""
        responses = [self.owner.add_till(with_random_suffix("till"), self.shop.branch_id) for _ in range(number)]
        for response in responses:
            expect(response, has_http_status(201), "A shop cannot open another till")
        return [str(response.json_field("id")) for response in responses]

    def sell_concurrently(self, piece: StockItem, tills: Sequence[str]) -> list[HttpResponse]:
        """Have every till sell one unit of the item concurrently. Return the responses in the order of the tills."""
        with ThreadPoolExecutor(max_workers=len(tills)) as pool:
            responses = list(pool.map(lambda till: self.till.sell(till, [(piece.id, 1)]), tills))
        self.sales += responses
        return responses

    @property
    def confirmed(self) -> list[HttpResponse]:
        """The sales that the shop has confirmed."""
        return [response for response in self.sales if response.status == 201]
