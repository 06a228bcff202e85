"""The store's step vocabulary: for each parameter type, the phrases that it accepts and their values."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from holdfast_examples.common.binding.sales import Sale
from holdfast_examples.hello_dd.binding import customers, health, orders, pages, reasons, reports

# In a list, each phrase is its own value.
WORDS: Mapping[str, Mapping[str, object] | Iterable[str]] = {
    "Subject": {"the health check of the store": health.look_up},
    "Doing": list(customers.DOING),
    "Reason": list(reasons.REASONS),
    "Thing": {"sale": Sale},
    "Stock": {"pieces": orders.pieces_left},
    "Trial": {"a customer tries one sale": orders.enter_mistakes},
    "Opened": pages.OPENED,
    "Shown": list(pages.PARTS),
    "Unusable": pages.NUMBERS,
    "MistakenReport": reports.MISTAKES,
    "Staff": health.STAFF,
}
