"""Checks that every pod rejects the users of a suspended shop, while other shops keep working."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, HttpResponse, Unknown, World, expect, without_complaints
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.jewelry_shop.binding.api import Body, Session, order
from holdfast_examples.jewelry_shop.binding.reasons import SALE
from holdfast_examples.jewelry_shop.binding.settings import Own
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import Store

_READ_PATHS = ("/api/user/profile/", "/api/branches/", "/api/inventory/items/", "/api/sales/")
_REQUESTS_PER_POD = 4  # usually enough to reach each of a pod's processes
_INGRESS = "the ingress"

Call = tuple[str, str, Body | None]


@dataclass(frozen=True, slots=True)
class PlacedAnswer:
    """A response, with the name of the pod or ingress to which the request was sent."""

    place: str
    answer: HttpResponse


@dataclass(frozen=True, slots=True)
class CallsEverywhere:
    """The responses that one shop's users got from every pod and from the ingress."""

    company: str
    told: Sequence[PlacedAnswer]

    def __str__(self) -> str:
        return f"{len(self.told)} requests by {self.company}"


def work_everywhere(system: Shop, stores: Sequence[Store]) -> None:
    """Send reads as each shop to every pod, so that each pod has recently served all of the shops.

    Raise Unknown if a request fails, because a later rejection would then prove nothing.
    """
    for store in stores:
        for result in _send_everywhere(
            system, store.owner, [("GET", path, None) for path in _READ_PATHS] * _REQUESTS_PER_POD
        ):
            if result.answer.status != 200:
                raise Unknown(f"{store.shop.company_name} is not served at {result.place}: {result.answer}")


def decide(action: str, world: World, company: str) -> None:
    """As the platform administrator, "suspend" or "resume" (`action`) a shop. Raise Broken if that is rejected."""
    system, store = shop_of(world), world.things.get(Store, company)
    path = f"/api/platform/shops/{store.shop.tenant_id}/{action}/"
    answer = system.shops.administrator().send("POST", path)
    expect(answer, answered(200), f'The platform administrator cannot {action} "{company}"')


def try_everything(system: Shop, store: Store) -> InvalidRequests:
    """Call the API's endpoints as the owner of a suspended shop, at every pod and through the ingress."""
    company = store.shop.company_name
    results = _send_everywhere(system, store.owner, [_sale_request(store), *_endpoint_requests(store, system.own)])
    return InvalidRequests(f"Working in {company}", [tried(company, result) for result in results])


def tried(company: str, result: PlacedAnswer) -> InvalidRequest:
    """Wrap a suspended shop's response as a request that must be rejected, with a special message for a sale."""
    sold = result.answer.path == SALE and result.answer.status == 201
    consequence = f"suspended shop can still sell: {company} at {result.place}" if sold else ""
    return InvalidRequest(f"{result.answer.method} {result.answer.path} at {result.place}", result.answer, consequence)


def work(system: Shop, store: Store) -> CallsEverywhere:
    """Send reads and a sale with the shop's existing sessions, at every pod and through the ingress."""
    reads: list[Call] = [("GET", path, None) for path in _READ_PATHS]
    results = [
        *_send_everywhere(system, store.owner, reads),
        *_send_everywhere(system, store.till, [_sale_request(store), *reads]),
    ]
    return CallsEverywhere(store.shop.company_name, results)


def _send_everywhere(system: Shop, session: Session, calls: Sequence[Call]) -> list[PlacedAnswer]:
    """Send the requests through the ingress and directly to every application pod, and return all responses."""

    def send_all(client: Session) -> list[HttpResponse]:
        return [client.send(*call) for call in calls]

    by_target = {_INGRESS: send_all(session)}
    by_target.update(system.every_instance(lambda pod: send_all(system.at_instance(session, pod))))
    results = []
    for target, responses in by_target.items():
        results += [PlacedAnswer(target, response) for response in responses]
    return results


def _sale_request(store: Store) -> Call:
    """Return the method, path and body of a request that sells one unit of the shop's first item."""
    line = {"inventory_item_id": store.pieces[0].id, "quantity": 1}
    return "POST", SALE, order(store.shop.terminal_id, [line])


def _endpoint_requests(store: Store, settings: Own) -> list[Call]:
    """Return a (method, path, body) request for each tenant endpoint that the deployment has, except for a sale."""
    piece, sale = store.pieces[0].id, str(store.confirmed[0].json_field("id"))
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
        ("POST", "/api/pos/calculate-totals/", order(store.shop.terminal_id, [line])),
        ("POST", "/api/inventory/items/create/", store.description("RING", "750.00", 1)),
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
        if not calls.told:
            return ["no request was sent"]
        problems = []
        for result in calls.told:
            if not 200 <= result.answer.status < 300:
                problems.append(f"{result.place} returned {result.answer.status}: {result.answer.describe_error()}")
        return problems

    return without_complaints("every request succeeds", complaints)
