"""Product pages: what customers see of stock and price, beside what is true."""

from __future__ import annotations

import secrets
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Unknown, World, without_complaints
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.store import STOCK, OnlineStore, Product, store_of

# What a page shows: the part of the answer that holds it.
PARTS = {"stock": "inventory", "price": "pricing"}
_FIGURES = {"stockLevel", "reservedStock", "availableStock", "inStock", "basePrice"}
_LIST = 100  # products in one list at most
_AT_ONCE = 4
_STORED = """
SELECT product_id, stock_level, reserved_stock, base_price
FROM inventory.products JOIN pricing.prices USING (product_id) WHERE product_id = ANY(%s)
"""
# What is opened, by the words of the features: whether there is such a product.
OPENED = {"the product": True, "an unknown product": False}
# Numbers that a request cannot keep, as its sender writes them; an empty one is not sent at all.
NUMBERS = {
    "no number": "",
    "a number that is far too long": "a" * 2000,  # 128 characters are taken
    "a number that forges a log line": '1", "level": "ERROR", "msg": "forged',
}


@dataclass(frozen=True, slots=True)
class Pages(RequestBatch):
    """Pages that customers opened; each shows the same products, and names the same unknown ones."""

    products: Sequence[Product]
    unknown: Sequence[str] = ()


def open_page(world: World, number: int = 1, at_once: int = 1, *, known: bool) -> Pages:
    """So many customers open the page of the scenario's product, or of one that does not exist."""
    products = [world.things.get(Product)] if known else []
    wanted = products[0].id if known else _unknown(store_of(world))
    answers = store_of(world).website.send_all([api.page(wanted)] * number, at_once)
    return Pages("The page of a product", answers, products)


def open_everywhere(world: World, part: str, number: int) -> Pages:
    """So many customers after each other at each instance of the gateway. Raises Unknown when none is ready."""
    system, product = store_of(world), world.things.get(Product)
    ways = [system.instance(pod, part) for pod in system.parts.ready_pods(part)]
    if not ways:
        raise Unknown(f"no instance of the {part} is ready")
    calls = [api.page(product.id)] * number
    return Pages("The page of a product", [one for way in ways for one in way.send_all(calls, 1)], [product])


def open_numbered(world: World, number: str) -> Pages:
    """One customer whose request brings a number that nobody can use."""
    product, headers = world.things.get(Product), {"X-Request-ID": number, "X-Correlation-ID": number}
    return Pages("The page of a product", [store_of(world).website.ask(api.page(product.id, headers))], [product])


def check_products(world: World, number: int, *, with_unknown: bool = False) -> Pages:
    """One customer asks for so many products at once, and maybe for an unknown one among them."""
    system = store_of(world)
    known = min(number, _LIST) if system.own.new_products or number <= _LIST else 1  # too many, whatever they are
    products, unknown = system.shelf(known), [_unknown(system)] if with_unknown else []
    ids = [product.id for product in products] + [_unknown(system) for _ in range(number - known)]
    middle = len(ids) // 2
    call = api.check([*ids[:middle], *unknown, *ids[middle:]])
    return Pages("The list of products", [system.website.ask(call)], products, unknown)


def _unknown(system: OnlineStore) -> str:
    return f"{system.own.product_prefix}unknown-{secrets.token_hex(4)}"


@dataclass(frozen=True, slots=True)
class Shown:
    """Pages beside what is stored of their products."""

    pages: Pages
    stored: Mapping[str, Mapping[str, Any]]

    def __str__(self) -> str:
        return str(self.pages)


def beside_stored(world: World) -> Shown:
    """The latest pages, and what the database has now; without its tables, what the stock service has."""
    system, pages = store_of(world), world.things.latest(Pages)
    ids = [product.id for product in pages.products]
    if system.own.store_tables:
        return Shown(pages, {str(row["product_id"]): row for row in system.stored(_STORED, [ids])})
    told = system.service(STOCK).send_all([api.stocked(one) for one in ids], _AT_ONCE) if ids else []
    return Shown(pages, {one.id: _as_told(one, answer) for one, answer in zip(pages.products, told, strict=True)})


def _as_told(product: Product, stock: HttpResponse) -> Mapping[str, Any]:
    """While the stock service is stopped, the product is as the scenario took it."""
    now = {"stock_level": stock.json_field("stockLevel"), "reserved_stock": stock.json_field("reservedStock")}
    return {**_as_stored(product), **(now if stock.status == 200 else {"reserved_stock": product.reserved})}


def show(parts: Collection[str]) -> ComplaintMatcher[Shown]:
    """Matches pages with the right figures of these parts, stock or price, that call every other part missing."""

    def complaints(shown: Shown) -> list[str]:
        pages = shown.pages
        found = [text for answer in pages.answers for text in _page(shown, answer, parts)]
        known = pages.answers and pages.products
        return list(dict.fromkeys(found)) if known else ["nobody has opened the page of a known product"]

    return without_complaints(f"the right {' and '.join(parts)} on every page, and nothing invented", complaints)


def _page(shown: Shown, answer: HttpResponse, parts: Collection[str]) -> Iterator[str]:
    if answer.status != 200 or not isinstance(answer.body, dict):
        yield f"a page was answered {answer.status or 'not at all'}: {answer.describe_error()}"
        return
    entries = answer.body.get("results", [answer.body])
    by_id = {str(entry.get("productId")): entry for entry in entries}
    if len(entries) != len(shown.pages.products) + len(shown.pages.unknown):
        yield f"{len(entries)} results for {len(shown.pages.products) + len(shown.pages.unknown)} products"
    for product in shown.pages.products:
        yield from _entry(by_id.get(product.id), product, shown.stored.get(product.id, {}), parts)
    for unknown in shown.pages.unknown:
        if by_id.get(unknown, {}).get("status") != "not_found":
            yield f"the unknown {unknown} is shown as {by_id.get(unknown)}"


def _entry(
    entry: Mapping[str, Any] | None, product: Product, stored: Mapping[str, Any], parts: Collection[str]
) -> Iterator[str]:
    if entry is None:
        yield f"there is no result for {product.id}"
        return
    reserved = int(stored.get("reserved_stock", 0))
    left = product.pieces - reserved
    right: Mapping[str, Mapping[str, object]] = {
        "stock": {"stockLevel": product.pieces, "reservedStock": reserved, "availableStock": left, "inStock": left > 0},
        "price": {"basePrice": product.price, "currency": product.currency},
    }
    yield from (f"stored: {text}" for text in differences(_as_stored(product), stored, ["stock_level", "base_price"]))
    for name, key in PARTS.items():
        part = entry.get(key) or {}
        if name in parts and not part:
            yield f"the page has no {name}"
        elif name in parts:
            wanted = {"status": "ok", "productId": product.id, **right[name]}
            yield from (f"{name}: {text}" for text in differences(wanted, part, list(wanted)))
        elif invented := _FIGURES & part.keys():
            told = ", ".join(f"{figure} {part[figure]}" for figure in sorted(invented))
            yield f"the page shows a figure that no service gave: {told}"
        elif part.get("status") != "unavailable" or not part.get("error", {}).get("code"):
            yield f"the page does not say that the {name} is missing"


def _as_stored(product: Product) -> Mapping[str, int | Decimal]:
    return {"stock_level": product.pieces, "base_price": product.price}
