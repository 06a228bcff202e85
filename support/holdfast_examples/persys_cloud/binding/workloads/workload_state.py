"""Reads a workload's state from the API, the database, the container engines and its ports, and checks that
they agree.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from holdfast import Unknown, World, format_value
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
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
from holdfast_examples.persys_cloud.binding.records import Record
from holdfast_examples.persys_cloud.binding.settings import AGENT
from holdfast_examples.persys_cloud.binding.tls_requests import TlsEndpoint

STATUSES = {"running": RUNNING, "stopped": STOPPED, "completed": COMPLETED, "failed": FAILED}
MAX_REPAIRS = 5  # the promised number of repairs before the platform gives up
STARTED_AGAIN = "a stopped or finished workload was started again"
_NOT_SHOWN = "does not show"
_PAGE_TIMEOUT_S = 2.0
_PAGE_CONCURRENCY = 8
_ALL_RUNNING = CloudCheck(
    "each workload shown as running, with one container per service on its assigned server", "A workload is not running"
)
_REMOVED = CloudCheck("no record, no container and no volume", "A workload was not removed completely")


@dataclass(frozen=True, slots=True)
class WorkloadState:
    """A snapshot of one workload: its record, its status in the API, its containers and any errors from its pages."""

    order: Order
    record: Record | None
    api_status: str  # the status that the customer sees; empty when it is not in the list
    containers: Sequence[Container]
    page_errors: Sequence[str] = ()
    fetched: bool = True
    status_lags: bool = False  # the published product updates it once a minute, so only steps about it check it

    @property
    def running_count(self) -> int:
        """The number of the workload's containers that are running."""
        return sum(container.running for container in self.containers)


def read_states(cloud: Cloud, orders: Sequence[Order]) -> list[WorkloadState]:
    """Return the current state of these workloads. Raise Unknown if the API, the database or an engine fails."""
    api_statuses = {name: workload["status"] for name, workload in cloud.list_workloads().items()}
    records, containers = cloud.read_workloads(cloud.prefix), cloud.engines.containers(cloud.prefix)
    for order in orders:
        order.first_server = order.first_server or records.get(order.id, {}).get("nodeId", "")
    running_ids = {container.workload for container in containers if container.running}
    placements = [(order, records.get(order.id, {}).get("nodeId", "")) for order in orders if order.id in running_ids]
    page_errors = find_page_errors(cloud, placements)
    calls = " ".join(cloud.github_requests(cloud.prefix)) if any(order.clone_marker for order in orders) else ""
    return [
        WorkloadState(
            order,
            records.get(order.id),
            api_statuses.get(order.id, ""),
            [container for container in containers if container.workload == order.id],
            page_errors.get(order.id, ()),
            order.clone_marker in calls,
            status_lags=not cloud.own.answer_fields,
        )
        for order in orders
    ]


def find_page_errors(cloud: Cloud, placements: Iterable[tuple[Order, str]]) -> dict[str, list[str]]:
    """Request the pages of each (order, server) pair, and return the errors by workload id."""
    addresses = {pod.name: pod.ip for pod in cloud.parts.pods(AGENT)}
    pages = []
    requests = []
    for order, server in placements:
        if address := addresses.get(server):
            for port, path, expected_text in order.pages:
                pages.append((order, port, path, expected_text))
                requests.append(TlsEndpoint(f"http://{address}:{port}").build_request("GET", path))
    responses = cloud.send_all(requests, _PAGE_CONCURRENCY, _PAGE_TIMEOUT_S)
    errors: dict[str, list[str]] = {}
    for (order, port, path, expected_text), response in zip(pages, responses, strict=True):
        if expected_text not in response.text:
            without_value = expected_text.partition("=")[0]  # a variable's value may be a secret
            error = response.error or f'{path} {_NOT_SHOWN} "{without_value}"'
            errors.setdefault(order.id, []).append(f"port {port}: {error}")
    return errors


def status_problems(state: WorkloadState, goal: str) -> list[str]:
    """Return a problem for each way in which a workload's state contradicts the expected status `goal`."""
    if state.record is None:
        return [f"an accepted order was lost: {state.order.id} has no record"]
    status = state.record["status"]
    if goal == RUNNING:
        problems = list(_running_problems(state, state.record))
    else:
        problems = list(_ended_problems(state, state.record, goal))
    if not problems and state.api_status != status:
        api_status = state.api_status or "nothing"
        problems = [f"the customer sees {api_status}, but the status in the database is {status}"]
    return [f"{problem} ({state.order.id})" for problem in problems]


def _running_problems(state: WorkloadState, record: Record) -> Iterator[str]:
    """Yield the problems of a workload that should be running and responding on its assigned server."""
    status, server = record["status"], record["nodeId"]
    if elsewhere := {container.server for container in state.containers} - {server}:
        yield f"the workload is on {', '.join(sorted(elsewhere))}, but is assigned to {server}"
    elif len(state.containers) > state.order.service_count:
        yield f"the workload has {len(state.containers)} containers instead of {state.order.service_count}"
    elif state.running_count < state.order.service_count:
        reason = record.get("statusReason", "without a reason")
        yield f"{_explain_missing_containers(state, status)}: the status is {status}, {reason}"
    elif status != RUNNING and not state.status_lags:
        yield f"a healthy container is reported as {status}"
    elif not state.fetched:
        yield "the repository was never fetched"
    else:
        published_ports: set[int] = set()
        for container in state.containers:
            published_ports |= container.ports
        all_published = all(port in published_ports for port, *_ in state.order.pages)
        for error in state.page_errors:
            if all_published and _NOT_SHOWN not in error:
                yield f"the workload runs on {server}, but cannot be reached: {error}"
            else:
                yield f"the container lacks the ordered settings: {error}"


def _explain_missing_containers(state: WorkloadState, status: str) -> str:
    """Return the most likely reason why some of a workload's containers are not running."""
    if not state.fetched:
        return "the repository was never fetched"
    if status in ("Exited", "Missing"):
        return "the platform noticed that the container is down, but did not repair it"
    if state.order.disrupted and (status == RUNNING or state.status_lags):
        return "the platform did not notice that the container is down"
    if status in ("Scheduled", RUNNING) and not state.containers:
        return "an accepted order was never carried out"
    return f"only {state.running_count} of {state.order.service_count} containers are running"


def _ended_problems(state: WorkloadState, record: Record, goal: str) -> Iterator[str]:
    """Yield the problems of a workload that should have ended with the status `goal`: Stopped, Completed or Failed."""
    status, reason, order = record["status"], str(record.get("statusReason")), state.order
    if goal != FAILED and record.get("repairCount") and not order.disrupted:
        yield STARTED_AGAIN
    elif status != goal:
        if goal == FAILED and record.get("retryCount", 0) > MAX_REPAIRS:
            yield "a workload that cannot start is retried beyond the limit"
        else:
            yield f"the status is {status} instead of {goal}: {reason}"
    elif state.running_count >= order.service_count:
        yield f"the workload is shown as {status} although it is running"
    elif order.expected_reason not in reason:
        yield f'the status reason does not mention "{order.expected_reason}": {reason}'
    elif order.exit_code is not None:
        codes = [record.get("exitCode"), *(container.exit_code for container in state.containers)]
        if codes != [order.exit_code] * (1 + order.service_count):
            yield f"the record and the engine show the exit codes {format_value(codes)} instead of {order.exit_code}"


def read_expected_running(world: World) -> list[WorkloadState]:
    """Return the state of every workload that should be running. Raise Unknown if there is none."""
    cloud = cloud_of(world)
    if cloud.orders and all(order.expected_status != RUNNING for order in cloud.orders):
        raise Unknown("this step needs a workload that should be running, but all are jobs, stopped or removed")
    return read_states(cloud, _require_orders([order for order in cloud.orders if order.expected_status == RUNNING]))


def read_current_workloads(world: World) -> list[WorkloadState]:
    """Return the state of the workloads that the current step refers to. Raise Unknown if there are none."""
    cloud = cloud_of(world)
    return read_states(cloud, _require_orders(cloud.current_orders))


def _require_orders(orders: Sequence[Order]) -> Sequence[Order]:
    """Return the orders unchanged. Raise Unknown if there are none."""
    if not orders:
        raise Unknown("this step needs a workload, but no matching order has been accepted")
    return orders


def _all_status_problems(states: Iterable[WorkloadState], goal: str | None = None) -> Iterator[str]:
    """Yield the problems of workloads that should have the status `goal`, or by default what each order expects."""
    for state in states:
        yield from status_problems(state, state.order.expected_status if goal is None else goal)


def assert_all_running(world: World, limit: float) -> None:
    """Raise Broken unless every workload that should be running does so within `limit` seconds."""
    _ALL_RUNNING.assert_within(world, limit, lambda: _all_status_problems(read_expected_running(world), RUNNING))


def assert_status(world: World, goal: str, limit: float) -> None:
    """Raise Broken unless the API, the database and the engines all show the status `goal` within `limit` seconds."""
    check = CloudCheck(f"{goal} in the API, in the database and on the server", f"A workload is not shown as {goal}")

    def complaints() -> Iterator[str]:
        states = [replace(state, status_lags=False) for state in read_current_workloads(world)]
        return _all_status_problems(states, goal)

    check.assert_within(world, limit, complaints)


def wait_for_expected_status(world: World, orders: Sequence[Order]) -> None:
    """Wait until each workload has its expected status, or raise Broken. Use this to set up a scenario."""
    cloud = cloud_of(world)
    check = CloudCheck(
        "every workload as it was ordered", "An order was not carried out, although no fault was injected"
    )
    extra_s = world.suite.limits.at_rest + len(orders)  # a second for each
    check.assert_eventually(world, lambda: _all_status_problems(read_states(cloud, orders)), extra_s)


def find_leftovers(world: World) -> list[str]:
    """Describe each container, record and volume that removed workloads have left behind."""
    cloud = cloud_of(world)
    removed = [order for order in cloud.orders if order.expected_status == GONE]
    leftovers = []
    for state in read_states(cloud, _require_orders(removed)):
        name = state.order.id
        for container in state.containers:
            leftovers.append(f"the container of a removed workload is still on {container.server} ({name})")
        if state.record or state.api_status:
            leftovers.append(f"{name} still has a record")
        for _, volume in cloud.engines.volumes(name):
            leftovers.append(f"the volume {volume} still exists")
    return leftovers


def assert_removed(world: World, limit: float) -> None:
    """Raise Broken unless the removed workloads' records, containers and volumes are gone within `limit` seconds."""
    _REMOVED.assert_within(world, limit, lambda: find_leftovers(world))
