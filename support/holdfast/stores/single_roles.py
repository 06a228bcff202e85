"""Roles that only one may have at a time: whoever else had one at the same moment is told."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.scenario.world import World
from holdfast.stores.postgres import leadership
from holdfast.stores.redis import roles


def _leading_cache_servers(world: World) -> Sequence[str]:
    return roles.never_two_masters().complaints(world.things.get(roles.RestartedServer))


# Each role, in the words of the features, with what tells of a second one.
ROLES: Mapping[str, Callable[[World], Sequence[str]]] = {
    "leading database": leadership.doubled,
    "leading cache server": _leading_cache_servers,
}


@dataclass(frozen=True, slots=True)
class Holders:
    """What speaks for a second holder of a role since the failure."""

    doubled: Sequence[str]


def look(world: World, role: str) -> Holders:
    """Raises Unknown when too little was seen to say anything."""
    return Holders(ROLES[role](world))


def were_held_by_one() -> ComplaintMatcher[Holders]:
    """Matches when nothing speaks for a second holder."""
    return without_complaints("one at a time", lambda seen: seen.doubled)
