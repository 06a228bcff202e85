"""The platform under test as its own system knows it, or as anybody would."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from support.components.installation import Installation
from support.components.web.any_system import AnySystem
from support.systems.bud_stack.platform import BudStack
from support.systems.hello_dd.store import HelloDD
from support.systems.jewelry_shop.shop import JewelryShop
from support.systems.persys_cloud.cloud import PersysCloud
from support.systems.svetu.market import Svetu
from support.world import World

# Folder below features/ -> the platform as one scenario of that system uses it.
_OF_ITS_OWN: Mapping[str, Callable[[World], Installation]] = {
    "jewelry-shop": JewelryShop,
    "hello-dd": HelloDD,
    "persys-cloud": PersysCloud,
    "svetu": Svetu,
    "bud-stack": BudStack,
}


def installation_for(world: World) -> Installation:
    """The platform under test for one scenario, in the words of its system; of one entry that is of no interest."""
    kinds = [_OF_ITS_OWN[folder] for folder in world.suite.profile.promises if folder in _OF_ITS_OWN]
    return kinds[0](world) if kinds and not world.subject else AnySystem(world)
