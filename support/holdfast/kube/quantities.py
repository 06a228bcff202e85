"""Kubernetes quantities, such as 200m or 1Gi, as numbers."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from decimal import Decimal


def amount(text: object) -> Decimal:
    """Parse a Kubernetes quantity, such as 200m or 1Gi."""
    from kubernetes.utils.quantity import parse_quantity  # slow, and not needed by every command

    parse: Callable[[object], Decimal] = parse_quantity  # untyped in its package
    return parse(text)


def amounts(quantities: Mapping[str, object] | None) -> dict[str, Decimal]:
    """Parse each quantity in a mapping, such as a container's resource requests."""
    return {name: amount(text) for name, text in (quantities or {}).items()}
