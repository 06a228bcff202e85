"""Rushes at the till: many sell the same few pieces at once, and a day that has everything in it."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, HttpResponse, World, expect, without_complaints
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.sales import ConcurrentSales
from holdfast_examples.jewelry_shop.binding.sales.books import Books
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import Piece, Store

_LEFT_IN_WORDS = re.compile(r"Available: \d+, Requested: 1\b")
_SCARCE = 3  # pieces that a rush fights for, fewer than there are tills


@dataclass(frozen=True, slots=True)
class Rush(ConcurrentSales):
    """What the tills were told when all of them sold at once."""

    store: Store
    piece: Piece
    answers: Sequence[HttpResponse]

    @property
    def stock(self) -> int:
        """See ConcurrentSales."""
        return self.piece.opening

    @property
    def numbers(self) -> Sequence[str]:
        """See ConcurrentSales."""
        return [str(answer.json_field("sale_number")) for answer in self.answers if answer.status == 201]

    @property
    def causes(self) -> Sequence[str]:
        """See ConcurrentSales."""
        return [answer.describe_error() for answer in self._refused]

    def misled(self, world: World) -> Sequence[str]:
        """See ConcurrentSales."""
        found = []
        for answer in self._refused:
            if answer.status != 400 or not _tells_what_is_left(answer):
                found.append(f"a refusal was answered {answer.status}: {answer.describe_error()}")
        truth, shop, confirmed = shop_of(world).truth, self.store.shop.tenant_id, len(self.numbers)
        sales, lines = (truth.count(table, shop, self.piece.id) for table in ("sales", "sale_items"))
        if sales != confirmed or lines != confirmed:
            found.append(f"{sales} sales with {lines} lines are stored, {confirmed} were confirmed")
        return found

    @property
    def _refused(self) -> list[HttpResponse]:
        return [answer for answer in self.answers if answer.status != 201]


def _tells_what_is_left(answer: HttpResponse) -> bool:
    """In fields, or as the published shop does, in its sentence."""
    if answer.json_field("code") is None:
        return _LEFT_IN_WORDS.search(answer.text) is not None
    told = (answer.json_field("code"), answer.json_field("requested"))
    return told == ("insufficient_stock", 1) and answer.json_field("available") is not None


@dataclass(frozen=True, slots=True)
class Tills:
    """Tills of a shop, beside the first."""

    ids: Sequence[str]


def sell_at_once(store: Store, piece: Piece, tills: Tills) -> Rush:
    """Every till sells one piece at the same moment."""
    return Rush(store, piece, store.rush(piece, tills.ids))


def go_through_a_day(store: Store, tills: Tills) -> None:
    """Sales, a rush for the last pieces, refused sales and corrections of stock; the books must bear all of it.

    Raises Broken when an ordinary sale or correction is refused: then there was no such day.
    """
    scarce, plenty = store.pieces[0], store.stock("BAND", "19.99", 40)  # forty: more than the day can sell
    store.rush(scarce, tills.ids)
    for quantity in (1, 2, 3):  # three ordinary sales of different sizes
        expect(store.sell((plenty, quantity)), answered(201), "An ordinary sale was refused")
    # The first line could be served; the second cannot: the whole sale must leave no trace.
    store.sell((plenty, 1), (scarce, _SCARCE + 1))
    store.till.sell(store.shop.terminal_id, [(plenty.id, 1000)])  # far above any stock
    for kind, quantity in (("ADD", 5), ("DEDUCT", 2), ("SET", 30)):
        store.correct(plenty, kind, quantity)
    expect(store.sell((plenty, 1)), answered(201), "A sale after the corrections was refused")


@dataclass(frozen=True, slots=True)
class AllBooks:
    """The books of every shop that this scenario and its run still have open."""

    books: Sequence[Books]


def read_all_books(system: Shop) -> AllBooks:
    """The books of the scenario's shops; shops of earlier scenarios were checked before they were removed."""
    return AllBooks([system.books(shop) for shop in system.shops.opened])


def all_add_up(single: ComplaintMatcher[Books]) -> ComplaintMatcher[AllBooks]:
    """Matches when the books of every shop add up and something was sold in one of them."""

    def complaints(everything: AllBooks) -> list[str]:
        found = [text for books in everything.books for text in single.complaints(books)]
        return found if any(books.sales for books in everything.books) else [*found, "no sale was found in any shop"]

    return without_complaints("stock and money of every shop match its sales", complaints)
