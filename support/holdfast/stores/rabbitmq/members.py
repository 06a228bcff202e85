"""Determines the leader of each RabbitMQ queue, and which of its members are missing or lagging."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import quote

from holdfast.plugin.store import Explanation, Leadership, Pod, Unknown
from holdfast.stores.rabbitmq.queues import Queue
from holdfast.stores.rabbitmq.servers import RabbitMqRequestFailed, RabbitMqServers, best_connected_pod

_MAX_LAG_ENTRIES = 1000  # Raft entries that a follower may lag while messages are sent
_MAX_RAFT_QUERIES = 20  # for further quorum queues, only the list of online members is checked
_RUNNING_STATES = ("running", "idle", "flow", "live")  # "live" is used before 3.13


def leaderships(servers: RabbitMqServers, test_queues: Sequence[str], expected_servers: int) -> dict[str, Leadership]:
    """Return the leader and health of each queue by name, with holdfast's test queues first.

    Problems of the cluster as a whole are reported once, with the first queue.
    """
    pods, views, errors = servers.fetch_nodes()
    silent = list(errors)
    gaps = [*errors.values(), *_cluster_problems(pods, views, expected_servers, all_responded=not errors)]
    try:
        pod = best_connected_pod(pods, views, errors)
        application_queues, vanished = servers.fetch_application_queues(pod)
        queues = servers.queues(pod, test_queues) if test_queues else []
        queues += application_queues
        quorum_queues = [queue.name for queue in queues if queue.type == "quorum"][:_MAX_RAFT_QUERIES]
        paths = (f"queues/quorum/{servers.vhost}/{quote(name, safe='')}/status" for name in quorum_queues)
        raft_statuses = dict(zip(quorum_queues, servers.get(pod, *paths), strict=True))
    except RabbitMqRequestFailed as error:
        label = test_queues[0] if test_queues else "the servers"
        return {label: Leadership(str(error), [str(error)], 0, gaps if views else [], silent=silent)}

    gaps += [f"the queue {name} is gone" for name in vanished]
    if not queues:
        return {"the servers": Leadership("no queue is left", [], 0, gaps, silent=silent)}
    by_queue: dict[str, Leadership] = {}
    for index, queue in enumerate(queues):
        cluster_problems = gaps if index == 0 else []
        by_queue[queue.name] = _queue_leadership(queue, raft_statuses.get(queue.name), pods, cluster_problems, silent)
    return by_queue


def _cluster_problems(
    pods: Mapping[str, Pod], views: Mapping[str, Any], expected_servers: int, *, all_responded: bool
) -> Iterator[str]:
    """Yield a message for servers that are missing, disconnected or in maintenance mode.

    `pods` is keyed by RabbitMQ node name, and `views` has the nodes that each pod lists. Raise Unknown if the cluster
    has more nodes than the profile.
    """
    for name, view in views.items():
        running = {node["name"] for node in view if node["running"]}
        if all_responded and len(pods) >= expected_servers and len(running) > len(pods) and running > pods.keys():
            unlisted = ", ".join(sorted(running - set(pods)))
            headline = f"{name} is in a cluster with {unlisted}, which the profile does not include"
            remedy = "List the workloads of all RabbitMQ nodes under `statefulset`, and count them in `replicas`."
            raise Unknown(Explanation(headline, remedies=[remedy]))
        known_nodes = {*pods, *(node["name"] for node in view)}
        if disconnected := sorted(_display_name(node, pods) for node in known_nodes - running):
            yield f"{name} is not connected to {', '.join(disconnected)}"
        if any(node.get("being_drained") and _display_name(node["name"], pods) == name for node in view):
            yield f"{name} is in maintenance mode"
    if all_responded and len(pods) < expected_servers:
        yield f"{len(pods)} servers instead of {expected_servers}"


def _queue_leadership(
    queue: Queue, raft_status: Any, pods: Mapping[str, Pod], cluster_problems: Sequence[str], silent: Sequence[str]
) -> Leadership:
    """Return one queue's leader, and its members that are down or lagging.

    `raft_status` lists the state of each member of a quorum queue. Servers before 3.13 do not provide it.
    """
    raft_by_node = {member["Node Name"]: member for member in raft_status} if isinstance(raft_status, list) else {}
    if raft_by_node:
        leaders = [node for node, member in raft_by_node.items() if member["Raft State"] == "leader"]
    else:
        leaders = [queue.leader]
    leader_names = ", ".join(_display_name(node, pods) for node in leaders) or "no member"
    member_names = ", ".join(_display_name(node, pods) for node in queue.members)
    follower_count = len(queue.members) - 1
    state = queue.api_fields.get("state", "running")
    if len(leaders) != 1 or leaders[0] not in pods or state not in _RUNNING_STATES:
        condition = f"led by {leader_names}" if state in _RUNNING_STATES else state
        summary = f"the queue is {condition}; its members are {member_names}"
        return Leadership(summary, [summary], follower_count, cluster_problems, silent=silent)

    leader_status = raft_by_node.get(leaders[0], {})
    online = queue.api_fields.get("online", queue.members)
    gaps = list(cluster_problems)
    gaps += [
        f"its member on {_display_name(node, pods)} is not running" for node in queue.members if node not in online
    ]
    for node, member in raft_by_node.items():
        if node in online and member is not leader_status and not _is_in_sync(member, leader_status):
            details = f"{member['Raft State']}, {member.get('Membership')}"
            gaps.append(f"its member on {_display_name(node, pods)} is not up to date ({details})")
    summary = f"a {queue.type} queue on {member_names}, led by {leader_names}"
    term = int(leader_status.get("Term") or 0)
    return Leadership(summary, [], follower_count, gaps, pods[leaders[0]], term, silent=silent)


def _is_in_sync(member: Mapping[str, Any], leader: Mapping[str, Any]) -> bool:
    """Return whether a Raft member is a voting follower in the leader's term, and is not far behind it."""
    if member["Raft State"] != "follower" or member.get("Membership", "voter") != "voter":
        return False
    return bool(
        member["Term"] == leader["Term"] and leader["Commit Index"] - member["Commit Index"] <= _MAX_LAG_ENTRIES
    )


def _display_name(node: str, pods: Mapping[str, Pod]) -> str:
    """Return the name of a RabbitMQ node's pod, or the node's own name if its pod is unknown."""
    return pods[node].name if node in pods else node
