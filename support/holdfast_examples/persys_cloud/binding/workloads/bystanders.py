"""Workloads to which nothing was done on purpose, and containers of others: nothing may happen to them."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast import ScenarioFaults, Unknown, World
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import GONE, RUNNING, STOPPED, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container, Event
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering, sights

_ALONE = Check(
    "each in the same container, started once, never repaired", "A workload that needs no repair was touched"
)


@dataclass(frozen=True, slots=True)
class Foreign:
    """A container that somebody else has started on a server."""

    name: str


@dataclass(frozen=True, slots=True)
class Bystanders:
    """They and their witnesses at one look; `records` is None while the database is away on purpose."""

    orders: Sequence[Order]
    containers: Sequence[Container]
    events: Sequence[Event]
    records: Mapping[str, Record] | None
    wrong_pages: Mapping[str, Sequence[str]]
    foreign: str = ""

    def complaints(self) -> Iterator[str]:
        """Who was touched, and how."""
        if self.foreign and not any(one.name == self.foreign and one.running for one in self.containers):
            yield f"the container of somebody else was stopped or removed ({self.foreign})"
        for order in self.orders:
            yield from (f"{text} ({order.id})" for text in self._of(order))

    def _of(self, order: Order) -> Iterator[str]:
        own = [one for one in self.containers if one.workload == order.id]
        starts = sum((one.workload, one.action) == (order.id, "start") for one in self.events)
        if starts > order.services:
            yield "a healthy workload was started again" if order.goal == RUNNING else sights.STARTED_AGAIN
        if [(one.server, one.running) for one in own] != [(order.server, order.goal == RUNNING)] * order.services:
            yield f"it is no longer {order.goal} on {order.server} alone"
        yield from self.wrong_pages.get(order.id, ())
        if self.records is not None:
            record = self.records.get(order.id, {"repairCount": "unknown"})
            if record.get("repairCount") or record.get("lastActionSuccess") is False:
                yield f"its record tells of a repair ({record.get('lastAction') or 'failed'})"


def gather(world: World) -> None:
    """A healthy, a stopped and a finished workload on this server."""
    cloud = cloud_of(world)
    healthy, stopped, finished = kinds.web_server(cloud), kinds.web_server(cloud), kinds.job(cloud)
    for order in (healthy, stopped, finished):
        order.body["labels"] = kinds.only_on(cloud.server)
    ordering.have(world, [healthy, stopped, finished], meant=False)
    ordering.wish(world, stopped, STOPPED)
    sights.await_goals(world, [stopped])


def start_foreign(world: World) -> None:
    """A container of somebody else on this server, whose name begins like that of the first workload."""
    cloud = cloud_of(world)
    world.things.put(foreign := Foreign(f"{cloud.it.id}-backup"))
    cloud.engines.run_foreign(cloud.server, foreign.name)


def look(world: World) -> Bystanders:
    """Everything but what was hit or removed. Raises Unknown when that is nothing."""
    cloud, foreign = cloud_of(world), world.things.find(Foreign)
    orders = [one for one in cloud.orders if not (one.hit or one.goal == GONE)]
    if not orders:
        raise Unknown("there is no other workload")
    records = None
    with contextlib.suppress(Unknown) if ScenarioFaults(world).is_ongoing() else contextlib.nullcontext():
        records = cloud.records.read(WORKLOADS + cloud.prefix)
    return Bystanders(
        orders,
        cloud.engines.containers(cloud.prefix),
        cloud.engines.events(cloud.started),
        records,
        sights.wrong_pages(cloud, [(one, one.server) for one in orders if one.goal == RUNNING]),
        foreign.name if foreign else "",
    )


def demand_left_alone(world: World, span: float) -> None:
    """Raises Broken when one of them has been touched so far, or is within so many seconds."""
    _ALONE.during(span, lambda: look(world).complaints())
