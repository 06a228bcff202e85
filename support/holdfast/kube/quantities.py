"""Kubernetes quantities, such as 200m or 1Gi, as numbers."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from decimal import Decimal
from typing import Any


def amount(text: object) -> Decimal:
    """Parse a Kubernetes quantity, such as 200m or 1Gi."""
    from kubernetes.utils.quantity import parse_quantity  # slow, and not needed by every command

    parse: Callable[[object], Decimal] = parse_quantity  # untyped in its package
    return parse(text)


def container_limit(pod: Mapping[str, Any], container: str, resource: str) -> Decimal:
    """Return the limit that the kubelet sets for a container: its own, or else its pod's. It is 0 if there is none."""
    for spec in (*pod["spec"]["containers"], *pod["spec"].get("initContainers", [])):
        if spec["name"] == container:
            limits = pod["spec"].get("resources", {}).get("limits", {}) | spec.get("resources", {}).get("limits", {})
            return amount(limits.get(resource, 0))
    return Decimal(0)


def amounts(quantities: Mapping[str, object] | None) -> dict[str, Decimal]:
    """Parse each quantity in a mapping, such as a container's resource requests."""
    return {name: amount(text) for name, text in (quantities or {}).items()}
