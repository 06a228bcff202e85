"""Pods, namespaces and NetworkPolicies, reduced to the fields that enforcement needs."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

Json = Mapping[str, Any]
Labels = Mapping[str, str]
_TERMINAL_PHASES = ("Succeeded", "Failed")
_STATIC_UID = "kubernetes.io/config.hash"  # the kubelet's uid of a static pod; its mirror pod has another


@dataclass(frozen=True)
class Port:
    """A named container port, which policies can refer to by name."""

    name: str
    protocol: str
    number: int


@dataclass(frozen=True)
class NetworkedPod:
    """A pod that NetworkPolicies apply to: it has not terminated, and does not use the host network."""

    namespace: str
    name: str
    uid: str
    node: str
    address: str  # the IPv4 address in its status; empty until it has one
    labels: Labels
    ports: tuple[Port, ...]


@dataclass
class ClusterState:
    """Cached API objects: pods by uid, namespace labels by name, and policies by (namespace, name)."""

    pods: dict[str, NetworkedPod] = field(default_factory=dict)
    namespaces: dict[str, Labels] = field(default_factory=dict)
    policies: dict[tuple[str, str], Json] = field(default_factory=dict)


def read_pod(body: Json) -> NetworkedPod | None:
    """Parse a Pod object. Return None if policies do not apply, because it uses the host network or has terminated."""
    metadata, spec, status = body["metadata"], body["spec"], body.get("status", {})
    if spec.get("hostNetwork") or status.get("phase") in _TERMINAL_PHASES:
        return None
    containers = [*spec.get("initContainers", []), *spec["containers"]]
    ports: list[Json] = []
    for container in containers:
        ports.extend(port for port in container.get("ports", []) if port.get("name"))
    return NetworkedPod(
        namespace=metadata["namespace"],
        name=metadata["name"],
        uid=uid_of(body),
        node=spec.get("nodeName", ""),
        address=_ipv4_address(status),
        labels=metadata.get("labels", {}),
        ports=tuple(Port(port["name"], port.get("protocol", "TCP"), int(port["containerPort"])) for port in ports),
    )


def uid_of(body: Json) -> str:
    """Return the uid that the kubelet uses for a pod. For a static pod, this differs from the uid in the API."""
    metadata = body["metadata"]
    return str(metadata.get("annotations", {}).get(_STATIC_UID) or metadata["uid"])


def _ipv4_address(status: Json) -> str:
    """Return the IPv4 address in a pod's status, or "" if it has none."""
    addresses = [entry.get("ip", "") for entry in status.get("podIPs", [])] or [status.get("podIP", "")]
    return next((address for address in addresses if address and ipaddress.ip_address(address).version == 4), "")


def selects(selector: Json, labels: Labels) -> bool:
    """Return whether a label selector matches. An empty selector matches everything.

    Raises ValueError for an unknown operator.
    """
    required = selector.get("matchLabels") or {}
    if any(labels.get(key) != value for key, value in required.items()):
        return False
    return all(_expression_matches(expression, labels) for expression in selector.get("matchExpressions") or [])


def _expression_matches(expression: Json, labels: Labels) -> bool:
    key, values = expression["key"], expression.get("values") or []
    match expression["operator"]:
        case "In":
            return key in labels and labels[key] in values
        case "NotIn":
            return key not in labels or labels[key] not in values
        case "Exists":
            return key in labels
        case "DoesNotExist":
            return key not in labels
    raise ValueError(f"a label selector has the unknown operator {expression['operator']}")
