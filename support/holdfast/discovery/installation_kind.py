"""The kinds of installation for which findings/tried.yaml records that a fix has been tried."""

from __future__ import annotations

from dataclasses import replace

from holdfast.discovery.workload import Found
from holdfast.findings.change import Change

_MANAGER_KEYS = ("patroni", "cnpg", "sentinel", "cluster")


def kind_of(found: Found) -> str:
    """Name the kind of installation, such as "application Deployment", "single redis" or "postgres with patroni"."""
    if not found.covers:
        return f"external {found.section}"
    workload = found.covers[0]
    managers = [key for key in _MANAGER_KEYS if key in found.entry]
    if found.section == "workloads":
        kind = f"application {workload.kind}"
    elif managers:
        kind = f"{found.section} with {managers[0]}"
    elif workload.size == 1:
        kind = f"single {found.section}"
    else:
        kind = f"replicated {found.section}"
    images = " ".join(container.get("image", "") for container in workload.containers)
    if found.section == "postgres" and "bitnami" in images:  # its psql signs in differently
        kind += " from Bitnami"
    if owners := workload.body["metadata"].get("ownerReferences"):
        kind += f" owned by {owners[0]['kind']}"
    return kind


def meant_for(installation: str, change: Change) -> Change:
    """Name the kind of installation in a change and in the steps around it, unless they name a narrower one."""
    return replace(
        change,
        installation=change.installation or installation,
        before=tuple(meant_for(installation, step) for step in change.before),
        after=tuple(meant_for(installation, step) for step in change.after),
    )
