"""The error response that the marketplace must give for each rejection reason that the features name."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.plugin.checks import RejectionReason


def _rejection(text: str, status: int, monolith_code: str, grpc_code: str = "") -> RejectionReason:
    """Build a rejection reason that accepts the monolith's error code, or the listings service's gRPC code."""
    alternatives = [RejectionReason(text, status, {"error.code": grpc_code})] if grpc_code else []
    return RejectionReason(text, status, {"error.code": monolith_code}, alternatives=alternatives)


OUTCOME_UNKNOWN = "the monolith does not know whether the listing was published"
_REJECTIONS = (
    _rejection("it contains a mistake", 400, "invalid_request", "INVALID_ARGUMENT"),
    _rejection("there is no such listing", 404, "listing_not_found", "NOT_FOUND"),
    _rejection("nobody is signed in", 401, "unauthorized", "UNAUTHENTICATED"),
    _rejection("only the seller may change the listing", 403, "permission_denied", "PERMISSION_DENIED"),
    _rejection(OUTCOME_UNKNOWN, 503, "outcome_unknown"),
    _rejection("the listing is unavailable at the moment", 503, "temporarily_unavailable", "UNAVAILABLE"),
)
REASONS: Mapping[str, RejectionReason] = {reason.text: reason for reason in _REJECTIONS}
