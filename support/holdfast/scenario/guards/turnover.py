"""Waits, before the first fault, for pods that are coming or going in good order."""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime, timedelta

from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Broken, Deadline
from holdfast.kube.workloads import is_ready
from holdfast.scenario.judging.promised_return import FULL_STRENGTH_S
from holdfast.scenario.world import World

_KILLED_S = 10.0  # seconds after its grace period until a pod that does not exit is gone
_LONGEST_DEPARTURE_S = 600.0  # far above the usual grace periods of 30 to 120 s


def await_departures(world: World) -> None:
    """Waits for terminating pods, such as those that a rollout has just replaced, within their grace periods.

    One that takes longer is not waited for: the guards refuse any fault beside it.
    """
    system = world.installation

    def leaving(_: Deadline) -> list[str]:
        due = system.cluster.now() - timedelta(seconds=_KILLED_S)
        metadata = [body["metadata"] for part in system.profile.entries for body in system.parts.bodies(part)]
        dated = {one["name"]: one["deletionTimestamp"] for one in metadata if "deletionTimestamp" in one}
        return [name for name, until in dated.items() if datetime.fromisoformat(until) > due]

    nobody: ComplaintMatcher[list[str]] = without_complaints("no terminating pod", list)
    reason = "Instances that are on their way out must have left before anything is broken"
    world.eventually(leaving, nobody, _LONGEST_DEPARTURE_S, reason)


def await_arrivals(world: World) -> None:
    """Waits for pods that an autoscaler has just added. The guards refuse any fault beside one that stays unready."""
    system = world.installation
    scaled = [name for name, entry in system.profile.entries.items() if entry.autoscaler]

    def starting(_: Deadline) -> list[str]:
        unready = [body["metadata"] for part in scaled for body in system.parts.bodies(part) if not is_ready(body)]
        made = {one["name"]: one["creationTimestamp"] for one in unready if "deletionTimestamp" not in one}
        ages = {name: system.cluster.now() - datetime.fromisoformat(at) for name, at in made.items()}
        return [name for name, age in ages.items() if age.total_seconds() < FULL_STRENGTH_S]

    none: ComplaintMatcher[list[str]] = without_complaints("no starting pod", list)
    if scaled:
        with suppress(Broken):
            world.eventually(starting, none, FULL_STRENGTH_S, "New instances must be ready before anything is broken")
