"""Converts the revert steps in the fault records of earlier releases.

The janitor cannot import this package, and janitors of several releases share a cluster. So a stored key is never
renamed, and a new key is optional. `machine` therefore still names a node, and the kind "released" a rollout.
"""

from __future__ import annotations

from typing import Any

# The keys that were added to each kind of step, with the values that mean the same as leaving them out.
_ADDED_KEYS: dict[str, dict[str, Any]] = {
    "patch": {"owners": None, "sets": None},
    "deletion": {"marks": (), "among": ""},
}


def convert_revert_step(step: dict[str, Any]) -> dict[str, Any]:
    """Return one revert step of a stored record in today's form."""
    if "removal" in step:  # up to c32943d3 it was disguised as a command, so that an older janitor kept the record
        return {"by": "removal", "removal": step["removal"]}
    return _ADDED_KEYS.get(step["by"], {}) | step
