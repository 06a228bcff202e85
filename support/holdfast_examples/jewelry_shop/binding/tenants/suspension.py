"""A suspended shop: what its people are told at every instance, and whether its neighbour goes on selling."""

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

_LOOKS = ("/api/user/profile/", "/api/branches/", "/api/inventory/items/", "/api/sales/")
_EACH = 4  # an instance has several processes; so many calls reach each of them, as a rule
_ENTRANCE = "the entrance"

Call = tuple[str, str, Body | None]


@dataclass(frozen=True, slots=True)
class PlacedAnswer:
    """What one call was told, and where."""

    place: str
    answer: HttpResponse


@dataclass(frozen=True, slots=True)
class CallsEverywhere:
    """Calls of one shop's people at every instance and through the entrance."""

    company: str
    told: Sequence[PlacedAnswer]

    def __str__(self) -> str:
        return f"{len(self.told)} calls of {self.company}"


def work_everywhere(system: Shop, stores: Sequence[Store]) -> None:
    """The people of both shops look around at every instance, so that each of them knows both shops.

    Raises Unknown when one of them is not served: what comes later would prove nothing.
    """
    for store in stores:
        for one in _everywhere(system, store.owner, [("GET", path, None) for path in _LOOKS] * _EACH):
            if one.answer.status != 200:
                raise Unknown(f"{store.shop.company_name} is not served at {one.place}: {one.answer}")


def decide(word: str, world: World, company: str) -> None:
    """The platform administrator suspends ("suspend") or reopens ("resume") a shop. Raises Broken when refused."""
    system, store = shop_of(world), world.things.get(Store, company)
    path = f"/api/platform/shops/{store.shop.tenant_id}/{word}/"
    answer = system.shops.administrator().send("POST", path)
    expect(answer, answered(200), f'The platform administrator cannot {word} "{company}"')


def try_everything(system: Shop, store: Store) -> InvalidRequests:
    """Every call that the people of a suspended shop can make, at every instance and through the entrance."""
    company = store.shop.company_name
    told = _everywhere(system, store.owner, [_sale_of(store), *_calls(store, system.own)])
    return InvalidRequests(f"Working in {company}", [tried(company, one) for one in told])


def tried(company: str, one: PlacedAnswer) -> InvalidRequest:
    """One call of a suspended shop, as it is told when it is not refused."""
    sold = one.answer.path == SALE and one.answer.status == 201
    consequence = f"suspended shop can still sell: {company} at {one.place}" if sold else ""
    return InvalidRequest(f"{one.answer.method} {one.answer.path} at {one.place}", one.answer, consequence)


def work(system: Shop, store: Store) -> CallsEverywhere:
    """Looks of everybody in a shop, with the sign-ins that they had, and a sale: at every instance and the entrance."""
    looks: list[Call] = [("GET", path, None) for path in _LOOKS]
    told = [*_everywhere(system, store.owner, looks), *_everywhere(system, store.till, [_sale_of(store), *looks])]
    return CallsEverywhere(store.shop.company_name, told)


def _everywhere(system: Shop, session: Session, calls: Sequence[Call]) -> list[PlacedAnswer]:
    def ask(way: Session) -> list[HttpResponse]:
        return [way.send(*call) for call in calls]

    told = {_ENTRANCE: ask(session), **system.every_instance(lambda pod: ask(system.at_instance(session, pod)))}
    return [PlacedAnswer(place, answer) for place, answers in told.items() for answer in answers]


def _sale_of(store: Store) -> Call:
    line = {"inventory_item_id": store.pieces[0].id, "quantity": 1}
    return "POST", SALE, order(store.shop.terminal_id, [line])


def _calls(store: Store, able: Own) -> list[Call]:
    piece, sale = store.pieces[0].id, str(store.confirmed[0].json_field("id"))
    line = {"inventory_item_id": piece, "quantity": 1}
    change = {"adjustment_type": "ADD", "quantity": 1, "reason": "stocktaking"}
    paths = [
        *_LOOKS,
        f"/api/branches/{store.shop.branch_id}/",
        "/api/terminals/",
        "/api/pos/terminals/",
        "/api/inventory/categories/",
        f"/api/inventory/items/{piece}/",
        "/api/pos/search/products/?q=RING",
        f"/api/sales/{sale}/",
        *([f"/api/sales/{sale}/receipt/", "/api/reports/day/"] if able.receipts else []),
        *(["/api/pricing/gold/"] if able.gold_price else []),
        *(["/api/inventory/export/"] if able.export else []),
        *(["/api/pos/drafts/counter/"] if able.drafts else []),
    ]
    changes: list[Call] = [
        ("POST", "/api/pos/calculate-totals/", order(store.shop.terminal_id, [line])),
        ("POST", "/api/inventory/items/create/", store.description("RING", "750.00", 1)),
        ("POST", "/api/inventory/categories/create/", {"name": "Chains", "parent": None}),
        ("POST", f"/api/inventory/items/{piece}/adjust-stock/", change),
        ("POST", "/api/branches/", {"name": "Harbour", "address": "Quay 1", "phone": "0100"}),
        ("POST", "/api/terminals/", {"terminal_id": "till-9", "branch": store.shop.branch_id}),
        *([("POST", "/api/jobs/valuations/", {"pace_ms": 0})] if able.jobs else []),
        *([("PUT", "/api/pos/drafts/counter/", {"content": "x", "ttl_s": 60})] if able.drafts else []),
    ]
    return [*(("GET", path, None) for path in paths), *changes]


def are_all_served() -> ComplaintMatcher[CallsEverywhere]:
    """Matches when every call was done."""

    def complaints(calls: CallsEverywhere) -> list[str]:
        wrong = [one for one in calls.told if not 200 <= one.answer.status < 300]  # the statuses that mean "done"
        found = [f"{one.place} answered {one.answer.status}: {one.answer.describe_error()}" for one in wrong]
        return found if calls.told else ["nobody called"]

    return without_complaints("every call served", complaints)
