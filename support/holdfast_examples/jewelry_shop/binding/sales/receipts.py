"""Checks the receipts and daily totals that a periodic background job creates from the sales."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Any

from holdfast import (
    ComplaintMatcher,
    Deadline,
    SqlError,
    Unknown,
    World,
    expect,
    format_value,
    throughout,
    without_complaints,
)
from holdfast.plugin.store import Complaint
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.sales.opening import check_migrations
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of
from holdfast_examples.jewelry_shop.binding.store import TenantShop

_TAX_RATES = ("10.00", "8.25", "0.00", "19.00")  # in percent; used in turn, so that the totals differ
_MAX_QUANTITY = 3  # per sale
_POLL_S = 2.0  # shorter than the interval of the job that creates receipts
_WATCH_S = 7.0  # long enough for that job to run at least once more
_UNDEFINED_TABLE = "42P01"  # a SQLSTATE
# One row for each sale of the shop, with a summary of its receipts.
_SALES_SQL = """
SELECT s.id, s.total, s.status, (s.created_at AT TIME ZONE 'UTC')::date::text AS day, count(r.id) AS receipts,
       coalesce(bool_and(r.tenant_id = s.tenant_id), true) AS own, min(r.number) AS number
FROM sales s LEFT JOIN receipts r ON r.sale_id = s.id WHERE s.tenant_id = %s GROUP BY s.id
"""
_ORPHANED_RECEIPTS_SQL = """
SELECT count(*) AS number FROM receipts r LEFT JOIN sales s ON s.id = r.sale_id AND s.status = 'COMPLETED'
WHERE r.tenant_id = %s AND (s.id IS NULL OR s.tenant_id <> r.tenant_id)
"""


@dataclass(frozen=True, slots=True)
class SalesBatch:
    """Sales that were made one after the other."""

    store: TenantShop
    confirmed: Mapping[str, Decimal]  # the confirmed total, by sale id
    finished_at: float  # time.monotonic() when the last sale was confirmed


def make_sales(store: TenantShop, number: int) -> SalesBatch:
    """Make `number` sales with varying totals. Raise Broken if the shop rejects one."""
    confirmed = {}
    for index in range(number):
        response = store.sell(
            (store.stock_items[0], index % _MAX_QUANTITY + 1), tax=_TAX_RATES[index % len(_TAX_RATES)]
        )
        expect(response, has_http_status(201), "A sale was not completed")
        confirmed[str(response.json_field("id"))] = Decimal(str(response.json_field("total")))
    return SalesBatch(store, confirmed, time.monotonic())


@dataclass(frozen=True, slots=True)
class ReceiptSnapshot:
    """A shop's stored sales and receipts, and its daily sales reports."""

    confirmed: Mapping[str, Decimal]
    sales: Sequence[Mapping[str, Any]]
    orphaned_receipts: int  # receipts that belong to no completed sale of the shop
    days: Mapping[str, Mapping[str, Any]]  # the shop's sales report, by date
    unreadable: str = ""  # the error, if the receipts could not be queried
    causes: Sequence[Complaint] = ()  # other problems that may explain missing receipts

    def __str__(self) -> str:
        with_one = sum(row["receipts"] == 1 for row in self.sales)
        return f"{with_one} of {len(self.sales)} sales with one receipt; daily reports: {format_value(self.days)}"


def read_receipts(system: Shop, batch: SalesBatch) -> ReceiptSnapshot:
    """Read the shop's sales and receipts from the database, and its daily sales reports from the API."""
    shop = batch.store.shop.tenant_id
    try:
        rows = system.stored_data.query(_SALES_SQL, [shop])
        orphaned = int(system.stored_data.query(_ORPHANED_RECEIPTS_SQL, [shop])[0]["number"])
    except SqlError as error:
        if error.sqlstate != _UNDEFINED_TABLE:
            raise
        causes = check_migrations(system)
        return ReceiptSnapshot(batch.confirmed, [], 0, {}, f"receipts cannot be looked up: {error.error}", causes)
    days = {day: _fetch_daily_report(batch.store, day) for day in sorted({str(row["day"]) for row in rows})}
    return ReceiptSnapshot(batch.confirmed, rows, orphaned, days)


def _fetch_daily_report(store: TenantShop, day: str) -> Mapping[str, Any]:
    """Return the shop's sales report for a date. Raise Unknown if the request fails."""
    response = store.owner.daily_report(day)
    if response.status != 200 or not isinstance(response.body, dict):
        raise Unknown(f"the request for the sales report of {day} failed: {response.describe_error()}")
    return response.body


def have_one_receipt_each() -> ComplaintMatcher[ReceiptSnapshot]:
    """Match if sales and receipts correspond one to one, and the stored sales are exactly the confirmed ones."""

    def complaints(snapshot: ReceiptSnapshot) -> list[str]:
        if snapshot.unreadable:
            return [snapshot.unreadable]
        completed = [row for row in snapshot.sales if row["status"] == "COMPLETED"]
        without_receipt = sum(row["receipts"] == 0 for row in completed)
        with_several = sum(row["receipts"] > 1 for row in completed)
        problems = []
        if without_receipt:
            problems.append(f"{without_receipt} of {len(completed)} sales have no receipt")
        if with_several:
            problems.append(f"{with_several} of {len(completed)} sales have more than one receipt")
        if not all(row["own"] for row in completed):
            problems.append("a receipt belongs to another shop than its sale")
        if snapshot.orphaned_receipts:
            problems.append(f"{snapshot.orphaned_receipts} receipts belong to no completed sale")
        numbers = [row["number"] for row in completed if row["receipts"]]
        if len(set(numbers)) < len(numbers):
            problems.append("two receipts have the same number")
        stored = {str(row["id"]): Decimal(str(row["total"])) for row in completed}
        if stored != dict(snapshot.confirmed):
            problems.append("the stored sales are not the confirmed ones")
        return problems

    return without_complaints("exactly one receipt for each confirmed sale, and no other", complaints)


def match_daily_reports() -> ComplaintMatcher[ReceiptSnapshot]:
    """Match if each daily report has the count and the total of that day's stored sales."""

    def complaints(snapshot: ReceiptSnapshot) -> list[str]:
        problems = (
            [] if snapshot.days else [snapshot.unreadable or "no sale is stored, so there is no daily report to check"]
        )
        for day, report in snapshot.days.items():
            rows = [row for row in snapshot.sales if row["day"] == day and row["status"] == "COMPLETED"]
            total = sum((Decimal(str(row["total"])) for row in rows), Decimal())
            if Decimal(str(report["total"])) != total:
                problems.append(f"the reported total for {day} is {report['total']}, but its sales add up to {total}")
            for name in ("sales", "receipts"):
                if int(report[name]) != len(rows):
                    problems.append(f"the report of {day} counts {report[name]} {name} instead of {len(rows)}")
        return problems

    return without_complaints("the right count and total of sales in each daily report", complaints)


def assert_one_receipt_per_sale(world: World, limit: float) -> None:
    """Raise Broken unless each sale has exactly one receipt within `limit` seconds after the last sale."""
    _wait_for_receipts(
        world, have_one_receipt_each(), limit, f"Not every sale has exactly one receipt within {limit:g} s"
    )


def assert_daily_total(world: World, limit: float) -> None:
    """Raise Broken unless the daily report matches the day's sales within `limit` seconds after the last sale."""
    _wait_for_receipts(
        world, match_daily_reports(), limit, f"The day's total is not the sum of its sales within {limit:g} s"
    )


def _wait_for_receipts(world: World, matcher: ComplaintMatcher[ReceiptSnapshot], limit: float, reason: str) -> None:
    """Poll sales and receipts until they match. Raise Broken with `reason` at `limit` seconds after the last sale."""
    batch, system = world.things.get(SalesBatch), shop_of(world)

    def complaints(snapshot: ReceiptSnapshot) -> list[Complaint]:
        return [*matcher.complaints(snapshot), *snapshot.causes]

    def poll(_: Deadline) -> ReceiptSnapshot:
        snapshot = read_receipts(system, batch)
        if matcher.matches(snapshot):
            return snapshot
        return replace(snapshot, causes=[*snapshot.causes, *background_workload_problems(system)])

    with_causes: ComplaintMatcher[ReceiptSnapshot] = without_complaints(str(matcher), complaints)
    world.eventually(poll, with_causes, max(0.0, limit - (time.monotonic() - batch.finished_at)), reason)


def background_workload_problems(system: Shop) -> list[Complaint]:
    """Return the problems of the scheduler and worker workloads, such as missing replicas."""
    problems: list[Complaint] = []
    for workload in ("scheduler", "background worker"):
        problems.extend(system.parts.state(workload).complaints())
    return problems


def assert_receipts_unchanged(world: World) -> None:
    """Raise Broken unless the receipts and daily totals stay correct through another run of their background job."""
    batch, receipts, total = world.things.get(SalesBatch), have_one_receipt_each(), match_daily_reports()
    both: ComplaintMatcher[ReceiptSnapshot] = without_complaints(
        "unchanged receipts and totals", lambda snapshot: [*receipts.complaints(snapshot), *total.complaints(snapshot)]
    )
    reason = "Receipts or the day's total changed although nothing was sold"
    throughout(lambda _: read_receipts(shop_of(world), batch), both, _WATCH_S, reason, every=_POLL_S)
