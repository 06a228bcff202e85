"""How the marketplace refuses what it must not or cannot do, by the reasons that the features name."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.plugin.checks import RejectionReason


def _reason(text: str, status: int, code: str, of_grpc: str = "") -> RejectionReason:
    """The monolith's own word for it, and that of the listings service, which speaks gRPC."""
    also = [RejectionReason(text, status, {"error.code": of_grpc})] if of_grpc else []
    return RejectionReason(text, status, {"error.code": code}, alternatives=also)


UNCERTAIN = "the monolith does not know whether the listing was published"
_ALL = (
    _reason("it contains a mistake", 400, "invalid_request", "INVALID_ARGUMENT"),
    _reason("there is no such listing", 404, "listing_not_found", "NOT_FOUND"),
    _reason("nobody is signed in", 401, "unauthorized", "UNAUTHENTICATED"),
    _reason("only the seller may change it", 403, "permission_denied", "PERMISSION_DENIED"),
    _reason(UNCERTAIN, 503, "outcome_unknown"),
    _reason("the listing cannot be looked up at the moment", 503, "temporarily_unavailable", "UNAVAILABLE"),
)
REASONS: Mapping[str, RejectionReason] = {reason.text: reason for reason in _ALL}
