"""Doors: routes, tables, headers and programs that only an example has. Each is a key of the profile's `own`.

Uses holdfast's internal modules to find the systems that a profile names.
"""

from __future__ import annotations

from holdfast import Skipped
from holdfast.profiles.model import Profile
from holdfast.profiles.systems import systems_in


def why_shut(profile: Profile, door: str) -> str:
    """The reason that @needs.own.<door> gives; empty when the door is open, or none of the profile's system."""
    its_own = any(door in system.own.model_fields for system in systems_in(profile.promises))
    return profile.lacking(f"own.{door}") if its_own else ""


def demand_open(profile: Profile, *doors: str) -> None:
    """Raises Skipped, with the reason, for the first of them that is shut."""
    for door in doors:
        if reason := why_shut(profile, door):
            raise Skipped(reason)
