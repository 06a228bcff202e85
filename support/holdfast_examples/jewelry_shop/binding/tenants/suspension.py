"""Checks that every pod rejects the users of a suspended shop, while other shops keep working."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, HttpResponse, Unknown, World, expect, without_complaints
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.api import Body, Session, sale_body
from holdfast_examples.jewelry_shop.binding.reasons import SALE_PATH
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop

_READ_PATHS = ("/api/user/profile/", "/api/branches/", "/api/inventory/items/", "/api/sales/")
_REQUESTS_PER_POD = 4  # usually enough to reach each of a pod's processes
_INGRESS = "the ingress"

Call = tuple[str, str, Body | None]


@dataclass(frozen=True, slots=True)
class TargetResponse:
    """A response, with the name of the pod or ingress to which the request was sent."""

    sent_to: str
    response: HttpResponse


@dataclass(frozen=True, slots=True)
class CallsEverywhere:
    """The responses that one shop's users got from every pod and from the ingress."""

    company: str
    responses: Sequence[TargetResponse]

    def __str__(self) -> str:
        return f"{len(self.responses)} requests by {self.company}"


def warm_up_every_pod(system: Shop, stores: Sequence[TenantShop]) -> None:
    """Send reads as each shop to every pod, so that each pod has recently served all of the shops.

    Raise Unknown if a request fails, because a later rejection would then prove nothing.
    """
    for store in stores:
        for result in _send_everywhere(
            system, store.owner, [("GET", path, None) for path in _READ_PATHS] * _REQUESTS_PER_POD
        ):
            if result.response.status != 200:
                raise Unknown(f"{store.shop.company_name} is not served at {result.sent_to}: {result.response}")


def change_shop_status(action: str, world: World, company: str) -> None:
    """As the platform administrator, "suspend" or "resume" (`action`) a shop. Raise Broken if that is rejected."""
    system, store = shop_of(world), world.things.get(TenantShop, company)
    path = f"/api/platform/shops/{store.shop.tenant_id}/{action}/"
    answer = system.shops.administrator().send("POST", path)
    expect(answer, has_http_status(200), f'The platform administrator cannot {action} "{company}"')


def try_every_endpoint(system: Shop, store: TenantShop) -> InvalidRequests:
    """Call the API's endpoints as the owner of a suspended shop, at every pod and through the ingress."""
    company = store.shop.company_name
    results = _send_everywhere(system, store.owner, [_sale_request(store), *_endpoint_requests(store, system.own)])
    return InvalidRequests(f"Working in {company}", [as_invalid_request(company, result) for result in results])


def as_invalid_request(company: str, result: TargetResponse) -> InvalidRequest:
    """Wrap a suspended shop's response as a request that must be rejected, with a special message for a sale."""
    sold = result.response.path == SALE_PATH and result.response.status == 201
    consequence = f"suspended shop can still sell: {company} at {result.sent_to}" if sold else ""
    return InvalidRequest(
        f"{result.response.method} {result.response.path} at {result.sent_to}", result.response, consequence
    )


def browse_and_sell_everywhere(system: Shop, store: TenantShop) -> CallsEverywhere:
    """Send reads and a sale with the shop's existing sessions, at every pod and through the ingress."""
    reads: list[Call] = [("GET", path, None) for path in _READ_PATHS]
    results = [
        *_send_everywhere(system, store.owner, reads),
        *_send_everywhere(system, store.till, [_sale_request(store), *reads]),
    ]
    return CallsEverywhere(store.shop.company_name, results)


def _send_everywhere(system: Shop, session: Session, calls: Sequence[Call]) -> list[TargetResponse]:
    """Send the requests through the ingress and directly to every application pod, and return all responses."""

    def send_all(client: Session) -> list[HttpResponse]:
        return [client.send(*call) for call in calls]

    by_target = {_INGRESS: send_all(session)}
    by_target.update(system.query_every_pod(lambda pod: send_all(system.session_at_pod(session, pod))))
    results = []
    for target, responses in by_target.items():
        results += [TargetResponse(target, response) for response in responses]
    return results


def _sale_request(store: TenantShop) -> Call:
    """Return the method, path and body of a request that sells one unit of the shop's first item."""
    line = {"inventory_item_id": store.stock_items[0].id, "quantity": 1}
    return "POST", SALE_PATH, sale_body(store.shop.terminal_id, [line])


def _endpoint_requests(store: TenantShop, settings: JewelryShopSettings) -> list[Call]:
    """Return a (method, path, body) request for each tenant endpoint that the deployment has, except for a sale."""
    piece, sale = store.stock_items[0].id, str(store.confirmed[0].json_field("id"))
    line = {"inventory_item_id": piece, "quantity": 1}
    change = {"adjustment_type": "ADD", "quantity": 1, "reason": "stocktaking"}
    paths = [
        *_READ_PATHS,
        f"/api/branches/{store.shop.branch_id}/",
        "/api/terminals/",
        "/api/pos/terminals/",
        "/api/inventory/categories/",
        f"/api/inventory/items/{piece}/",
        "/api/pos/search/products/?q=RING",
        f"/api/sales/{sale}/",
    ]
    if settings.receipts:
        paths += [f"/api/sales/{sale}/receipt/", "/api/reports/day/"]
    if settings.gold_price:
        paths.append("/api/pricing/gold/")
    if settings.export:
        paths.append("/api/inventory/export/")
    if settings.drafts:
        paths.append("/api/pos/drafts/counter/")
    reads: list[Call] = [("GET", path, None) for path in paths]
    writes: list[Call] = [
        ("POST", "/api/pos/calculate-totals/", sale_body(store.shop.terminal_id, [line])),
        ("POST", "/api/inventory/items/create/", store.new_item_body("RING", "750.00", 1)),
        ("POST", "/api/inventory/categories/create/", {"name": "Chains", "parent": None}),
        ("POST", f"/api/inventory/items/{piece}/adjust-stock/", change),
        ("POST", "/api/branches/", {"name": "Harbour", "address": "Quay 1", "phone": "0100"}),
        ("POST", "/api/terminals/", {"terminal_id": "till-9", "branch": store.shop.branch_id}),
    ]
    if settings.jobs:
        writes.append(("POST", "/api/jobs/valuations/", {"pace_ms": 0}))
    if settings.drafts:
        writes.append(("PUT", "/api/pos/drafts/counter/", {"content": "x", "ttl_s": 60}))
    return reads + writes


def are_all_served() -> ComplaintMatcher[CallsEverywhere]:
    """Match if at least one request was sent, and every request got a 2xx response."""

    def complaints(calls: CallsEverywhere) -> list[str]:
        if not calls.responses:
            return ["no request was sent"]
        problems = []
        for result in calls.responses:
            if not 200 <= result.response.status < 300:
                problems.append(
                    f"{result.sent_to} returned {result.response.status}: {result.response.describe_error()}"
                )
        return problems

    return without_complaints("every request succeeds", complaints)
