"""Products, and those that a store has already: all scenarios share them, and their stock is never filled up."""

from __future__ import annotations

import fcntl
import os
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from decimal import Decimal
from functools import cached_property
from pathlib import Path
from typing import Any

from holdfast import Explanation, HttpRequest, HttpResponse, Installation, Skipped, Unknown
from holdfast_examples.hello_dd.binding import api

STOCK, PRICE = api.BEHIND
PLENTY = 20_000  # pieces for customers who keep buying: more than 20 a second for as long as any traffic lasts
_AT_ONCE = 4


@dataclass(frozen=True, slots=True)
class Product:
    """A product as it was when the scenario took it."""

    id: str
    pieces: int
    price: Decimal
    reserved: int = 0
    currency: str = api.CURRENCY

    @property
    def left(self) -> int:
        """Pieces that could be ordered."""
        return self.pieces - self.reserved


class FixedProducts:
    """The products of `own.products`. A scenario that uses them has them to itself until it ends."""

    def __init__(self, system: Installation, ids: Sequence[str]) -> None:
        self._system, self._ids = system, list(dict.fromkeys(ids))
        self._taken: set[str] = set()

    def one(self, pieces: int) -> Product:
        """The first with so many pieces left, sparing those that have plenty. Raises Skipped when there is none."""
        product = min(self._with(pieces), key=lambda one: one.left >= PLENTY)
        self._taken.add(product.id)
        return product

    def plentiful(self) -> list[Product]:
        """All that customers cannot sell out, but for the scenario's own. Raises Skipped when there is none."""
        found = self._with(PLENTY)
        self._taken.update(one.id for one in found)
        return found

    def first(self, number: int) -> list[Product]:
        """So many different ones. Raises Skipped when the profile names fewer."""
        if number > len(self._ids):
            raise Skipped(f"needs {number} products, and the profile names {len(self._ids)} (key own.products)")
        return self._all[:number]

    def _with(self, pieces: int) -> list[Product]:
        free = [one for one in self._all if one.id not in self._taken]
        if found := [one for one in free if one.left >= pieces]:
            return found
        left = ", ".join(f"{one.id} has {one.left}" for one in free) or "the scenario uses every one already"
        raise Skipped(f"needs a product with {pieces} pieces left: {left}. Restock one, or add one to own.products")

    @cached_property
    def _all(self) -> list[Product]:
        self._wait_for_turn()
        stocks, prices = self._told(STOCK, api.stocked), self._told(PRICE, api.priced)
        return [_product(*told) for told in zip(self._ids, stocks, prices, strict=True)]

    def _told(self, service: str, call: Callable[[str], HttpRequest]) -> list[HttpResponse]:
        return self._system.service(service).send_all([call(one) for one in self._ids], _AT_ONCE)

    def _wait_for_turn(self) -> None:
        """The workers of a run are processes on one machine; the kernel frees the lock of one that dies."""
        file = Path(tempfile.gettempdir(), f"holdfast-{os.getuid()}-{self._system.namespace}-products.lock")
        held = file.open("a")
        self._system.clean_up("let other scenarios use the products", held.close)
        fcntl.flock(held, fcntl.LOCK_EX)


def _product(product: str, stock: HttpResponse, price: HttpResponse) -> Product:
    pieces, reserved = (int(figure(STOCK, product, stock, name)) for name in ("stockLevel", "reservedStock"))
    amount, currency = (str(figure(PRICE, product, price, name)) for name in ("basePrice", "currency"))
    return Product(product, pieces, Decimal(amount), reserved, currency)


def figure(service: str, product: str, answer: HttpResponse, name: str) -> Any:
    """One field of what a service itself says of a product. Raises Unknown when it does not say that."""
    if answer.status == 200 and answer.json_field(name) is not None:
        return answer.json_field(name)
    why = f"its answer has no {name}" if answer.status == 200 else answer.describe_error()
    headline = f"the {service} does not tell of the product {product}: {why}"
    remedy = f"Under own.products, name only products for which it answers GET {answer.path} with {name}."
    raise Unknown(Explanation(headline, remedies=[remedy]))
