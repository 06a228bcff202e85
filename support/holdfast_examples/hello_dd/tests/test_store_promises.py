"""What the online store promises is told from what breaks it, each time with the cause."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from decimal import Decimal
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher
from holdfast.base.matchers.base import mismatch
from holdfast.clients.http import HttpResponse
from holdfast.profiles import load_profile
from holdfast_examples.common.binding.rejections import is_refused_because
from holdfast_examples.common.binding.sales import confirms_exactly, costs
from holdfast_examples.hello_dd.binding import (
    api,
    books,
    busy_day,
    customers,
    health,
    load,
    orders,
    pages,
    reasons,
    reports,
)
from holdfast_examples.hello_dd.binding.installation import HelloDD
from holdfast_examples.hello_dd.binding.settings import Own
from holdfast_examples.hello_dd.binding.store import PRICE, STOCK, Product
from support.tests.controls.control import fake

PRODUCT = Product("acc-1", 10, Decimal("45.00"))


def answer(code: int, /, **told: Any) -> HttpResponse:
    return HttpResponse("POST", "/x", code, json.dumps(told), {"x-request-id": "r1"}, 0.1, sent_id="r1")


def refusal(status: int, code: str, **details: Any) -> HttpResponse:
    return answer(status, error={"code": code, "message": "The price service has failed.", "details": details})


# Pages

_STOCK = {"stockLevel": 10, "reservedStock": 0, "availableStock": 10, "inStock": True}
PAGE: dict[str, Any] = {
    "productId": "acc-1",
    "inventory": {"status": "ok", "productId": "acc-1", **_STOCK},
    "pricing": {"status": "ok", "productId": "acc-1", "basePrice": "45.00", "currency": "USD"},
}
MISSING = {"status": "unavailable", "error": {"code": "pricing_error", "message": "x"}}
STORED: Mapping[str, Any] = {"acc-1": {"stock_level": 10, "reserved_stock": 0, "base_price": Decimal("45.00")}}


def shown(unknown: str = "", **other: Any) -> pages.Shown:
    """A page with other parts than it should have, or a list with such an entry."""
    body = PAGE | other
    told = (
        answer(200, results=[body, {"productId": unknown, "status": "not_found"}]) if unknown else answer(200, **body)
    )
    return pages.Shown(pages.Pages("The page", [told], [PRODUCT], [unknown] if unknown else []), STORED)


def test_pages_show_what_is_stored_and_say_what_is_missing() -> None:
    assert pages.show(pages.PARTS).matches(shown()), mismatch(pages.show(pages.PARTS), shown())
    assert pages.show(pages.PARTS).matches(shown(unknown="acc-2"))
    assert pages.show(["stock"]).matches(shown(pricing=MISSING))


@pytest.mark.parametrize(
    ("seen", "parts", "words"),
    [
        (shown(pricing=None), pages.PARTS, "the page has no price"),
        (shown(inventory=PAGE["inventory"] | {"availableStock": 9}), pages.PARTS, "availableStock is 9 instead of 10"),
        (shown(inventory=PAGE["inventory"] | {"productId": "acc-2"}), pages.PARTS, "productId is acc-2"),
        (shown(productId="acc-2"), pages.PARTS, "there is no result for acc-1"),
        (shown(), ["stock"], "a figure that no service gave: basePrice 45.00"),
        (shown(pricing={"status": "ok"}), ["stock"], "the page does not say that the price is missing"),
        (shown(pricing=MISSING | {"basePrice": "12.00"}), ["stock"], "a figure that no service gave: basePrice"),
        (replace(shown(), stored={"acc-1": STORED["acc-1"] | {"stock_level": 7}}), pages.PARTS, "stored: stock_level"),
        (pages.Shown(pages.Pages("The page", [refusal(502, "x")], [PRODUCT]), STORED), pages.PARTS, "answered 502"),
        (pages.Shown(pages.Pages("The page", [], [PRODUCT]), STORED), pages.PARTS, "nobody has opened"),
    ],
)
def test_a_page_that_is_wrong_says_where(seen: pages.Shown, parts: Any, words: str) -> None:
    assert words in mismatch(pages.show(parts), seen)


# Orders


def receipt(number: str = "ORD-1", **other: Any) -> HttpResponse:
    line = {"productId": "acc-1", "quantity": 2, "unitPrice": "45.00", "lineTotal": "90.00"}
    told = {"orderId": number, "status": "CONFIRMED", "items": [line], "total": "90.00", "currency": "USD"}
    return answer(201, **(told | other))


def ordered(*answers: HttpResponse) -> orders.Orders:
    return orders.Orders("An order", answers, PRODUCT, 2)


SHORTAGE = refusal(400, "insufficient_stock", productId="acc-1", requested=2, available=1)


SHOWN = replace(receipt(), status=200)


def world_with(*rows: Mapping[str, Any], shown: HttpResponse = SHOWN) -> Any:
    """A store that has these orders, and shows one of them by its number."""
    system = fake(stored=lambda *_: list(rows), website=fake(ask=lambda _: shown), look_up=api.look_up)
    system.own = Own()
    return fake(installation=system)


@pytest.fixture
def any_store(monkeypatch: pytest.MonkeyPatch) -> None:
    """Whatever a world has counts as the store."""
    for module in (orders, busy_day):
        monkeypatch.setattr(module, "store_of", lambda world: world.installation)


def test_an_order_costs_what_its_pieces_cost() -> None:
    total = Decimal("90.00")
    assert costs(total).matches(ordered(receipt()))
    assert "total is 0.00 instead of" in mismatch(costs(total), ordered(receipt(total="0.00")))
    assert "insufficient_stock" in mismatch(costs(total), ordered(SHORTAGE))
    with pytest.raises(Unknown, match="cannot cost"):
        costs(Decimal("91.00")).matches(ordered(receipt()))


@pytest.mark.usefixtures("any_store")
def test_an_order_is_stored_and_shown_as_it_was_confirmed() -> None:
    row = orders._flat(receipt().body)
    assert ordered(receipt()).beside_stored(world_with(row)).differences == []
    assert "stored: total" in ordered(receipt()).beside_stored(world_with({**row, "total": "1.00"})).differences[0]
    assert "stored: status" in ordered(receipt()).beside_stored(world_with()).differences[0]
    other = replace(receipt(status="FAILED"), status=200)
    assert "shown: status" in ordered(receipt()).beside_stored(world_with(row, shown=other)).differences[0]


@pytest.mark.usefixtures("any_store")
def test_whoever_comes_too_late_is_told_what_is_left() -> None:
    rush, stored = ordered(receipt(), receipt("ORD-2"), SHORTAGE), [{"orderId": "ORD-1"}, {"orderId": "ORD-2"}]
    assert confirms_exactly(2).matches(rush)
    assert "share 1 numbers" in mismatch(confirms_exactly(2), ordered(receipt(), receipt()))
    assert not rush.misled(world_with(*stored))
    assert rush.misled(world_with(*stored[:1])) == ["1 orders are stored as confirmed"]
    for wrong in (refusal(502, "pricing_error"), refusal(400, "insufficient_stock", requested=2, available=5)):
        assert "a refusal was answered" in ordered(wrong).misled(world_with())[0]


def test_an_order_that_was_sent_twice_has_one_receipt() -> None:
    matcher = orders.have_one_receipt()
    assert matcher.matches(ordered(receipt(), receipt()))
    assert "became 2 orders" in mismatch(matcher, ordered(receipt(), receipt("ORD-2")))
    assert "insufficient_stock" in mismatch(matcher, ordered(receipt(), SHORTAGE))


def test_every_mistake_is_one_away_from_a_good_order() -> None:
    good = {"items": [{"productId": "acc-1", "quantity": 1}], "customerId": "c"}
    spoilt = {name: make(good) for name, make in orders._MISTAKES.items()}
    assert all(body != good for body in spoilt.values())
    assert len({json.dumps(body) for body in spoilt.values()}) == len(spoilt)


@pytest.mark.parametrize(
    ("reason", "good", "bad"),
    [
        ("it contains a mistake", refusal(422, "invalid_request"), refusal(400, "insufficient_stock")),
        ("it contains a mistake", refusal(400, "unknown_product"), refusal(404, "product_not_found")),
        ("the price service hangs", refusal(504, "pricing_timeout"), refusal(504, "inventory_timeout")),
        ("the stock service cannot be reached", refusal(503, "inventory_unavailable"), answer(200)),
    ],
)
def test_each_reason_has_an_answer_of_its_own(reason: str, good: HttpResponse, bad: HttpResponse) -> None:
    matcher = is_refused_because(reasons.REASONS[reason])
    assert matcher.matches(ordered(good))
    assert not matcher.matches(ordered(bad))
    assert is_refused_because(reasons.only_left(1)).matches(ordered(SHORTAGE))


# Books

BOOKS: Mapping[str, Any] = {
    "product": "acc-1",
    "reserved": 2,
    "booked": 2,
    "orders": 1,
    "ordered": 2,
    "wrong_totals": 0,
    "not_reserved": 0,
}


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"reserved": 4}, "2 pieces of acc-1 were reserved again for the same order"),
        ({"reserved": 4, "booked": 4}, "2 pieces of acc-1 never went back into stock after their order had failed"),
        ({"reserved": 0}, "2 pieces of acc-1 are booked as reserved, and are not"),
        ({"booked": 0, "reserved": 0}, "2 pieces of acc-1 are sold and not reserved"),
        ({"wrong_totals": 1}, "1 of 1 orders for acc-1 have a wrong total"),
        ({"not_reserved": 1}, "nothing was reserved for them"),
    ],
)
def test_books_that_do_not_add_up_say_why(change: Mapping[str, int], words: str) -> None:
    assert books.add_up().matches([BOOKS])
    assert words in mismatch(books.add_up(), [{**BOOKS, **change}])


# Reports

LINE = {"productId": "acc-1", "sku": "acc-1", "stockLevel": 10, "reservedStock": 2, "availableStock": 8}
TOTALS = {"products": 1, "stock": 10, "reserved": 2, "available": 8}


def report(status: str = "completed", **other: Any) -> HttpResponse:
    result = {"lines": [LINE], "totals": TOTALS} if status == "completed" else None
    return answer(200, **({"status": status, "attempts": 2, "result": result, "error": None} | other))


FAILED = report("failed", error={"code": "inventory_error", "message": "x"})
EMPTY = report(result=None)
RIGHT, NO_STOCK = reports.has_the_right_figures(LINE), reports.has_failed_because_of(STOCK)


@pytest.mark.parametrize(
    ("matcher", "seen", "words"),
    [
        (RIGHT, EMPTY, "a report was called completed and has no result"),
        (RIGHT, FAILED, "it has failed"),
        (
            RIGHT,
            report(result={"lines": [LINE | {"stockLevel": 20}], "totals": TOTALS}),
            "stockLevel is 20 instead of 10",
        ),
        (RIGHT, report(result={"lines": [LINE], "totals": TOTALS | {"stock": 20}}), "total: stock is 20 instead of 10"),
        (RIGHT, report(result={"lines": [], "totals": TOTALS}), "productId is missing"),
        (NO_STOCK, EMPTY, "a report was called completed and has no result"),
        (RIGHT, report(result={"lines": [LINE, LINE], "totals": TOTALS}), "the report was made more than once"),
        (NO_STOCK, report(), "it is completed"),
        (NO_STOCK, report("failed", error={"code": "attempts_used"}), "its error is"),
    ],
)
def test_a_report_that_is_wrong_says_why(
    matcher: ComplaintMatcher[HttpResponse], seen: HttpResponse, words: str
) -> None:
    assert RIGHT.matches(report()), mismatch(RIGHT, report())
    assert NO_STOCK.matches(FAILED)
    assert words in mismatch(matcher, seen)


def test_a_report_that_no_worker_was_lost_with_proves_nothing() -> None:
    assert reports.has_the_right_figures(LINE, attempts=2).matches(report())
    with pytest.raises(Unknown, match="before its worker was lost"):
        reports.has_the_right_figures(LINE, attempts=2).matches(report(attempts=1))


# Health check


def check(status: int = 200, **states: str) -> health.HealthCheck:
    services = {name: {"status": state} for name, state in states.items()}
    told = answer(200, services=services) if status == 200 else refusal(status, "unhealthy", services=services)
    return health.HealthCheck("The health check", [told])


ALL_WELL, NO_PRICE = check(inventory="healthy", pricing="healthy"), check(503, inventory="healthy", pricing="failed")


def test_the_health_check_names_exactly_what_does_not_work() -> None:
    well, broken = health.names_as_broken([]), health.names_as_broken([PRICE])
    assert well.matches(ALL_WELL)
    assert broken.matches(NO_PRICE)
    assert "was answered 503" in mismatch(well, NO_PRICE)
    assert "was answered 200" in mismatch(broken, ALL_WELL)
    assert "the stock service is called failed" in mismatch(broken, check(503, inventory="failed", pricing="failed"))
    assert "the price service is called nothing at all" in mismatch(well, check(inventory="healthy"))


# Customers and a day


@pytest.mark.usefixtures("any_store")
def test_a_day_is_counted_and_logged_as_it_was() -> None:
    asked: dict[str, HttpResponse] = {}

    def ask(call: Any) -> HttpResponse:
        wanted = iter(busy_day._DONE.values())
        return answer(list(wanted)[len(asked) % 5][0])  # five things are done each time

    world = fake(installation=fake(website=fake(ask=ask)), things=fake(get=lambda _: PRODUCT))
    done = busy_day._live(world, 1, "customer-1", "key-1", asked)
    assert list(done) == [None]
    assert list(asked) == list(busy_day._DONE)
    rises = {one.what: one for one in busy_day.served(10)}
    assert rises["answers to an order"].counts({"status": "201", "route": "/api/v1/orders"})
    assert not rises["answers to a page"].counts({"status": "200", "route": "/api/v1/health/cascade"})
    assert rises["refused orders"].counts({"status": "REJECTED"})


class Store:
    """Takes in whatever is wanted, confirms every order, and keeps the plans of its customers."""

    run, own, profile = "r1", Own(), load_profile("hello-dd")
    in_stock, in_plenty, look_up = HelloDD.in_stock, HelloDD.in_plenty, HelloDD.look_up

    def __init__(self) -> None:
        self.plans: list[Any] = []
        self.observer = fake(start=lambda plan: self.plans.append(plan))
        self.website = fake(base="http://x", host="x", send_all=lambda calls, at_once: [receipt() for _ in calls])
        self.sql = fake(ask=lambda *_, **__: [self.row])
        self.row: dict[str, Any] = {}

    def pace(self, usual: float) -> float:
        return usual

    def take_in(self, pieces: int, price: Decimal) -> Product:
        return Product("acc-1", pieces, price)


@pytest.mark.parametrize(
    ("doing", "begins"), [("buying", "POST"), ("looking at goods", "GET"), ("looking up their orders", "GET")]
)
def test_customers_ask_the_website_for_what_they_do(doing: str, begins: str) -> None:
    store: Any = Store()
    customers.come(store, doing)
    (probe,) = store.plans[0].body("r1")["probes"]
    assert probe["method"] == begins
    assert all(url.startswith("http://x/api/v1/") for url in probe["urls"])


def test_a_confirmed_order_is_known_again_by_its_customer() -> None:
    from holdfast.observer.agent.ledger_ids import note

    store: Any = Store()
    who = customers.come(store, "buying")
    mark = note(who.ledger, "sales", 3, "acc-1", "1")
    store.row = {"note": str(mark), "id": "ORD-1", "total": Decimal("45.00"), "item": "acc-1", "quantity": 1}
    (found,) = who.stored("10.0.0.1")
    assert (found.key, found.checksum) == (("sales", 3), mark.checksum)
    assert found.facts == {"item": "acc-1", "quantity": "1", "id": "ORD-1", "total": "45.00"}


def test_a_crowd_opens_two_pages_a_second_each() -> None:
    store: Any = Store()
    plan = load.crowd(store, 100)
    assert (plan.rate, plan.seconds, plan.requests) == (200, 120, 15_000)
    assert "1299.99" in plan.holds
