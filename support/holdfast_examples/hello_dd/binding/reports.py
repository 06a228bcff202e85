"""Requests stock reports, and checks that they either complete with correct values or fail with the reason."""

from __future__ import annotations

import time
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta

from hamcrest import not_none

from holdfast import ComplaintMatcher, HttpResponse, Unknown, World, expect, format_value, without_complaints
from holdfast_examples.common.binding import shared_faults
from holdfast_examples.common.binding.capabilities import capability_skip_reason, require_capabilities
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import Row, differences
from holdfast_examples.common.binding.shared_faults import ProxiedCalls
from holdfast_examples.hello_dd.binding import api
from holdfast_examples.hello_dd.binding.products import require_product_field
from holdfast_examples.hello_dd.binding.store import STOCK, WORKER, Product, store_of

_LINE_QUERY = """
SELECT product_id AS "productId", sku, stock_level AS "stockLevel", reserved_stock AS "reservedStock",
       stock_level - reserved_stock AS "availableStock"
FROM inventory.products WHERE product_id = %s
"""
# Each total in a report -> the field of the report's lines that it sums.
_TOTALS = {"stock": "stockLevel", "reserved": "reservedStock", "available": "availableStock"}
_DELAY_FAULT = "kind=latency,arg=9000,match=/api/v1/products,count=1"  # 9 s, just under the worker's 10 s timeout
_DELAY_FAULT_S = 60.0  # the worker must request the stock within this time
WORKER_DELAY_HIT = ProxiedCalls(STOCK).hit(_DELAY_FAULT_S)  # declares the fault that keeps the worker busy
_LOG_WINDOW_S = 60  # how far back to search the worker's log for the job
_START_TIMEOUT_S = 9.0  # after this, the delayed report would already be finished
_NO_RESULT = "the report is marked as completed but has no result"
# A mistake's name in the feature -> the days from the report's start date to its end date, and the report's type.
MISTAKES: Mapping[str, tuple[int, str]] = {
    "an end before its start": (-1, "inventory_summary"),
    "an unknown report type": (0, "unheard_of"),
}


@dataclass(frozen=True, slots=True)
class Report(RequestBatch):
    """The response to a request for a stock report."""

    requested_at: float  # when it was requested, by `time.monotonic()`
    attempts: int = 1  # the minimum number of attempts that the worker is expected to need


def request_report(world: World, days: int = 0, kind: str = "inventory_summary", attempts: int = 1) -> Report:
    """Request a stock report that covers today and the next `days` days, without waiting for its result.

    `attempts` is the minimum number of times that later checks expect a worker to have started the job.
    """
    system, requested_at = store_of(world), time.monotonic()
    start = system.platform.now().date()
    request = api.report(start.isoformat(), (start + timedelta(days)).isoformat(), kind)
    return Report("A stock report", [system.website.ask(request)], requested_at, attempts)


def start_slow_report(world: World) -> Report:
    """Request a report, keep its worker waiting for the stock service, and aim the next pod deletion at that worker.

    Only the first attempt is delayed, so a retry runs at normal speed. Raises Broken if no worker starts the report.
    """
    require_capabilities(world.installation.profile, "report_worker")
    ProxiedCalls(STOCK).disturb(world, _DELAY_FAULT, _DELAY_FAULT_S)
    report = request_report(world, attempts=2)
    reason = f"The {WORKER} has not started the report"
    world.eventually(lambda _: _fetch_status(world, report), _has_status("running"), _START_TIMEOUT_S, reason)
    reason = f"No pod of the {WORKER} has logged the report's job ID"
    busy_pod = world.eventually(lambda _: _find_worker_pod(world, report), not_none(), _START_TIMEOUT_S, reason)
    assert busy_pod is not None
    shared_faults.aim_at(world, busy_pod)
    return report


def _find_worker_pod(world: World, report: Report) -> str | None:
    """Return the name of the worker pod that has logged the report's job ID, or None if none has."""
    system = store_of(world)
    (accepted,) = report.answers
    container = system.profile.entry(WORKER).container
    job_id = str(accepted.json_field("jobId"))
    pods = system.parts.ready_pods(WORKER)
    logs = {
        pod.name: system.platform.logs(system.namespace, pod.name, container, since_s=_LOG_WINDOW_S) for pod in pods
    }
    return next((name for name, text in logs.items() if job_id in text), None)


def require_completed(world: World, limit: float) -> None:
    """Raise Broken unless the report completes within `limit` seconds, and matches the stored stock."""
    report = world.things.get(Report)
    response = _wait_for_final_status(world, report, limit)
    matcher = has_correct_values(_expected_line(world), report.attempts)
    expect(response, matcher, "The stock report did not finish with the correct values")


def _expected_line(world: World) -> Row:
    """Return the correct report line for the scenario's product, from the database or else from the stock service."""
    system, product_id = store_of(world), world.things.get(Product).id
    if not capability_skip_reason(world.installation.profile, "store_tables"):
        (stored,) = system.stored(_LINE_QUERY, [product_id])
        return stored
    response = system.service(STOCK).ask(api.get_stock(product_id))
    return {
        "productId": product_id,
        **{name: require_product_field(STOCK, product_id, response, name) for name in _TOTALS.values()},
    }


def require_failed(world: World, limit: float, service: str = "") -> None:
    """Raise Broken unless the report fails within `limit` seconds, with an error that names this service if given."""
    response = _wait_for_final_status(world, world.things.get(Report), limit)
    expect(response, has_failed_because_of(service), "The stock report was not marked as failed with the right cause")


def _wait_for_final_status(world: World, report: Report, limit: float) -> HttpResponse:
    """Return the report's final status. Raises Broken if it has none `limit` seconds after it was requested."""
    seconds_left = max(0.0, report.requested_at + limit - time.monotonic())
    reason = f"The stock report neither completed nor failed within {limit:g} s"
    return world.eventually(
        lambda _: _fetch_status(world, report), _has_status("completed", "failed"), seconds_left, reason
    )


def _fetch_status(world: World, report: Report) -> HttpResponse:
    """Request the report's current status. Raises Broken if the store never accepted the report."""
    (accepted,) = report.answers
    expect(accepted, has_http_status(202), "A stock report was not accepted")
    return store_of(world).website.ask(api.report_status(str(accepted.json_field("jobId"))))


def _has_status(*statuses: str) -> ComplaintMatcher[HttpResponse]:
    """Match the status response of a report that is in one of these states."""

    def complaints(response: HttpResponse) -> list[str]:
        status = response.json_field("status")
        if status in statuses:
            return []
        if status:
            return [f"the report's status is {status}"]
        return [f"the report's status could not be read: {response.describe_error()}"]

    return without_complaints(" or ".join(statuses), complaints)


def _is_completed_without_result(report: HttpResponse) -> bool:
    """Return whether a report's status response says "completed" although it contains no result."""
    return report.json_field("status") == "completed" and not report.json_field("result")


def has_correct_values(expected_line: Row, attempts: int = 1) -> ComplaintMatcher[HttpResponse]:
    """Match a completed report that has this line, no duplicate lines, and totals that are the sums of its lines.

    Raises Unknown if it took fewer than `attempts`, because the fault then did not interrupt its worker.
    """

    def complaints(report: HttpResponse) -> list[str]:
        if _is_completed_without_result(report):
            return [_NO_RESULT]
        if report.json_field("status") != "completed":
            return [f"the report failed: {format_value(report.json_field('error'))}"]
        if report.json_field("attempts") < attempts:
            raise Unknown("the report was finished before its worker was lost, so no retry was tested")
        lines = report.json_field("result.lines")
        actual_line: Row = next((line for line in lines if line["productId"] == expected_line["productId"]), {})
        sums: dict[str, int] = {}
        for total, field in _TOTALS.items():
            sums[total] = sum(line[field] for line in lines)
        wrong_totals = differences(sums, report.json_field("result.totals"), list(sums))
        duplicates = len(lines) - len({line["productId"] for line in lines})
        if duplicates:
            return [f"the report was generated more than once: {duplicates} of its lines are duplicates"]
        problems = differences(expected_line, actual_line, list(expected_line))
        problems.extend(f"total: {difference}" for difference in wrong_totals)
        return problems

    return without_complaints("a completed report with the correct values", complaints)


def has_failed_because_of(service: str) -> ComplaintMatcher[HttpResponse]:
    """Match a failed report whose error names this service. If that is empty, any will do."""

    def complaints(report: HttpResponse) -> list[str]:
        status, error = report.json_field("status"), report.json_field("error")
        names_service = not service or str(report.json_field("error.code")).startswith(api.BACKEND_SERVICES[service])
        if status == "failed" and error and names_service:
            return []
        if _is_completed_without_result(report):
            return [_NO_RESULT]
        return [f"the report's status is {status}, and its error is {format_value(error)}"]

    cause = f"because of the {service}" if service else "with an error"
    return without_complaints(f"a report that has failed {cause}", complaints)
