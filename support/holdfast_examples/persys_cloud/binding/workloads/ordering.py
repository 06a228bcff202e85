"""The customers' actions: ordering, stopping, starting and removing workloads."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import cycle, islice
from typing import ClassVar

from holdfast import HttpResponse, Unknown, World, expect, format_value
from holdfast.plugin.checks import HttpResponses
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.persys_cloud.binding.access.turned_down import attempt
from holdfast_examples.persys_cloud.binding.checks import Check, count_from_now
from holdfast_examples.persys_cloud.binding.cloud import GONE, RUNNING, STOPPED, Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container
from holdfast_examples.persys_cloud.binding.operating.order_flow import ORDER
from holdfast_examples.persys_cloud.binding.settings import SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import Request
from holdfast_examples.persys_cloud.binding.workloads import kinds, sights
from holdfast_examples.persys_cloud.binding.workloads.kinds import Kind

_REPEATS = 10  # how often a duplicate order is sent
_PROMISED_RESPONSE_S = 2.0
_STARTED_ONCE = Check(
    "the order accepted as new once, and started once on one server",
    "An order that was sent several times was not started exactly once",
)


@dataclass(frozen=True, slots=True)
class Served(HttpResponses):
    """The responses to requests that must all succeed."""

    late_headline: ClassVar[str] = "A customer's request failed or took too long"
    answers: Sequence[HttpResponse]

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a problem for each request that failed or took longer than `limit` seconds."""
        if not self.answers:
            return ["no request was sent"]
        late = []
        failed = []
        for response in self.answers:
            if response.seconds > limit:
                late.append(
                    f"the customer had to wait {response.seconds:.2f} s for {response.path} ({response.request_id})"
                )
            if not 200 <= response.status < 300:
                failed.append(f"{response.method} {response.path}: {response.describe_error()}")
        return late + failed


def send(cloud: Cloud, orders: Sequence[Order], requests: Sequence[Request] = (), concurrency: int = 0) -> list[Order]:
    """Send orders through the gateway, or with the given `requests`, and return those that were accepted."""
    demand_open(cloud.profile, "answer_fields")
    requests = requests or [cloud.gateway.to("POST", ORDER, order.body) for order in orders]
    for order, response in zip(orders, cloud.ask_all(requests, concurrency), strict=True):
        order.answers.append(response)
    accepted = {}
    for order in orders:
        if any(response.json_field("workloadId") == order.id for response in order.answers):
            accepted[order.id] = order
    known_ids = {order.id for order in cloud.orders}
    cloud.orders += [order for order in accepted.values() if order.id not in known_ids]
    return list(accepted.values())


def _describe_failure(response: HttpResponse) -> str:
    """Describe why an order was not accepted, including the response time if that was too long."""
    description = response.describe_error()
    if not response.status:
        description = f"the gateway is unreachable: {description}"
    if response.seconds > _PROMISED_RESPONSE_S:
        description = f"the customer had to wait {response.seconds:.1f} s for an error: {description}"
    return description


def place(world: World, orders: Sequence[Order], concurrency: int = 0, *, meant: bool = True) -> None:
    """Send orders through the gateway. Raise Broken if any is not accepted, because later steps could not check it.

    With `meant`, they become the workloads that later steps refer to.
    """
    cloud = cloud_of(world)
    count_from_now(world)
    send(cloud, orders, concurrency=concurrency)
    world.things.put(Served([order.answers[-1] for order in orders]))
    refused = [f"{order.id}: {_describe_failure(order.answers[-1])}" for order in orders if order not in cloud.orders]
    problems = [*cloud.astray(), *refused] if refused else []
    Check("every order accepted", "A valid order was not accepted").now(problems)
    if meant:
        cloud.meant = orders


def order_several(world: World, count: int, workload_kinds: Sequence[Kind], concurrency: int) -> None:
    """Order `count` workloads, cycling through the kinds. If some are jobs, later steps refer only to those."""
    cloud = cloud_of(world)
    place(world, [kind(cloud) for kind in islice(cycle(workload_kinds), count)], concurrency)
    cloud.meant = [order for order in cloud.meant if order.goal != RUNNING] or cloud.meant


def have(world: World, orders: Sequence[Order], concurrency: int = 0, *, meant: bool = True) -> None:
    """Place the orders and wait until each workload has its expected status, or raise Broken.

    With `meant`, later steps refer to these workloads, and call the first one's server "this server".
    """
    place(world, orders, concurrency, meant=meant)
    sights.await_goals(world, orders)
    if meant:
        cloud_of(world).server = cloud_of(world).it.server


def wish(world: World, order: Order, goal: str) -> None:
    """Stop, start or remove a workload through the gateway, depending on `goal`. Raise Broken if that is rejected."""
    cloud, path = cloud_of(world), f"/workloads/{order.id}"
    request = cloud.gateway.to("PUT", f"{path}/desired-state", {"desiredState": goal})
    if goal == GONE:
        request, order.stored_at = cloud.gateway.to("DELETE", path), cloud.records.revision()
    count_from_now(world)
    expect(cloud.ask(request), answered(200, 202), "A customer cannot stop, start or remove a workload")
    order.goal, order.restarted = goal, order.restarted or goal == RUNNING


WISHES = {"stops": STOPPED, "starts": RUNNING, "removes": GONE}


def order_again(world: World) -> None:
    """Order a copy of the current workload under a new id, with the same server, port and resources."""
    cloud = cloud_of(world)
    place(
        world, [replace(cloud.it, body=cloud.it.body | {"id": cloud.new_id()}, goal=RUNNING, answers=[], stored_at=0)]
    )


def send_to_every_scheduler(world: World) -> None:
    """Send one order many times at once across all schedulers, and once more when its workload is running."""
    cloud = cloud_of(world)
    order, schedulers = kinds.web_server(cloud), cloud.parts.ready_pods(SCHEDULER)
    endpoints = islice(cycle(cloud.secure(SCHEDULER, pod.ip) for pod in schedulers), _REPEATS)
    send(cloud, [order] * _REPEATS, [endpoint.to("POST", ORDER, order.body) for endpoint in endpoints])
    sights.await_goals(world, [order])
    place(world, [order])


def send_one_after_the_other(world: World) -> None:
    """Send one order many times in sequence, so that every gateway uses every scheduler that it knows."""
    cloud = cloud_of(world)
    order = kinds.web_server(cloud)
    count_from_now(world)
    cloud.meant = send(cloud, [order] * _REPEATS, concurrency=1)
    world.things.put(Served(order.answers))


@dataclass(frozen=True, slots=True)
class Repeated:
    """The responses to an order that was sent several times, and how often its container was started."""

    answers: Sequence[HttpResponse]
    starts: int

    def complaints(self) -> Iterator[str]:
        """Yield problems unless the platform treated the duplicate requests as a single order."""
        accepted_as_new = sum(response.json_field("repeated") is False for response in self.answers)
        if accepted_as_new != 1:
            yield f"the same order was accepted as new {accepted_as_new} times"
        distinct = {
            (response.status, response.json_field("workloadId"), response.json_field("nodeId"))
            for response in self.answers
        }
        if len(distinct) != 1:
            yield f"the responses differ in status, workload or server: {format_value(sorted(map(str, distinct)))}"
        if self.starts != 1:
            yield f"the workload was started {self.starts} times"


def look_at_repeated(world: World) -> Repeated:
    """Return the responses to the current order, and the number of times that its container was started."""
    cloud = cloud_of(world)
    events = cloud.engines.events(cloud.started)
    return Repeated(cloud.it.answers, sum((event.workload, event.action) == (cloud.it.id, "start") for event in events))


def demand_started_once(world: World) -> None:
    """Raise Broken unless all responses name the same workload, and its container was started exactly once."""
    _STARTED_ONCE.now(look_at_repeated(world).complaints())


def _send_conflicting_order(world: World) -> InvalidRequests:
    """Send an order with the current workload's id but different content, which must be rejected."""
    cloud = cloud_of(world)
    other = cloud.it.body | {"envVars": {"OTHER": "content"}}
    return attempt(world, "Another order with the same id", [cloud.gateway.to("POST", ORDER, other)], [cloud.it.id])


def _request_missing_workloads(world: World) -> InvalidRequests:
    """Try to read, delete and start a workload that never existed, and each one that the scenario has removed."""
    cloud = cloud_of(world)
    ids = [cloud.new_id(), *(order.id for order in cloud.orders if order.goal == GONE)]
    requests = []
    for workload_id in ids:
        path = f"/workloads/{workload_id}"
        requests.append(cloud.gateway.to("GET", path))
        requests.append(cloud.gateway.to("DELETE", path))
        if cloud.own.stop_and_start:
            requests.append(cloud.gateway.to("PUT", f"{path}/desired-state", {"desiredState": RUNNING}))
    return attempt(world, "A request for a workload that does not exist", requests, ids)


def container_of(cloud: Cloud, order: Order) -> Container:
    """Return a running container of the workload. Raise Unknown if there is none."""
    for container in cloud.engines.containers(order.id):
        if container.workload == order.id and container.running:
            return container
    raise Unknown(f"the workload {order.id} has no running container")


ERRANDS: Mapping[str, Callable[[World], object]] = {
    "orders the same port and the same share of the server again": order_again,
    "sends one order ten times at once to all schedulers, and again later": send_to_every_scheduler,
    "sends one order ten times, one after the other": send_one_after_the_other,
    "sends a different order with the same id": _send_conflicting_order,
    "tries to see, start and remove workloads that are not there": _request_missing_workloads,
}
