"""Customers who go on and on: what they get is judged elsewhere, here what the system needs for them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from support.components import traffic
from support.components.incident import wait_until
from support.components.installation import Installation
from support.components.web.metrics import figures_of
from support.components.workloads.replacement import Taken
from support.evidence.attach import attach_table
from support.matchers import ComplaintMatcher, without_complaints
from support.waiting import SYSTEM_CLOCK, Unknown
from support.world import World

_MEMORY = "process_resident_memory_bytes"  # as every program tells it that uses a library of Prometheus
_SETTLED = 0.1  # of the time: by then whatever is made for the first customers has been made
_GROWTH, _MEGABYTE = 0.1, 2**20  # by so much of it the memory may grow all the same, or by so many bytes:
_SLACK = 8 * _MEGABYTE

Memory = Mapping[str, float]  # instance -> bytes


@dataclass(frozen=True, slots=True)
class Endurance:
    """The memory of each instance that tells it, soon after the beginning and at the end."""

    early: Memory
    late: Memory


def watch(world: World, doing: str, seconds: float) -> Endurance:
    """Customers do this for so long; what they get counts from the moment at which they do it steadily."""
    system = world.installation
    traffic.begin(world, system.customers(doing))
    world.traffic.warm_up(world.suite.limits.warm_up)
    world.traffic.watched, begun = seconds, SYSTEM_CLOCK.now()
    world.things.put(Taken(world.traffic.run.mark("watched")))
    wait_until(world, begun + _SETTLED * seconds, "The customers do not go on")
    early = _read(system)
    wait_until(world, begun + seconds, "The customers do not go on")
    seen = Endurance(early, _read(system))
    rows = [(name, *(f"{one.get(name, 0) / _MEGABYTE:.0f} MB" for one in (early, seen.late))) for name in early]
    attach_table(f"Memory in {seconds:g} s", ["instance", "at first", "at last"], rows)
    return seen


def _read(system: Installation) -> Memory:
    pods = [(part, pod) for part in system.profile.workloads for pod in system.parts.ready_pods(part)]
    told = {pod.name: figures_of(system, part, pod).get(_MEMORY, 0.0) for part, pod in pods}
    return {name: memory for name, memory in told.items() if memory}


def needs_no_more() -> ComplaintMatcher[Endurance]:
    """Matches when the memory of no instance has grown. Raises Unknown when none tells it."""

    def complaints(seen: Endurance) -> list[str]:
        if not seen.early:
            raise Unknown(f"no instance tells how much memory it needs ({_MEMORY})")
        gone = [f"{name} did not live to the end" for name in seen.early.keys() - seen.late.keys()]
        grown = {name: (memory, seen.late[name]) for name, memory in seen.early.items() if name in seen.late}
        return gone + [
            f"{name} needs more memory with every request: {early / _MEGABYTE:.0f} MB, then {late / _MEGABYTE:.0f} MB"
            for name, (early, late) in grown.items()
            if late - early > max(_SLACK, _GROWTH * early)
        ]

    return without_complaints("as much memory at the end as soon after the beginning", complaints)
