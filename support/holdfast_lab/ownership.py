"""Ownership by label: holdfast scales, overwrites and deletes only what it has deployed."""

from __future__ import annotations

from collections.abc import Sequence

from holdfast.base.errors import ExitCode, Refusal
from holdfast_lab.systems import LABEL, RESTORE_LABEL, ExampleSystem, Object


def belongs_to(metadata: Object, system: ExampleSystem) -> bool:
    """Return whether a namespace or workload was deployed as part of this system."""
    return bool((metadata.get("labels") or {}).get(LABEL) == system.name)


def is_restore_namespace(metadata: Object, system: ExampleSystem) -> bool:
    """Return whether a namespace was created for restoring this system's backups."""
    return bool((metadata.get("labels") or {}).get(RESTORE_LABEL) == system.name)


def pods_of(workloads: Sequence[Object], pods: Sequence[Object]) -> list[str]:
    """Return the names of the pods that match the selector of any of these workloads."""
    selectors = [workload["spec"]["selector"]["matchLabels"].items() for workload in workloads]
    labelled = [(pod["metadata"]["name"], pod["metadata"].get("labels", {}).items()) for pod in pods]
    return [name for name, labels in labelled if any(selector <= labels for selector in selectors)]


def require_no_foreign_namespace(namespaces: Sequence[Object], system: ExampleSystem) -> None:
    """Raise Refusal if a namespace that the system needs already exists, but was not created for it by holdfast.

    `namespaces` is the metadata of the cluster's namespaces.
    """
    needed = [system.namespace, *system.delivery.get("other_namespaces", [])]
    if system.delivery.get("restores"):
        needed.append(f"{system.namespace}-restore")
    foreign = [
        item["name"] for item in namespaces if not (belongs_to(item, system) or is_restore_namespace(item, system))
    ]
    if taken := [name for name in needed if name in foreign]:
        raise Refusal(
            f"{system.name} needs the namespace {taken[0]}, which already exists and was not created by holdfast.",
            "Move its contents to another namespace and delete it. Nothing was changed.",
            ExitCode.CONFLICT,
        )


def require_no_foreign_workloads(workloads: Sequence[Object], system: ExampleSystem) -> None:
    """Raise Refusal if deleting the system's namespace would also delete workloads that holdfast did not deploy."""
    foreign = [workload["metadata"]["name"] for workload in workloads if not belongs_to(workload["metadata"], system)]
    if foreign:
        raise Refusal(
            f"The namespace {system.namespace} must be deleted, but contains workloads that holdfast did not deploy: "
            f"{', '.join(foreign)}.",
            "Move them to another namespace. Nothing was changed.",
            ExitCode.CONFLICT,
        )


def require_no_foreign_resources(resources: Sequence[Object], namespaces: Sequence[str], system: ExampleSystem) -> None:
    """Raise Refusal if one of these custom resources is outside the system's namespaces.

    Deleting a CustomResourceDefinition deletes every object of its kind, such as a user's database with its volumes.
    """
    foreign = []
    for resource in resources:
        namespace, name = resource["metadata"].get("namespace"), resource["metadata"]["name"]
        if namespace not in namespaces:
            foreign.append(f"the {resource['kind']} {'/'.join(filter(None, (namespace, name)))}")
    if foreign:
        raise Refusal(
            f"The operator of {system.name} must be removed, but that would delete {', '.join(foreign)}, "
            "which holdfast did not deploy.",
            "Save what you need, and delete them. Nothing was changed.",
            ExitCode.CONFLICT,
        )
