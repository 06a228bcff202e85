"""Compares the history of a workload's status with the events of its container engine."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby, pairwise

from holdfast import Unknown, World, attach_table
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, parse_timestamp
from holdfast_examples.persys_cloud.binding.cloud import COMPLETED, FAILED, RUNNING, STOPPED, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import ContainerEvent
from holdfast_examples.persys_cloud.binding.records import WORKLOADS

_CLOCK_SKEW_S = 0.05  # tolerated between two nodes
_ENDED = (COMPLETED, FAILED, STOPPED)
_ACCURATE = CloudCheck(
    "each status shown promptly after the container's event, with a reason", "The status of a workload was wrong"
)


@dataclass(frozen=True, slots=True)
class StatusChange:
    """A change of a workload's status, with its Unix time."""

    status: str
    reason: str
    at: float


@dataclass(frozen=True, slots=True)
class StatusHistory:
    """All status changes and container events of one workload."""

    order: Order
    changes: Sequence[StatusChange]
    events: Sequence[ContainerEvent]

    def complaints(self, limit: float) -> list[str]:
        """Return a problem for each status that was wrong, too early, or more than `limit` seconds late."""
        if not self.changes:
            return [f"the workload never had a database record ({self.order.id})"]
        problems: list[str] = []
        for change in self.changes:
            problems.extend(self._check_change(change, limit))
        problems.extend(self._find_unrequested_changes())
        problems.extend(self._find_unnoticed_exits(limit))
        if self.order.starts_slowly and "Pulling" not in (change.status for change in self.changes):
            problems.append("the status Pulling was never shown during the slow start")
        return [f"{problem} ({self.order.id})" for problem in problems]

    def _check_change(self, change: StatusChange, limit: float) -> Iterator[str]:
        """Yield problems if a status change has no reason, contradicts the container's events, or came too late."""
        status = change.status
        earlier_events = [event for event in self.events if event.at <= change.at + _CLOCK_SKEW_S]
        starts = [event for event in earlier_events if event.action == "start"]
        exits = [event for event in earlier_events if event.action == "die"]
        if not change.reason:
            yield f"the status changed to {status} without a reason"
        if status == "Unknown":
            yield "a healthy container is reported as Unknown"
        elif status == FAILED and self.order.expected_status != FAILED:
            yield f"a workload that should succeed was shown as Failed: {change.reason}"
        elif status == RUNNING and len({event.container for event in starts}) < self.order.service_count:
            if starts:
                yield "the status Running was shown before all services ran"
            else:
                yield "the status Running was shown before any container ran"
        elif status in (COMPLETED, STOPPED) and not exits:
            yield f"the status {status} was shown before the container had ended"

        if status == RUNNING and starts:
            delay_s = change.at - starts[-1].at
        elif status in _ENDED and exits:
            delay_s = change.at - exits[-1].at
        else:
            return
        if delay_s > limit:
            yield f"the status {status} was shown {delay_s:.1f} s after the container had reached that state"

    def _find_unrequested_changes(self) -> Iterator[str]:
        """Yield a problem for each time that the workload left a final status without the customer's request."""
        allowed = ("Deleting", "Scheduled") if self.order.restarted else ("Deleting",)
        for earlier, later in pairwise(self.changes):
            if earlier.status in _ENDED and later.status not in allowed:
                yield f"the status changed from {earlier.status} to {later.status} without the customer's request"

    def _find_unnoticed_exits(self, limit: float) -> Iterator[str]:
        """Yield a problem for each container exit after which the status stayed Running for `limit` seconds."""
        for event in self.events:
            if event.action != "die":
                continue
            earlier_statuses = [change.status for change in self.changes if change.at <= event.at + _CLOCK_SKEW_S]
            noticed = any(event.at < change.at <= event.at + limit for change in self.changes)
            if earlier_statuses[-1:] == [RUNNING] and not noticed:
                yield f"the workload was still shown as Running {limit:g} s after its container had ended"


def read_status_histories(world: World) -> list[StatusHistory]:
    """Return the status history of every workload in the scenario, including removed ones."""
    cloud = cloud_of(world)
    versions = {
        order.id: cloud.records.history(WORKLOADS + order.id, order.last_known_revision) for order in cloud.orders
    }
    events = cloud.engines.events(cloud.scenario_started_at)
    histories = []
    for order in cloud.orders:
        changes = []
        for status, records in groupby(versions[order.id], key=lambda record: record["status"]):
            first = next(records)
            changes.append(
                StatusChange(status, first.get("statusReason", ""), parse_timestamp(first["statusUpdatedAt"]))
            )
        histories.append(StatusHistory(order, changes, [event for event in events if event.workload == order.id]))
    return histories


def assert_status_accurate(world: World, limit: float) -> None:
    """Raise Broken unless each status change came within `limit` seconds after the container's event, never before."""

    def complaints() -> Iterator[str]:
        for history in read_status_histories(world):
            yield from history.complaints(limit)

    histories = read_status_histories(world)
    if not histories:
        raise Unknown("nothing was ordered")
    rows = []
    for history in histories:
        rows.append((history.order.id, " → ".join(change.status for change in history.changes)))
    attach_table("Status history", ["workload", "statuses"], rows)
    _ACCURATE.assert_eventually(world, complaints)  # polls only because a container may have exited a moment ago
