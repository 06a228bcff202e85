"""The store's step vocabulary: for each parameter type, the phrases that it accepts and their values."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from holdfast_examples.common.binding.sales import Sale
from holdfast_examples.hello_dd.binding import customers, health, orders, pages, reasons, reports

# In a list, each phrase is its own value.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subject": {"the health check of the store": health.request_health},
    "Doing": list(customers.ACTIVITIES),
    "Reason": list(reasons.REASONS),
    "Thing": {"sale": Sale},
    "Stock": {"pieces": orders.pieces_left},
    "Trial": {"a customer tries one sale": orders.place_invalid_orders},
    "Opened": pages.PRODUCT_EXISTS,
    "Shown": list(pages.SECTIONS),
    "Unusable": pages.INVALID_REQUEST_IDS,
    "MistakenReport": reports.MISTAKES,
    "Staff": health.STAFF,
}
