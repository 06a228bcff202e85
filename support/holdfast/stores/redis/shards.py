"""Support for Redis Cluster. All test keys hash to one slot, so faults and checks target the shard that owns it."""

from __future__ import annotations

import binascii
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast.stores.redis.view import CacheView, RedisServerState

HASH_TAG = "{hf}"  # the hash tag of holdfast's test keys
SLOT = binascii.crc_hqx(HASH_TAG[1:-1].encode(), 0) % 16384


@dataclass(frozen=True, slots=True)
class RedisClusterNode:
    """A Redis Cluster node, parsed from one line of CLUSTER NODES."""

    id: str
    flags: Sequence[str]
    master: str  # the id of the node that it replicates
    slots: tuple[tuple[int, int], ...]  # the first and last slot of each range

    @property
    def owns_test_slot(self) -> bool:
        """Whether this node owns the hash slot of holdfast's test keys."""
        return any(first <= SLOT <= last for first, last in self.slots)


def parse_cluster_nodes(text: str) -> list[RedisClusterNode]:
    """Parse a CLUSTER NODES reply."""
    nodes: list[RedisClusterNode] = []
    for line in text.strip().splitlines():
        fields = line.split()
        ranges = [field.split("-") for field in fields[8:] if not field.startswith("[")]  # skip migrating slots
        slots = tuple((int(bounds[0]), int(bounds[-1])) for bounds in ranges)
        nodes.append(RedisClusterNode(fields[0], fields[2].split(","), fields[3], slots))
    return nodes


def build_shard_view(
    servers: Sequence[RedisServerState], previous_members: frozenset[str], *, fails_over: bool
) -> CacheView:
    """Return the state of the shard that holds the test keys, together with the problems of the whole Redis Cluster.

    `previous_members` names the shard's pods at the last check. They still count as members while they do not respond.
    """
    node_by_pod: dict[str, RedisClusterNode] = {}
    slot_owners: set[str] = set()  # more than one if the servers disagree
    slot_maps: set[frozenset[object]] = set()
    for server in servers:
        if server.error:
            continue
        nodes = parse_cluster_nodes(server.cluster_nodes)
        node_by_pod[server.pod.name] = next(node for node in nodes if "myself" in node.flags)
        slot_owners.update(node.id for node in nodes if node.owns_test_slot)
        slot_maps.add(frozenset((node.id, node.slots) for node in nodes if node.slots))

    members = {name for name, node in node_by_pod.items() if node.id in slot_owners or node.master in slot_owners}
    members.update(previous_members - node_by_pod.keys())
    shard = [server for server in servers if server.pod.name in members]
    master_name = next((name for name, node in node_by_pod.items() if slot_owners == {node.id}), "")

    other_servers = [server for server in servers if server.pod.name not in members]
    disputes = [f"{server.pod.name} {server.error}" for server in other_servers if server.error]
    for server in servers:
        if server.cluster_state not in ("", "ok"):
            disputes.append(f"{server.pod.name} has cluster_state:{server.cluster_state}")
    if len(slot_maps) > 1:
        disputes.append("the servers disagree about which of them owns which hash slots")
    replication_problems = _find_replication_problems(servers, node_by_pod, fails_over=fails_over)
    replicas = max(len(members) - 1, 0)
    return CacheView(shard, [], 0, master_name, disputes, replication_problems, replicas)


def _find_replication_problems(
    servers: Sequence[RedisServerState], node_by_pod: Mapping[str, RedisClusterNode], *, fails_over: bool
) -> list[str]:
    """Describe disconnected replicas, masters without slots and, if failover is expected, shards without a replica."""
    problems: list[str] = []
    for server in servers:
        name = server.pod.name
        if name not in node_by_pod:
            continue
        if server.role == "slave" and server.master_link_status != "up":
            problems.append(f"{name} has no link to its master")
        elif server.role == "master" and not node_by_pod[name].slots:
            problems.append(f"{name} has no slots and replicates no master")
        elif server.role == "master" and fails_over and not server.online_replicas:
            problems.append(f"the shard of {name} has no online replica")
    return problems
