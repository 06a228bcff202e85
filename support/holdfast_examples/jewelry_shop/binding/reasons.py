"""How the shop refuses what it must not do, by the reasons that the features name."""

from __future__ import annotations

from collections.abc import Mapping

from holdfast.scenario.judging.refusals import Reason

SALE, SIGN_IN = "/api/pos/sales/create/", "/api/auth/login/"

_ALL = (
    Reason("it contains a mistake", 400),
    Reason("the short name is taken", 409, {"error": "slug_taken"}),
    # In a sale the ring's number is a part of what was sent, and so a mistake in it.
    Reason("the shop has no such ring", 404, elsewhere={SALE: 400}),
    Reason("the name or password is wrong", 401),
    Reason("the name or password is missing", 400),
    Reason("nobody is signed in", 401),
    Reason("the shop is suspended", 403, {"tenant_status": "SUSPENDED"}),
)
REASONS: Mapping[str, Reason] = {reason.text: reason for reason in _ALL}
