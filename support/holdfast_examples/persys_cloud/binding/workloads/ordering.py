"""The customers' actions: ordering, stopping, starting and removing workloads."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import cycle, islice
from typing import ClassVar

from holdfast import HttpResponse, Unknown, World, expect, format_value
from holdfast.plugin.checks import HttpResponses
from holdfast_examples.common.binding.rejections import InvalidRequests
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.persys_cloud.binding.access.rejected_requests import send_invalid_requests
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import GONE, RUNNING, STOPPED, Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.engines import Container
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.settings import SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import EndpointRequest
from holdfast_examples.persys_cloud.binding.workloads import kinds, workload_state
from holdfast_examples.persys_cloud.binding.workloads.kinds import OrderFactory

_REPEATS = 10  # how often a duplicate order is sent
_PROMISED_RESPONSE_S = 2.0
_STARTED_ONCE = CloudCheck(
    "the order accepted as new once, and started once on one server",
    "An order that was sent several times was not started exactly once",
)


@dataclass(frozen=True, slots=True)
class OrderResponses(HttpResponses):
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


def send_orders(
    cloud: Cloud, orders: Sequence[Order], requests: Sequence[EndpointRequest] = (), concurrency: int = 0
) -> list[Order]:
    """Send orders through the gateway, or with the given `requests`, and return those that were accepted."""
    requests = requests or [cloud.gateway.build_request("POST", ORDER_PATH, order.body) for order in orders]
    for order, response in zip(orders, cloud.send_all(requests, concurrency), strict=True):
        order.responses.append(response)
        order.first_server = order.first_server or cloud.server_name(response.json_field("node_id") or "")
    accepted = {}
    for order in orders:
        if any(response.status == 200 for response in order.responses):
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


def place_orders(world: World, orders: Sequence[Order], concurrency: int = 0, *, meant: bool = True) -> None:
    """Send orders through the gateway. Raise Broken if any is not accepted, because later steps could not check it.

    With `meant`, they become the workloads that later steps refer to.
    """
    cloud = cloud_of(world)
    start_limit_timer(world)
    send_orders(cloud, orders, concurrency=concurrency)
    world.things.put(OrderResponses([order.responses[-1] for order in orders]))
    refused = [f"{order.id}: {_describe_failure(order.responses[-1])}" for order in orders if order not in cloud.orders]
    problems = [*cloud.discovery_problems(), *refused] if refused else []
    CloudCheck("every order accepted", "A valid order was not accepted").assert_now(problems)
    if meant:
        cloud.current_orders = orders


def assert_id_returned(world: World) -> None:
    """Raise Broken unless the response to the current order contains the workload's id, under any name."""
    workload_id, response = read_order_response(world)
    problems = [] if workload_id in response.text else [f"the response is {response.text.strip()}"]
    CloudCheck("the workload's id in the response", "A customer is not told the id of a workload").assert_now(problems)


def read_order_response(world: World) -> tuple[str, HttpResponse]:
    """Return the current workload's id, and the first response to its order."""
    order = cloud_of(world).current_order
    return order.id, order.responses[0]


def order_several(world: World, count: int, workload_kinds: Sequence[OrderFactory], concurrency: int) -> None:
    """Order `count` workloads, cycling through the kinds. If some are jobs, later steps refer only to those."""
    cloud = cloud_of(world)
    place_orders(world, [kind(cloud) for kind in islice(cycle(workload_kinds), count)], concurrency)
    jobs = [order for order in cloud.current_orders if order.expected_status != RUNNING]
    if jobs:
        cloud.current_orders = jobs


def place_and_wait(world: World, orders: Sequence[Order], concurrency: int = 0, *, meant: bool = True) -> None:
    """Place the orders and wait until each workload has its expected status, or raise Broken.

    A non-zero `concurrency` limits the number of simultaneous requests.
    With `meant`, later steps refer to these workloads, and call the first one's server "this server".
    """
    place_orders(world, orders, concurrency, meant=meant)
    workload_state.wait_for_expected_status(world, orders)
    if meant:
        cloud_of(world).current_server = cloud_of(world).current_order.server


def request_state_change(world: World, order: Order, goal: str) -> None:
    """Stop, start or remove a workload through the gateway, depending on `goal`. Raise Broken if that is rejected."""
    cloud, path = cloud_of(world), f"/workloads/{order.id}"
    request = cloud.gateway.build_request("PUT", f"{path}/desired-state", {"desiredState": goal})
    if goal == GONE:
        request, order.last_known_revision = cloud.gateway.build_request("DELETE", path), cloud.records.revision()
    start_limit_timer(world)
    expect(cloud.send_request(request), has_http_status(200, 202), "A customer cannot stop, start or remove a workload")
    order.expected_status, order.restarted = goal, order.restarted or goal == RUNNING


STATUS_BY_VERB = {"stops": STOPPED, "starts": RUNNING, "removes": GONE}


def order_again(world: World) -> None:
    """Order a copy of the current workload under a new id, with the same server, port and resources."""
    cloud = cloud_of(world)
    place_orders(
        world,
        [
            replace(
                cloud.current_order,
                body=cloud.current_order.body | {"id": cloud.new_id()},
                expected_status=RUNNING,
                responses=[],
                first_server="",
                last_known_revision=0,
            )
        ],
    )


def send_to_every_scheduler(world: World) -> None:
    """Send one order many times at once across all schedulers, and once more when its workload is running."""
    cloud = cloud_of(world)
    order, schedulers = kinds.web_server(cloud), cloud.parts.ready_pods(SCHEDULER)
    endpoints = islice(cycle(cloud.secure(SCHEDULER, pod.ip) for pod in schedulers), _REPEATS)
    send_orders(
        cloud, [order] * _REPEATS, [endpoint.build_request("POST", ORDER_PATH, order.body) for endpoint in endpoints]
    )
    workload_state.wait_for_expected_status(world, [order])
    place_orders(world, [order])


def send_one_after_the_other(world: World) -> None:
    """Send one order many times in sequence, so that every gateway uses every scheduler that it knows."""
    cloud = cloud_of(world)
    order = kinds.web_server(cloud)
    start_limit_timer(world)
    cloud.current_orders = send_orders(cloud, [order] * _REPEATS, concurrency=1)
    world.things.put(OrderResponses(order.responses))


@dataclass(frozen=True, slots=True)
class RepeatedOrder:
    """The responses to an order that was sent several times, and how often its container was started."""

    responses: Sequence[HttpResponse]
    starts: int
    marks_repeats: bool = True  # the published product's responses do not

    def complaints(self) -> Iterator[str]:
        """Yield problems unless the platform treated the duplicate requests as a single order."""
        flags = [response.json_field("repeated") for response in self.responses]
        if self.marks_repeats and flags.count(False) != 1:
            yield f"the same order was accepted as new {flags.count(False)} times"
        distinct = {
            (response.status, response.json_field("workloadId"), response.json_field("node_id"))
            for response in self.responses
        }
        if len(distinct) != 1:
            yield f"the responses differ in status, workload or server: {format_value(sorted(map(str, distinct)))}"
        if self.starts != 1:
            yield f"the workload was started {self.starts} times"


def read_repeated_order(world: World) -> RepeatedOrder:
    """Return the responses to the current order, and the number of times that its container was started."""
    cloud = cloud_of(world)
    events = cloud.engines.events(cloud.scenario_started_at)
    return RepeatedOrder(
        cloud.current_order.responses,
        sum((event.workload, event.action) == (cloud.current_order.id, "start") for event in events),
        cloud.own.answer_fields,
    )


def assert_started_once(world: World) -> None:
    """Raise Broken unless all responses name the same workload, and its container was started exactly once."""
    _STARTED_ONCE.assert_now(read_repeated_order(world).complaints())


def _send_conflicting_order(world: World) -> InvalidRequests:
    """Send an order with the current workload's id but different content, which must be rejected."""
    cloud = cloud_of(world)
    other = cloud.current_order.body | {"envVars": {"OTHER": "content"}}
    return send_invalid_requests(
        world,
        "Another order with the same id",
        [cloud.gateway.build_request("POST", ORDER_PATH, other)],
        [cloud.current_order.id],
    )


def _request_missing_workloads(world: World) -> InvalidRequests:
    """Try to read, delete and start a workload that never existed, and each one that the scenario has removed."""
    cloud = cloud_of(world)
    ids = [cloud.new_id(), *(order.id for order in cloud.orders if order.expected_status == GONE)]
    requests = []
    for workload_id in ids:
        path = f"/workloads/{workload_id}"
        requests.append(cloud.gateway.build_request("GET", path))
        requests.append(cloud.gateway.build_request("DELETE", path))
        if cloud.own.stop_and_start:
            requests.append(cloud.gateway.build_request("PUT", f"{path}/desired-state", {"desiredState": RUNNING}))
    return send_invalid_requests(world, "A request for a workload that does not exist", requests, ids)


def find_running_container(cloud: Cloud, order: Order) -> Container:
    """Return a running container of the workload. Raise Unknown if there is none."""
    for container in cloud.engines.containers(order.id):
        if container.workload == order.id and container.running:
            return container
    raise Unknown(f"the workload {order.id} has no running container")


CUSTOMER_ACTIONS: Mapping[str, Callable[[World], object]] = {
    "orders the same port and the same share of the server again": order_again,
    "sends one order ten times at once to all schedulers, and again later": send_to_every_scheduler,
    "sends one order ten times, one after the other": send_one_after_the_other,
    "sends a different order with the same id": _send_conflicting_order,
    "tries to see, start and remove workloads that are not there": _request_missing_workloads,
}
