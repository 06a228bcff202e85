"""Sends requests as two shops to the same pods at once, to check that no response leaks the other shop's data."""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor

from holdfast import Deadline, HttpResponse, Unknown, World, expect
from holdfast_examples.common.binding.waiting import REAL_CLOCK, Clock
from holdfast_examples.jewelry_shop.binding.api import Body, sale_body
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import StockItem, TenantShop
from holdfast_examples.jewelry_shop.binding.tenants import isolation
from holdfast_examples.jewelry_shop.binding.tenants.leaks import (
    UUID_PATTERN,
    AllTenantResponses,
    ResponseLayout,
    TenantIdentifiers,
    TenantResponses,
    leak_no_tenant_data,
)
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import RowSnapshot, read_snapshot

_SEARCH = "/api/pos/search/products/"
_LAYOUT = ResponseLayout("shop", "employee", cached_prefix=_SEARCH)  # only the till search is served from the cache
_SEARCH_TERMS = ("RING", "ring band")  # the same for both shops
_STOCK = 5000  # more units than can be sold in the time
_DURATION_S = 20.0  # gives each shop about 250 responses
MIN_RESPONSES = 200  # successful responses per shop, so that every process of every pod has served both shops
_ROUND_S = 0.8  # about 30 requests a second in total, far too few to trigger the autoscaler
_BASKET_TTL_S = 120  # longer than the scenario
_BASKET = "counter-1"  # the same name in both shops

Call = tuple[str, str, Body | None]


def run_shops_concurrently(
    system: Shop, stores: Sequence[TenantShop], seconds: float = _DURATION_S, clock: Clock = REAL_CLOCK
) -> AllTenantResponses:
    """Send the same mix of requests as all the shops concurrently for `seconds`, and return each shop's responses."""
    baskets = {store.shop.slug: f"basket of {store.shop.slug} {secrets.token_hex(4)}" for store in stores}
    plans = {store.shop.slug: _prepare_requests(store, baskets[store.shop.slug], system.own) for store in stores}
    responses: dict[str, list[HttpResponse]] = {store.shop.slug: [] for store in stores}
    deadline = Deadline(seconds, clock)
    with ThreadPoolExecutor(max_workers=sum(map(len, plans.values()))) as pool:
        while not deadline.over:
            round_over = Deadline(_ROUND_S, clock)
            futures = []
            for calls in zip(*plans.values(), strict=True):
                for store, call in zip(stores, calls, strict=True):
                    futures.append((store.shop.slug, pool.submit(store.owner.send, *call)))
            for slug, future in futures:
                responses[slug].append(future.result())
            clock.sleep(round_over.left())
    identifiers = {store.shop.slug: _read_identifiers(system, store, baskets[store.shop.slug]) for store in stores}
    _require_shared_pod(system.own, responses)
    return AllTenantResponses([_tenant_responses(store, responses, identifiers) for store in stores])


def _prepare_requests(store: TenantShop, basket: str, settings: JewelryShopSettings) -> list[Call]:
    """Stock an item to sell, and return one round of a shop's requests as (method, path, body)."""
    piece = store.stock("RING-CHAIN", "10.00", _STOCK)
    paths = [f"{_SEARCH}?q={term}" for term in _SEARCH_TERMS]
    paths += [
        "/api/user/profile/",
        "/api/inventory/items/?search=RING",
        "/api/branches/",
        "/api/terminals/",
        "/api/inventory/categories/",
        f"/api/inventory/items/{piece.id}/",
        "/api/sales/",
    ]
    requests: list[Call] = [("GET", path, None) for path in paths]
    requests.append(_sale_request(store, piece))
    if settings.drafts:
        basket_path = f"/api/pos/drafts/{_BASKET}/"
        requests += [("PUT", basket_path, {"content": basket, "ttl_s": _BASKET_TTL_S}), ("GET", basket_path, None)]
    return requests


def _sale_request(store: TenantShop, piece: StockItem) -> Call:
    """Return the method, path and body of a request that sells one unit of the item."""
    body = sale_body(store.shop.terminal_id, [{"inventory_item_id": piece.id, "quantity": 1}])
    return "POST", "/api/pos/sales/create/", body


def _read_identifiers(system: Shop, store: TenantShop, basket: str) -> TenantIdentifiers:
    """Read the ids and unique strings that identify a shop's data, and add the content of its `basket`."""
    snapshot: RowSnapshot = read_snapshot(system.stored_data, store.shop.tenant_id)
    users = snapshot.tables.get("users", {})
    if not users:
        raise Unknown(f"the database has no users of {store.shop.company_name}")
    ids = {store.shop.tenant_id}
    for rows in snapshot.tables.values():
        ids.update(key for key in rows if UUID_PATTERN.fullmatch(key))
    strings = {str(row["sku"]) for row in snapshot.tables.get("inventory_items", {}).values()}
    strings |= {str(row["username"]) for row in users.values()} | {store.shop.slug, basket}
    return TenantIdentifiers(frozenset(ids), frozenset(int(row["id"]) for row in users.values()), frozenset(strings))


def _tenant_responses(
    store: TenantShop, responses: Mapping[str, list[HttpResponse]], identifiers: Mapping[str, TenantIdentifiers]
) -> TenantResponses:
    """Combine a shop's responses with its own identifiers and those of the other shops. Both mappings are by slug."""
    slug = store.shop.slug
    others = [other for name, other in identifiers.items() if name != slug]
    foreign = TenantIdentifiers(
        frozenset().union(*(other.ids for other in others)),
        frozenset().union(*(other.user_ids for other in others)),
        frozenset().union(*(other.unique_strings for other in others)),
    )
    return TenantResponses(store.shop.company_name, responses[slug], identifiers[slug], foreign, _LAYOUT)


def _require_shared_pod(settings: JewelryShopSettings, responses: Mapping[str, list[HttpResponse]]) -> None:
    """Raise Unknown unless at least one pod has served all shops.

    Skip the check if responses do not name their pod.
    """
    if not settings.served_by_header:
        return
    pods_per_shop = []
    for shop_responses in responses.values():
        pods_per_shop.append({response.headers.get("x-served-by", "") for response in shop_responses} - {""})
    if not set.intersection(*pods_per_shop):
        raise Unknown("no pod served both shops, so a leak within a pod could not have been detected")


def assert_tenants_isolated(world: World) -> None:
    """Raise Broken if an earlier step's responses showed a shop another shop's data, or hid some of its own."""
    responses = world.things.find(AllTenantResponses)
    if responses:
        expect(responses, leak_no_tenant_data(MIN_RESPONSES), "A shop received data that is not its own")
    else:
        results = world.things.get(isolation.TenantListings)
        expect(results, isolation.list_only_own_rows(), "A shop does not see exactly its own data")
