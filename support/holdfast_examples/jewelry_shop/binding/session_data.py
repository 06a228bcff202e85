"""What people have left in the shop and expect to find again, whatever has happened to the cache meanwhile."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast import World
from holdfast.plugin.checks import Comparison
from holdfast_examples.jewelry_shop.binding.sales import baskets
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import kept_session, web_session
from holdfast_examples.jewelry_shop.binding.sign_in.kept_session import BASKET, SIGN_IN


def _sign_in(world: World) -> Comparison:
    if world.things.find(web_session.SignedIn) is None:
        return _left(world, SIGN_IN)
    return Comparison(SIGN_IN, web_session.keeps_the_stored_sign_in().complaints(web_session.visits(world)))


def _basket(world: World) -> Comparison:
    problems = baskets.problems_after_server_losses(world)
    return _left(world, BASKET) if problems is None else Comparison(BASKET, problems)


def _left(world: World, what: str) -> Comparison:
    """As its owner finds it. Raises Unknown when nobody has left it."""
    found = kept_session.look(shop_of(world), world.things.get(kept_session.Keepsakes))
    return Comparison(what, found.why_not(what))


OWN: Mapping[str, Callable[[World], Comparison]] = {SIGN_IN: _sign_in, BASKET: _basket}
