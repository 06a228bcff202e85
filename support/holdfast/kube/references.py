"""References to objects: a bare name within one namespace, and <namespace>/<name> for an object in another."""

from __future__ import annotations

from collections.abc import Iterable


def reference_to(namespace: str, name: str, seen_from: str) -> str:
    """Return the reference to an object, as seen from a namespace. An empty `namespace` means that same one."""
    return name if namespace in ("", seen_from) else f"{namespace}/{name}"


def resolve(reference: str, seen_from: str) -> tuple[str, str]:
    """Return the namespace and the name that a reference means."""
    namespace, _, name = reference.rpartition("/")
    return namespace or seen_from, name


def describe_all(references: Iterable[str], seen_from: str) -> str:
    """Return a list for messages, such as "site/web-0, web-1 and data/db-0"."""
    names_by_namespace: dict[str, list[str]] = {}
    for reference in references:
        namespace, name = resolve(reference, seen_from)
        names_by_namespace.setdefault(namespace, []).append(name)
    return " and ".join(f"{namespace}/{', '.join(names)}" for namespace, names in names_by_namespace.items())
