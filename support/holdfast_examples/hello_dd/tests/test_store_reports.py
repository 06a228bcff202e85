"""Stock reports, made in the background."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest
from ref_testing import until

pytest_plugins = ["holdfast_examples.hello_dd.tests.real_store"]
BEGUN = datetime.now(UTC).date()  # when the tests were collected: they may run on past midnight
ORDER = {"reportType": "inventory_summary", "startDate": str(BEGUN), "endDate": str(BEGUN + timedelta(days=1))}
REPORT_S = 60  # a promise


def request_report(store) -> str:
    """Request a report, and return its status URL."""
    response = store.customer.post("/api/v1/reports/generate", json=ORDER)
    assert response.status_code == 202, response.text
    assert response.json()["status"] == "pending"
    return response.json()["statusUrl"]


def wait_for_report(store, address: str):
    """Wait until a report completes or fails. Return it, and the statuses that it went through."""
    statuses = []

    def poll():
        report = store.customer.get(address).json()
        statuses.append(report["status"])
        return report if report["status"] in ("completed", "failed") else None

    return until(poll, REPORT_S), list(dict.fromkeys(statuses))


def test_a_report_matches_the_database(store):
    ring = store.product(stock=7)
    assert store.order({ring: 2}).status_code == 201
    report, statuses = wait_for_report(store, request_report(store))
    assert statuses == [status for status in ("pending", "running", "completed") if status in statuses], (
        "only ever forward"
    )
    assert (report["status"], report["attempts"], report["error"]) == ("completed", 1, None)
    (line,) = [line for line in report["result"]["lines"] if line["productId"] == ring]
    assert line == {"productId": ring, "sku": ring, "stockLevel": 7, "reservedStock": 2, "availableStock": 5}
    (sales,) = store.rows("SELECT count(*), sum(total)::text AS value FROM orders.orders WHERE status = 'CONFIRMED'")
    assert report["result"]["orders"] == {"confirmed": sales["count"], "value": sales["value"]}
    (stock,) = store.rows("SELECT count(*), sum(stock_level) AS stock FROM inventory.products")
    assert report["result"]["totals"]["products"] == stock["count"]
    assert report["result"]["totals"]["stock"] == stock["stock"]


def test_a_report_that_cannot_be_made_says_why(store):
    store.inventory_line.to_cut = 3  # as many as there are attempts
    report, _ = wait_for_report(store, request_report(store))
    assert (report["status"], report["attempts"], report["result"]) == ("failed", 3, None)
    assert report["error"] == {"code": "inventory_error", "message": "The stock service has failed."}
    assert wait_for_report(store, request_report(store))[0]["status"] == "completed"


def test_the_report_of_a_lost_worker_is_finished_by_the_next(store):
    worker = store.programs["worker"]
    with store.programs["inventory"].frozen():
        address = request_report(store)
        until(lambda: store.customer.get(address).json()["status"] == "running")
        worker.kill()
    worker.start()
    report, _ = wait_for_report(store, address)
    assert (report["status"], report["attempts"]) == ("completed", 2)


@pytest.mark.parametrize(
    ("change", "field"),
    [
        ({"endDate": "2000-01-01"}, "endDate"),
        ({"startDate": "yesterday"}, "startDate"),
        ({"reportType": "weather"}, "reportType"),
    ],
)
def test_an_invalid_field_is_named(store, change, field):
    response = store.customer.post("/api/v1/reports/generate", json=ORDER | change)
    assert response.status_code == 422
    assert [problem["field"] for problem in response.json()["error"]["details"]["fields"]] == [field]


def test_an_unknown_report_is_not_found(store):
    response = store.customer.get("/api/v1/reports/status/1")
    assert (response.status_code, response.json()["error"]["code"]) == (404, "job_not_found")
