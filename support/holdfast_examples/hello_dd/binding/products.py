"""Products, and the choice among a store's existing ones, which all scenarios share and nobody restocks."""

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

STOCK, PRICE = api.BACKEND_SERVICES
PLENTY = 20_000  # enough stock for more than 20 orders a second, for as long as any traffic lasts
_CONCURRENCY = 4


@dataclass(frozen=True, slots=True)
class Product:
    """A product's stock and price at the time when the scenario created or chose it."""

    id: str
    pieces: int
    price: Decimal
    reserved: int = 0
    currency: str = api.CURRENCY

    @property
    def left(self) -> int:
        """The number of pieces that are available to order."""
        return self.pieces - self.reserved


class ExistingProducts:
    """The existing products that the profile lists in `own.products`. One scenario at a time may use them."""

    def __init__(self, system: Installation, ids: Sequence[str]) -> None:
        self._system, self._ids = system, list(dict.fromkeys(ids))
        self._claimed_ids: set[str] = set()

    def claim_product(self, pieces: int) -> Product:
        """Claim the first product with at least `pieces` available. Raises Skipped if there is none.

        Products with enough stock for continuous buying are chosen last.
        """
        # False sorts before True, and min() returns the first of equal candidates.
        product = min(self._unclaimed_with_stock(pieces), key=lambda candidate: candidate.left >= PLENTY)
        self._claimed_ids.add(product.id)
        return product

    def claim_well_stocked(self) -> list[Product]:
        """Claim all unclaimed products with enough stock for continuous buying. Raises Skipped if there is none."""
        products = self._unclaimed_with_stock(PLENTY)
        self._claimed_ids.update(product.id for product in products)
        return products

    def first(self, count: int) -> list[Product]:
        """Return the first `count` products. Raises Skipped if the profile lists fewer."""
        if count > len(self._ids):
            raise Skipped(f"needs {count} products, and the profile names {len(self._ids)} (key own.products)")
        return self._products[:count]

    def _unclaimed_with_stock(self, pieces: int) -> list[Product]:
        """Return the unclaimed products with at least `pieces` available. Raises Skipped if there is none."""
        unclaimed = [product for product in self._products if product.id not in self._claimed_ids]
        if in_stock := [product for product in unclaimed if product.left >= pieces]:
            return in_stock
        levels = ", ".join(f"{product.id} has {product.left}" for product in unclaimed)
        reason = levels or "this scenario already uses all products that the profile lists"
        raise Skipped(f"needs a product with {pieces} pieces left: {reason}. Restock one, or add one to own.products")

    @cached_property
    def _products(self) -> list[Product]:
        """All the listed products. The first access locks them for this scenario, and reads their stock and prices."""
        self._lock_products()
        stocks, prices = self._query_each_product(STOCK, api.get_stock), self._query_each_product(PRICE, api.get_price)
        return [
            _parse_product(product_id, stock, price)
            for product_id, stock, price in zip(self._ids, stocks, prices, strict=True)
        ]

    def _query_each_product(self, service: str, build_request: Callable[[str], HttpRequest]) -> list[HttpResponse]:
        """Send one request per product to a service, and return the responses in the same order."""
        return self._system.service(service).send_all(
            [build_request(product_id) for product_id in self._ids], _CONCURRENCY
        )

    def _lock_products(self) -> None:
        """Wait until no other scenario uses the products, and lock them until this one ends.

        A file lock is enough, because a run's workers share one machine. The kernel releases it if a worker dies.
        """
        path = Path(tempfile.gettempdir(), f"holdfast-{os.getuid()}-{self._system.namespace}-products.lock")
        lock_file = path.open("a")
        self._system.clean_up("let other scenarios use the products", lock_file.close)
        fcntl.flock(lock_file, fcntl.LOCK_EX)


def _parse_product(product_id: str, stock: HttpResponse, price: HttpResponse) -> Product:
    """Build a product from the responses of the stock service and the price service."""
    pieces, reserved = (
        int(require_product_field(STOCK, product_id, stock, name)) for name in ("stockLevel", "reservedStock")
    )
    amount, currency = (
        str(require_product_field(PRICE, product_id, price, name)) for name in ("basePrice", "currency")
    )
    return Product(product_id, pieces, Decimal(amount), reserved, currency)


def require_product_field(service: str, product_id: str, response: HttpResponse, field: str) -> Any:
    """Return a field of a service's response about a product. Raises Unknown after an error, or if it is missing."""
    if response.status == 200 and response.json_field(field) is not None:
        return response.json_field(field)
    reason = f"the response has no {field}" if response.status == 200 else response.describe_error()
    headline = f"the product {product_id} could not be read from the {service}: {reason}"
    remedy = f"In own.products, list only products for which GET {response.path} returns {field}."
    if not response.status:
        remedy = f"Start the {service}, or correct its `service` and `port` in the profile."
    raise Unknown(Explanation(headline, remedies=[remedy]))
