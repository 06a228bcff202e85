"""Skips scenarios that need a capability that the system under test lacks.

A capability is a route, table, header or program that the example has and the real system may not have. Each is a key
in the profile's `own` section.

Uses holdfast's internal modules to find the systems that a profile names.
"""

from __future__ import annotations

from holdfast import Skipped
from holdfast.profiles.model import Profile
from holdfast.profiles.systems import systems_in


def why_shut(profile: Profile, capability: str) -> str:
    """Return the reason to skip a scenario that is tagged @needs.own.<capability>.

    Return "" if the profile enables the capability, or if none of the profile's systems defines it.
    """
    is_defined = any(capability in system.own.model_fields for system in systems_in(profile.promises))
    return profile.lacking(f"own.{capability}") if is_defined else ""


def demand_open(profile: Profile, *capabilities: str) -> None:
    """Raise Skipped, with the reason, unless the profile's `own` section enables all these capabilities."""
    for capability in capabilities:
        if reason := why_shut(profile, capability):
            raise Skipped(reason)
