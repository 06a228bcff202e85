"""Chooses the Installation class for a scenario."""

from __future__ import annotations

from holdfast.checks.web.generic_system import GenericSystem
from holdfast.profiles.systems import resolved, systems_in
from holdfast.runner import vocabulary
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World


def installation_for(world: World) -> Installation:
    """That of the profile's system, whose words the steps now mean; the generic one for a single store or website."""
    systems = [] if world.subject else systems_in(world.suite.profile.promises)
    vocabulary.prefer(systems)
    own = next((one.installation for one in systems if one.installation), None)
    return resolved(own)(world) if own else GenericSystem(world)
