"""Doors: routes, tables, headers and programs that only an example has. Each is a key of the profile's `own`."""

from __future__ import annotations

from holdfast.base.errors import Skipped
from holdfast.profiles.model import Profile


def demand_open(profile: Profile, *doors: str) -> None:
    """Raises Skipped, with the reason that @needs.own.<door> gives, for the first of them that is shut."""
    for door in doors:
        if reason := profile.lacking(f"own.{door}"):
            raise Skipped(reason)
