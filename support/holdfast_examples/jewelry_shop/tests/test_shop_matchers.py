"""Each of the shop's matchers accepts correct values, and gives the right message for each wrong one."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from decimal import Decimal
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.matchers.base import mismatch
from holdfast.checks import served
from holdfast.checks.web import request_logs
from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.inspections import comparison
from holdfast.scenario.judging.judgement import ExplainedVerdict, keeps_the_promise
from holdfast.scenario.platform.installation import Versions
from holdfast.stores.common import ledger
from holdfast.stores.postgres import replica_checks
from holdfast.verdicts.ledger import LedgerVerdict
from holdfast.verdicts.verdict import Verdict
from holdfast_examples.common.binding import sales
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import differences
from holdfast_examples.jewelry_shop.binding import reconnection
from holdfast_examples.jewelry_shop.binding.api import OpenShop, Person
from holdfast_examples.jewelry_shop.binding.response_matchers import has_json_fields, has_status_within
from holdfast_examples.jewelry_shop.binding.sales import (
    baskets,
    books,
    concurrent_sales,
    opening,
    selling,
    visibility,
)
from holdfast_examples.jewelry_shop.binding.store import StockItem, TenantShop
from holdfast_examples.jewelry_shop.binding.tenants import isolation

OK = HttpResponse("GET", "/x", 200, '{"status": "ok", "version": "1.0.0"}', {"x-request-id": "a"}, 0.1)
READ_ONLY = HttpResponse("POST", "/x", 503, '{"error": "database_read_only", "reason": "connected to a follower"}')
SOLD = HttpResponse(
    "POST", "/sale", 201, '{"sale_number": "SALE-20260101-000001", "status": "COMPLETED", "total": "825.00"}'
)
SOLD_TOO = replace(SOLD, text=SOLD.text.replace("000001", "000002"))
FEW = HttpResponse("POST", "/sale", 400, '{"code": "insufficient_stock", "available": 0, "requested": 1}')
SHOP = OpenShop("t", "e2e-a", "Goldregen", "b", "t1", Person("o", "x", "O"), Person("e", "x", "E"), OK)
PIECE = StockItem("p", "RING-1", {"quantity": 2}, {})
STORE: Any = TenantShop(SHOP, None, None, [PIECE])  # type: ignore[arg-type]  # no matcher here uses its sessions

ITEM = {
    "id": "p",
    "sku": "RING-1",
    "quantity": 9,
    "booked": 9,
    "stocked": 10,
    "sold": 1,
    "tenant_id": "t",
    "branch_shop": "t",
    "category_shop": "t",
}
SALE = {
    "id": "s",
    "sale_number": "SALE-20260101-000001",
    "subtotal": "750.00",
    "discount_amount": "0.00",
    "tax": "75.00",
    "total": "825.00",
    "lines": "750.00",
}
LINE = {
    "id": "l",
    "quantity": 1,
    "unit_price": "750.00",
    "discount": "0.00",
    "subtotal": "750.00",
    "tenant_id": "t",
    "sale_shop": "t",
    "item_shop": "t",
}
BOOKS = books.Books("e2e-a", [ITEM], [SALE], [LINE], Decimal(10))


def books_of(*, item: Any = None, sale: Any = None, line: Any = None) -> books.Books:
    return replace(BOOKS, items=[ITEM | (item or {})], sales=[SALE | (sale or {})], lines=[LINE | (line or {})])


LEDGER = LedgerVerdict("the leader", 500, 250, 500, (), (), (), (), 0, 0)
LOST = replace(LEDGER, lost=["sales-000001", "sales-000002"])
LOOK = isolation.TenantListing("Goldregen", "/api/sales/", frozenset("ab"), frozenset("ab"))
FENCE = {"name": "sales", "enabled": True, "forced": True, "policies": 1, "all_policies": 1, "owner": "jewelry_owner"}
RIGHTS = {"superuser": False, "bypasses": False}
SERVED = served.RequestStatistics(3000, 0, [], 0.2, 3000, gap=0.4)
FOLLOW = reconnection.PodReconnection("django-a", True, 1.5)


class Case:
    """A matcher, a value that it accepts, and values that it rejects, each with a part of the expected message."""

    def __init__(self, matcher: ComplaintMatcher[Any], good: Any, *bad: tuple[Any, str]) -> None:
        self.matcher, self.good, self.bad = matcher, good, bad


CASES: dict[str, Callable[[], Case]] = {
    "answered": lambda: Case(
        has_http_status(200),
        OK,
        (READ_ONLY, "database_read_only"),
        (HttpResponse("GET", "/x", 0, error="timed out"), "got no response: no response (timed out"),
        (replace(OK, status=302), "302"),
    ),
    "answered in time": lambda: Case(
        has_status_within(200, 2), OK, (replace(OK, seconds=2.5), "2.50 s"), (READ_ONLY, "503")
    ),
    "tells": lambda: Case(
        has_json_fields(status="COMPLETED", total="825.00"),
        SOLD,
        (replace(SOLD, text=SOLD.text.replace("825", "824")), "total is '824.00' instead of '825.00'"),
        (READ_ONLY, "database_read_only"),
    ),
    "books add up": lambda: Case(
        books.adds_up(),
        BOOKS,
        (books_of(item={"quantity": 10, "booked": 10}), "stock unchanged after a confirmed sale: RING-1 had 10, sold"),
        (books_of(item={"sold": 11, "quantity": 0}), "more pieces sold than were in stock"),
        (books_of(item={"quantity": 7}), "stock lowered by a refused sale"),
        (books_of(item={"booked": 8}), "adjustments of RING-1 add up to 8"),
        (books_of(item={"quantity": -1, "sold": 11}), "stock below zero"),
        (books_of(sale={"total": "824.99"}), "750.00 - 0.00 + 75.00 is not 824.99"),
        (books_of(sale={"tax": "75.01", "total": "825.01"}), "tax 75.01 is not 10 %"),
        (books_of(sale={"lines": "749.00"}), "lines add up to 749.00"),
        (books_of(sale={"sale_number": "17"}), "17 is not a valid sale number"),
        (replace(BOOKS, sales=[SALE, SALE]), "was assigned 2 times"),
        (books_of(line={"subtotal": "1.00"}), "costs 1.00 instead of 750.00"),
        (books_of(line={"item_shop": "other"}), "does not belong to the same shop as its sale and its item"),
        (books_of(item={"branch_shop": "other"}), "branch or category of another shop"),
    ),
    "all books": lambda: Case(
        concurrent_sales.all_add_up(books.adds_up()),
        concurrent_sales.AllBooks([BOOKS]),
        (concurrent_sales.AllBooks([]), "no sale was found"),
        (concurrent_sales.AllBooks([books_of(item={"quantity": 7})]), "refused sale"),
    ),
    "rush": lambda: Case(
        sales.confirms_exactly(2),
        concurrent_sales.ConcurrentTillSales(STORE, PIECE, [SOLD, SOLD_TOO, FEW]),
        (
            concurrent_sales.ConcurrentTillSales(STORE, PIECE, [SOLD, SOLD_TOO, SOLD]),
            "more pieces sold than were in stock: 3 of 2",
        ),
        (concurrent_sales.ConcurrentTillSales(STORE, PIECE, [SOLD, SOLD]), "share 1 IDs"),
        (concurrent_sales.ConcurrentTillSales(STORE, PIECE, [SOLD, READ_ONLY]), "1 sales were confirmed"),
    ),
    "own rows": lambda: Case(
        isolation.list_only_own_rows(),
        isolation.TenantListings([LOOK]),
        (
            isolation.TenantListings([replace(LOOK, returned_ids=frozenset("abc"))]),
            "rows of another shop were returned: Goldregen saw 1",
        ),
        (isolation.TenantListings([replace(LOOK, returned_ids=frozenset("a"))]), "does not see 1 of its own"),
        (
            isolation.TenantListings([replace(LOOK, returned_ids=frozenset(), expected_ids=frozenset())]),
            "has no stored rows",
        ),
    ),
    "access rules": lambda: Case(
        isolation.protect_every_table(),
        isolation.RowSecurity([FENCE], "jewelry_app", [RIGHTS]),
        (isolation.RowSecurity([FENCE | {"forced": False}], "jewelry_app", [RIGHTS]), "sales is not protected"),
        (isolation.RowSecurity([FENCE | {"all_policies": 2}], "jewelry_app", [RIGHTS]), "2 policies"),
        (isolation.RowSecurity([FENCE], "jewelry_owner", [RIGHTS]), "belongs to the application's own role"),
        (isolation.RowSecurity([FENCE], "jewelry_app", [RIGHTS | {"superuser": True}]), "is superuser"),
        (isolation.RowSecurity([FENCE], "jewelry_app", [RIGHTS | {"bypasses": True}]), "may bypass"),
        (isolation.RowSecurity([FENCE], "jewelry_app", []), "does not exist"),
        (isolation.RowSecurity([], "jewelry_app", [RIGHTS]), "no table"),
    ),
    "well": lambda: Case(
        without_complaints("every answer in time", lambda asked: asked.late_or_failed(2)),
        request_logs.CustomerRequests([OK]),
        (request_logs.CustomerRequests([replace(OK, status=302)]), "302"),
        (request_logs.CustomerRequests([replace(OK, seconds=3)]), "took 3.00 s"),
        (request_logs.CustomerRequests([]), "no request was sent"),
    ),
    "version": lambda: Case(
        request_logs.report_installed_version(Versions("1.0.0", {})),
        request_logs.CustomerRequests([OK]),
        (
            request_logs.CustomerRequests([replace(OK, text='{"status": "ok", "version": "0.9"}')]),
            "version 0.9 instead of 1.0.0",
        ),
    ),
    "known": lambda: Case(
        request_logs.logged_every_request(),
        request_logs.RequestLogs(frozenset("a"), {"application": {"d1": frozenset("a"), "d2": frozenset()}}),
        (request_logs.RequestLogs(frozenset("ab"), {"application": {"d1": frozenset("a")}}), "1 of 2 requests"),
        (request_logs.RequestLogs(frozenset("a"), {"application": {}}), "not in the log of the application"),
        (
            request_logs.RequestLogs(frozenset("ab"), {"application": {"d1": frozenset("a")}}, {"application": 3}),
            "logged under another request's ID: one appears in 3 lines",
        ),
    ),
    "spread": lambda: Case(
        request_logs.every_pod_served(),
        request_logs.RequestLogs(frozenset("ab"), {"application": {"d1": frozenset("a"), "d2": frozenset("b")}}),
        (
            request_logs.RequestLogs(frozenset("a"), {"application": {"d1": frozenset("a"), "d2": frozenset()}}),
            "d2 has served none",
        ),
        (request_logs.RequestLogs(frozenset("a"), {"application": {}}), "no ready pod"),
    ),
    "nobody found": lambda: Case(
        request_logs.are_all_404(),
        request_logs.CustomerRequests([replace(OK, status=404)]),
        (request_logs.CustomerRequests([replace(OK, status=404), OK]), "200"),
        (request_logs.CustomerRequests([]), "no request was sent"),
    ),
    "unknown": lambda: Case(
        request_logs.logged_no_request(),
        request_logs.RequestLogs(frozenset("a"), {"front": {"n1": frozenset()}}),
        (request_logs.RequestLogs(frozenset("a"), {"front": {"n1": frozenset("a")}}), "front has logged the request"),
    ),
    "stock left": lambda: Case(
        sales.has_stock_of(9),
        sales.RemainingStock(10, 9, 9),
        (sales.RemainingStock(10, 10, 10), "stock unchanged after a confirmed sale"),
        (sales.RemainingStock(10, 9, 10), "9 shown, 10 stored"),
        (sales.RemainingStock(10, 90, 90), "90 shown"),
    ),
    "same": lambda: Case(
        comparison.has_no_differences(),
        comparison.Comparison("x", []),
        (
            comparison.Comparison("x", ["1 unapplied migration: sales.0003_receipts"]),
            "1 unapplied migration: sales.0003",
        ),
    ),
    "copies": lambda: Case(
        visibility.is_visible_on(2),
        visibility.ReplicaVisibility(["a", "b"], ["a", "b"]),
        (visibility.ReplicaVisibility(["a", "b"], ["a"]), "visible on 1 of 2"),
        (visibility.ReplicaVisibility(["a"], ["a"]), "visible on 1 of 1"),
    ),
    "read-only followers": lambda: Case(
        replica_checks.are_refused_as_read_only(),
        replica_checks.WriteAttempts([("db-1", "25006")]),
        (replica_checks.WriteAttempts([("db-1", "")]), "db-1 accepted a write"),
        (replica_checks.WriteAttempts([("db-1", "42501")]), "rejected the write with SQLSTATE 42501"),
    ),
    "basket": lambda: Case(
        baskets.is_on_primary("basket"),
        baskets.ValueLocation("redis-0", "redis-0.x", True, True),
        (baskets.ValueLocation("redis-0", "redis-0.x", False, True), "does not lead to redis-0"),
        (baskets.ValueLocation("redis-0", "redis-0.x", True, False), "basket is not on redis-0"),
    ),
    "ledger": lambda: Case(
        ledger.keeps_every_confirmed_write(1, what="sales"),
        ledger.ReadBack([LEDGER]),
        (ledger.ReadBack([LOST]), "confirmed sales missing after failover: 2"),
        (ledger.ReadBack([replace(LEDGER, duplicates=["sales-000001"])]), "1 is duplicated"),
        (ledger.ReadBack([replace(LEDGER, altered=["sales-000001"])]), "1 is changed"),
        (ledger.ReadBack([replace(LEDGER, phantom=["sales-000001"])]), "1 is stored although rejected"),
    ),
    "verdict": lambda: Case(
        keeps_the_promise("x"),
        ExplainedVerdict(Verdict("kept", "2 s")),
        (
            ExplainedVerdict(
                Verdict("broken", "away for 44 s"), ["lease of 80 s makes takeover slower than 30 s"], [("bar", "89 s")]
            ),
            "lease of 80 s makes takeover slower than 30 s; away for 44 s",
        ),
    ),
    "following": lambda: Case(
        reconnection.all_reconnect_within(10),
        reconnection.PodReconnections([FOLLOW]),
        (
            reconnection.PodReconnections([replace(FOLLOW, seconds=None, failure_reason="read-only")]),
            "pods confirm no write",
        ),
        (reconnection.PodReconnections([replace(FOLLOW, seconds=11.0)]), "wrote 11.0 s after"),
        (reconnection.PodReconnections([replace(FOLLOW, not_restarted=False)]), "django-a was restarted"),
        (reconnection.PodReconnections([]), "no pods"),
    ),
    "turned away": lambda: Case(
        served.has_error_rate_at_most(1.0),
        replace(SERVED, failed=30),
        (replace(SERVED, failed=31, errors=["31 x cut"]), "31 of 3000 requests failed: 31 x cut"),
        (
            replace(SERVED, failed=31, errors=["31 x cut"], causes=["all instances out"]),
            "all instances out; 31 of 3000",
        ),
        (replace(SERVED, masked_problems=["e was an endpoint before its port was open"]), "before its port was open"),
    ),
    "speed": lambda: Case(served.were_served_within(95, 2), SERVED, (replace(SERVED, p95=3.0), "3.00 s")),
    "gap": lambda: Case(
        served.has_no_gap_longer_than(1.0), SERVED, (replace(SERVED, gap=1.2), "no request succeeded for 1.20 s")
    ),
    "taken out": lambda: Case(
        served.stayed_in_service(),
        served.OutOfService([], 3),
        (served.OutOfService(["a", "b", "c"], 3), "all pods taken out of service while the cache was down"),
        (served.OutOfService(["a"], 3), "1 of 3 pods"),
        (served.OutOfService([], 0), "no pod in service"),
    ),
}


@pytest.mark.parametrize("name", CASES)
def test_matcher_accepts_a_correct_value(name: str) -> None:
    case = CASES[name]()
    assert case.matcher.matches(case.good), mismatch(case.matcher, case.good)


@pytest.mark.parametrize(
    ("name", "index"), [(name, index) for name in CASES for index in range(len(CASES[name]().bad))]
)
def test_matcher_rejects_a_wrong_value_and_names_the_cause(name: str, index: int) -> None:
    case = CASES[name]()
    value, words = case.bad[index]
    assert not case.matcher.matches(value)
    assert words in mismatch(case.matcher, value)


def test_an_inconclusive_measurement_neither_passes_nor_fails() -> None:
    with pytest.raises(Unknown):
        keeps_the_promise("x").matches(ExplainedVerdict(Verdict("inconclusive", "only 12 of 200")))


def test_too_few_confirmed_writes_are_inconclusive() -> None:
    few = replace(LEDGER, confirmed=210, confirmed_before=190)
    with pytest.raises(Unknown):
        ledger.keeps_every_confirmed_write(1).matches(ledger.ReadBack([few]))


def test_a_ledger_read_from_too_few_members_is_inconclusive() -> None:
    with pytest.raises(Unknown, match="only 1 of 3 members"):
        ledger.keeps_every_confirmed_write(3).matches(ledger.ReadBack([LEDGER]))


def test_too_few_requests_are_inconclusive() -> None:
    with pytest.raises(Unknown):
        served.has_error_rate_at_most(1.0).matches(replace(SERVED, requests=2999))
    with pytest.raises(Unknown, match="no request was sent"):
        served.has_no_gap_longer_than(1.0).matches(replace(SERVED, gap=1.2, pause=0.3))
    with pytest.raises(Unknown, match="not percentile 99"):
        served.were_served_within(99, 2).matches(SERVED)


def test_a_correct_but_late_first_sale_fails() -> None:
    day = selling.FirstSaleResult(None, sales.RemainingStock(10, 9, 9), 31.0)  # type: ignore[arg-type]  # its sale is not looked at
    assert "31.0 s" in mismatch(selling.succeeds_within(30), day)
    assert selling.succeeds_within(30).matches(replace(day, seconds=3.0))


@pytest.mark.parametrize(
    ("shipped", "planned", "applied", "found"),
    [
        (["sales.0001_a"], [], {"sales.0001_a"}, []),
        (["sales.0001_a", "sales.0003_b"], ["sales.0003_b"], {"sales.0001_a"}, ["1 unapplied migration: sales.0003_b"]),
        (["a.1", "a.2"], ["a.2"], {"a.1", "a.2"}, ["1 unapplied migration: a.2"]),
        (["a.1"], [], {"a.1", "b.1"}, ["the database has migrations that the application does not ship: b.1"]),
    ],
)
def test_unapplied_and_unknown_migrations_are_both_reported(
    shipped: list[str], planned: list[str], applied: set[str], found: list[str]
) -> None:
    assert opening.compare_migrations(shipped, planned, applied) == found


def test_numbers_and_numeric_strings_are_compared_by_value() -> None:
    assert differences({"a": "750.00", "b": 1}, {"a": 750, "b": "1"}, ["a", "b"]) == []
    assert differences({"a": "9"}, {"a": "90"}, ["a"]) == ["a is 90 instead of 9"]
