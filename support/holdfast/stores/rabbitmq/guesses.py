"""Compares what discovery has guessed about a RabbitMQ with the nodes that are running."""

from __future__ import annotations

from collections.abc import Mapping, Sized

from holdfast.plugin.discovery import Finding, as_confirmed
from holdfast.plugin.store import Unknown
from holdfast.stores.rabbitmq.discovery import CHANGING_NAME, NO_CLUSTER


def verify(guess: Finding, pods_by_node: Mapping[str, str], nodes_seen_by_pod: Mapping[str, Sized]) -> list[Finding]:
    """Return the guess as a fact if the nodes confirm it, and nothing if they refute it."""
    if guess.rule is CHANGING_NAME:
        if not pods_by_node:
            raise Unknown("no RabbitMQ server reported the name of its node")
        is_true = any(pod in node for node, pod in pods_by_node.items())
    elif guess.rule is NO_CLUSTER and nodes_seen_by_pod:
        is_true = any(len(nodes) == 1 for nodes in nodes_seen_by_pod.values())
    else:
        return [guess]
    return [as_confirmed(guess)] if is_true else []
