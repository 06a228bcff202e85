"""Checks that the platform leaves alone the workloads that need no repair, and containers that it does not manage."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast import ScenarioFaults, Unknown, World
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import GONE, RUNNING, STOPPED, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container, ContainerEvent
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering, workload_state

_UNTOUCHED = CloudCheck(
    "each workload in its original container, started once and never repaired",
    "A workload that needed no repair was disturbed",
)


@dataclass(frozen=True, slots=True)
class UnmanagedContainer:
    """A container that was started directly on a server, and that the platform does not manage."""

    name: str


@dataclass(frozen=True, slots=True)
class Bystanders:
    """The state of the workloads that must stay undisturbed.

    `records` is None while a fault keeps the database down.
    """

    orders: Sequence[Order]
    containers: Sequence[Container]
    events: Sequence[ContainerEvent]
    records: Mapping[str, Record] | None
    page_errors: Mapping[str, Sequence[str]]
    unmanaged_name: str = ""

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each workload or unmanaged container that has been disturbed."""
        if self.unmanaged_name and not any(
            container.name == self.unmanaged_name and container.running for container in self.containers
        ):
            yield f"a container that the platform does not manage was stopped or removed ({self.unmanaged_name})"
        for order in self.orders:
            yield from (f"{problem} ({order.id})" for problem in self._find_disturbances(order))

    def _find_disturbances(self, order: Order) -> Iterator[str]:
        """Yield the signs that a workload was restarted, moved or repaired, or no longer responds."""
        containers = [container for container in self.containers if container.workload == order.id]
        starts = sum((event.workload, event.action) == (order.id, "start") for event in self.events)
        if starts > order.service_count:
            yield (
                "a healthy workload was started again"
                if order.expected_status == RUNNING
                else workload_state.STARTED_AGAIN
            )
        actual = [(container.server, container.running) for container in containers]
        expected = [(order.server, order.expected_status == RUNNING)] * order.service_count
        if actual != expected:
            yield (
                "the workload's containers have changed; "
                f"it should be {order.expected_status}, and only on {order.server}"
            )
        yield from self.page_errors.get(order.id, ())
        if self.records is not None:
            record = self.records.get(order.id, {"repairCount": "unknown"})
            if record.get("repairCount") or record.get("lastActionSuccess") is False:
                action = record.get("lastAction") or "failed"
                yield f"the workload's record shows a repair ({action})"


def create_bystanders(world: World) -> None:
    """Create a running, a stopped and a finished workload on the scenario's current server."""
    cloud = cloud_of(world)
    healthy, stopped, finished = kinds.web_server(cloud), kinds.web_server(cloud), kinds.job(cloud)
    for order in (healthy, stopped, finished):
        order.body["labels"] = cloud.pinning_labels(cloud.current_server)
    ordering.place_and_wait(world, [healthy, stopped, finished], meant=False)
    ordering.request_state_change(world, stopped, STOPPED)
    workload_state.wait_for_expected_status(world, [stopped])


def start_unmanaged_container(world: World) -> None:
    """Start an unmanaged container on the current server, with a name that begins with the current workload's id."""
    cloud = cloud_of(world)
    foreign = UnmanagedContainer(f"{cloud.current_order.id}-backup")
    world.things.put(foreign)
    cloud.engines.run_unmanaged(cloud.current_server, foreign.name)


def read_bystanders(world: World) -> Bystanders:
    """Read the state of the workloads that the scenario has not disrupted or removed.

    Raise Unknown if there are none.
    """
    cloud, foreign = cloud_of(world), world.things.find(UnmanagedContainer)
    orders = [order for order in cloud.orders if not (order.disrupted or order.expected_status == GONE)]
    if not orders:
        raise Unknown("there is no other workload to check: the scenario has disrupted or removed them all")
    records = None
    with contextlib.suppress(Unknown) if ScenarioFaults(world).is_ongoing() else contextlib.nullcontext():
        records = cloud.records.read(WORKLOADS + cloud.prefix)
    return Bystanders(
        orders,
        cloud.engines.containers(cloud.prefix),
        cloud.engines.events(cloud.scenario_started_at),
        records,
        workload_state.find_page_errors(
            cloud, [(order, order.server) for order in orders if order.expected_status == RUNNING]
        ),
        foreign.name if foreign else "",
    )


def assert_undisturbed(world: World, span: float) -> None:
    """Raise Broken if a workload that needs no repair has been disturbed, or is within the next `span` seconds."""
    _UNTOUCHED.assert_throughout(span, lambda: read_bystanders(world).complaints())
