"""What every instance of the application says of itself while its database is away."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast import ComplaintMatcher, Unknown, World, without_complaints
from holdfast.plugin.traffic import Attempt, Incident
from holdfast_examples.jewelry_shop.binding.customers import ALIVE, READY, ask_how_it_is, buy_at_instances
from holdfast_examples.jewelry_shop.binding.shop import shop_of

_OK, _UNAVAILABLE = 200, 503
_NAMES_DATABASE = re.compile(r'"database"\s*:\s*\{[^}]*"unavailable"')


def ask_every_instance(world: World) -> None:
    """Beside the customers, every instance of the application is asked how it is, and somebody buys there."""
    system, traffic = shop_of(world), world.traffic
    pods = system.parts.ready_pods("application")
    if not pods:
        raise Unknown("no instance of the application is ready to be asked")
    buy_at_instances(system, traffic, pods)
    ask_how_it_is(system, traffic, pods)


@dataclass(frozen=True, slots=True)
class Said:
    """What one instance said of itself, and when."""

    instance: str
    page: str
    after: float  # seconds from the moment at which the database was away
    status: int
    text: str


@dataclass(frozen=True, slots=True)
class HealthInOutage:
    """All answers of all instances while the database was away."""

    instances: Sequence[str]
    said: Sequence[Said]

    def __str__(self) -> str:
        return f"{len(self.said)} answers of {len(self.instances)} instances"


def health(world: World) -> HealthInOutage:
    """Waits for the end of the freeze and gathers what was said during it. Raises Unknown when it was bad before."""
    story = Incident.of(world)
    story.stop_all(story.end())  # a later step may count the customers from then on
    asked = story.traffic.attempts(READY, ALIVE)
    earlier = [one for one in asked if one.end < story.fault]
    if not earlier or any(one.status != _OK for one in earlier):
        raise Unknown("not every instance called itself ready and alive before the fault")
    thawed = story.fault + story.injection.fault.seconds  # the first of them at the earliest
    during = [one for one in asked if one.start >= story.in_effect and one.end <= thawed]
    return HealthInOutage(story.traffic.running_probes.addressed_pods, [_said(story, one) for one in during])


def _said(story: Incident, one: Attempt) -> Said:
    names = story.traffic.running_probes.addressed_pods
    return Said(names[one.seq % len(names)], one.probe, one.start - story.in_effect, one.status, one.error)


def tells_that_database_is_away(within: float) -> ComplaintMatcher[HealthInOutage]:
    """Matches when every instance said 503 and named the database after `within` s, and was alive all the time."""

    def complaints(seen: HealthInOutage) -> list[str]:
        ready = [one for one in seen.said if one.page == READY and one.after >= within]
        alive = [one for one in seen.said if one.page == ALIVE]
        for name in seen.instances:
            if not any(one.instance == name for one in ready) or not any(one.instance == name for one in alive):
                raise Unknown(f"{name} was not asked how it is while the database was away")
        lied = [one for one in ready if one.status == _OK]
        vague = [one for one in ready if one.status != _OK and not _names_database(one)]
        dead = [one for one in alive if one.status != _OK]
        found = _shown("health page said ok while the database was away", lied)
        found += _shown("an instance that was not ready did not name the database", vague)
        return found + _shown("an instance did not say that it is alive", dead)

    return without_complaints(f"not ready because of the database after {within:g} s, and always alive", complaints)


def _names_database(one: Said) -> bool:
    return one.status == _UNAVAILABLE and _NAMES_DATABASE.search(one.text) is not None


def _shown(what: str, wrong: Sequence[Said]) -> list[str]:
    if not wrong:
        return []
    first = wrong[0]
    answer = f"{first.status or 'no answer'} {first.text}".strip()
    return [f"{what}: {len(wrong)} times, first {first.instance} {first.after:.1f} s after ({answer})"]
