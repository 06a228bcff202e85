"""What people have left in the shop and expect to find again, whatever has happened to the cache meanwhile."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast.scenario.judging.comparison import Compared
from holdfast.scenario.world import World
from holdfast.stores.redis import durability
from holdfast_examples.jewelry_shop.binding.shop import shop_of
from holdfast_examples.jewelry_shop.binding.sign_in import kept_session, web_session
from holdfast_examples.jewelry_shop.binding.sign_in.kept_session import BASKET, SIGN_IN


def _sign_in(world: World) -> Compared:
    if world.things.find(web_session.SignedIn) is None:
        return _left(world, SIGN_IN)
    return Compared(SIGN_IN, web_session.keeps_the_stored_sign_in().complaints(web_session.visits(world)))


def _basket(world: World) -> Compared:
    losses = world.things.find(durability.ServerLosses)
    return Compared(BASKET, durability.show_the_value().complaints(losses)) if losses else _left(world, BASKET)


def _left(world: World, what: str) -> Compared:
    """As its owner finds it. Raises Unknown when nobody has left it."""
    found = kept_session.look(shop_of(world), world.things.get(kept_session.Keepsakes))
    return Compared(what, found.why_not(what))


OWN: Mapping[str, Callable[[World], Compared]] = {SIGN_IN: _sign_in, BASKET: _basket}
