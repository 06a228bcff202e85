"""Who leads each queue of a RabbitMQ, and which of its members are missing or behind."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import Any
from urllib.parse import quote

from holdfast.plugin.store import Explanation, Leadership, Pod, Unknown
from holdfast.stores.rabbitmq.queues import Queue
from holdfast.stores.rabbitmq.servers import Servers, Silent, best_connected

_BEHIND = 1000  # Raft entries that a follower may lag while messages are sent
_MOST_ASKED = 20  # quorum queues whose members are asked; of further ones it is known which nodes run
_UP = ("running", "idle", "flow", "live")  # the last before 3.13


def leaderships(servers: Servers, own: Sequence[str], least: int) -> dict[str, Leadership]:
    """By queue, holdfast's `own` first. That one, or else the first, also has what is wrong with the servers."""
    pods, views, silent = servers.look()
    gaps = [*silent.values(), *_apart(pods, views, least, complete=not silent)]
    try:
        pod = best_connected(pods, views, silent)
        teams, gone = servers.teams(pod)
        queues = [*(servers.queues(pod, own) if own else ()), *teams]
        quorum = [one.name for one in queues if one.type == "quorum"][:_MOST_ASKED]
        paths = (f"queues/quorum/{servers.vhost}/{quote(name, safe='')}/status" for name in quorum)
        rafts = dict(zip(quorum, servers.get(pod, *paths), strict=True))
    except Silent as error:
        return {
            next(iter(own), "the servers"): Leadership(
                str(error), [str(error)], 0, gaps if views else [], silent=[*silent]
            )
        }
    gaps += [f"the queue {name} is gone" for name in gone]
    each = {
        one.name: _of(one, rafts.get(one.name), pods, () if at else gaps, [*silent]) for at, one in enumerate(queues)
    }
    return each or {"the servers": Leadership("no queue is left", [], 0, gaps, silent=[*silent])}


def _apart(pods: Mapping[str, Pod], views: Mapping[str, Any], least: int, *, complete: bool) -> Iterator[str]:
    """Report servers that do not form one cluster. Raise Unknown if the profile names only a part of it."""
    for name, view in views.items():
        running = {node["name"] for node in view if node["running"]}
        if complete and len(pods) >= least and len(running) > len(pods) and running > pods.keys():
            remedy = "Name the workloads of all its nodes (statefulset), and their number (replicas)."
            raise Unknown(
                Explanation(f"{name} is in a cluster with {', '.join(sorted(running - {*pods}))}", remedies=[remedy])
            )
        if missed := {*pods, *(node["name"] for node in view)} - running:
            yield f"{name} is not in touch with {', '.join(sorted(_called(node, pods) for node in missed))}"
        if any(node.get("being_drained") and _called(node["name"], pods) == name for node in view):
            yield f"{name} is in maintenance mode"
    if complete and len(pods) < least:
        yield f"{len(pods)} servers instead of {least}"


def _of(queue: Queue, raft: Any, pods: Mapping[str, Pod], gaps: Sequence[str], silent: Sequence[str]) -> Leadership:
    """`raft`: the state of each member, which servers before 3.13 do not tell."""
    called = partial(_called, pods=pods)
    states = {one["Node Name"]: one for one in raft} if isinstance(raft, list) else {}
    leading = [node for node, one in states.items() if one["Raft State"] == "leader"] if states else [queue.leader]
    state = queue.told.get("state", "running")
    if len(leading) != 1 or leading[0] not in pods or state not in _UP:
        led = f"is {state}" if state not in _UP else f"is led by {', '.join(map(called, leading)) or 'no member'}"
        seen = f"the queue {led}; its members are {', '.join(map(called, queue.members))}"
        return Leadership(seen, [seen], len(queue.members) - 1, gaps, silent=silent)
    first, online = states.get(leading[0], {}), queue.told.get("online", queue.members)
    late = [f"its member on {called(node)} is not running" for node in queue.members if node not in online]
    for node, one in states.items():
        if node in online and one is not first and not _follows(one, first):
            late.append(
                f"its member on {called(node)} is not up to date ({one['Raft State']}, {one.get('Membership')})"
            )
    seen = f"a {queue.type} queue on {', '.join(map(called, queue.members))}, led by {called(leading[0])}"
    term = int(first.get("Term") or 0)
    return Leadership(seen, [], len(queue.members) - 1, [*gaps, *late], pods[leading[0]], term, silent=silent)


def _follows(member: Mapping[str, Any], leader: Mapping[str, Any]) -> bool:
    if member["Raft State"] != "follower" or member.get("Membership", "voter") != "voter":
        return False
    return bool(member["Term"] == leader["Term"] and leader["Commit Index"] - member["Commit Index"] <= _BEHIND)


def _called(node: str, pods: Mapping[str, Pod]) -> str:
    return pods[node].name if node in pods else node
