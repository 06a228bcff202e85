"""The store's matchers accept correct behaviour, and name the cause when a promise is broken."""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher
from holdfast.base.matchers.base import mismatch
from holdfast.observer.clients.http import HttpResponse
from holdfast.profiles import load_profile
from holdfast_examples.common.binding.rejections import is_rejected_because
from holdfast_examples.common.binding.sales import confirms_exactly, costs
from holdfast_examples.hello_dd.binding import (
    api,
    customers,
    health,
    load,
    mixed_traffic,
    orders,
    pages,
    reasons,
    reports,
    stock_audit,
)
from holdfast_examples.hello_dd.binding.installation import HelloDD
from holdfast_examples.hello_dd.binding.settings import HelloDDSettings
from holdfast_examples.hello_dd.binding.store import PRICE, STOCK, Product
from support.tests.controls.control import fake

PRODUCT = Product("acc-1", 10, Decimal("45.00"))


def answer(code: int, /, **body: Any) -> HttpResponse:
    return HttpResponse("POST", "/x", code, json.dumps(body), {"x-request-id": "r1"}, 0.1, sent_id="r1")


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


def shown(unknown: str = "", **overrides: Any) -> pages.PagesWithRows:
    """Return a page with these fields overridden. With `unknown`, return a bulk result that also lists that ID."""
    body = PAGE | overrides
    response = (
        answer(200, results=[body, {"productId": unknown, "status": "not_found"}]) if unknown else answer(200, **body)
    )
    return pages.PagesWithRows(pages.Pages("The page", [response], [PRODUCT], [unknown] if unknown else []), STORED)


def test_pages_show_what_is_stored_and_say_what_is_missing() -> None:
    assert pages.show_correct_values(pages.SECTIONS).matches(shown()), mismatch(
        pages.show_correct_values(pages.SECTIONS), shown()
    )
    assert pages.show_correct_values(pages.SECTIONS).matches(shown(unknown="acc-2"))
    assert pages.show_correct_values(["stock"]).matches(shown(pricing=MISSING))


@pytest.mark.parametrize(
    ("actual", "parts", "message"),
    [
        (shown(pricing=None), pages.SECTIONS, "the page has no price"),
        (
            shown(inventory=PAGE["inventory"] | {"availableStock": 9}),
            pages.SECTIONS,
            "availableStock is 9 instead of 10",
        ),
        (shown(inventory=PAGE["inventory"] | {"productId": "acc-2"}), pages.SECTIONS, "productId is acc-2"),
        (shown(productId="acc-2"), pages.SECTIONS, "there is no result for acc-1"),
        (shown(), ["stock"], "values that no service returned: basePrice 45.00"),
        (shown(pricing={"status": "ok"}), ["stock"], "the page does not say that the price is missing"),
        (shown(pricing=MISSING | {"basePrice": "12.00"}), ["stock"], "values that no service returned: basePrice"),
        (
            replace(shown(), stored={"acc-1": STORED["acc-1"] | {"stock_level": 7}}),
            pages.SECTIONS,
            "stored: stock_level",
        ),
        (
            pages.PagesWithRows(pages.Pages("The page", [refusal(502, "x")], [PRODUCT]), STORED),
            pages.SECTIONS,
            "returned 502",
        ),
        (pages.PagesWithRows(pages.Pages("The page", [], [PRODUCT]), STORED), pages.SECTIONS, "no step has opened"),
    ],
)
def test_a_page_that_is_wrong_says_where(actual: pages.PagesWithRows, parts: Any, message: str) -> None:
    assert message in mismatch(pages.show_correct_values(parts), actual)


# Orders


def receipt(order_id: str = "ORD-1", **overrides: Any) -> HttpResponse:
    line = {"productId": "acc-1", "quantity": 2, "unitPrice": "45.00", "lineTotal": "90.00"}
    body = {"orderId": order_id, "status": "CONFIRMED", "items": [line], "total": "90.00", "currency": "USD"}
    return answer(201, **(body | overrides))


def ordered(*answers: HttpResponse) -> orders.Orders:
    return orders.Orders("An order", answers, PRODUCT, 2)


SHORTAGE = refusal(400, "insufficient_stock", productId="acc-1", requested=2, available=1)


SHOWN = replace(receipt(), status=200)


def world_with(*rows: Mapping[str, Any], shown: HttpResponse = SHOWN) -> Any:
    """Return a world whose database has these orders, and whose order lookup responds with `shown`."""
    system = fake(stored=lambda *_: list(rows), website=fake(ask=lambda _: shown), look_up=api.get_order)
    system.own = HelloDDSettings()
    return fake(installation=system)


@pytest.fixture
def any_store(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make `store_of` accept a fake installation."""
    for module in (orders, mixed_traffic):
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
    row = orders._flatten_receipt(receipt().body)
    assert ordered(receipt()).beside_stored(world_with(row)).differences == []
    assert "stored: total" in ordered(receipt()).beside_stored(world_with({**row, "total": "1.00"})).differences[0]
    assert "stored: status" in ordered(receipt()).beside_stored(world_with()).differences[0]
    other = replace(receipt(status="FAILED"), status=200)
    assert "shown: status" in ordered(receipt()).beside_stored(world_with(row, shown=other)).differences[0]


@pytest.mark.usefixtures("any_store")
def test_a_rejected_concurrent_order_must_state_the_remaining_stock() -> None:
    rush, stored = ordered(receipt(), receipt("ORD-2"), SHORTAGE), [{"orderId": "ORD-1"}, {"orderId": "ORD-2"}]
    assert confirms_exactly(2).matches(rush)
    assert "share 1 IDs" in mismatch(confirms_exactly(2), ordered(receipt(), receipt()))
    assert not rush.rejection_problems(world_with(*stored))
    assert rush.rejection_problems(world_with(*stored[:1])) == [
        "1 orders are stored as confirmed, which does not match the receipts"
    ]
    for wrong in (refusal(502, "pricing_error"), refusal(400, "insufficient_stock", requested=2, available=5)):
        assert "without the correct remaining stock" in ordered(wrong).rejection_problems(world_with())[0]


def test_an_order_that_was_sent_twice_has_one_receipt() -> None:
    matcher = orders.have_one_receipt()
    assert matcher.matches(ordered(receipt(), receipt()))
    assert "became 2 orders" in mismatch(matcher, ordered(receipt(), receipt("ORD-2")))
    assert "insufficient_stock" in mismatch(matcher, ordered(receipt(), SHORTAGE))


def test_each_mistake_produces_a_different_invalid_order() -> None:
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
def test_each_rejection_reason_matches_only_its_own_response(
    reason: str, good: HttpResponse, bad: HttpResponse
) -> None:
    matcher = is_rejected_because(reasons.REASONS[reason])
    assert matcher.matches(ordered(good))
    assert not matcher.matches(ordered(bad))
    assert is_rejected_because(reasons.insufficient_stock(1)).matches(ordered(SHORTAGE))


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
    ("change", "message"),
    [
        ({"reserved": 4}, "2 pieces of acc-1 were reserved again for the same order (a duplicate reservation)"),
        ({"reserved": 4, "booked": 4}, "2 pieces of acc-1 never went back into stock after their order had failed"),
        ({"reserved": 0}, "2 pieces of acc-1 have a reservation but still count as available"),
        ({"booked": 0, "reserved": 0}, "2 pieces of acc-1 are in confirmed orders but have no stock reservation"),
        ({"wrong_totals": 1}, "1 of 1 orders for acc-1 have a wrong total"),
        ({"not_reserved": 1}, "confirmed without a matching reservation"),
    ],
)
def test_inconsistent_stock_is_reported_with_its_cause(change: Mapping[str, int], message: str) -> None:
    assert stock_audit.is_consistent().matches([BOOKS])
    assert message in mismatch(stock_audit.is_consistent(), [{**BOOKS, **change}])


# Reports

LINE = {"productId": "acc-1", "sku": "acc-1", "stockLevel": 10, "reservedStock": 2, "availableStock": 8}
TOTALS = {"products": 1, "stock": 10, "reserved": 2, "available": 8}


def report(status: str = "completed", **other: Any) -> HttpResponse:
    result = {"lines": [LINE], "totals": TOTALS} if status == "completed" else None
    return answer(200, **({"status": status, "attempts": 2, "result": result, "error": None} | other))


FAILED = report("failed", error={"code": "inventory_error", "message": "x"})
EMPTY = report(result=None)
RIGHT, NO_STOCK = reports.has_correct_values(LINE), reports.has_failed_because_of(STOCK)


@pytest.mark.parametrize(
    ("matcher", "actual", "message"),
    [
        (RIGHT, EMPTY, "the report is marked as completed but has no result"),
        (RIGHT, FAILED, "the report failed"),
        (
            RIGHT,
            report(result={"lines": [LINE | {"stockLevel": 20}], "totals": TOTALS}),
            "stockLevel is 20 instead of 10",
        ),
        (RIGHT, report(result={"lines": [LINE], "totals": TOTALS | {"stock": 20}}), "total: stock is 20 instead of 10"),
        (RIGHT, report(result={"lines": [], "totals": TOTALS}), "productId is missing"),
        (NO_STOCK, EMPTY, "the report is marked as completed but has no result"),
        (RIGHT, report(result={"lines": [LINE, LINE], "totals": TOTALS}), "the report was generated more than once"),
        (NO_STOCK, report(), "status is completed"),
        (NO_STOCK, report("failed", error={"code": "attempts_used"}), "its error is"),
    ],
)
def test_a_report_that_is_wrong_says_why(
    matcher: ComplaintMatcher[HttpResponse], actual: HttpResponse, message: str
) -> None:
    assert RIGHT.matches(report()), mismatch(RIGHT, report())
    assert NO_STOCK.matches(FAILED)
    assert message in mismatch(matcher, actual)


def test_a_report_that_was_not_retried_is_inconclusive() -> None:
    assert reports.has_correct_values(LINE, attempts=2).matches(report())
    with pytest.raises(Unknown, match="before its worker was lost"):
        reports.has_correct_values(LINE, attempts=2).matches(report(attempts=1))


# Health check


def check(status: int = 200, **states: str) -> health.HealthCheck:
    services = {name: {"status": state} for name, state in states.items()}
    response = answer(200, services=services) if status == 200 else refusal(status, "unhealthy", services=services)
    return health.HealthCheck("The health check", [response])


ALL_WELL, NO_PRICE = check(inventory="healthy", pricing="healthy"), check(503, inventory="healthy", pricing="failed")


def test_the_health_check_names_exactly_what_does_not_work() -> None:
    well, broken = health.reports_unhealthy([]), health.reports_unhealthy([PRICE])
    assert well.matches(ALL_WELL)
    assert broken.matches(NO_PRICE)
    assert "returned 503" in mismatch(well, NO_PRICE)
    assert "returned 200" in mismatch(broken, ALL_WELL)
    assert "the stock service is reported as failed" in mismatch(
        broken, check(503, inventory="failed", pricing="failed")
    )
    assert "no status for the price service" in mismatch(well, check(inventory="healthy"))


# Traffic


@pytest.mark.usefixtures("any_store")
def test_mixed_traffic_sends_each_kind_of_request_and_selects_its_counter() -> None:
    asked: dict[str, HttpResponse] = {}

    def ask(call: Any) -> HttpResponse:
        wanted = iter(mixed_traffic._REQUEST_KINDS.values())
        return answer(list(wanted)[len(asked) % 5][0])  # five things are done each time

    world = fake(installation=fake(website=fake(ask=ask)), things=fake(get=lambda _: PRODUCT))
    done = mixed_traffic._send_rounds(world, 1, "customer-1", "key-1", asked)
    assert list(done) == [None]
    assert list(asked) == list(mixed_traffic._REQUEST_KINDS)
    rises = {rise.description: rise for rise in mixed_traffic.expected_counter_rises(10)}
    assert rises["responses to an order"].matches_labels({"status": "201", "route": "/api/v1/orders"})
    assert not rises["responses to a page"].matches_labels({"status": "200", "route": "/api/v1/health/cascade"})
    assert rises["rejected orders"].matches_labels({"status": "REJECTED"})


class Store:
    """A fake store that creates any product, confirms every order, and records the probe plans."""

    run, own, profile = "r1", HelloDDSettings(), load_profile("hello-dd")
    in_stock, in_plenty, look_up = HelloDD.in_stock, HelloDD.in_plenty, HelloDD.look_up

    def __init__(self) -> None:
        self.plans: list[Any] = []
        self.observer = fake(start=lambda plan: self.plans.append(plan))
        self.website = fake(base="http://x", host="x", send_all=lambda calls, at_once: [receipt() for _ in calls])
        self.sql = fake(ask=lambda *_, **__: [self.row])
        self.row: dict[str, Any] = {}

    def pace(self, usual: float) -> float:
        return usual

    def create_product(self, pieces: int, price: Decimal) -> Product:
        return Product("acc-1", pieces, price)


@pytest.mark.parametrize(
    ("activity", "method"), [("buying", "POST"), ("looking at goods", "GET"), ("looking up their orders", "GET")]
)
def test_each_activity_starts_a_probe_with_the_right_method(activity: str, method: str) -> None:
    store: Any = Store()
    customers.start_customer_traffic(store, activity)
    (probe,) = store.plans[0].body("r1")["probes"]
    assert probe["method"] == method
    assert all(url.startswith("http://x/api/v1/") for url in probe["urls"])


def test_a_stored_order_is_identified_by_its_customer_id() -> None:
    from holdfast.observer.agent.ledger_ids import make_ledger_id

    store: Any = Store()
    traffic = customers.start_customer_traffic(store, "buying")
    mark = make_ledger_id(traffic.ledger, "sales", 3, "acc-1", "1")
    store.row = {"note": str(mark), "id": "ORD-1", "total": Decimal("45.00"), "item": "acc-1", "quantity": 1}
    (row,) = traffic.stored("10.0.0.1")
    assert (row.key, row.checksum) == (("sales", 3), mark.checksum)
    assert row.facts == {"item": "acc-1", "quantity": "1", "id": "ORD-1", "total": "45.00"}


def test_the_load_plan_has_two_pages_per_second_per_customer() -> None:
    store: Any = Store()
    plan = load.crowd(store, 100)
    assert (plan.rate, plan.seconds, plan.requests) == (200, 120, 15_000)


def test_the_load_plan_expects_a_price_that_no_other_product_has() -> None:
    store: Any = Store()
    product_id, price = load.crowd(store, 100).holds
    initial_data = (Path(__file__).parents[1] / "manifests" / "store.sql").read_text()
    assert product_id == "acc-1"
    assert Decimal(price) > 0
    assert "INSERT INTO pricing.prices" in initial_data
    assert price not in initial_data
