"""The HTTP statuses and error codes for each reason of rejection that the features name."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.plugin.checks import RejectionReason


def _reason(text: str, **statuses: int) -> RejectionReason:
    """Define a reason for rejection. Each keyword is an error code that stands for it, with its HTTP status."""
    first, *others = (RejectionReason(text, status, {"error.code": code}) for code, status in statuses.items())
    return RejectionReason(text, first.status, first.json_fields, alternatives=others)


TAKEN = _reason("the name is taken", name_taken=400, email_taken=400)
NO_SESSION = _reason("nobody is logged in", no_session=401, session_ended=401)
TOO_MANY = _reason("there were too many attempts", too_many_attempts=429)
UNAVAILABLE = _reason("the cluster is not available", cluster_unavailable=400)
_INTERNAL_SERVICES = {
    "cluster service": "budcluster",
    "simulator": "budsim",
    "model service": "budmodel",
    "usage service": "budmetrics",
}
_ALL_REASONS = (
    TAKEN,
    NO_SESSION,
    TOO_MANY,
    _reason("it contains a mistake", invalid_request=422, name_taken=400, cluster_unavailable=400, reset_refused=400),
    _reason("the email address or the password is wrong", login_refused=400),
    _reason("only the owner may do it", forbidden=403, not_your_workflow=400),
    _reason("only administrators may do it", forbidden=403),
    _reason("only the platform's own services may do it", not_a_service=403),
    _reason("the item is still in use", in_use=400),
    _reason("the model was already removed", being_deleted=400, not_found=404),
    _reason("the workflow can no longer be cancelled", not_cancellable=400),
    _reason("the workflow has ended", workflow_ended=400),
    _reason("the cluster has too little room", cluster_not_suggested=400),
    _reason("there is no such model", model_not_found=404),
    _reason("the key is not valid", invalid_key=401),
    _reason(
        "the caller has no valid key for the model", no_key=401, invalid_key=401, model_not_found=404, not_found=404
    ),
    _reason(
        "the question cannot be answered",
        model_not_found=404,
        data_missing=400,
        too_large=413,
        model_error=502,
        model_timeout=504,
    ),
    *(_reason(f"the {part} is down", **{f"{name}_unavailable": 503}) for part, name in _INTERNAL_SERVICES.items()),
)
REASONS: Mapping[str, RejectionReason] = {reason.text: reason for reason in _ALL_REASONS}
