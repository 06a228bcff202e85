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

# Phrases of earlier releases, which still work: parameter type -> former phrase -> current phrase.
FORMERLY: Mapping[str, Mapping[str, str]] = {
    "Unusable": {
        "no number": "no request ID",
        "a number that is far too long": "an ID that is far too long",
        "a number that forges a log line": "an ID that forges a log line",
    },
    "MistakenReport": {"an unknown kind of figures": "an unknown report type"},
}
