"""How often, and when, a workload was tried that cannot run."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from holdfast import World
from holdfast_examples.persys_cloud.binding.checks import Check, moment_of
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.settings import AGENT
from holdfast_examples.persys_cloud.binding.workloads.sights import REPAIRS

_CYCLE_S = 2.0  # repairs are made in cycles, so that two equal pauses can differ by so much
_LEFT = Check("no further attempt", "A workload that has failed is tried again although nobody has asked for it")
_AGAIN = Check("one more attempt", "A workload that has failed is not tried again when its customer asks for it")


@dataclass(frozen=True, slots=True)
class GivenUp:
    """How many attempts there had been when it had failed."""

    attempts: int


def look(world: World) -> list[float]:
    """The moment of each attempt: when the engine started it, or the agent found nothing to start."""
    cloud = cloud_of(world)
    name = cloud.it.id
    starts = [one.at for one in cloud.engines.events(cloud.started) if (one.workload, one.action) == (name, "start")]
    return starts or [moment_of(line["ts"]) for line in cloud.lines(AGENT, event="task_failed", workload_id=name)]


def against(moments: Sequence[float], attempts: int) -> Iterator[str]:
    """Why these are not so many attempts with growing pauses. Of a few the first pauses are shorter than a cycle."""
    pauses = [later - earlier for earlier, later in pairwise(moments)]
    if len(moments) != attempts:
        yield f"it was tried {len(moments)} times"
    elif attempts > REPAIRS and pauses[-1] <= min(pauses) + _CYCLE_S:  # a busy server stretches any of them
        yield f"the pauses do not grow: {', '.join(f'{one:.1f} s' for one in pauses)}"


def demand_tried(world: World, attempts: int) -> None:
    """Raises Broken unless it was tried exactly so often."""
    check = Check(f"{attempts} attempts, with growing pauses", "A workload that cannot run was not tried as promised")
    check.now(against(look(world), attempts))
    world.things.put(GivenUp(attempts))


def demand_left_alone(world: World, span: float) -> None:
    """Raises Broken when it is tried again within so many seconds."""
    before = world.things.get(GivenUp).attempts
    _LEFT.during(span, lambda: [] if len(look(world)) == before else ["it was tried again"])


def demand_tried_again(world: World, limit: float) -> None:
    """Raises Broken unless it is tried again in time."""
    before = world.things.get(GivenUp).attempts
    _AGAIN.within(world, limit, lambda: [] if len(look(world)) > before else ["it was not tried"])
