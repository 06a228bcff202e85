"""Which server gets a workload."""

from collections.abc import Iterable
from dataclasses import dataclass

from ref_common.errors import Refusal

from persys_cloud.orders import Order
from persys_cloud.scheduler.records import ACTIVE, Everything, Node, Workload

_DIGITS = 6  # of cores that count: sums of fractions are not exact


@dataclass(frozen=True)
class Taken:
    """What is set aside on a server, whether it runs at the moment or not."""

    cpu: float
    memory: int
    ports: set[str]
    workloads: int


def taken_on(node: Node, workloads: Iterable[Workload]) -> Taken:
    """By all workloads that have this server."""
    own = [one for one in workloads if one.node_id == node.node_id]
    cpu = round(sum(one.resources.cpu_usage for one in own), _DIGITS)
    ports = {port for one in own for port in one.host_ports}
    return Taken(cpu, sum(one.resources.memory_usage for one in own), ports, len(own))


def _against(order: Order, node: Node, taken: Taken) -> list[str]:
    reasons = {
        "inactive": node.status != ACTIVE,
        "label_mismatch": not order.labels.items() <= node.labels.items(),
        "cpu_insufficient": round(taken.cpu + order.resources.cpu_usage, _DIGITS) > node.total_cpu,
        "memory_insufficient": taken.memory + order.resources.memory_usage > node.total_memory,
        "port_in_use": bool(order.host_ports & taken.ports),
    }
    return [reason for reason, holds in reasons.items() if holds]


def choose(order: Order, seen: Everything, how: str) -> tuple[Node, dict[str, list[str]]]:
    """The emptiest server that fits, and what speaks against each server. Raises Refusal when none fits."""
    if not seen.nodes:
        raise Refusal(503, "no_nodes", "No server has registered yet. Please try again.")
    taken = {name: taken_on(node, seen.workloads.values()) for name, node in seen.nodes.items()}
    reasons = {name: _against(order, node, taken[name]) for name, node in sorted(seen.nodes.items())}
    active = [name for name, against in reasons.items() if "inactive" not in against]
    fitting = active[:1] if how == "first" else [name for name in active if not reasons[name]]
    if not fitting:
        raise Refusal(409, "no_suitable_node", "No server offers what this workload needs.", reasons=reasons)

    def fullness(name: str) -> tuple[float, int]:
        node, own = seen.nodes[name], taken[name]
        return own.cpu / (node.total_cpu or 1) + own.memory / (node.total_memory or 1), own.workloads

    return seen.nodes[min(fitting, key=fullness)], reasons
