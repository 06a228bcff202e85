"""What can be hit on purpose and how, in the words of the features: each word with the fault behind it."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from holdfast.autoscaler import sizes
from holdfast.checks import cold_start, nodes
from holdfast.checks.completeness import WEBSITE
from holdfast.scenario.fault_injection import injector
from holdfast.scenario.victim import Loss as Loss
from holdfast.scenario.victim import Trouble as Trouble
from holdfast.scenario.victim import Victim as Victim
from holdfast.scenario.world import World
from holdfast.stores.postgres import failures
from holdfast.stores.redis import durability, roles
from holdfast.stores.redis import failover as cache
from holdfast.workloads import hung_instance, replacement, rollout

# The kinds of loss that the components know, by the words of the features. What crashes is started again in its place;
# what is killed without warning is gone, and another one has to be made.
CRASHES, REMOVED, SHUT_DOWN = "crashes", "is killed without warning", "is shut down"
_STOPPED = "is stopped"
_KINDS = {CRASHES: "killed", REMOVED: "deleted", SHUT_DOWN: "deleted gently"}


def general(parts: Iterable[str]) -> list[Victim]:
    """Everything that any system may have; `parts` are the names of what has instances."""
    named = list(parts)
    victims = [*_DATABASE, *_CACHE, *_APPLICATION, *_MACHINES, *map(_instance_of, named), *map(_all_of, named)]
    return [*victims, *_WEBSITE]  # last: what a profile calls so, too, is a part of it


def strike(make: Callable[..., Any], *words: Any) -> Callable[..., None]:
    """What is broken becomes the scenario's incident."""

    def hit(world: World, *seconds: float) -> None:
        world.incident = make(world, *words, *seconds)

    return hit


def keep(make: Callable[..., Any], *words: Any) -> Callable[..., None]:
    """What is known of it is kept beside the incident, if there is one."""

    def hit(world: World, *seconds: float) -> None:
        world.things.put(make(world, *words, *seconds))

    return hit


def _instance_of(part: str) -> Victim:
    """It can go, and another one takes its place; one that crashes would come back itself."""
    losses = {word: keep(replacement.lose_instance, part, _KINDS[word]) for word in (REMOVED, SHUT_DOWN)}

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
    """Each workload that serves the website is hit, one after the other, from the entrance inwards."""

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


def _ways(make: Callable[..., Any], *words: str) -> dict[str, Loss]:
    return {word: strike(make, _KINDS[word]) for word in words}


def _copy(name: str, role: str) -> Victim:
    return Victim(f"the {name} copy of the database", troubles={"freezes": strike(failures.freeze_follower, role)})


_DATABASE = [
    Victim("the database", {CRASHES: failures.crash}),
    Victim(
        "the leading database",
        {**_ways(failures.lose_leader, CRASHES, REMOVED), "hands over to a copy": strike(failures.ask_for_handover)},
        {"freezes": strike(failures.freeze_leader)},
    ),
    Victim("the disk of the leading database", troubles={"is full": strike(failures.fill_volume)}),
    Victim("the watchdog of the leading database", troubles={"freezes": strike(failures.freeze_supervisor)}),
    Victim(
        "the new leading database",
        {word: keep(failures.lose_successor, _KINDS[word]) for word in (CRASHES, REMOVED)},
    ),
    _copy("first", "synchronous"),
    _copy("second", "other"),
    Victim(
        "every database",
        {"is restarted": failures.restart_all_members, REMOVED: strike(failures.lose_all)},
        {"freezes": strike(failures.freeze_all)},
    ),
    Victim(
        "the former leader",  # of the database
        {"stores something that no customer is told about": keep(failures.go_own_way)},
    ),
]
_CACHE = [
    Victim(
        "the leading cache server",
        _ways(cache.lose_master, CRASHES, REMOVED),
        {"stops answering": strike(cache.pause_master)},
    ),
    Victim("a copy of the cache", {REMOVED: keep(roles.lose_first_follower)}),
    Victim("every copy of the cache", troubles={"stops answering": strike(cache.pause_followers)}),
    Victim(
        "every cache server",
        {"is lost, one after the other": keep(durability.lose_every_server)},
        {"stops answering": strike(cache.pause_all)},
    ),
]
_APPLICATION = [
    Victim(
        "the application",
        {f"is set to one instance too {side}": keep(sizes.set_by_hand, side) for side in sizes.SIDES},
        {"is cut off from the database": strike(failures.cut_application_off)},
    ),
    Victim("the release", {"is withdrawn": rollout.take_back}),
]
_WEBSITE = [
    Victim(
        f"an instance of the {WEBSITE}",
        {word: _of_website(_lose_instance, _KINDS[word]) for word in (REMOVED, SHUT_DOWN)} | {"hangs": _hang_instance},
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
    Victim(
        "the machine of the leading database",
        {"loses its power": strike(failures.cut_power)},
        {"is cut off from the network": strike(failures.cut_off)},
    ),
    Victim("this machine", {"loses its power": strike(nodes.cut_power), "gets its power back": _power_back}),
    Victim("every machine", troubles={"is without power": strike(cold_start.cut_all_power)}),
    Victim("every part of the system", {REMOVED: strike(cold_start.delete_everything)}),
]
