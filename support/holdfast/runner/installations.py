"""The platform under test as its own system knows it, or as anybody would."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from holdfast.scenario.installation import Installation
from holdfast.scenario.world import World
from holdfast.web.generic_system import GenericSystem
from holdfast_examples.bud_stack.binding.platform import BudStack
from holdfast_examples.hello_dd.binding.store import HelloDD
from holdfast_examples.jewelry_shop.binding.shop import JewelryShop
from holdfast_examples.persys_cloud.binding.cloud import PersysCloud
from holdfast_examples.svetu.binding.market import Svetu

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
    return kinds[0](world) if kinds and not world.subject else GenericSystem(world)
