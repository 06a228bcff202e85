"""Checks that a user's web session and parked basket survive a fault in the cache."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast import World
from holdfast.plugin.checks import Comparison
from holdfast_examples.jewelry_shop.binding.sales import baskets
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import kept_session, web_session
from holdfast_examples.jewelry_shop.binding.sign_in.kept_session import BASKET, SIGN_IN


def _check_web_session(world: World) -> Comparison:
    """Check that the web session from an earlier step has survived the fault."""
    if world.things.find(web_session.BrowserSession) is None:
        return _check_through_api(world, SIGN_IN)
    return Comparison(SIGN_IN, web_session.keeps_the_stored_sign_in().complaints(web_session.collect_visits(world)))


def _check_basket(world: World) -> Comparison:
    """Check that the basket from an earlier step has survived the fault."""
    problems = baskets.problems_after_server_losses(world)
    return _check_through_api(world, BASKET) if problems is None else Comparison(BASKET, problems)


def _check_through_api(world: World, kind: str) -> Comparison:
    """Check that the shop still returns the saved session or basket (`kind`). Raise Unknown if none was saved."""
    losses = kept_session.find_lost_data(shop_of(world), world.things.get(kept_session.SavedSessionData))
    return Comparison(kind, losses.problems_with(kind))


SESSION_DATA_CHECKS: Mapping[str, Callable[[World], Comparison]] = {SIGN_IN: _check_web_session, BASKET: _check_basket}
