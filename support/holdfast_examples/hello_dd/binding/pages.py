"""Opens product pages, and compares the stock and prices that they show with the stored values."""

from __future__ import annotations

import secrets
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from decimal import Decimal
from typing import Any

from holdfast import ComplaintMatcher, HttpResponse, Unknown, World, without_complaints
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.common.binding.responses import describe_status
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.store import GATEWAY, STOCK, OnlineStore, Product, store_of

# A section of the page, as the features name it -> its key in the response.
SECTIONS = {"stock": "inventory", "price": "pricing"}
_VALUE_FIELDS = {"stockLevel", "reservedStock", "availableStock", "inStock", "basePrice"}
_MAX_BULK_SIZE = 100
_CONCURRENCY = 4
_BREAKER_PAUSE_S = 90.0  # the team's design keeps a circuit breaker open for 60 s
_TRIAL_PAGES = 5  # more than the trial calls that a circuit breaker makes before it closes
_PRODUCTS_QUERY = """
SELECT product_id, stock_level, reserved_stock, base_price
FROM inventory.products JOIN pricing.prices USING (product_id) WHERE product_id = ANY(%s)
"""
# The words in a step -> whether the product exists.
PRODUCT_EXISTS = {"the product": True, "an unknown product": False}
# Invalid request IDs, which the store must replace. An empty one is not sent at all.
INVALID_REQUEST_IDS = {
    "no request ID": "",
    "an ID that is far too long": "a" * 2000,  # the limit is 128 characters
    "an ID that forges a log line": '1", "level": "ERROR", "msg": "forged',
}


@dataclass(frozen=True, slots=True)
class Pages(RequestBatch):
    """The responses to identical page requests, with the products and the unknown IDs that were requested."""

    products: Sequence[Product]
    unknown: Sequence[str] = ()


def open_page(world: World, count: int = 1, at_once: int = 1, *, known: bool) -> Pages:
    """Request a product page `count` times: that of the scenario's product if `known`, or else a nonexistent one."""
    products = [world.things.get(Product)] if known else []
    product_id = products[0].id if known else _unknown_product_id(store_of(world))
    responses = store_of(world).website.send_all([api.page(product_id)] * count, at_once)
    return Pages("The page of a product", responses, products)


def open_on_every_pod(world: World, workload: str, count: int) -> Pages:
    """Request the product's page `count` times in turn from each ready pod. Raises Unknown if none is ready."""
    system, product = store_of(world), world.things.get(Product)
    clients = [system.pod_client(pod, workload) for pod in system.parts.ready_pods(workload)]
    if not clients:
        raise Unknown(f"no pod of the {workload} is ready")
    requests = [api.page(product.id)] * count
    responses: list[HttpResponse] = []
    for client in clients:
        responses.extend(client.send_all(requests, 1))
    return Pages("The page of a product", responses, [product])


def await_complete(world: World) -> None:
    """Wait until every gateway pod shows the right stock and price. Raises Broken if a circuit breaker stays open."""
    reason = "The gateway does not use both services again"
    world.eventually(lambda _: _poll_every_pod(world), show_correct_values(SECTIONS), _BREAKER_PAUSE_S, reason)


def _poll_every_pod(world: World) -> PagesWithRows:
    world.things.put(open_on_every_pod(world, GATEWAY, _TRIAL_PAGES))
    return pages_with_stored_rows(world)


def open_with_request_id(world: World, request_id: str) -> Pages:
    """Request the product's page with this value as its request ID and correlation ID."""
    product = world.things.get(Product)
    headers = {"X-Request-ID": request_id, "X-Correlation-ID": request_id}
    return Pages("The page of a product", [store_of(world).website.ask(api.page(product.id, headers))], [product])


def check_products(world: World, count: int, *, with_unknown: bool = False) -> Pages:
    """Send one bulk request for `count` products. `with_unknown` adds a nonexistent product in the middle."""
    system = store_of(world)
    existing_count = min(count, _MAX_BULK_SIZE)
    if not system.own.new_products and count > _MAX_BULK_SIZE:
        existing_count = 1  # the list is rejected for its length, whether or not its products exist
    products = system.read_only_products(existing_count)
    unknown_ids = [_unknown_product_id(system)] if with_unknown else []
    ids = [product.id for product in products]
    ids += [_unknown_product_id(system) for _ in range(count - existing_count)]
    middle = len(ids) // 2
    request = api.bulk_check([*ids[:middle], *unknown_ids, *ids[middle:]])
    return Pages("The list of products", [system.website.ask(request)], products, unknown_ids)


def _unknown_product_id(system: OnlineStore) -> str:
    """Return a random ID that no product has."""
    return f"{system.own.product_prefix}unknown-{secrets.token_hex(4)}"


@dataclass(frozen=True, slots=True)
class PagesWithRows:
    """Page responses, together with the stored row of each product by its ID."""

    pages: Pages
    stored: Mapping[str, Mapping[str, Any]]

    def __str__(self) -> str:
        return str(self.pages)


def pages_with_stored_rows(world: World) -> PagesWithRows:
    """Pair the latest pages with their products' current data, from the database or else from the stock service."""
    system, pages = store_of(world), world.things.latest(Pages)
    ids = [product.id for product in pages.products]
    if system.own.store_tables:
        return PagesWithRows(pages, {str(row["product_id"]): row for row in system.stored(_PRODUCTS_QUERY, [ids])})
    requests = [api.get_stock(product_id) for product_id in ids]
    responses = system.service(STOCK).send_all(requests, _CONCURRENCY) if requests else []
    rows: dict[str, Mapping[str, Any]] = {}
    for product, response in zip(pages.products, responses, strict=True):
        rows[product.id] = _row_from_response(product, response)
    return PagesWithRows(pages, rows)


def _row_from_response(product: Product, response: HttpResponse) -> Mapping[str, Any]:
    """Convert the stock service's response to a database row. If the service is down, assume the initial stock."""
    if response.status != 200:
        return {**_expected_row(product), "reserved_stock": product.reserved}
    return {
        **_expected_row(product),
        "stock_level": response.json_field("stockLevel"),
        "reserved_stock": response.json_field("reservedStock"),
    }


def show_correct_values(sections: Collection[str]) -> ComplaintMatcher[PagesWithRows]:
    """Match pages that show correct values in these sections ("stock", "price"), and mark any other unavailable."""

    def complaints(shown: PagesWithRows) -> list[str]:
        problems: list[str] = []
        for response in shown.pages.answers:
            problems.extend(_page_problems(shown, response, sections))
        if not shown.pages.answers or not shown.pages.products:
            return ["no step has opened the page of an existing product"]
        return list(dict.fromkeys(problems))

    return without_complaints(f"the right {' and '.join(sections)} on every page, and no made-up values", complaints)


def show_no_stock() -> ComplaintMatcher[PagesWithRows]:
    """Match pages that have no stock level."""

    def complaints(shown: PagesWithRows) -> list[str]:
        levels = [response.json_field("inventory.stockLevel") for response in shown.pages.answers]
        return [f"a page shows a stock of {level}" for level in levels if level is not None]

    return without_complaints("no stock on the page, because the circuit breaker is open", complaints)


def _page_problems(shown: PagesWithRows, response: HttpResponse, sections: Collection[str]) -> Iterator[str]:
    """Yield what is wrong with one response, which is either a product's page or a bulk result."""
    if response.status != 200 or not isinstance(response.body, dict):
        yield f"a page request {describe_status(response)}: {response.describe_error()}"
        return
    entries = response.body.get("results", [response.body])
    by_id = {str(entry.get("productId")): entry for entry in entries}
    requested_count = len(shown.pages.products) + len(shown.pages.unknown)
    if len(entries) != requested_count:
        yield f"the response has {len(entries)} results for {requested_count} products"
    for product in shown.pages.products:
        yield from _product_problems(by_id.get(product.id), product, shown.stored.get(product.id, {}), sections)
    for unknown_id in shown.pages.unknown:
        if by_id.get(unknown_id, {}).get("status") != "not_found":
            yield f"the unknown product {unknown_id} is shown as {by_id.get(unknown_id)} instead of not_found"


def _product_problems(
    entry: Mapping[str, Any] | None, product: Product, stored: Mapping[str, Any], sections: Collection[str]
) -> Iterator[str]:
    """Yield what is wrong with one product's entry in a response, or with its database row `stored`.

    `sections` says which of "stock" and "price" must have values. The rest must be marked as unavailable.
    """
    if entry is None:
        yield f"there is no result for {product.id}"
        return
    reserved = int(stored.get("reserved_stock", 0))
    left = product.pieces - reserved
    correct_values: Mapping[str, Mapping[str, object]] = {
        "stock": {"stockLevel": product.pieces, "reservedStock": reserved, "availableStock": left, "inStock": left > 0},
        "price": {"basePrice": product.price, "currency": product.currency},
    }
    yield from (
        f"stored: {difference}"
        for difference in differences(_expected_row(product), stored, ["stock_level", "base_price"])
    )
    for name, key in SECTIONS.items():
        section = entry.get(key) or {}
        if name in sections and not section:
            yield f"the page has no {name}"
        elif name in sections:
            expected = {"status": "ok", "productId": product.id, **correct_values[name]}
            yield from (f"{name}: {difference}" for difference in differences(expected, section, list(expected)))
        elif invented := _VALUE_FIELDS & section.keys():
            values = ", ".join(f"{field} {section[field]}" for field in sorted(invented))
            yield f"the page shows values that no service returned: {values}"
        elif section.get("status") != "unavailable" or not section.get("error", {}).get("code"):
            yield f"the page does not say that the {name} is missing"


def _expected_row(product: Product) -> Mapping[str, int | Decimal]:
    """Return the stock level and price that the database should hold for a product."""
    return {"stock_level": product.pieces, "base_price": product.price}
