"""The status and body with which the shop must reject a request, for each reason that a feature can name."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.plugin.checks import RejectionReason

SALE_PATH, SIGN_IN_PATH = "/api/pos/sales/create/", "/api/auth/login/"

_ALL = (
    RejectionReason("it contains a mistake", 400),
    RejectionReason("the short name is taken", 409, {"error": "slug_taken"}),
    # A sale has the item's id in its body, so an unknown id is a validation error there.
    RejectionReason("the shop has no such ring", 404, status_by_path={SALE_PATH: 400}),
    RejectionReason("the name or password is wrong", 401),
    RejectionReason("the name or password is missing", 400),
    RejectionReason("nobody is signed in", 401),
    RejectionReason("the shop is suspended", 403, {"tenant_status": "SUSPENDED"}),
)
REASONS: Mapping[str, RejectionReason] = {reason.text: reason for reason in _ALL}
