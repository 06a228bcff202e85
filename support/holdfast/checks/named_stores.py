"""Fault targets that include a store's name in the profile, such as 'the primary database "orders"'."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import Any

from holdfast.checks import maintenance
from holdfast.profiles import Profile
from holdfast.profiles.stores import member_of
from holdfast.scenario.injection.hits import Hits, hits_of
from holdfast.scenario.injection.victim import Victim, VictimAction, merge_victims
from holdfast.scenario.world import World
from holdfast.stores.common import failures


def victims(profiles: Iterable[Profile]) -> list[Victim]:
    """Return the targets of every store in these profiles, each with the store's name."""
    named: list[Victim] = []
    for profile in profiles:
        for name, entry in profile.stores.items():
            noun = entry.noun
            if name == noun and len(profile.section(noun)) == 1:
                continue
            drains = [victim for victim in maintenance.victims([noun]) if victim.name.endswith(member_of(noun))]
            for victim in merge_victims([*drains, *failures.victims(noun)]):
                named.append(_with_name(victim, noun, name))
    return named


def _with_name(victim: Victim, noun: str, name: str) -> Victim:
    """Return a copy of the target whose faults select the store `name` before they are injected."""

    def in_named_store(action: Callable[..., None]) -> VictimAction:
        assert isinstance(action, VictimAction)

        def inject(world: World, *arguments: Any) -> Any:
            world.installation.store_names_by_noun[noun] = name
            return action.function(world, *arguments)

        def hits(world: World) -> Hits:
            world.installation.store_names_by_noun[noun] = name
            return hits_of(action, world)

        return replace(action, function=inject, hits=hits)

    return replace(
        victim,
        name=f'{victim.name} "{name}"',
        one_off_faults={text: in_named_store(action) for text, action in victim.one_off_faults.items()},
        timed_faults={text: in_named_store(action) for text, action in victim.timed_faults.items()},
        aim=in_named_store(victim.aim) if victim.aim else None,
        store_noun=noun,
        store_name=name,
    )
