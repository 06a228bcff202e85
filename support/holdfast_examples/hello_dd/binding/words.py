"""What only the online store's features say: for each kind of gap in a sentence the words, and what they stand for."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from holdfast_examples.common.binding.sales import Sale
from holdfast_examples.hello_dd.binding import customers, health, orders, pages, reasons, reports

# Words that stand for themselves are listed without a meaning.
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
