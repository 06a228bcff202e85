"""The store's interface: what customers, managers and its own staff ask, each as one call that is still to be made."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from holdfast import HttpRequest

# The services behind the gateway, as profiles and as the store's own answers call them.
BEHIND = {"stock service": "inventory", "price service": "pricing"}
CURRENCY = "USD"  # of every price that the suite sets
_ORDERS, _REPORTS = "/api/v1/orders", "/api/v1/reports"


def page(product: str, headers: Mapping[str, str] | None = None) -> HttpRequest:
    """A product's page."""
    return HttpRequest("GET", f"/api/v1/products/{product}", headers=headers or {})


def check(products: Sequence[str]) -> HttpRequest:
    """Several products at once."""
    return HttpRequest("POST", "/api/v1/products/bulk-check", {"productIds": list(products)})


def order(product: str, quantity: int, customer: str, key: str = "") -> HttpRequest:
    """So many pieces of one product; what has the same key is the same order, sent again."""
    return place({"items": [line(product, quantity)], "customerId": customer}, key)


def line(product: str, quantity: Any = 1) -> dict[str, Any]:
    """One product in an order."""
    return {"productId": product, "quantity": quantity}


def place(body: Any, key: str = "") -> HttpRequest:
    """An order that is described in full."""
    return HttpRequest("POST", _ORDERS, body, {"Idempotency-Key": key})


def look_up(order_id: str) -> HttpRequest:
    """An order by its number."""
    return HttpRequest("GET", f"{_ORDERS}/{order_id}")


def report(start: str, end: str, kind: str = "inventory_summary") -> HttpRequest:
    """A stock report with the orders from one day to another, such as 2026-03-02."""
    return HttpRequest("POST", f"{_REPORTS}/generate", {"reportType": kind, "startDate": start, "endDate": end})


def report_status(job: str) -> HttpRequest:
    """How far a report is."""
    return HttpRequest("GET", f"{_REPORTS}/status/{job}")


def health(mode: str = "", token: str = "") -> HttpRequest:
    """The health of the services behind the gateway; staff may have a failure simulated."""
    return HttpRequest("GET", f"/api/v1/health/cascade{f'?failure_mode={mode}' if mode else ''}", headers=_staff(token))


def simulate(token: str) -> HttpRequest:
    """Of the stock service itself: a failure that is simulated."""
    return HttpRequest("GET", "/health/simulate?mode=error", headers=_staff(token))


def _staff(token: str) -> Mapping[str, str]:
    return {"X-Failure-Mode-Token": token}


# Of the services behind the gateway.


def stocked(product: str) -> HttpRequest:
    """What the stock service has of a product."""
    return HttpRequest("GET", f"/api/v1/products/{product}")


def priced(product: str) -> HttpRequest:
    """What the price service has of a product."""
    return HttpRequest("GET", f"/api/v1/prices/{product}")


def add_product(product: str, pieces: int) -> HttpRequest:
    """A new product for the stock service."""
    body = {"productId": product, "sku": product, "name": "Made by the acceptance tests", "stockLevel": pieces}
    return HttpRequest("POST", "/api/v1/products", body)


def set_stock(product: str, pieces: int) -> HttpRequest:
    """Another number of pieces in stock."""
    return HttpRequest("PUT", f"/api/v1/products/{product}/stock", {"stockLevel": pieces})


def set_price(product: str, price: str) -> HttpRequest:
    """A product's price, also its first one."""
    return HttpRequest("PUT", f"/api/v1/prices/{product}", {"basePrice": price, "currency": CURRENCY})
