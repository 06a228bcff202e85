"""The HTTP status and error code that the store must return for each rejection reason in the features."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.plugin.checks import RejectionReason
from holdfast_examples.hello_dd.binding import api

# A service's failure -> the gateway's status, and the suffix of its error code.
_FAILURES = {
    "fails": (502, "error"),
    "breaks off its answer": (502, "error"),
    "closes the connection": (502, "error"),
    "cannot be reached": (503, "unavailable"),
    "hangs": (504, "timeout"),
}


def _reason(text: str, status: int, code: str, *alternatives: RejectionReason) -> RejectionReason:
    """Return a rejection reason that matches this status and error code, or any of the alternatives."""
    return RejectionReason(text, status, {"error.code": code}, alternatives=alternatives)


def _all_reasons() -> list[RejectionReason]:
    """Return the store's general rejection reasons, and one for each way in which each service can fail."""
    reasons = [
        # An unknown product passes validation and fails only at the lookup, so it has another status.
        _reason("it contains a mistake", 422, "invalid_request", _reason("", 400, "unknown_product")),
        _reason("there is no such product", 404, "product_not_found"),
        _reason("stock and price are missing", 503, "dependencies_unavailable"),
        RejectionReason("a service is down", 503, alternatives=[RejectionReason("", 502), RejectionReason("", 504)]),
        _reason("only staff may do this", 403, "failure_mode_forbidden"),
    ]
    for service, api_name in api.BACKEND_SERVICES.items():
        for failure, (status, suffix) in _FAILURES.items():
            reasons.append(_reason(f"the {service} {failure}", status, f"{api_name}_{suffix}"))
    return reasons


REASONS: Mapping[str, RejectionReason] = {reason.text: reason for reason in _all_reasons()}


def insufficient_stock(pieces: int) -> RejectionReason:
    """Return the rejection for insufficient stock, which must state that `pieces` are available."""
    expected_fields = {"error.code": "insufficient_stock", "error.details.available": pieces}
    return RejectionReason(f"only {pieces} pieces are left", 400, expected_fields)
