"""Chooses the Installation class for a scenario."""

from __future__ import annotations

import os

from holdfast.base.public_text import PUBLIC_TEXT
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.journeys.script import secret_variables
from holdfast.profiles.systems import resolved, systems_in
from holdfast.report.redaction import REDACTOR
from holdfast.runner import vocabulary
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World


def installation_for(world: World) -> Installation:
    """Create the installation of the profile's system, or the generic one for a single store or website.

    From now on, steps use that system's words.
    """
    profile = world.suite.profile
    PUBLIC_TEXT.add(*profile.namespaces, *profile.entries, *(entry.name for entry in profile.entries.values()))
    # A team's own step may quote one of these secrets before any action has used it.
    for variable in secret_variables([profile]):
        REDACTOR.register(os.environ.get(variable))
    systems = [] if world.subject else systems_in(profile.promises)
    vocabulary.prefer_systems(systems)
    installation_class = next((system.installation for system in systems if system.installation), None)
    return resolved(installation_class)(world) if installation_class else GenericSystem(world)
