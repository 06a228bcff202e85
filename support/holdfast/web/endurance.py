"""Customers who go on and on: what they get is judged elsewhere, here what the system needs for them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Unknown
from holdfast.report.attach import attach_table
from holdfast.scenario import traffic
from holdfast.scenario.incident import wait_until
from holdfast.scenario.installation import Installation
from holdfast.scenario.world import World
from holdfast.web.metrics import figures_of
from holdfast.workloads.replacement import Taken

_MEGABYTE = 2**20
# What an instance needs, by the names that the libraries of Prometheus give it, and by how much it may grow all the
# same: by a tenth, or by what a few more requests at the same moment take.
MEMORY, _GROWTH = "process_resident_memory_bytes", 0.1
_NEEDS = {
    MEMORY: ("memory", _MEGABYTE, " MB", 8),
    "process_open_fds": ("connections and files", 1, "", 20),
    "process_threads": ("threads", 1, "", 8),
}
_BEGUN = "process_start_time_seconds"
_SETTLED = 0.1  # of the time: by then whatever is made for the first customers has been made
_LONGEST_S = 780.0  # customers end by themselves after 900 s, and need some of them to begin and to end

MetricsByPod = Mapping[str, Mapping[str, float]]  # instance -> name of a figure -> value


@dataclass(frozen=True, slots=True)
class Endurance:
    """The figures of each instance that tells its memory, soon after the beginning and at the end."""

    early: MetricsByPod
    late: MetricsByPod


def watch(world: World, doing: str, seconds: float) -> Endurance:
    """Customers do this for so long; what they get counts from the moment at which they do it steadily.

    Raises Unknown when that is longer than customers can go on.
    """
    if seconds > _LONGEST_S:
        raise Unknown(f"customers go on for {_LONGEST_S / 60:g} minutes at most: run a longer watch again and again")
    system = world.installation
    traffic.begin(world, customers := system.customers(doing))
    customers.warm_up(world.suite.limits.warm_up)
    rates, begun = customers.run.journal.rates, SYSTEM_CLOCK.now()
    needed = int(seconds * sum(rates[name] for name in customers.groups or rates))
    world.things.put(Taken(customers.run.mark("watched"), needed))
    wait_until(world, begun + _SETTLED * seconds, "The customers do not go on")
    early = _read(system)
    wait_until(world, begun + seconds, "The customers do not go on")
    seen = Endurance(early, _read(system))
    rows = [
        (name, what, f"{first:.0f}{unit}", f"{last:.0f}{unit}") for name, what, unit, first, last, _ in _needs(seen)
    ]
    attach_table(f"What each instance needed in {seconds:g} s", ["instance", "of", "at first", "at last"], rows)
    return seen


def _read(system: Installation) -> MetricsByPod:
    pods = [(part, pod) for part in system.profile.workloads for pod in system.parts.ready_pods(part)]
    told = {pod.name: figures_of(system, part, pod) for part, pod in pods}
    return {name: figures for name, figures in told.items() if MEMORY in figures}


def _needs(seen: Endurance) -> Iterator[tuple[str, str, str, float, float, int]]:
    """Instance, what it needs, the unit, how much at first and at last, and the slack; of all that both times tell."""
    for name in sorted(seen.early.keys() & seen.late.keys()):
        for figure, (what, size, unit, slack) in _NEEDS.items():
            if figure in seen.early[name] and figure in seen.late[name]:
                yield name, what, unit, seen.early[name][figure] / size, seen.late[name][figure] / size, slack


def needs_no_more() -> ComplaintMatcher[Endurance]:
    """Matches when every instance has lived on, and needs no more than at first. Raises Unknown when none tells it."""

    def complaints(seen: Endurance) -> list[str]:
        if not seen.early:
            raise Unknown(f"no instance tells how much memory it needs ({MEMORY})")
        same = {name for name, late in seen.late.items() if late.get(_BEGUN) == seen.early.get(name, {}).get(_BEGUN)}
        return [f"{name} did not live to the end" for name in seen.early.keys() - same] + [
            f"{name} needs more {what} with every request: {first:.0f}{unit}, then {last:.0f}{unit}"
            for name, what, unit, first, last, slack in _needs(seen)
            if last - first > max(slack, _GROWTH * first)
        ]

    return without_complaints("as much of everything at the end as soon after the beginning", complaints)
