"""Chooses the server for a workload."""

from collections.abc import Iterable
from dataclasses import dataclass

from ref_common.errors import ServiceError

from persys_cloud.orders import Order
from persys_cloud.scheduler.records import ACTIVE, Node, Snapshot, Workload

_ROUNDING_DIGITS = 6  # sums of fractional cores are not exact


@dataclass(frozen=True)
class Reservations:
    """The resources that are reserved on a server, including those of workloads that are not running."""

    cpu: float
    memory: int
    ports: set[str]
    workloads: int


def sum_reservations(node: Node, workloads: Iterable[Workload]) -> Reservations:
    """Add up the resources of all workloads that are assigned to a server."""
    assigned = [workload for workload in workloads if workload.node_id == node.node_id]
    cpu = round(sum(workload.resources.cpu_usage for workload in assigned), _ROUNDING_DIGITS)
    ports: set[str] = set()
    for workload in assigned:
        ports |= workload.host_ports
    return Reservations(cpu, sum(workload.resources.memory_usage for workload in assigned), ports, len(assigned))


def _rejection_reasons(order: Order, node: Node, reserved: Reservations) -> list[str]:
    """Return the reasons why a server cannot take an order. The list is empty if it can."""
    reasons = {
        "inactive": node.status != ACTIVE,
        "label_mismatch": not order.labels.items() <= node.labels.items(),
        "cpu_insufficient": round(reserved.cpu + order.resources.cpu_usage, _ROUNDING_DIGITS) > node.total_cpu,
        "memory_insufficient": reserved.memory + order.resources.memory_usage > node.total_memory,
        "port_in_use": bool(order.host_ports & reserved.ports),
    }
    return [reason for reason, applies in reasons.items() if applies]


def choose_server(order: Order, snapshot: Snapshot, strategy: str) -> tuple[Node, dict[str, list[str]]]:
    """Return the least loaded suitable server, and each server's rejection reasons.

    Raise `ServiceError` if none fits.
    """
    if not snapshot.nodes:
        raise ServiceError(503, "no_nodes", "No server has registered yet. Please try again.")
    reserved = {name: sum_reservations(node, snapshot.workloads.values()) for name, node in snapshot.nodes.items()}
    reasons = {name: _rejection_reasons(order, node, reserved[name]) for name, node in sorted(snapshot.nodes.items())}
    active = [name for name, server_reasons in reasons.items() if "inactive" not in server_reasons]
    fitting = active[:1] if strategy == "first" else [name for name in active if not reasons[name]]
    if not fitting:
        raise ServiceError(409, "no_suitable_node", "No server offers what this workload needs.", reasons=reasons)

    def utilisation(name: str) -> tuple[float, int]:
        """Return a server's sort key: its reserved share of CPU plus memory, and then its number of workloads."""
        node, usage = snapshot.nodes[name], reserved[name]
        return usage.cpu / (node.total_cpu or 1) + usage.memory / (node.total_memory or 1), usage.workloads

    return snapshot.nodes[min(fitting, key=utilisation)], reasons
