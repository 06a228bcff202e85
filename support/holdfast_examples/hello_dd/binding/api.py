"""Builds the HTTP requests of the store's API. Nothing here sends them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from holdfast import HttpRequest

# The services behind the gateway: name in the profile -> name in the store's responses.
BACKEND_SERVICES = {"stock service": "inventory", "price service": "pricing"}
CURRENCY = "USD"  # of every price that holdfast sets
_ORDERS, _REPORTS = "/api/v1/orders", "/api/v1/reports"


def page(product: str, headers: Mapping[str, str] | None = None) -> HttpRequest:
    """Build the request for a product's page, which shows its stock and price."""
    return HttpRequest("GET", f"/api/v1/products/{product}", headers=headers or {})


def bulk_check(products: Sequence[str]) -> HttpRequest:
    """Build the request for the stock and prices of several products."""
    return HttpRequest("POST", "/api/v1/products/bulk-check", {"productIds": list(products)})


def order(product: str, quantity: int, customer: str, key: str = "") -> HttpRequest:
    """Build an order for one product. The store treats orders with the same idempotency `key` as one."""
    return raw_order({"items": [line_item(product, quantity)], "customerId": customer}, key)


def line_item(product: str, quantity: Any = 1) -> dict[str, Any]:
    """Return one line item for the body of an order."""
    return {"productId": product, "quantity": quantity}


def raw_order(body: Any, key: str = "") -> HttpRequest:
    """Build an order with an arbitrary body, which may be invalid. `key` is the idempotency key."""
    return HttpRequest("POST", _ORDERS, body, {"Idempotency-Key": key})


def get_order(order_id: str) -> HttpRequest:
    """Build the request that reads an order by its ID."""
    return HttpRequest("GET", f"{_ORDERS}/{order_id}")


def report(start: str, end: str, kind: str = "inventory_summary") -> HttpRequest:
    """Build the request that starts a stock report on the orders between two dates, such as "2026-03-02"."""
    return HttpRequest("POST", f"{_REPORTS}/generate", {"reportType": kind, "startDate": start, "endDate": end})


def report_status(job_id: str) -> HttpRequest:
    """Build the request for the status and result of a report job."""
    return HttpRequest("GET", f"{_REPORTS}/status/{job_id}")


def health(mode: str = "", token: str = "") -> HttpRequest:
    """Build the health check of the services behind the gateway. `mode` simulates a failure, and needs `token`."""
    query = f"?failure_mode={mode}" if mode else ""
    return HttpRequest("GET", f"/api/v1/health/cascade{query}", headers=_staff_headers(token))


def simulate_failure(token: str) -> HttpRequest:
    """Build the request that makes the stock service itself simulate a failure."""
    return HttpRequest("GET", "/health/simulate?mode=error", headers=_staff_headers(token))


def _staff_headers(token: str) -> Mapping[str, str]:
    """Return the HTTP header with the token that authorises staff to simulate failures."""
    return {"X-Failure-Mode-Token": token}


# Requests that go directly to the services behind the gateway.


def get_stock(product: str) -> HttpRequest:
    """Build the request that reads a product's stock. The real product resource lacks the reserved pieces."""
    return HttpRequest("GET", f"/api/v1/products/{product}/stock")


def get_price(product: str) -> HttpRequest:
    """Build the request that reads a product's price from the price service."""
    return HttpRequest("GET", f"/api/v1/prices/{product}")


def add_product(product: str, pieces: int) -> HttpRequest:
    """Build the request that creates a product in the stock service."""
    body = {"productId": product, "sku": product, "name": "Made by the acceptance tests", "stockLevel": pieces}
    return HttpRequest("POST", "/api/v1/products", body)


def set_stock(product: str, pieces: int) -> HttpRequest:
    """Build the request that sets a product's stock level."""
    return HttpRequest("PUT", f"/api/v1/products/{product}/stock", {"stockLevel": pieces})


def set_price(product: str, price: str) -> HttpRequest:
    """Build the request that creates or changes a product's price."""
    return HttpRequest("PUT", f"/api/v1/prices/{product}", {"basePrice": price, "currency": CURRENCY})
