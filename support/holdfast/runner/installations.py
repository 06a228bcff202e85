"""Chooses the Installation class for a scenario."""

from __future__ import annotations

import os

from holdfast.base.public_text import PUBLIC_TEXT
from holdfast.checks.web.generic_system import GenericSystem
from holdfast.facts.redaction import REDACTOR
from holdfast.facts.stored_secrets import protect_user_names
from holdfast.journeys.script import secret_variables
from holdfast.language import vocabulary
from holdfast.profiles import Profile
from holdfast.profiles.systems import resolved, systems_in
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World


def mask_variables(profile: Profile) -> None:
    """Mask the credentials in the profile's variables, before a feature or a step can quote one."""
    PUBLIC_TEXT.add(*profile.namespaces, *profile.entries, *(entry.name for entry in profile.entries.values()))
    variables = {name: os.environ.get(name, "") for name in secret_variables([profile])}
    protect_user_names(variables)
    REDACTOR.register(*variables.values())
    for site in profile.web.values():
        REDACTOR.register(*site.secrets)


def installation_for(world: World) -> Installation:
    """Create the installation of the profile's system, or the generic one for a single store or website.

    From now on, steps use that system's words.
    """
    profile = world.suite.profile
    mask_variables(profile)
    systems = [] if world.subject else systems_in(profile.promises)
    vocabulary.prefer_systems(systems)
    installation_class = next((system.installation for system in systems if system.installation), None)
    return resolved(installation_class)(world) if installation_class else GenericSystem(world)
