"""Checks how often, and with what backoff, the platform retries a workload that cannot start."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from holdfast import World
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, parse_timestamp
from holdfast_examples.persys_cloud.binding.cloud import cloud_of
from holdfast_examples.persys_cloud.binding.settings import AGENT
from holdfast_examples.persys_cloud.binding.workloads.workload_state import MAX_REPAIRS

_CYCLE_S = 2.0  # repairs run in cycles, so two equal pauses can appear to differ by this much
_NOT_RETRIED = CloudCheck("no further attempt", "A failed workload was retried without its customer's request")
_RETRIED = CloudCheck("one more attempt", "A failed workload was not retried at its customer's request")


@dataclass(frozen=True, slots=True)
class FinalAttemptCount:
    """The number of start attempts after which the platform gave up on a workload."""

    attempts: int


def read_start_attempts(world: World) -> list[float]:
    """Return the Unix time of each attempt to start the current workload.

    The times come from the engine's events, or from the agent's log if no container ever started.
    """
    cloud = cloud_of(world)
    name = cloud.current_order.id
    starts = [
        event.at
        for event in cloud.engines.events(cloud.scenario_started_at)
        if (event.workload, event.action) == (name, "start")
    ]
    return starts or [
        parse_timestamp(line["ts"]) for line in cloud.read_log_events(AGENT, event="task_failed", workload_id=name)
    ]


def backoff_problems(attempt_times: Sequence[float], expected_count: int) -> Iterator[str]:
    """Yield a problem unless there were `expected_count` start attempts with growing pauses between them.

    Growth is only checked for a full series of retries, because the first pauses are shorter than a repair cycle.
    """
    pauses = [later - earlier for earlier, later in pairwise(attempt_times)]
    if len(attempt_times) != expected_count:
        yield f"the platform tried to start the workload {len(attempt_times)} times instead of {expected_count}"
    elif expected_count > MAX_REPAIRS and pauses[-1] <= min(pauses) + _CYCLE_S:  # a busy server can stretch any pause
        lengths = ", ".join(f"{pause:.1f} s" for pause in pauses)
        yield f"the pauses between attempts do not grow: {lengths}"


def assert_attempt_count(world: World, attempts: int) -> None:
    """Raise Broken unless the platform made exactly this many attempts to start the workload, with backoff."""
    check = CloudCheck(
        f"{attempts} attempts, with growing pauses", "A workload that cannot run was not retried as promised"
    )
    check.assert_now(backoff_problems(read_start_attempts(world), attempts))
    world.things.put(FinalAttemptCount(attempts))


def assert_not_retried(world: World, span: float) -> None:
    """Raise Broken if the platform retries the failed workload during the next `span` seconds."""
    before = world.things.get(FinalAttemptCount).attempts
    _NOT_RETRIED.assert_throughout(
        span, lambda: [] if len(read_start_attempts(world)) == before else ["the workload was retried"]
    )


def assert_retried(world: World, limit: float) -> None:
    """Raise Broken unless the platform retries the failed workload within `limit` seconds."""
    before = world.things.get(FinalAttemptCount).attempts
    _RETRIED.assert_within(
        world, limit, lambda: [] if len(read_start_attempts(world)) > before else ["the workload was not retried"]
    )
