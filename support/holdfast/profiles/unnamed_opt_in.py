"""Expands the short form `allow.data_loss: <reason>` to the mapping by name."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from holdfast.profiles.files import warn_once
from holdfast.profiles.stores import KINDS
from holdfast.profiles.values import validate_opt_in


def convert_data_loss(body: Any, file: Path) -> Any:
    """Return the raw profile with `data_loss: <reason>` rewritten as `{<its only store or workload>: <reason>}`.

    If there are several, the short form is ambiguous. It then covers none, and a warning asks the user to name them.
    """
    allow = body.get("allow") if isinstance(body, dict) else None
    reason = allow.get("data_loss") if isinstance(allow, dict) else None
    if not isinstance(allow, dict) or not isinstance(reason, str):
        return body
    try:
        validate_opt_in(reason)
    except ValueError:  # validating the profile reports that
        return body
    names: list[str] = []
    for key in (*KINDS, "workloads"):
        if reason and isinstance(body.get(key), dict):
            names.extend(map(str, body[key]))
    if len(names) > 1:
        warn_once(
            file,
            f"`allow.data_loss` in {file.name} names no store or workload, so it covers none. Which of "
            f'{", ".join(names)} may lose data? Write allow: {{data_loss: {{<name>: "<reason>"}}}}',
        )
        names = []
    return body | {"allow": allow | {"data_loss": dict.fromkeys(names, reason)}}
