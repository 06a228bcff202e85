"""Two busy shops on the same instances: does every answer carry only what belongs to its caller?"""

from __future__ import annotations

import secrets
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor

from holdfast import Deadline, HttpResponse, Unknown, World, expect
from holdfast_examples.common.binding.waiting import REAL_CLOCK, Clock
from holdfast_examples.jewelry_shop.binding.api import Body, order
from holdfast_examples.jewelry_shop.binding.settings import Own
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.store import Piece, Store
from holdfast_examples.jewelry_shop.binding.tenants import isolation
from holdfast_examples.jewelry_shop.binding.tenants.answers import (
    ID,
    AnswerForm,
    Belongings,
    SideBySide,
    TenantAnswers,
    carry_only_their_own,
)
from holdfast_examples.jewelry_shop.binding.tenants.row_snapshot import RowSnapshot, read_snapshot

_SEARCH = "/api/pos/search/products/"
_FORM = AnswerForm("shop", "employee", cached=_SEARCH)  # only the till search is answered from the cache
_WORDS = ("RING", "ring band")  # the same for both shops
_STOCK = 5000  # pieces to sell: more than anybody can in the time
_LASTS_S = 20.0  # seconds: some 250 answers to each shop, of which NEEDED must be good
NEEDED = 200  # answers to each shop without which nothing is said: each process of each instance has served both
_ROUND_S = 0.8  # one round of calls by both shops: about 30 calls a second, far below what would make the shop grow
_BASKET_S = 120  # seconds that a parked basket lives: longer than the scenario
_BASKET = "counter-1"  # the same name in both shops

Call = tuple[str, str, Body | None]


def work_side_by_side(
    system: Shop, stores: Sequence[Store], seconds: float = _LASTS_S, clock: Clock = REAL_CLOCK
) -> SideBySide:
    """Both shops make the same mixture of calls at the same time, round after round."""
    baskets = {store.shop.slug: f"basket of {store.shop.slug} {secrets.token_hex(4)}" for store in stores}
    plans = {store.shop.slug: _calls(store, baskets[store.shop.slug], system.own) for store in stores}
    answers: dict[str, list[HttpResponse]] = {store.shop.slug: [] for store in stores}
    deadline = Deadline(seconds, clock)
    with ThreadPoolExecutor(max_workers=sum(map(len, plans.values()))) as pool:
        while not deadline.over:
            round_over = Deadline(_ROUND_S, clock)
            asked = [
                (store.shop.slug, pool.submit(store.owner.send, *call))
                for calls in zip(*plans.values(), strict=True)
                for store, call in zip(stores, calls, strict=True)
            ]
            for slug, future in asked:
                answers[slug].append(future.result())
            clock.sleep(round_over.left())
    known = {store.shop.slug: _belongings(system, store, baskets[store.shop.slug]) for store in stores}
    _demand_common_instances(system.own, answers)
    return SideBySide([_heard(store, answers, known) for store in stores])


def _calls(store: Store, basket: str, able: Own) -> list[Call]:
    piece = store.stock("RING-CHAIN", "10.00", _STOCK)
    searches: list[Call] = [("GET", f"{_SEARCH}?q={words}", None) for words in _WORDS]
    looks = ["/api/user/profile/", "/api/inventory/items/?search=RING", "/api/branches/", "/api/terminals/"]
    parked = f"/api/pos/drafts/{_BASKET}/"
    baskets: list[Call] = [("PUT", parked, {"content": basket, "ttl_s": _BASKET_S}), ("GET", parked, None)]
    return [
        *searches,
        *(("GET", path, None) for path in [*looks, "/api/inventory/categories/", f"/api/inventory/items/{piece.id}/"]),
        ("GET", "/api/sales/", None),
        _sale(store, piece),
        *(baskets if able.drafts else []),
    ]


def _sale(store: Store, piece: Piece) -> Call:
    body = order(store.shop.terminal_id, [{"inventory_item_id": piece.id, "quantity": 1}])
    return "POST", "/api/pos/sales/create/", body


def _belongings(system: Shop, store: Store, basket: str) -> Belongings:
    trace: RowSnapshot = read_snapshot(system.truth, store.shop.tenant_id)
    people = trace.tables.get("users", {})
    if not people:
        raise Unknown(f"nobody of {store.shop.company_name} is stored")
    ids = {key for rows in trace.tables.values() for key in rows if ID.fullmatch(key)} | {store.shop.tenant_id}
    words = {str(row["sku"]) for row in trace.tables.get("inventory_items", {}).values()}
    words |= {str(row["username"]) for row in people.values()} | {store.shop.slug, basket}
    return Belongings(frozenset(ids), frozenset(int(row["id"]) for row in people.values()), frozenset(words))


def _heard(store: Store, answers: Mapping[str, list[HttpResponse]], known: Mapping[str, Belongings]) -> TenantAnswers:
    slug = store.shop.slug
    others = [belongings for name, belongings in known.items() if name != slug]
    foreign = Belongings(
        frozenset().union(*(one.ids for one in others)),
        frozenset().union(*(one.people for one in others)),
        frozenset().union(*(one.words for one in others)),
    )
    return TenantAnswers(store.shop.company_name, answers[slug], known[slug], foreign, _FORM)


def _demand_common_instances(able: Own, answers: Mapping[str, list[HttpResponse]]) -> None:
    if not able.served_by_header:
        return
    served = [{answer.headers.get("x-served-by", "") for answer in told} - {""} for told in answers.values()]
    if not set.intersection(*served):
        raise Unknown("no instance has served both shops: they were not side by side")


def demand_own(world: World) -> None:
    """Raises Broken when a shop saw anything of another one, or a list that was opened hid anything of its own."""
    answered = world.things.find(SideBySide)
    if answered:
        expect(answered, carry_only_their_own(NEEDED), "A shop was given an answer of another one")
    else:
        sights = world.things.get(isolation.Sights)
        expect(sights, isolation.show_each_its_own(), "A shop does not see exactly what is its own")
