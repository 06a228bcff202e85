"""Checks of placement: which server gets a workload, and that no server is filled beyond its capacity."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast import HttpResponse, Unknown, World, format_value
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.rejections import InvalidRequest, InvalidRequests
from holdfast_examples.persys_cloud.binding.access.rejected_requests import send_invalid_requests
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, start_limit_timer
from holdfast_examples.persys_cloud.binding.cloud import Cloud, Order, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.records import WORKLOADS, Record
from holdfast_examples.persys_cloud.binding.settings import SCHEDULER
from holdfast_examples.persys_cloud.binding.workloads import kinds, ordering

_LARGE_ORDERS = 20
_FIT_PER_SERVER = 4
_CAPACITY_SHARE = 0.22  # of a server's free capacity: four large orders and a small one fit, five large ones do not
_ROUNDING_DIGITS = 6  # sums of fractional cores are not exact
_PLACED = CloudCheck(
    "the only suitable server in the record, the engine and the log", "A workload was placed on an unsuitable server"
)
_EXPLAINED = CloudCheck("a reason for each server", "A rejected order does not say why each server is unsuitable")
_FULL = CloudCheck(
    "every server filled to its capacity", "The number of accepted orders does not match the platform's capacity"
)
_WITHIN_CAPACITY = CloudCheck("every server within its capacity at all times", "A server was overbooked")


@dataclass(frozen=True, slots=True)
class PlacementRejections:
    """The responses to orders that fit no server, and the reasons that they must give for each server."""

    responses: Sequence[HttpResponse]
    expected_reasons: Mapping[str, Collection[str]]

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each server for which a rejection does not give the expected reasons."""
        for response in self.responses:
            reasons = response.json_field("error.details.reasons") or {}
            for server, expected in self.expected_reasons.items():
                if not set(expected) <= set(reasons.get(server, ())):
                    actual = reasons.get(server) or "no reason"
                    yield f"the rejection gives {actual} for the server {server}; expected {', '.join(expected)}"
        if not (self.responses and self.expected_reasons):
            yield "no order was rejected"


def _active_servers(cloud: Cloud) -> dict[str, Record]:
    """Return the records of the active servers, keyed and sorted by name."""
    return {name: server for name, server in sorted(cloud.servers().items()) if server["status"] == "active"}


def order_by_label(world: World) -> None:
    """Request a workload whose label selector matches only the last server, which becomes the current server."""
    cloud = cloud_of(world)
    # The published product takes the first suitable server by id, so the last by id shows whether labels count.
    *others, (last_name, last) = sorted(_active_servers(cloud).items(), key=lambda item: str(item[1]["nodeId"]))
    cloud.current_server = last_name
    unique_labels = []
    for label in last["labels"].items():
        if all(label not in server["labels"].items() for _, server in others):
            unique_labels.append(label)
    ordering.place_orders(
        world, [kinds.web_server(cloud, labels=dict(unique_labels[:1]) or cloud.pinning_labels(last_name))]
    )


def order_taken_port(world: World) -> None:
    """Occupy a port on every server but the last, and then order a workload that needs this port."""
    cloud = cloud_of(world)
    *others, cloud.current_server = _active_servers(cloud)
    port = cloud.new_port()
    ordering.place_orders(
        world, [kinds.web_server(cloud, port, labels=cloud.pinning_labels(name)) for name in others], meant=False
    )
    ordering.place_orders(world, [kinds.web_server(cloud, port)])


def _send_unplaceable_order(
    world: World, labels: Mapping[str, str], expected_reasons: Mapping[str, Collection[str]]
) -> InvalidRequests:
    """Send an order whose labels match no active server, and store the rejection reasons expected for each server."""
    cloud = cloud_of(world)
    body = kinds.order_body(cloud, labels=labels)
    rejected = send_invalid_requests(
        world, "An order that no server can take", [cloud.gateway.build_request("POST", ORDER_PATH, body)], [body["id"]]
    )
    world.things.put(PlacementRejections([request.response for request in rejected.requests], expected_reasons))
    return rejected


def order_unknown_label(world: World) -> InvalidRequests:
    """Order a workload that requires a label that no server has."""
    return _send_unplaceable_order(
        world, {"region": "nowhere"}, dict.fromkeys(_active_servers(cloud_of(world)), ("label_mismatch",))
    )


def order_too_much_memory(world: World) -> InvalidRequests:
    """Order a web server that asks for twice the memory of the largest server. It does not use that memory."""
    cloud = cloud_of(world)
    megabytes = 2 * max(server["totalMemory"] for server in cloud.servers().values())
    body = kinds.order_body(cloud, resources={"memory_usage": megabytes})
    request = cloud.gateway.build_request("POST", ORDER_PATH, body)
    return send_invalid_requests(world, "An order for more memory than any server has", [request], [body["id"]])


def order_for_this_server(world: World) -> InvalidRequests:
    """Order a workload that can only run on the scenario's current server, which is down."""
    cloud = cloud_of(world)
    expected_reasons = dict.fromkeys(_active_servers(cloud), ("label_mismatch",)) | {
        cloud.current_server: ("inactive",)
    }
    return _send_unplaceable_order(world, cloud.pinning_labels(cloud.current_server), expected_reasons)


def assert_reason_per_server(world: World) -> None:
    """Raise Broken unless each rejected order says for every server why it is unsuitable."""
    _EXPLAINED.assert_now(world.things.get(PlacementRejections).complaints())


def read_workload_placement(world: World) -> tuple[Mapping[str, Sequence[str]], str]:
    """Return the workload's servers according to each source (response, record, engines, log), and the
    expected one.
    """
    cloud = cloud_of(world)
    name = cloud.current_order.id
    servers_by_source = {
        "the response": [cloud.current_order.server],
        "the record": [record["nodeId"] for record in cloud.read_workloads(name).values()],
        "the engines": [container.server for container in cloud.engines.containers(name)],
    }
    if cloud.own.cloud_telemetry:
        placements = cloud.read_log_events(SCHEDULER, event="placed", workload_id=name)
        servers_by_source["the log"] = [line["node_id"] for line in placements]
    return servers_by_source, cloud.current_server


def assert_on_suitable_server(world: World) -> None:
    """Wait until all sources show the workload on the only suitable server, or raise Broken."""

    def complaints() -> list[str]:
        servers_by_source, expected = read_workload_placement(world)
        return [
            f"according to {source}, the workload is on {format_value(servers)}, but only {expected} is suitable"
            for source, servers in servers_by_source.items()
            if servers != [expected]
        ]

    _PLACED.assert_eventually(world, complaints)


@dataclass(frozen=True, slots=True)
class LargeOrderCounts:
    """The number of large orders that each server has been assigned."""

    by_server: Mapping[str, int]


def order_beyond_capacity(world: World) -> InvalidRequests:
    """Send more large orders than the servers can hold, all at once and across all schedulers.

    Return the rejected orders. Raise Unknown if there are too many servers, or their free capacity differs too much.
    """
    require_capabilities(world.installation.profile, "reserved_capacity")
    cloud = cloud_of(world)
    servers, schedulers = (
        _active_servers(cloud),
        [cloud.secure(SCHEDULER, pod.ip) for pod in cloud.parts.ready_pods(SCHEDULER)],
    )
    free = [
        (server["totalCpu"] - server["reservedCpu"], server["totalMemory"] - server["reservedMemory"])
        for server in servers.values()
    ]
    cpu, memory = (_CAPACITY_SHARE * min(sizes) for sizes in zip(*free, strict=True))
    too_many = _FIT_PER_SERVER + 1
    uneven = any(free_cpu >= too_many * cpu or free_memory >= too_many * memory for free_cpu, free_memory in free)
    if len(servers) * _FIT_PER_SERVER >= _LARGE_ORDERS or uneven:
        raise Unknown(
            f"there are too many servers for this test, or their free cores and MB differ: {format_value(free)}"
        )
    orders = [
        Order(kinds.order_body(cloud, resources={"cpu_usage": round(cpu, 2), "memory_usage": int(memory)}))
        for _ in range(_LARGE_ORDERS)
    ]
    start_limit_timer(world)
    requests = [
        schedulers[index % len(schedulers)].build_request("POST", ORDER_PATH, order.body)
        for index, order in enumerate(orders)
    ]
    cloud.current_orders = ordering.send_orders(cloud, orders, requests)
    refused = [order.responses[0] for order in orders if order not in cloud.current_orders]
    world.things.put(
        LargeOrderCounts({name: sum(order.server == name for order in cloud.current_orders) for name in servers})
    )
    world.things.put(PlacementRejections(refused, dict.fromkeys(servers, ("cpu_insufficient", "memory_insufficient"))))
    return InvalidRequests(
        "An order for which there is no room", [InvalidRequest("A large order", response) for response in refused]
    )


def assert_filled_to_capacity(world: World) -> None:
    """Raise Broken unless each server was assigned exactly as many large orders as its capacity allows."""
    assigned = world.things.get(LargeOrderCounts).by_server
    _FULL.assert_now(
        f"{name} was assigned {count} workloads instead of {_FIT_PER_SERVER}"
        for name, count in assigned.items()
        if count != _FIT_PER_SERVER
    )


def overbooking_problems(servers: Mapping[str, Record], workloads: Collection[Record]) -> Iterator[str]:
    """Yield a problem for each server whose workloads reserve more CPU or memory than it has."""
    for name, server in servers.items():
        reservations = [workload["resources"] for workload in workloads if workload["nodeId"] == name]
        for resource, capacity, unit in (("cpu_usage", "totalCpu", "cores"), ("memory_usage", "totalMemory", "MB")):
            total = round(sum(reservation[resource] for reservation in reservations), _ROUNDING_DIGITS)
            if total > server[capacity]:
                yield f"workloads reserved {total:g} {unit} on {name}, which has only {server[capacity]:g}"


def read_reservation_history(world: World) -> tuple[Mapping[str, Record], list[Collection[Record]]]:
    """Return the servers, and snapshots of all workload records at past etcd revisions.

    The revisions are those that created or last changed a test workload, because reservations only grow then.
    """
    cloud = cloud_of(world)
    revisions = cloud.records.change_revisions(WORKLOADS + cloud.prefix)
    if not revisions:
        raise Unknown("nothing was ordered")
    return cloud.servers(), [cloud.records.read(WORKLOADS, revision).values() for revision in revisions]


def assert_never_overbooked(world: World) -> None:
    """Raise Broken if the database's history shows a server with more reserved than its capacity."""
    servers, snapshots = read_reservation_history(world)
    problems: list[str] = []
    for workloads in snapshots:
        problems.extend(overbooking_problems(servers, workloads))
    _WITHIN_CAPACITY.assert_now(dict.fromkeys(problems))  # without duplicates


def count_containers_by_server(world: World) -> Mapping[str, int]:
    """Return how many of the scenario's containers each server has."""
    cloud = cloud_of(world)
    counted = Counter(container.server for container in cloud.engines.containers(cloud.prefix))
    return {name: counted[name] for name in cloud.engines.servers()}


def assert_evenly_spread(world: World, max_difference: int) -> None:
    """Raise Broken if the workload counts of two servers differ by more than `max_difference`."""
    per_server = count_containers_by_server(world)
    uneven = max(per_server.values()) - min(per_server.values()) > max_difference
    check = CloudCheck(
        f"a difference of at most {max_difference} workloads", "Workloads are not spread evenly over the servers"
    )
    check.assert_now([f"{name} has {count} containers" for name, count in per_server.items()] if uneven else ())
