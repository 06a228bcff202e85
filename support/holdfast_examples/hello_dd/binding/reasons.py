"""How the store refuses what it must not or cannot do, by the reasons that the features name."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.plugin.checks import RejectionReason
from holdfast_examples.hello_dd.binding import api

# What happens to the calls of a service: how the gateway answers, and how its word for it ends.
_FAILURES = {
    "fails": (502, "error"),
    "breaks off its answer": (502, "error"),
    "closes the connection": (502, "error"),
    "cannot be reached": (503, "unavailable"),
    "hangs": (504, "timeout"),
}


def _reason(text: str, status: int, code: str, *also: RejectionReason) -> RejectionReason:
    return RejectionReason(text, status, {"error.code": code}, alternatives=also)


_ALL = (
    # Whether there is such a product is known only when it is looked for: that is another status.
    _reason("it contains a mistake", 422, "invalid_request", _reason("", 400, "unknown_product")),
    _reason("there is no such product", 404, "product_not_found"),
    _reason("stock and price are missing", 503, "dependencies_unavailable"),
    _reason("only staff may do this", 403, "failure_mode_forbidden"),
    *(
        _reason(f"the {service} {trouble}", status, f"{name}_{kind}")
        for service, name in api.BEHIND.items()
        for trouble, (status, kind) in _FAILURES.items()
    ),
)
REASONS: Mapping[str, RejectionReason] = {reason.text: reason for reason in _ALL}


def only_left(pieces: int) -> RejectionReason:
    """More was ordered than there is, and the customer is told how much that is."""
    told = {"error.code": "insufficient_stock", "error.details.available": pieces}
    return RejectionReason(f"only {pieces} pieces are left", 400, told)
