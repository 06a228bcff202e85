"""The fault targets of any system, by the features' wording, each with its faults."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from holdfast.autoscaler import sizes
from holdfast.checks import cold_start, dependencies, nodes
from holdfast.checks.completeness import WEBSITE
from holdfast.scenario.fault_injection import injector
from holdfast.scenario.victim import CRASHES, LOSSES, REMOVED, SHUT_DOWN, Victim, keep, strike
from holdfast.scenario.world import World
from holdfast.workloads import hung_instance, replacement, rollout

_STOPPED = "is stopped"


def general(parts: Iterable[str]) -> list[Victim]:
    """`parts` are the names of the profile's workloads."""
    named = list(parts)
    victims = [*_APPLICATION, *_MACHINES, *map(_instance_of, named), *map(_all_of, named)]
    return [*victims, *_WEBSITE]  # last: it wins over a workload that a profile calls so, too


def _instance_of(part: str) -> Victim:
    """It can go, and another one takes its place; one that crashes would come back itself."""
    losses = {word: keep(replacement.lose_instance, part, LOSSES[word]) for word in (REMOVED, SHUT_DOWN)}

    def stop(world: World, seconds: float) -> None:
        replacement.stop_one(world, part, seconds)

    return Victim(
        f"an instance of the {part}", {**losses, "hangs": keep(hung_instance.hang_one, part)}, {_STOPPED: stop}
    )


def _all_of(part: str) -> Victim:
    def silence(world: World, seconds: float) -> None:
        hung_instance.silence(world, part, seconds)

    def stop(world: World, seconds: float) -> None:
        replacement.stop_all(world, part, seconds)

    return Victim(f"every instance of the {part}", troubles={"stops answering": silence, _STOPPED: stop})


def _of_website(hit: Callable[..., None], *words: Any) -> Callable[..., None]:
    """Each workload that serves the website is hit, one after the other, from the Ingress inwards."""

    def hit_all(world: World, *seconds: float) -> None:
        for part in world.installation.serving:
            hit(world, part, *words, *seconds)

    return hit_all


def _lose_instance(world: World, part: str, kind: str) -> None:
    world.things.put(replacement.lose_instance(world, part, kind))


def _hang_instance(world: World) -> None:
    world.things.put(hung_instance.hang_one(world, world.installation.application))


def _power_back(world: World) -> None:
    injector(world).end_all()


_APPLICATION = [
    Victim(
        "the application",
        {f"is set to one instance too {side}": keep(sizes.set_by_hand, side) for side in sizes.SIDES},
    ),
    Victim("the release", {"is withdrawn": rollout.take_back}),
]
_WEBSITE = [
    Victim("the database or cache that it uses", {CRASHES: dependencies.crash}),
    Victim(
        f"an instance of the {WEBSITE}",
        {word: _of_website(_lose_instance, LOSSES[word]) for word in (REMOVED, SHUT_DOWN)} | {"hangs": _hang_instance},
    ),
    Victim(
        f"every instance of the {WEBSITE}",
        troubles={
            "stops answering": _of_website(hung_instance.silence),
            "is stopped": _of_website(replacement.stop_all),
        },
    ),
]
_MACHINES = [
    Victim("this machine", {"loses its power": strike(nodes.cut_power), "gets its power back": _power_back}),
    Victim("every machine", troubles={"is without power": strike(cold_start.cut_all_power)}),
    Victim("every part of the system", {REMOVED: strike(cold_start.delete_everything)}),
]
