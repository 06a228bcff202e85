"""Skips scenarios that need a capability that the system under test lacks.

A capability is a route, table, header or program that the example has and the real system may not have. Each is a key
in the profile's `own` section.

Uses holdfast's internal modules to find the systems that a profile names.
"""

from __future__ import annotations

from holdfast import Skipped
from holdfast.profiles.model import Profile
from holdfast.profiles.systems import systems_in


def capability_skip_reason(profile: Profile, capability: str) -> str:
    """Return the reason to skip a scenario that is tagged @needs.own.<capability>.

    Return "" if the profile enables the capability, or if none of the profile's systems defines it.
    """
    is_defined = any(capability in system.own.model_fields for system in systems_in(profile.promises))
    return profile.unmet_need(f"own.{capability}") if is_defined else ""


def require_capabilities(profile: Profile, *capabilities: str) -> None:
    """Raise Skipped, with the reason, unless the profile's `own` section enables all these capabilities."""
    for capability in capabilities:
        if reason := capability_skip_reason(profile, capability):
            raise Skipped(reason)
