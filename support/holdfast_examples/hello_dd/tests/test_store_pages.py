"""Product pages and bulk checks, and how they behave when a service fails."""

from __future__ import annotations

import re

import httpx
import pytest
from ref_testing import until

pytest_plugins = ["holdfast_examples.hello_dd.tests.real_store"]
PAGE_S = 2.0  # a promise to customers


def breaker_state(store, dependency: str) -> float:
    """Return the state of one of the gateway's circuit breakers: 0 closed, 1 open, 2 half-open."""
    metrics = store.customer.get(f"{store.programs['gateway'].url}/metrics").text
    (value,) = re.findall(rf'^circuit_breaker_state{{dependency="{dependency}"}} (.+)$', metrics, re.MULTILINE)
    return float(value)


def failed_calls(store) -> list[str]:
    """Return the reason for each of the gateway's failed calls to the price service."""
    return [event["reason"] for event in store.programs["gateway"].events("call_failed", dependency="pricing")]


def test_a_page_has_stock_and_price_of_its_product(store):
    response = store.customer.get("/api/v1/products/123")
    assert response.status_code == 200
    assert response.json() == {
        "productId": "123",
        "inventory": {
            "status": "ok",
            "productId": "123",
            "sku": "LAPTOP-001",
            "name": "Laptop",
            "stockLevel": 50,
            "reservedStock": 0,
            "availableStock": 50,
            "inStock": True,
        },
        "pricing": {"status": "ok", "productId": "123", "basePrice": "1299.99", "currency": "USD"},
        "degraded": False,
    }
    assert {"x-request-id", "x-correlation-id"} <= response.headers.keys()


@pytest.mark.parametrize("product_id", ["999", "a%20b", "x" * 65, "%00"])
def test_an_unknown_product_is_named(store, product_id):
    response = store.customer.get(f"/api/v1/products/{product_id}")
    assert response.status_code == 404
    error = response.json()["error"]
    assert error["code"] == "product_not_found"
    assert error["details"]["productId"] == httpx.URL(f"http://x/{product_id}").path[1:]


def test_a_product_without_a_price_is_shown_without_one(store):
    page = store.page(store.product(stock=3, price=None))
    assert page["inventory"]["availableStock"] == 3
    assert page["pricing"]["error"]["code"] == "price_not_found"
    assert page["degraded"]


def test_several_products_are_checked_at_once(store):
    wanted = ["789", "unknown", "123", "789"]
    response = store.customer.post("/api/v1/products/bulk-check", json={"productIds": wanted}).json()
    assert response["count"] == 3
    assert [(result["productId"], result["status"]) for result in response["results"]] == [
        ("789", "ok"),
        ("unknown", "not_found"),
        ("123", "ok"),
    ]
    assert response["results"][0]["pricing"]["basePrice"] == "45.99"
    assert response["results"][1]["inventory"] is None


@pytest.mark.parametrize("count", [0, 101])
def test_a_list_has_1_to_100_products(store, count):
    response = store.customer.post("/api/v1/products/bulk-check", json={"productIds": ["123"] * count})
    assert response.status_code == 422
    assert response.json()["error"]["details"]["fields"][0]["field"] == "productIds"


def test_a_dropped_call_is_retried_once(store):
    before, store.pricing_line.to_cut = store.pricing_line.cut, 1
    assert store.page("123")["pricing"]["status"] == "ok"
    assert store.pricing_line.cut == before + 1
    store.pricing_line.to_cut = 2
    page = store.page("123")
    assert page["pricing"] == {
        "status": "unavailable",
        "error": {"code": "pricing_error", "message": "The price service has failed."},
    }
    assert page["inventory"]["status"] == "ok"
    assert store.pricing_line.cut == before + 3, "a call is made twice at most"


def test_a_call_to_a_hung_service_times_out_without_a_retry(store):
    before = len(failed_calls(store))
    with store.programs["pricing"].frozen():
        page = store.page("123")
    assert failed_calls(store)[before:] == ["timeout"], "it is waited for once"
    assert float(store.programs["gateway"].settings["CALL_TIMEOUT_S"]) < PAGE_S
    assert page["pricing"]["error"]["code"] == "pricing_timeout"
    assert page["inventory"]["stockLevel"] == 50


def test_the_circuit_breaker_opens_after_five_failures(store):
    with store.gateway_with(BREAKER_PAUSE_S="3600"):  # no host is slow enough for a trial
        line = store.pricing_line
        before, line.to_cut = line.cut, 1000  # more than will be sent
        while store.page("123")["pricing"]["error"]["code"] != "pricing_unavailable":
            assert line.cut < before + 5
        assert line.cut == before + 5
        failed = len(failed_calls(store))
        assert store.page("123")["inventory"]["status"] == "ok"
        assert failed_calls(store)[failed:] == ["breaker_open"], "no pause, and no second attempt"
        assert line.cut == before + 5
        assert (breaker_state(store, "pricing"), breaker_state(store, "inventory")) == (1, 0)
        assert store.customer.get("/health").json()["status"] == "degraded"


def test_the_circuit_breaker_closes_when_the_service_recovers(store):
    store.pricing_line.to_cut = 1000
    until(lambda: store.page("123")["pricing"]["error"]["code"] == "pricing_unavailable")
    store.pricing_line.to_cut = 0
    until(store.whole)
    assert breaker_state(store, "pricing") == 0


def test_client_errors_do_not_open_the_circuit_breaker(store):
    for _ in range(20):
        store.page("unknown")
    assert not store.page("123")["degraded"]


def test_without_both_services_there_is_no_page(store):
    store.inventory_line.to_cut = store.pricing_line.to_cut = 2
    response = store.customer.get("/api/v1/products/123")
    assert response.status_code == 503
    assert response.json()["error"]["code"] == "dependencies_unavailable"


def test_the_cascade_names_the_service_that_fails(store):
    assert store.customer.get("/api/v1/health/cascade").json()["status"] == "healthy"
    store.pricing_line.to_cut = 1
    response = store.customer.get("/api/v1/health/cascade")
    assert response.status_code == 503
    services = response.json()["error"]["details"]["services"]
    assert {name: service["status"] for name, service in services.items()} == {
        "inventory": "healthy",
        "pricing": "failed",
    }


@pytest.mark.parametrize(("mode", "status"), [("inventory", "failed"), ("timeout", "timeout")])
def test_staff_may_simulate_a_failure(store, mode, status):
    address = f"/api/v1/health/cascade?failure_mode={mode}"
    stranger = store.customer.get(address)
    assert (stranger.status_code, stranger.json()["error"]["code"]) == (403, "failure_mode_forbidden")
    staff = store.customer.get(address, headers={"X-Failure-Mode-Token": "staff-only"})
    assert staff.json()["error"]["details"]["services"]["inventory"]["status"] == status


def test_other_failures_cannot_be_simulated(store):
    address = "/api/v1/health/cascade?failure_mode=fire"
    response = store.customer.get(address, headers={"X-Failure-Mode-Token": "staff-only"})
    assert response.status_code == 400
    assert response.json()["error"]["details"]["allowed"] == ["inventory", "timeout"]
