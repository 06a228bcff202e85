"""Several kinds of traffic in one scenario, such as the website's customers and writers to its database.

Checks read `world.traffic` and `world.incident`. Those hold the selected stream, and this module stores the
others. All streams keep running, and every fault is marked in all their journals.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from holdfast.scenario.traffic import Traffic
from holdfast.scenario.world import TrafficState, World

CUSTOMERS = "customers"  # the name of the website's stream; a store's stream is named by its noun


@dataclass(slots=True)
class _Streams:
    selected: str
    waiting: dict[str, TrafficState] = field(default_factory=dict)


def select(world: World, name: str) -> None:
    """Make `world.traffic` and `world.incident` those of the named stream. A new stream has neither yet."""
    streams = world.things.find(_Streams)
    if streams is None:
        world.things.put(_Streams(name))
    elif name != streams.selected:
        streams.waiting[streams.selected] = world.swap_traffic(streams.waiting.pop(name, TrafficState()))
        streams.selected = name


@contextmanager
def selecting(world: World, name: str) -> Iterator[None]:
    """Select another stream for a `with` block."""
    previous = selected(world)
    select(world, name)
    try:
        yield
    finally:
        select(world, previous)


def selected(world: World) -> str:
    """Return the name of the selected stream, or an empty string if the scenario has no named streams."""
    streams = world.things.find(_Streams)
    return streams.selected if streams else ""


def others(world: World, *, only_running: bool = True) -> list[str]:
    """Return the names of the streams that have traffic and are not selected."""
    streams = world.things.find(_Streams)
    names = []
    for name, state in streams.waiting.items() if streams else ():
        if state.traffic and not (only_running and state.traffic.running_probes.stopped):
            names.append(name)
    return names


def running(world: World) -> list[Traffic]:
    """Return the traffic of every stream that has not been stopped, whether it is selected or not."""
    streams = world.things.find(_Streams)
    waiting = [state.traffic for state in streams.waiting.values()] if streams else []
    return [traffic for traffic in (world.find_traffic(), *waiting) if traffic and not traffic.running_probes.stopped]
