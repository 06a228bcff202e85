"""Converts a shipped example's profile for Docker Compose, so that one file describes the example on both platforms."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import examples_dir
from holdfast.base.yaml_files import read_shipped
from holdfast.profiles.stores import KINDS

COMPOSE_FILE = "compose.yaml"


def wants_compose() -> bool:
    """Return whether the examples are to run on Docker Compose."""
    return os.environ.get("HOLDFAST_PLATFORM") == "compose"


def project_name(example: str) -> str:
    """Return the name of an example's Compose project. It differs from that of the real system's project."""
    return f"examples-{example}"


def examples_with_compose() -> list[str]:
    """Return the names of the examples that can run on Docker Compose."""
    folders = sorted(file.parent for file in examples_dir().glob("*/profile.yaml"))
    return [_name_of(folder) for folder in folders if (folder / COMPOSE_FILE).exists()]


def require_compose_file(folder: Path) -> None:
    """Raise Refusal if the example in this folder runs only on Kubernetes."""
    if not (folder / COMPOSE_FILE).exists():
        raise Refusal(
            f"The example {_name_of(folder)} does not run on Docker Compose, but HOLDFAST_PLATFORM=compose is set.",
            f"Choose one of {', '.join(examples_with_compose())}, or set HOLDFAST_PLATFORM=auto.",
            ExitCode.UNKNOWN_SYSTEM,
        )


def for_wanted_platform(body: Any, file: Path) -> Any:
    """Return a raw profile for Compose if it is an example's and Compose is wanted, and otherwise unchanged.

    `x-profile` in the example's compose.yaml has the values that differ, such as where the credentials are.
    """
    if not wants_compose() or not file.resolve().is_relative_to(examples_dir().resolve()):
        return body
    folder = file.parent.parent if file.parent.name == "profiles" else file.parent
    require_compose_file(folder)
    differences = read_shipped(folder / COMPOSE_FILE)["x-profile"]
    converted = {key: _merge(value, differences.get(key, {})) for key, value in body.items() if key != "cluster"}
    for section in ("workloads", *KINDS):
        if section in converted:
            converted[section] = {name: _as_service(entry) for name, entry in converted[section].items()}
    return {**converted, "compose": {"project": project_name(_name_of(folder))}}


def _name_of(folder: Path) -> str:
    return folder.name.replace("_", "-")


def _as_service(entry: dict[str, Any]) -> dict[str, Any]:
    """Return an entry without its keys for Kubernetes. The service is named after the workload."""
    kept = {
        key: value for key, value in entry.items() if key not in ("deployment", "statefulset", "container", "volume")
    }
    return {"service": entry.get("deployment") or entry["statefulset"], **kept}


def _merge(value: Any, difference: Any) -> Any:
    """Apply a JSON merge patch: mappings are merged, None removes a key, and anything else replaces the value.

    A key that the profile sets to null is switched off, and stays so.
    """
    if difference == {}:
        return value
    if not (isinstance(value, dict) and isinstance(difference, dict)):
        return difference
    switched_off = {key: None for key, item in value.items() if item is None}
    merged = value | {key: _merge(value.get(key), change) for key, change in difference.items()} | switched_off
    return {key: item for key, item in merged.items() if item is not None}
