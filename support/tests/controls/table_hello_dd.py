"""Controls of the online store: pages, orders, reports, its health check, and the numbers of its requests."""

from __future__ import annotations

from dataclasses import replace

from holdfast.checks.served import MedianLatencies
from holdfast.checks.web.logs import ContainerLog
from holdfast.checks.web.request_logs import RequestLogs
from holdfast_examples.common.binding.log_checks import ExpectedLogs, LoggedRequest
from holdfast_examples.common.binding.rejections import RequestBatch
from holdfast_examples.common.binding.sales import RemainingStock
from holdfast_examples.hello_dd.binding.mixed_traffic import FORMAT
from holdfast_examples.hello_dd.binding.reports import Report
from holdfast_examples.hello_dd.tests.test_store_promises import (
    ALL_WELL,
    FAILED,
    LINE,
    MISSING,
    NO_PRICE,
    PRODUCT,
    answer,
    ordered,
    receipt,
    refusal,
    report,
    shown,
)
from support.tests.controls.control import Control, fake, looked_at, thing

_TOO_MUCH = refusal(400, "insufficient_stock", requested=11, available=10)
_REPORT = Report("A report", [answer(202, jobId="j1")], 0.0)
_TOLD = replace(refusal(502, "pricing_error"), text=refusal(502, "pricing_error").text[:-1] + ', "requestId": "r1"}')
_NUMBERS = {"x-request-id": "r1", "x-correlation-id": "r1"}
_KEPT = RequestBatch("A page", [replace(answer(200), headers=_NUMBERS)])
_RENEWED = RequestBatch("A page", [replace(answer(200), headers=_NUMBERS, sent_id="of-nobody-1")])
_DAY = ExpectedLogs(FORMAT, {"a page": LoggedRequest("r1", [])}, "", {}, customer_names=["customer-1"])


def _knows(*ids: str) -> RequestLogs:
    return RequestLogs(frozenset({"r1"}), {"front": {"a": frozenset(ids)}})


def _log(text: str) -> list[ContainerLog]:
    return [ContainerLog("front", "front", "a", True, f"r1 {text}")]


CONTROLS: dict[str, Control] = {
    "page of a product": looked_at("pages.pages_with_stored_rows", shown(), shown(pricing=None)),
    "page without a price": looked_at("pages.pages_with_stored_rows", shown(pricing=MISSING), shown()),
    "order that is sent twice": thing(ordered(receipt(), receipt()), ordered(receipt(), receipt("ORD-2"))),
    "order for too much": thing(ordered(_TOO_MUCH), ordered(receipt())),
    "order for more than the stock": thing(
        ordered(_TOO_MUCH), ordered(refusal(400, "insufficient_stock", available=9))
    ),
    "multiple of the price": thing(ordered(receipt()), ordered(receipt(total="45.00"))),
    "stock after a sale": looked_at("orders.pieces_left", RemainingStock(10, 8, 8), RemainingStock(10, 10, 10)),
    "untouched stock": looked_at("orders.pieces_left", RemainingStock(10, 10, 10), RemainingStock(10, 8, 8)),
    "stock that comes back": looked_at(
        "orders.pieces_left",
        RemainingStock(10, 10, 10),
        RemainingStock(10, 8, 8),
        PRODUCT,
        **{"fault_control.end_failures": None},
    ),
    "number in logs of any format": looked_at("request_numbers._not_logged", [], ["not in the log of the gateway"]),
    "problem in a log of any format": looked_at("request_numbers._not_logged_as_problem", [], ["no warning"]),
    "list of metrics": looked_at("metrics._missing_metrics", [], ["no metric of the gateway"]),
    "page without a stock": looked_at("pages.pages_with_stored_rows", shown(inventory=MISSING), shown()),
    "report with any error": looked_at("reports._wait_for_final_status", FAILED, report(), _REPORT),
    "sentence in a refusal": thing(RequestBatch("An order", [_TOLD]), RequestBatch("An order", [answer(502)])),
    "finished report": looked_at(
        "reports._wait_for_final_status",
        report(),
        report(result=None),
        _REPORT,
        **{"reports.store_of": fake(stored=lambda *_: [LINE])},
    ),
    "failed report": looked_at("reports._wait_for_final_status", FAILED, report(), _REPORT),
    "health check": thing(ALL_WELL, NO_PRICE),
    "health check without a service": thing(NO_PRICE, ALL_WELL),
    "numbers that come back": thing(_KEPT, _RENEWED),
    "numbers that are new": thing(_RENEWED, _KEPT),
    "logs without the old number": looked_at(
        "request_ids._read_recent_logs",
        {"a": "r1"},
        {"a": "r1 of-nobody-1"},
        _RENEWED,
        **{"request_ids.assert_ids_logged": None},
    ),
    "request in a log": looked_at("request_ids.read_request_logs", _knows("r1"), _knows(), _KEPT),
    "customers in the logs": looked_at("log_checks.read_logs", _log("sold"), _log("sold to customer-1"), _DAY),
    "service that cannot work": looked_at("hung_pod._reasons_still_in_service", [], ["it receives requests"]),
    "longer waits": looked_at(
        "served.measure_median_latencies", MedianLatencies(0.01, 0.51), MedianLatencies(0.01, 0.02)
    ),
}
