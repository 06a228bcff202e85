"""Every change of a workload's record, beside what its engine has done meanwhile."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby, pairwise

from holdfast import Unknown, World, attach_table
from holdfast_examples.persys_cloud.binding.checks import Check, moment_of
from holdfast_examples.persys_cloud.binding.cloud import COMPLETED, FAILED, RUNNING, STOPPED, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import Event
from holdfast_examples.persys_cloud.binding.records import WORKLOADS

_CLOCKS_S = 0.05  # by which the clocks of two machines may differ
_ENDED = (COMPLETED, FAILED, STOPPED)
_TRUE = Check("each status after what it tells of, in time, and with a reason", "The status of a workload was not true")


@dataclass(frozen=True, slots=True)
class Change:
    """A record has got another status, at a moment of the wall clock."""

    status: str
    reason: str
    at: float


@dataclass(frozen=True, slots=True)
class Story:
    """One workload from its order on."""

    order: Order
    changes: Sequence[Change]
    events: Sequence[Event]

    def complaints(self, limit: float) -> list[str]:
        """What was shown too early, too late, or without being so; `limit` in seconds."""
        found = [text for change in self.changes for text in self._untrue(change, limit)]
        found += [*self._left_unasked(), *self._unnoticed(limit)]
        if self.order.slow and "Pulling" not in (one.status for one in self.changes):
            found.append("the work in progress was never shown")
        return [f"{text} ({self.order.id})" for text in (found if self.changes else ["it has never had a record"])]

    def _untrue(self, change: Change, limit: float) -> Iterator[str]:
        status, before = change.status, [one for one in self.events if one.at <= change.at + _CLOCKS_S]
        starts, ends = ([one for one in before if one.action == action] for action in ("start", "die"))
        if not change.reason:
            yield f"it became {status} without a reason"
        if status == "Unknown":
            yield "a healthy container is reported as Unknown"
        elif status == FAILED and self.order.goal != FAILED:
            yield f"work in progress was called failed: {change.reason}"
        elif status == RUNNING and len({one.container for one in starts}) < self.order.services:
            yield (
                "Running was shown before any container ran"
                if not starts
                else "Running was shown before all services ran"
            )
        elif status in (COMPLETED, STOPPED) and not ends:
            yield f"{status} was shown before the container had ended"
        told = starts if status == RUNNING else ends if status in _ENDED else []
        if told and change.at - told[-1].at > limit:
            yield f"{status} was shown {change.at - told[-1].at:.1f} s after it was so"

    def _left_unasked(self) -> Iterator[str]:
        asked = ("Deleting", "Scheduled") if self.order.restarted else ("Deleting",)
        for earlier, later in pairwise(self.changes):
            if earlier.status in _ENDED and later.status not in asked:
                yield f"it went from {earlier.status} to {later.status}, and no customer had asked for it"

    def _unnoticed(self, limit: float) -> Iterator[str]:
        for end in (one for one in self.events if one.action == "die"):
            shown = [one.status for one in self.changes if one.at <= end.at + _CLOCKS_S][-1:]
            if shown == [RUNNING] and not any(end.at < one.at <= end.at + limit for one in self.changes):
                yield f"it was still shown as Running {limit:g} s after its container had ended"


def look(world: World) -> list[Story]:
    """Of every workload of the scenario, also of those that were removed."""
    cloud = cloud_of(world)
    histories = {one.id: cloud.records.history(WORKLOADS + one.id, one.stored_at) for one in cloud.orders}
    events, found = cloud.engines.events(cloud.started), []
    for order in cloud.orders:
        firsts = [next(same) for _, same in groupby(histories[order.id], key=lambda one: one["status"])]
        changes = [
            Change(one["status"], one.get("statusReason", ""), moment_of(one["statusUpdatedAt"])) for one in firsts
        ]
        found.append(Story(order, changes, [one for one in events if one.workload == order.id]))
    return found


def demand_true(world: World, limit: float) -> None:
    """Raises Broken unless every status has followed the engine within `limit` seconds, and never gone before it."""

    def complaints() -> list[str]:
        return [text for one in look(world) for text in one.complaints(limit)]

    if not (stories := look(world)):
        raise Unknown("nothing was ordered")
    rows = [(one.order.id, " → ".join(change.status for change in one.changes)) for one in stories]
    attach_table("Every status", ["workload", "in this order"], rows)
    _TRUE.soon(world, complaints)  # a container may have ended a moment ago; nothing else comes right by waiting
