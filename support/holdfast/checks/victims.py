"""The fault targets of any system, by the features' wording, each with its faults."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from holdfast.base.waiting import Unknown
from holdfast.checks import cold_start, dependencies, maintenance, nodes, places, silence
from holdfast.checks.autoscaler import sizes
from holdfast.checks.completeness import WEBSITE
from holdfast.checks.workloads import hung_instance, replacement, rollout
from holdfast.scenario import disturbances
from holdfast.scenario.disturbances import Aim, Maker
from holdfast.scenario.fault_injection import injector
from holdfast.scenario.incident import let_happen
from holdfast.scenario.victim import CRASHES, LOSSES, REMOVED, SHUT_DOWN, Trouble, Victim, keep, strike
from holdfast.scenario.workloads import Workload
from holdfast.scenario.world import World

_STOPPED, _SILENT = "is stopped", "stops answering"


def general(parts: Iterable[str]) -> list[Victim]:
    """`parts` are the names of the profile's workloads."""
    named = list(parts)
    victims = [*_APPLICATION, *_MACHINES, *map(_instance_of, named), *map(_all_of, named)]
    victims += [*map(_disk_of, named), *maintenance.VICTIMS]
    return [*victims, *_WEBSITE]  # last: it wins over a workload that a profile calls so, too


def _instance_of(part: str) -> Victim:
    """It can go, and another one takes its place; one that crashes would come back itself."""
    losses = {word: keep(replacement.lose_instance, part, LOSSES[word]) for word in (REMOVED, SHUT_DOWN)}

    def stop(world: World, seconds: float) -> None:
        replacement.stop_one(world, part, seconds)

    aim = _aim(part, every=False)
    troubles = {_STOPPED: stop, _SILENT: _frozen(aim)}
    return Victim(f"an instance of the {part}", {**losses, "hangs": keep(hung_instance.hang_one, part)}, troubles, aim)


def _aim(part: str, *, every: bool) -> Aim:
    """At all ready pods of a workload, or at the first by name. Without a name: of what serves the website last."""

    def hit(world: World, make: Maker) -> None:
        workload = world.the(Workload, part or world.installation.application)
        pods = sorted(workload.ready_pods(), key=lambda pod: pod.name)[: None if every else 1]
        if not pods:
            raise Unknown(f"the {workload.name} has no ready pod")
        let_happen(world, make(workload, pods), pods)

    return hit


def _frozen(aim: Aim) -> Trouble:
    return lambda world, seconds: aim(world, lambda workload, pods: workload.frozen(pods, seconds))


def _disk_of(part: str) -> Victim:
    def fill(world: World, seconds: float) -> None:
        _aim(part, every=False)(world, disturbances.full(seconds))

    return Victim(f"the disk of an instance of the {part}", troubles={"is full": fill})


def _all_of(part: str) -> Victim:
    def freeze(world: World, seconds: float) -> None:
        hung_instance.silence(world, part, seconds)

    def stop(world: World, seconds: float) -> None:
        replacement.stop_all(world, part, seconds)

    return Victim(f"every instance of the {part}", {}, {_SILENT: freeze, _STOPPED: stop}, _aim(part, every=True))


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
        aim=_aim("", every=True),
    ),
    Victim("the release", {"is withdrawn": rollout.take_back}),
]
_WEBSITE = [
    Victim("the database or cache that it uses", {CRASHES: dependencies.crash}, {"is silent": silence.silence_store}),
    Victim("the name service", troubles={"is silent": silence.silence_names}),
    Victim(
        "a zone with an instance of the website", troubles={"is cut off from the network": strike(places.lose_zone)}
    ),
    Victim(
        f"an instance of the {WEBSITE}",
        {word: _of_website(_lose_instance, LOSSES[word]) for word in (REMOVED, SHUT_DOWN)} | {"hangs": _hang_instance},
        {_SILENT: _frozen(_aim("", every=False))},
        _aim("", every=False),
    ),
    Victim(
        f"every instance of the {WEBSITE}",
        troubles={
            "stops answering": _of_website(hung_instance.silence),
            "is stopped": _of_website(replacement.stop_all),
        },
        aim=_aim("", every=True),
    ),
]
_MACHINES = [
    Victim("this machine", {"loses its power": strike(nodes.cut_power), "gets its power back": _power_back}),
    Victim("every machine", troubles={"is without power": strike(cold_start.cut_all_power)}),
    Victim("every part of the system", {REMOVED: strike(cold_start.delete_everything)}),
]
