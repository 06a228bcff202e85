"""The kinds of installation for which findings/tried.yaml records that a fix has been tried."""

from __future__ import annotations

from dataclasses import replace
from functools import cache
from pathlib import Path

import yaml

from holdfast.discovery.workload import Found
from holdfast.findings.change import Change


@cache
def _traits() -> dict[str, dict[str, list[str]]]:
    return dict(yaml.safe_load(Path(__file__).with_suffix(".yaml").read_text(encoding="utf-8")))


def kind_of(found: Found) -> str:
    """Name the kind of installation, such as "application Deployment", "single redis" or "postgres with patroni"."""
    if not found.covers:
        return f"external {found.section}"
    workload = found.covers[0]
    traits = _traits().get(found.section, {})
    managers = [key for key in traits.get("managers", ()) if key in found.entry]
    if found.section == "workloads":
        kind = f"application {workload.kind}"
    elif managers:
        kind = f"{found.section} with {managers[0]}"
    elif workload.size == 1:
        kind = f"single {found.section}"
    else:
        kind = f"replicated {found.section}"
    images = " ".join(container.get("image", "") for container in workload.containers)
    for vendor in traits.get("vendors", ()):
        if vendor in images:
            kind += f" from {vendor}"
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
