"""The HTTP status and error code that the cloud returns for each rejection reason in the features."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.plugin.checks import RejectionReason


def _reason(text: str, *responses: tuple[int, str]) -> RejectionReason:
    """Build a rejection reason that matches any of these (HTTP status, error code) pairs."""
    first, *others = (RejectionReason(text, status, {"error.code": code}) for status, code in responses)
    return RejectionReason(text, first.status, first.json_fields, alternatives=others)


_ALL = (
    RejectionReason("the certificate is not valid", 0),  # the connection is closed without a response
    _reason("only the gateway may call", (403, "caller_not_allowed")),
    _reason("this port takes no orders", (404, "not_found")),
    _reason("the signature is not valid", (401, "auth_missing"), (401, "auth_signature")),
    _reason("a server may use only its own name", (401, "auth_sender")),
    _reason("the command was used before, or was not signed just now", (401, "auth_stale"), (401, "auth_replayed")),
    _reason("the sign-in cannot be finished", (401, "bad_state"), (400, "bad_code")),
    _reason("nobody is signed in", (401, "bad_token")),
    _reason("it contains a mistake", (422, "invalid_request"), (413, "too_large")),
    _reason("there is no such workload", (404, "not_found")),
    _reason("there is no such server", (404, "unknown_node")),
    _reason("another order has this id", (409, "conflicting_order")),
    _reason("no server has what the workload needs", (409, "no_suitable_node")),
)
REASONS: Mapping[str, RejectionReason] = {reason.text: reason for reason in _ALL}
# The published product sends these texts with the status 500.
_ERROR_TEXTS = {
    "it contains a mistake": "unsupported workload type: virtual-machine",
    "no server has what the workload needs": "no suitable node available",
}
# It sends 400 for a missing field, and for an unencrypted request to a port that needs a certificate.
_BAD_REQUESTS = ("it contains a mistake", "the certificate is not valid")


def without_error_codes(reason: RejectionReason) -> RejectionReason:
    """Return the rejection reason for an installation whose errors have a status and a text, but no code."""
    others = [RejectionReason(reason.text, other.status) for other in reason.alternatives]
    if reason.text in _BAD_REQUESTS:
        others.append(RejectionReason(reason.text, 400))
    if reason.text in _ERROR_TEXTS:
        others.append(RejectionReason(reason.text, 500, {"error": _ERROR_TEXTS[reason.text]}))
    return RejectionReason(reason.text, reason.status, alternatives=others)
