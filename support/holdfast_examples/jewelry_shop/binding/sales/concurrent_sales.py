"""Has several tills sell the last units of an item at once, and simulates a day of mixed transactions."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, HttpResponse, World, expect, without_complaints
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.sales import ConcurrentSales
from holdfast_examples.jewelry_shop.binding.sales.books import Books
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import StockItem, TenantShop

_SHORTAGE_MESSAGE = re.compile(r"Available: \d+, Requested: 1\b")
_SCARCE_QUANTITY = 3  # the units that the tills compete for, which are fewer than the tills


@dataclass(frozen=True, slots=True)
class ConcurrentTillSales(ConcurrentSales):
    """The responses that several tills got when they all sold the same item at once."""

    store: TenantShop
    piece: StockItem
    responses: Sequence[HttpResponse]

    @property
    def stock(self) -> int:
        """The quantity that was in stock before the sales."""
        return self.piece.initial_quantity

    @property
    def confirmed_ids(self) -> Sequence[str]:
        """The sale numbers of the confirmed sales."""
        return [str(response.json_field("sale_number")) for response in self.responses if response.status == 201]

    @property
    def causes(self) -> Sequence[str]:
        """The error of each sale that was not confirmed."""
        return [response.describe_error() for response in self._rejections]

    def rejection_problems(self, world: World) -> Sequence[str]:
        """Return a message for each rejection that does not report the remaining stock.

        Add one if the number of stored sales differs from the number of confirmed sales.
        """
        problems = []
        for response in self._rejections:
            if response.status != 400 or not _reports_remaining_stock(response):
                error = f"{response.status}: {response.describe_error()}"
                problems.append(f"a rejected sale should return 400 with the remaining stock, but returned {error}")
        database, shop, confirmed = shop_of(world).stored_data, self.store.shop.tenant_id, len(self.confirmed_ids)
        sales, lines = (database.count_since_item(table, shop, self.piece.id) for table in ("sales", "sale_items"))
        if sales != confirmed or lines != confirmed:
            problems.append(f"{sales} sales with {lines} lines are stored, but {confirmed} were confirmed")
        return problems

    @property
    def _rejections(self) -> list[HttpResponse]:
        """The responses to the sales that were not confirmed."""
        return [response for response in self.responses if response.status != 201]


def _reports_remaining_stock(response: HttpResponse) -> bool:
    """Return whether a rejected sale's response gives the available and the requested quantity.

    The example has JSON fields for them, and the published shop has them in its error message.
    """
    if response.json_field("code") is None:
        return _SHORTAGE_MESSAGE.search(response.text) is not None
    rejection = (response.json_field("code"), response.json_field("requested"))
    return rejection == ("insufficient_stock", 1) and response.json_field("available") is not None


@dataclass(frozen=True, slots=True)
class Tills:
    """The ids of a shop's additional tills."""

    ids: Sequence[str]


def sell_at_once(store: TenantShop, piece: StockItem, tills: Tills) -> ConcurrentTillSales:
    """Have every till sell one unit of the item concurrently, and return their responses."""
    return ConcurrentTillSales(store, piece, store.sell_concurrently(piece, tills.ids))


def simulate_business_day(store: TenantShop, tills: Tills) -> None:
    """Make concurrent, ordinary and invalid sales and adjust the stock, so that a later step can check the books.

    Raise Broken if the shop rejects a valid sale or adjustment.
    """
    scarce, plenty = store.stock_items[0], store.stock("BAND", "19.99", 40)  # more than is sold below
    store.sell_concurrently(scarce, tills.ids)
    for quantity in (1, 2, 3):
        expect(store.sell((plenty, quantity)), has_http_status(201), "An ordinary sale was refused")
    # Only the first line is in stock, so the whole sale must be rolled back.
    store.sell((plenty, 1), (scarce, _SCARCE_QUANTITY + 1))
    store.till.sell(store.shop.terminal_id, [(plenty.id, 1000)])  # far above any stock
    for kind, quantity in (("ADD", 5), ("DEDUCT", 2), ("SET", 30)):
        store.adjust_stock(plenty, kind, quantity)
    expect(store.sell((plenty, 1)), has_http_status(201), "A sale after the stock adjustments was refused")


@dataclass(frozen=True, slots=True)
class AllBooks:
    """The books of all shops that the scenario has open."""

    books: Sequence[Books]


def read_all_books(system: Shop) -> AllBooks:
    """Read the items and sales of the scenario's shops. Earlier scenarios' shops were checked before their removal."""
    return AllBooks([system.books(shop) for shop in system.shops.opened])


def all_add_up(shop_matcher: ComplaintMatcher[Books]) -> ComplaintMatcher[AllBooks]:
    """Match if the books of every shop satisfy `shop_matcher`, and at least one shop has a sale."""

    def complaints(all_books: AllBooks) -> list[str]:
        problems: list[str] = []
        for books in all_books.books:
            problems.extend(shop_matcher.complaints(books))
        if not any(books.sales for books in all_books.books):
            problems.append("no sale was found in any shop")
        return problems

    return without_complaints("stock and money of every shop match its sales", complaints)
