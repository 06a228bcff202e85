"""Controls of what must be refused, and of what must be stored as it was confirmed."""

from __future__ import annotations

import json
from typing import Any

from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.inspections.comparison import Comparison
from holdfast.scenario.inspections.refusals import RejectionReason
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.jewelry_shop.binding.reasons import REASONS
from holdfast_examples.jewelry_shop.binding.sales.goods import ItemCreation
from holdfast_examples.jewelry_shop.binding.sales.opening import ShopCreation
from holdfast_examples.jewelry_shop.binding.sales.selling import SaleAttempt
from holdfast_examples.jewelry_shop.binding.sign_in.people import SignInAttempt
from holdfast_examples.jewelry_shop.tests.test_shop_matchers import OK, PIECE, SHOP, SOLD, STORE
from support.tests.controls.control import Control, Later, thing


def tried(status: int, **told: object) -> InvalidRequests:
    """Return one invalid request whose response has this status, and the keyword arguments as its JSON body."""
    return InvalidRequests("Trying it", [InvalidRequest("it", HttpResponse("POST", "/x", status, json.dumps(told)))])


def refusal(reason: RejectionReason) -> Control:
    """Return a control that fails if the request succeeds, or is rejected without the expected reason."""
    return thing(tried(reason.status, **reason.json_fields), tried(reason.status if reason.json_fields else 201))


def watched(well: Any, broken: Any) -> Control:
    """What has changed since the attempt."""
    return thing(InvalidRequests("Trying it", [], well, 0.05), InvalidRequests("Trying it", [], broken, 0.05))


def same(where: str, *things: Any) -> Control:
    """A comparison of two sources that finds nothing, or one difference."""
    return Control(where, lambda: Comparison("x", []), lambda: Comparison("x", ["a differs"]), things)


OPENING = ShopCreation(SOLD, SHOP)
SIGN_IN = SignInAttempt("t", SHOP.owner, "", OK)
SALE = SaleAttempt(STORE, PIECE, 1, SOLD)
CHANGE = ["a refused sale left 1 rows of sales"]

CONTROLS: dict[str, Control] = {
    **{f"refusal because {text}": refusal(reason) for text, reason in REASONS.items()},
    "traces of a refusal": watched(list, lambda: CHANGE),
    "late traces of a refusal": watched(list, Later([], CHANGE)),
    "stored shop": same("opening.compare_stored_shop", OPENING),
    "stored person": same("people.compare_stored_user", SIGN_IN),
    "stored ring": same("goods.compare_stored_item", ItemCreation(STORE, {}, SOLD)),
    "stored sale": same("selling.compare_sale_everywhere", SALE),
}
