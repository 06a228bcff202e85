"""Load tests: how many workloads the platform starts, and how quickly each route of the gateway responds."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import cycle, islice
from math import ceil

from holdfast import Unknown, World, attach_table
from holdfast.plugin.traffic import Attempt, HttpProbe, ProbePlan
from holdfast_examples.persys_cloud.binding import reporting
from holdfast_examples.persys_cloud.binding.access import github
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import RUNNING, Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.settings import GATEWAY
from holdfast_examples.persys_cloud.binding.tls_requests import EndpointRequest
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering, workload_state

_MINUTE_S = 60
_BATCH_SIZE = 5  # scheduled orders that are passed to the observer at once
_LEAD_TIME_S = 1.0  # time for the first batch to reach the observer
_RATE_PER_ROUTE = 5.0  # requests per second
_TIMEOUT_S = 12.0  # above the limit, so that a late response is measured as late
# Only these routes get a new connection for each request. For all routes, the handshakes would saturate a slow core.
_NEW_CONNECTION_ROUTES = ("status", "order", "sign-in")
_UNDER_LOAD = "under load"


@dataclass(frozen=True, slots=True)
class OrderStream:
    """All orders of a load test, accepted or not, and the Unix time on the cluster at which it began."""

    orders: Sequence[Order]
    started_at: float
    started_ids: set[str] = field(default_factory=set)  # ids of the workloads that were seen running and then removed


def order_steadily(world: World, per_minute: int, seconds: float) -> OrderStream:
    """Order workloads at a fixed rate, cycling through all kinds, and report the response times."""
    cloud = cloud_of(world)
    count = round(per_minute * seconds / _MINUTE_S)
    orders, started_at = [kind(cloud) for kind in islice(cycle(kinds.EVERY_KIND), count)], cloud.now()
    stream, first_send_at = OrderStream(orders, started_at), cloud.now() + _LEAD_TIME_S
    planned = [
        replace(
            cloud.gateway.build_request("POST", ORDER_PATH, order.body),
            send_at=first_send_at + index * _MINUTE_S / per_minute,
        )
        for index, order in enumerate(orders)
    ]
    for index in range(0, len(orders), _BATCH_SIZE):
        ordering.send_orders(cloud, orders[index : index + _BATCH_SIZE], planned[index : index + _BATCH_SIZE])
        _remove_started_workloads(cloud, stream)
    start_limit_timer(world)
    durations = (order.responses[0].seconds if order in cloud.orders else None for order in orders)
    reporting.report_durations("orders of every kind", _UNDER_LOAD, cloud.now() - started_at, durations)
    return stream


def _remove_started_workloads(cloud: Cloud, stream: OrderStream) -> None:
    """Record which workloads of the load test are running, and remove them if the gateway can.

    Removing them all at the end would delay the scenarios that run in parallel.
    """
    with contextlib.suppress(Unknown):  # then they are counted later
        sent = [order for order in cloud.orders if order.id not in stream.started_ids]
        running = [
            state.order.id
            for state in workload_state.read_states(cloud, sent)
            if not workload_state.status_problems(state, RUNNING)
        ]
        stream.started_ids.update(running)
        if cloud.own.workload_routes:
            cloud.send_all([cloud.gateway.build_request("DELETE", f"/workloads/{name}") for name in running])


@dataclass(frozen=True, slots=True)
class StartResults:
    """The results of a load test's orders by workload kind, and the minutes since the test began.

    Each result says why the workload is not running, or is empty if it has started.
    """

    by_kind: Mapping[str, Sequence[str]]
    minutes: float

    @property
    def starts_per_minute(self) -> float:
        """The average number of workloads started per minute."""
        return sum(results.count("") for results in self.by_kind.values()) / self.minutes

    def success_rate_problems(self, percent: float) -> Iterator[str]:
        """Yield a problem for each kind of workload of which at most `percent` percent have started."""
        for kind, orders in self.by_kind.items():
            problems = [problem for problem in orders if problem]
            if (len(orders) - len(problems)) * 100 <= percent * len(orders):
                yield f"{len(problems)} of {len(orders)} {kind} workloads are not running, for example: {problems[0]}"


def read_start_results(world: World) -> StartResults:
    """Return which workloads of the load test have started, and why the others have not."""
    cloud = cloud_of(world)
    stream = world.things.get(OrderStream)
    results: dict[str, list[str]] = {}
    for state in workload_state.read_states(cloud, stream.orders):
        order = state.order
        problems = (
            workload_state.status_problems(state, RUNNING)
            if order in cloud.orders
            else [f"rejected: {order.responses[0]}"]
        )
        result = "" if order.id in stream.started_ids else "; ".join(problems)
        results.setdefault(order.body["type"], []).append(result)
    return StartResults(results, (cloud.now() - stream.started_at) / _MINUTE_S)


def assert_share_running(world: World, percent: float, limit: float) -> None:
    """Raise Broken unless over `percent` percent of each workload kind run within `limit` seconds of the
    last order.
    """
    check = CloudCheck(f"more than {percent:g} % of each kind running", "Too many orders are not carried out")
    check.assert_within(world, limit, lambda: read_start_results(world).success_rate_problems(percent))


def assert_throughput(world: World, threshold: int) -> None:
    """Raise Broken unless the load test started more than `threshold` workloads per minute."""
    started = read_start_results(world)
    rows = [(kind, len(results), results.count("")) for kind, results in started.by_kind.items()]
    rate = f"{started.starts_per_minute:.1f} workloads a minute"
    attach_table(rate, ["kind", "ordered", "running"], rows)
    check = CloudCheck(f"more than {threshold} workloads a minute", "The platform starts too few workloads")
    check.assert_now([] if started.starts_per_minute > threshold else [f"the platform started {rate}"])


@dataclass(frozen=True, slots=True)
class RouteTimings:
    """The requests of a load test, by route. Response times are measured from when each request was scheduled."""

    attempts: Mapping[str, Sequence[Attempt]]

    def latency_problems(self, percent: float, limit: float) -> Iterator[str]:
        """Yield a problem for each route where under `percent` percent of requests succeeded within `limit`
        seconds.
        """
        for page, attempts in self.attempts.items():
            if not attempts:
                raise Unknown(f"no request was sent to the route {page}")
            bad = [attempt for attempt in attempts if not attempt.ok or attempt.end - attempt.planned > limit]
            if (len(attempts) - len(bad)) * 100 < percent * len(attempts):
                worst = max(bad, key=lambda attempt: attempt.end - attempt.planned)
                example = f"request {page}-{worst.seq:08d} took {worst.end - worst.planned:.1f} s {worst.error}".strip()
                yield f"{len(bad)} of {len(attempts)} requests failed or took longer than {limit:g} s: {example}"


def _prepare_route_requests(world: World, cloud: Cloud) -> Mapping[str, tuple[EndpointRequest, int]]:
    """Start a workload, and return a repeatable request and its expected status for each route of the gateway."""
    order = Order(kinds.order_body(cloud))
    ordering.place_and_wait(world, [order])
    gateway, workload_path = cloud.gateway, f"/workloads/{order.id}"
    pages = {
        "status": gateway.build_request("GET", "/health"),
        "order": gateway.build_request("POST", ORDER_PATH, order.body),
        "workloads": gateway.build_request("GET", "/workloads"),
        "workload": gateway.build_request("GET", workload_path),
        "servers": gateway.build_request("GET", "/nodes"),
    }
    if cloud.own.output:
        pages["output"] = gateway.build_request("GET", f"{workload_path}/logs")
    if cloud.own.stop_and_start:
        pages["start"] = gateway.build_request("PUT", f"{workload_path}/desired-state", {"desiredState": RUNNING})
    if cloud.own.repair_statistics:
        pages["statistics"] = gateway.build_request("GET", "/reconciliation/stats")
    if cloud.own.github_standin:
        auth_headers = {"Authorization": f"Bearer {github.sign_in(cloud).token}"}
        pages["sign-in"] = cloud.http_endpoint(GATEWAY).build_request("GET", "/auth/login")
        pages["repositories"] = gateway.build_request("GET", github.REPOSITORIES_PATH, headers=auth_headers)
    routes = {name: (request, 200) for name, request in pages.items()}
    if cloud.own.workload_routes:
        routes["removal"] = (gateway.build_request("DELETE", f"{workload_path}-x"), 404)
    else:
        del routes["workload"]
    return routes


def load_all_routes(world: World, count: int) -> RouteTimings:
    """Send at least `count` requests at a fixed rate, spread evenly over the gateway's routes."""
    cloud = cloud_of(world)
    probes = [
        HttpProbe(
            name,
            _RATE_PER_ROUTE,
            [request.endpoint.base + request.http_request.path],
            request.http_request.headers,
            request.http_request.method,
            request.http_request.body,
            (status,),
            within=_TIMEOUT_S,
            tls=request.endpoint.tls,
            keep_alive=name not in _NEW_CONNECTION_ROUTES,
        )
        for name, (request, status) in _prepare_route_requests(world, cloud).items()
    ]
    seconds = ceil(count / len(probes) + 1) / _RATE_PER_ROUTE  # one more for each page: the last one may come too late
    journal = cloud.observer.start(ProbePlan(probes, seconds)).wait_end(seconds + world.suite.limits.journal)
    if journal.interrupted or len(journal.attempts()) < count:
        raise Unknown(f"only {len(journal.attempts())} of {count} requests were made")
    for probe in probes:
        reporting.report_attempts(f"page {probe.name}", _UNDER_LOAD, journal.attempts(probe.name))
    return RouteTimings({probe.name: journal.attempts(probe.name) for probe in probes})


def assert_route_latency(world: World, percent: float, limit: float) -> None:
    """Raise Broken unless `percent` percent of each route's requests succeeded within `limit` seconds."""
    check = CloudCheck(f"{percent:g} % of each route's responses within {limit:g} s", "The gateway responds too slowly")
    check.assert_now(world.things.get(RouteTimings).latency_problems(percent, limit))
