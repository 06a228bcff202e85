"""A workload as each witness has it: the customer's list, the database, the engines, and its own ports."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass

from holdfast import Unknown, World, format_value
from holdfast_examples.persys_cloud.binding.checks import Check
from holdfast_examples.persys_cloud.binding.cloud import (
    COMPLETED,
    FAILED,
    GONE,
    RUNNING,
    STOPPED,
    Cloud,
    Order,
    cloud_of,
)
from holdfast_examples.persys_cloud.binding.engines import Container
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT
from holdfast_examples.persys_cloud.binding.tls_requests import TlsEndpoint

STATUSES = {"running": RUNNING, "stopped": STOPPED, "completed": COMPLETED, "failed": FAILED}
REPAIRS = 5  # that are promised before a workload is given up
STARTED_AGAIN = "a stopped or finished workload was started again"
_NOT_SHOWN = "does not show"
_PAGE_S, _AT_ONCE = 2.0, 8  # seconds for a page of a workload, and so many at the same time
_RUN = Check("each in one container for each service, on its server alone, shown as running", "A workload does not run")
_GONE = Check("no record, no container and no volume", "Something of a workload that was removed is left")


@dataclass(frozen=True, slots=True)
class Sight:
    """One workload at one look."""

    order: Order
    record: Record | None
    shown: str  # the status that the customer sees; empty when it is not in the list
    containers: Sequence[Container]
    wrong_pages: Sequence[str] = ()
    fetched: bool = True

    @property
    def running(self) -> int:
        """How many of its containers run."""
        return sum(one.running for one in self.containers)


def read(cloud: Cloud, orders: Sequence[Order]) -> list[Sight]:
    """These workloads now. Raises Unknown when a witness does not answer."""
    shown = {one["id"]: one["status"] for one in cloud.shown("/workloads", "workloads")}
    records, containers = cloud.records.read(WORKLOADS + cloud.prefix), cloud.engines.containers(cloud.prefix)
    for order in orders:
        order.first_on = order.first_on or records.get(order.id, {}).get("nodeId", "")
    servers = {one.workload: one.server for one in containers if one.running}
    wrong = wrong_pages(
        cloud, [(one, records.get(one.id, {}).get("nodeId", "")) for one in orders if one.id in servers]
    )
    calls = " ".join(cloud.calls_at_github(cloud.prefix)) if any(one.fetched_by for one in orders) else ""
    return [
        Sight(
            order,
            records.get(order.id),
            shown.get(order.id, ""),
            [one for one in containers if one.workload == order.id],
            wrong.get(order.id, ()),
            order.fetched_by in calls,
        )
        for order in orders
    ]


def wrong_pages(cloud: Cloud, placed: Iterable[tuple[Order, str]]) -> dict[str, list[str]]:
    """Workload -> what is wrong with its pages on that server."""
    addresses = {pod.name: pod.ip for pod in cloud.parts.pods(AGENT)}
    pages = [
        (order, addresses[server], *page) for order, server in placed if addresses.get(server) for page in order.pages
    ]
    requests = [TlsEndpoint(f"http://{address}:{port}").to("GET", path) for _, address, port, path, _ in pages]
    found: dict[str, list[str]] = {}
    for (order, _, port, path, words), answer in zip(pages, cloud.ask_all(requests, _AT_ONCE, _PAGE_S), strict=True):
        if words not in answer.text:
            what = answer.error or f'{path} {_NOT_SHOWN} "{words.partition("=")[0]}"'
            found.setdefault(order.id, []).append(f"port {port}: {what}")
    return found


def against(seen: Sight, goal: str) -> list[str]:
    """Why a workload is not as it should be with this status, by any witness."""
    if seen.record is None:
        return [f"an accepted order was lost: {seen.order.id} has no record"]
    status = seen.record["status"]
    found = list(_not_running(seen, seen.record) if goal == RUNNING else _not_ended(seen, seen.record, goal))
    if not found and seen.shown != status:
        found = [f"the customer sees {seen.shown or 'nothing'}, the record says {status}"]
    return [f"{text} ({seen.order.id})" for text in found]


def _not_running(seen: Sight, record: Record) -> Iterator[str]:
    status, server = record["status"], record["nodeId"]
    if elsewhere := {one.server for one in seen.containers} - {server}:
        yield f"it is on {', '.join(sorted(elsewhere))}, although its record names {server}"
    elif len(seen.containers) > seen.order.services:
        yield f"it has {len(seen.containers)} containers instead of {seen.order.services}"
    elif seen.running < seen.order.services:
        yield _why_not(seen, status) + f": it is {status}, {record.get('statusReason')}"
    elif status != RUNNING:
        yield f"a healthy container is reported as {status}"
    elif not seen.fetched:
        yield "the repository was never fetched"
    else:
        published = all(any(port in one.ports for one in seen.containers) for port, *_ in seen.order.pages)
        for text in seen.wrong_pages:
            cut_off = published and _NOT_SHOWN not in text
            cause = f"it runs on {server}, but cannot be reached" if cut_off else "the container lacks what was ordered"
            yield f"{cause}: {text}"


def _why_not(seen: Sight, status: str) -> str:
    if not seen.fetched:
        return "the repository was never fetched"
    if status in ("Exited", "Missing"):
        return "the loss was noticed, but nothing was repaired"
    if status == RUNNING and seen.order.hit:
        return "the loss was not noticed"
    if status in ("Scheduled", RUNNING) and not seen.containers:
        return "an accepted order was never carried out"
    return f"{seen.running} of {seen.order.services} containers run"


def _not_ended(seen: Sight, record: Record, goal: str) -> Iterator[str]:
    status, reason, order = record["status"], str(record.get("statusReason")), seen.order
    if goal != FAILED and record.get("repairCount") and not order.hit:
        yield STARTED_AGAIN
    elif status != goal:
        endless = goal == FAILED and record.get("retryCount", 0) > REPAIRS
        yield (
            "a hopeless workload is tried again and again" if endless else f"it is {status} instead of {goal}, {reason}"
        )
    elif seen.running >= order.services:
        yield f"it is shown as {status} although it runs"
    elif order.cause not in reason:
        yield f'the reason does not name "{order.cause}": {reason}'
    elif order.exit_code is not None:
        codes = [record.get("exitCode"), *(one.exit_code for one in seen.containers)]
        if codes != [order.exit_code] * (1 + order.services):
            yield f"record and engine have the exit codes {format_value(codes)} instead of {order.exit_code}"


def look_at_running(world: World) -> list[Sight]:
    """Every workload of the scenario that is to run. Raises Unknown when there is none."""
    cloud = cloud_of(world)
    if cloud.orders and all(one.goal != RUNNING for one in cloud.orders):
        raise Unknown("the sentence does not fit: every workload of the scenario is a job, stopped or removed")
    return read(cloud, _some([one for one in cloud.orders if one.goal == RUNNING]))


def look_at_meant(world: World) -> list[Sight]:
    """The workloads that the scenario speaks of. Raises Unknown when there is none."""
    cloud = cloud_of(world)
    return read(cloud, _some(cloud.meant))


def _some(orders: Sequence[Order]) -> Sequence[Order]:
    if not orders:
        raise Unknown("no order has been accepted that the sentence could speak of")
    return orders


def demand_running(world: World, limit: float) -> None:
    """Raises Broken unless everything runs in time that is to run."""
    _RUN.within(world, limit, lambda: (text for one in look_at_running(world) for text in against(one, RUNNING)))


def demand_status(world: World, goal: str, limit: float) -> None:
    """Raises Broken unless all witnesses agree on this status in time."""
    check = Check(f"{goal} for the customer, in the record and on the server", f"A workload is not shown as {goal}")
    check.within(world, limit, lambda: (text for one in look_at_meant(world) for text in against(one, goal)))


def await_goals(world: World, orders: Sequence[Order]) -> None:
    """For what a scenario begins with. Raises Broken unless each comes to be as it is to be."""
    cloud = cloud_of(world)
    check = Check("every workload as it was ordered", "Nothing was broken on purpose, but an order is not carried out")
    patience = world.suite.limits.at_rest + len(orders)  # a second for each
    check.soon(world, lambda: (text for one in read(cloud, orders) for text in against(one, one.order.goal)), patience)


def remains(world: World) -> list[str]:
    """What is there of the workloads that were removed."""
    cloud = cloud_of(world)
    found = []
    for seen in read(cloud, _some([one for one in cloud.orders if one.goal == GONE])):
        name = seen.order.id
        found += [f"the container of a removed workload is still on {one.server} ({name})" for one in seen.containers]
        found += [f"{name} still has a record"] if seen.record or seen.shown else []
        found += [f"the volume {volume} is still there" for _, volume in cloud.engines.volumes(name)]
    return found


def demand_gone(world: World, limit: float) -> None:
    """Raises Broken unless nothing is left in time of what was removed."""
    _GONE.within(world, limit, lambda: remains(world))
