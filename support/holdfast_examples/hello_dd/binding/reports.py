"""Stock reports that a manager orders: finished with the right figures, or failed with the reason."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta

from hamcrest import not_none

from holdfast import ComplaintMatcher, HttpResponse, Unknown, World, expect, format_value, without_complaints
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.common.binding.doors import demand_open, why_shut
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import Row, differences
from holdfast_examples.common.binding.shared_faults import ProxiedCalls
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.products import figure
from holdfast_examples.hello_dd.binding.store import STOCK, WORKER, Product, store_of

_LINE = """
SELECT product_id AS "productId", sku, stock_level AS "stockLevel", reserved_stock AS "reservedStock",
       stock_level - reserved_stock AS "availableStock"
FROM inventory.products WHERE product_id = %s
"""
# What the totals of a report are called, and what of its lines they add up.
_TOTALS = {"stock": "stockLevel", "reserved": "reservedStock", "available": "availableStock"}
_BUSY = "kind=latency,arg=9000,match=/api/v1/products,count=1"  # 9 s; the worker gives a call up after 10
_BUSY_S = 60.0  # seconds within which the worker asks for the stock
HELD_UP = ProxiedCalls(STOCK).hit(_BUSY_S)  # the fault that keeps the worker busy
_RECENT_S = 60  # seconds of log in which it is found
_BEGUN_S = 9.0  # seconds until it has: then it would be finished
# By the words of the feature: days from the start of the report to its end, and what it is about.
MISTAKES: Mapping[str, tuple[int, str]] = {
    "an end before its start": (-1, "inventory_summary"),
    "an unknown kind of figures": (0, "unheard_of"),
}


@dataclass(frozen=True, slots=True)
class Report(RequestBatch):
    """A report that was ordered."""

    at: float  # on the suite's clock
    attempts: int = 1  # that it takes at least


def order(world: World, days: int = 0, kind: str = "inventory_summary", attempts: int = 1) -> Report:
    """The manager orders a report that begins today and ends so many days later."""
    system, at = store_of(world), time.monotonic()
    start = system.cluster.now().date()
    call = api.report(start.isoformat(), (start + timedelta(days)).isoformat(), kind)
    return Report("A stock report", [system.website.ask(call)], at, attempts)


def keep_busy(world: World) -> Report:
    """A report that the worker has begun, and for which it waits for the stock service. Raises Broken when it has not.

    Only its first attempt is held up: whoever makes it anew is as quick as ever.
    """
    demand_open(world.installation.profile, "report_worker")
    ProxiedCalls(STOCK).disturb(world, _BUSY, _BUSY_S)
    report = order(world, attempts=2)
    world.eventually(lambda _: _status(world, report), _is("running"), _BEGUN_S, f"The {WORKER} has not begun")
    reason = "No instance has the report in its log"
    busy_pod = world.eventually(lambda _: _who_makes(world, report), not_none(), _BEGUN_S, reason)
    assert busy_pod is not None
    shared_faults.aim_at(world, busy_pod)
    return report


def _who_makes(world: World, report: Report) -> str | None:
    """The instance whose log has the report."""
    system, (accepted,) = store_of(world), report.answers
    container, number = system.profile.entry(WORKER).container, str(accepted.json_field("jobId"))
    pods = system.parts.ready_pods(WORKER)
    logs = {pod.name: system.cluster.logs(system.namespace, pod.name, container, since_s=_RECENT_S) for pod in pods}
    return next((name for name, text in logs.items() if number in text), None)


def demand_finished(world: World, limit: float) -> None:
    """Raises Broken unless the report is finished in time, and says what is stored."""
    report = world.things.get(Report)
    ended = _end(world, report, limit)
    matcher = has_the_right_figures(_line(world), report.attempts)
    expect(ended, matcher, "A stock report is not finished with the right figures")


def _line(world: World) -> Row:
    """The line of the scenario's product as the tables have it, or else as the stock service tells it."""
    system, product = store_of(world), world.things.get(Product).id
    if not why_shut(world.installation.profile, "store_tables"):
        (stored,) = system.stored(_LINE, [product])
        return stored
    told = system.service(STOCK).ask(api.stocked(product))
    return {"productId": product, **{name: figure(STOCK, product, told, name) for name in _TOTALS.values()}}


def demand_failed(world: World, limit: float, service: str) -> None:
    """Raises Broken unless the report is marked as failed in time, and names this service."""
    ended = _end(world, world.things.get(Report), limit)
    expect(ended, has_failed_because_of(service), "A stock report that cannot be made does not say so")


def _end(world: World, report: Report, limit: float) -> HttpResponse:
    left = max(0.0, report.at + limit - time.monotonic())
    over, reason = _is("completed", "failed"), f"A stock report was not over within {limit:g} s"
    return world.eventually(lambda _: _status(world, report), over, left, reason)


def _status(world: World, report: Report) -> HttpResponse:
    (accepted,) = report.answers
    expect(accepted, answered(202), "A stock report was not accepted")
    return store_of(world).website.ask(api.report_status(str(accepted.json_field("jobId"))))


def _is(*statuses: str) -> ComplaintMatcher[HttpResponse]:
    return without_complaints(
        " or ".join(statuses),
        lambda seen: (
            []
            if seen.json_field("status") in statuses
            else [f"it is {seen.json_field('status') or seen.describe_error()}"]
        ),
    )


def _empty(report: HttpResponse) -> list[str]:
    empty = report.json_field("status") == "completed" and not report.json_field("result")
    return ["a report was called completed and has no result"] if empty else []


def has_the_right_figures(stored: Row, attempts: int = 1) -> ComplaintMatcher[HttpResponse]:
    """Matches a finished report with this line in it and none twice, whose totals are the sums of its lines.

    Raises Unknown when it took fewer attempts: then its worker was not lost while it was busy with it.
    """

    def complaints(report: HttpResponse) -> list[str]:
        if report.json_field("status") != "completed" or _empty(report):
            return _empty(report) or [f"it has failed: {format_value(report.json_field('error'))}"]
        if report.json_field("attempts") < attempts:
            raise Unknown("the report was finished before its worker was lost")
        lines = report.json_field("result.lines")
        line: Row = next((one for one in lines if one["productId"] == stored["productId"]), {})
        sums = {total: sum(one[name] for one in lines) for total, name in _TOTALS.items()}
        wrong = differences(sums, report.json_field("result.totals"), list(sums))
        twice = len(lines) - len({one["productId"] for one in lines})
        if twice:
            return [f"the report was made more than once: {twice} of its lines are there again"]
        return [*differences(stored, line, list(stored)), *(f"total: {text}" for text in wrong)]

    return without_complaints("a finished report with the right figures", complaints)


def has_failed_because_of(service: str) -> ComplaintMatcher[HttpResponse]:
    """Matches a report that is marked as failed, with an error that names this service."""

    def complaints(report: HttpResponse) -> list[str]:
        named = str(report.json_field("error.code")).startswith(api.BEHIND[service])
        if report.json_field("status") == "failed" and named:
            return []
        return _empty(report) or [
            f"it is {report.json_field('status')}, its error is {format_value(report.json_field('error'))}"
        ]

    return without_complaints(f"a report that has failed because of the {service}", complaints)
