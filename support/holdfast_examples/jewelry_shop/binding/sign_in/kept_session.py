"""Saves a web session and a parked basket in the shop's cache, and checks later whether they are still there."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from holdfast import Unknown, expect
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.jewelry_shop.binding.shop import Shop
from holdfast_examples.jewelry_shop.binding.sign_in.web_session import COOKIE, sign_in
from holdfast_examples.jewelry_shop.binding.store import TenantShop

SIGN_IN, BASKET = "sign-in", "parked basket"  # as the features call them
_DASHBOARD = "/dashboard/"
_BASKET_TTL_S = 600  # the longest that the shop allows, and longer than any outage in these tests
_MAX_MESSAGE_CHARS = 200


@dataclass(frozen=True, slots=True)
class Basket:
    """A parked basket."""

    name: str
    content: str


@dataclass(frozen=True, slots=True)
class SavedSessionData:
    """The web session and the parked basket that a salesperson has saved in the cache."""

    store: TenantShop
    username: str  # the user name
    cookie: str
    basket: Basket


def save_session_and_basket(system: Shop, store: TenantShop | None) -> SavedSessionData:
    """Sign the salesperson in on the website, and save a basket. Raise Broken if the shop rejects either."""
    if store is None:
        raise Unknown("the scenario has no shop in which to sign in and park a basket")
    person = store.shop.employee
    cookie = sign_in(system, person)
    basket = Basket(f"basket-{store.shop.slug[-4:]}", f"two rings for {store.shop.slug}")  # the slug's random end
    response = store.till.park_basket(basket.name, basket.content, _BASKET_TTL_S)
    expect(response, has_http_status(200), "A basket could not be parked")
    if not response.json_field("copies"):
        raise Unknown("no cache replica confirmed the parked basket, so it is not expected to survive a fault")
    saved = SavedSessionData(store, person.username, cookie, basket)
    missing = find_lost_data(system, saved).missing
    if missing:
        raise Unknown(f"the session or the basket is missing even before the fault: {'; '.join(missing.values())}")
    return saved


@dataclass(frozen=True, slots=True)
class LostFromCache:
    """A message for each saved value that is missing from the cache, and the number of values that were saved."""

    missing: Mapping[str, str]
    total_saved: int

    def problems_with(self, kind: str) -> list[str]:
        """Return messages if this kind of data ("sign-in" or "parked basket") is lost, or else an empty list."""
        if kind not in self.missing:
            return []
        if len(self.missing) == self.total_saved:
            return ["all saved data is gone from the cache", self.missing[kind]]
        return [self.missing[kind]]

    def __str__(self) -> str:
        return "; ".join(self.missing.values()) or "everything is there"


def find_lost_data(system: Shop, saved: SavedSessionData) -> LostFromCache:
    """Request the dashboard with the saved session, fetch the saved basket, and return which of them are lost."""
    page = system.ingress_client.send("GET", _DASHBOARD, headers={"Cookie": f"{COOKIE}={saved.cookie}"})
    basket = saved.store.till.send("GET", f"/api/pos/drafts/{saved.basket.name}/")
    missing = {}
    if page.status != 200 or saved.username not in page.text:
        message = f"the session is no longer valid ({page.status}: {page.describe_error()})"
        missing[SIGN_IN] = message[:_MAX_MESSAGE_CHARS]
    if basket.status != 200 or basket.json_field("content") != saved.basket.content:
        message = f"the basket is gone ({basket.status}: {basket.describe_error()})"
        missing[BASKET] = message[:_MAX_MESSAGE_CHARS]
    return LostFromCache(missing, 2)
