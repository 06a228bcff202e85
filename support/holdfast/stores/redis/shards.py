"""Cluster mode. The suite's keys lie in one slot, so the shard that has it is hit, measured and read back."""

from __future__ import annotations

import binascii
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from holdfast.stores.redis.view import CacheView, Server

TAG = "{hf}"  # the hash tag of the suite's keys
SLOT = binascii.crc_hqx(TAG[1:-1].encode(), 0) % 16384


@dataclass(frozen=True, slots=True)
class Node:
    """One line of CLUSTER NODES."""

    id: str
    flags: Sequence[str]
    master: str  # the id of the one that it replicates
    slots: tuple[tuple[int, int], ...]  # first and last of each range

    @property
    def has_slot(self) -> bool:
        return any(first <= SLOT <= last for first, last in self.slots)


def nodes_in(text: str) -> list[Node]:
    found = []
    for words in map(str.split, text.strip().splitlines()):
        ranges = [word.split("-") for word in words[8:] if not word.startswith("[")]  # not those that are migrating
        found.append(
            Node(words[0], words[2].split(","), words[3], tuple((int(one[0]), int(one[-1])) for one in ranges))
        )
    return found


def view_of(servers: Sequence[Server], before: frozenset[str], *, fails_over: bool) -> CacheView:
    """The suite's shard, with what is wrong anywhere in the cluster. `before`: its members when last seen."""
    known = {one.pod.name: nodes_in(one.nodes) for one in servers if not one.error}
    own = {name: next(node for node in nodes if "myself" in node.flags) for name, nodes in known.items()}
    owners = {node.id for nodes in known.values() for node in nodes if node.has_slot}
    inside = {name for name, node in own.items() if {node.id, node.master} & owners} | (before - own.keys())
    shard = [one for one in servers if one.pod.name in inside]
    named = [name for name, node in own.items() if {node.id} == owners]
    disputes = [f"{one.pod.name} {one.error}" for one in servers if one.error and one.pod.name not in inside]
    disputes += [f"{one.pod.name} has cluster_state:{one.state}" for one in servers if one.state not in ("", "ok")]
    if len({frozenset((node.id, node.slots) for node in nodes if node.slots) for nodes in known.values()}) > 1:
        disputes.append("the servers do not agree on which of them has which slots")
    gaps = _gaps(servers, own, fails_over=fails_over)
    replicas = max(len(inside) - 1, 0)
    return CacheView(shard, [], 0, next(iter(named), ""), disputes, gaps, replicas)


def _gaps(servers: Sequence[Server], own: Mapping[str, Node], *, fails_over: bool) -> list[str]:
    found = []
    for one in (one for one in servers if one.pod.name in own):
        name, slots = one.pod.name, own[one.pod.name].slots
        if one.role == "slave" and one.link != "up":
            found.append(f"{name} has lost its master")
        elif one.role == "master" and not slots:
            found.append(f"{name} has no slots and replicates no master")
        elif one.role == "master" and fails_over and not one.online:
            found.append(f"the shard of {name} has no online replica")
    return found
