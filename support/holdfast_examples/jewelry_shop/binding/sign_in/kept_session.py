"""What a shop's people leave in the cache and expect to find again: a sign-in on the web, a parked basket."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from holdfast import Unknown, expect
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.sign_in.web_session import COOKIE, sign_in
from holdfast_examples.jewelry_shop.binding.store import Store

SIGN_IN, BASKET = "sign-in", "parked basket"  # as the features call them
_PAGE = "/dashboard/"
_KEPT_S = 600  # seconds that a basket is kept: the longest that the shop allows, longer than any outage here


@dataclass(frozen=True, slots=True)
class Basket:
    """A parked basket."""

    name: str
    content: str


@dataclass(frozen=True, slots=True)
class Keepsakes:
    """A stored sign-in and a parked basket."""

    store: Store
    signed_in: str  # the name of the person
    cookie: str
    basket: Basket


def leave(system: Shop, store: Store | None) -> Keepsakes:
    """Signs in with the form and parks a basket. Raises Broken with the shop's cause when either is refused."""
    if store is None:
        raise Unknown("there is no shop whose people could leave something")
    person = store.shop.employee
    cookie = sign_in(system, person)
    basket = Basket(f"basket-{store.shop.slug[-4:]}", f"two rings for {store.shop.slug}")  # four letters of its own
    answer = store.till.park_basket(basket.name, basket.content, _KEPT_S)
    expect(answer, answered(200), "A basket could not be parked")
    if not answer.json_field("copies"):
        raise Unknown("the basket was parked without a copy: nobody has promised to keep it")
    kept = Keepsakes(store, person.username, cookie, basket)
    wrong = look(system, kept).missing
    if wrong:
        raise Unknown(f"what was left is not there from the start: {'; '.join(wrong.values())}")
    return kept


@dataclass(frozen=True, slots=True)
class LostFromCache:
    """What is missing of what was left, and what was told instead; empty when everything is there."""

    missing: Mapping[str, str]
    of: int

    def why_not(self, what: str) -> list[str]:
        """Why this is not there; empty when it is."""
        if what not in self.missing:
            return []
        return [
            *(["all that was kept is gone from the cache"] if len(self.missing) == self.of else []),
            self.missing[what],
        ]

    def __str__(self) -> str:
        return "; ".join(self.missing.values()) or "everything is there"


def look(system: Shop, kept: Keepsakes) -> LostFromCache:
    """Asks for both as their owners would."""
    page = system.way.send("GET", _PAGE, headers={"Cookie": f"{COOKIE}={kept.cookie}"})
    basket = kept.store.till.send("GET", f"/api/pos/drafts/{kept.basket.name}/")
    missing = {}
    if page.status != 200 or kept.signed_in not in page.text:
        missing[SIGN_IN] = f"the sign-in is not known any more ({page.status}: {page.describe_error()})"[
            :200
        ]  # its beginning
    if basket.status != 200 or basket.json_field("content") != kept.basket.content:
        missing[BASKET] = f"the basket is gone ({basket.status}: {basket.describe_error()})"[:200]  # says it all
    return LostFromCache(missing, 2)
