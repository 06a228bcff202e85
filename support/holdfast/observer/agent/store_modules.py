"""Imports the modules that a kind of store runs in the observer: its `probe.py` and its `queries.py`."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache
from importlib import import_module
from types import ModuleType
from typing import Any

FILES = ("probe.py", "queries.py")
_NAME = re.compile(r"[\w.]+\.(probe|queries)")
_REMEDY = (
    "The observer receives only the pure-Python files of the packages in a store's `Kind.requires`. "
    "List a pure-Python client there. Or set `observer.image` to an image that has the native code or system library, "
    "and remove that package from `requires`."
)


def module_attribute(module: str, name: str) -> Any:
    """Return an attribute of a store's module, or None if either is missing. Raises ValueError if the import fails."""
    loaded = _load(module) if _NAME.fullmatch(module) else None
    if isinstance(loaded, str):
        raise ValueError(loaded)
    return getattr(loaded, name, None)


def preload(modules: Iterable[str]) -> dict[str, str]:
    """Import the modules, and return an error message for each that fails."""
    return {module: loaded for module in modules if isinstance(loaded := _load(module), str)}


@cache
def _load(module: str) -> ModuleType | str | None:
    """Import a module. Return it, or an error message, or None if it does not exist.

    Failures are cached too, because another try would delay running probes.
    """
    try:
        return import_module(module)
    except Exception as error:  # one kind's defect must not end the agent for the others
        if isinstance(error, ModuleNotFoundError) and f"{module}.".startswith(f"{error.name}."):
            return None
        reason = " ".join(str(error).split()).rstrip(".")
        return f"{module} cannot be imported ({type(error).__name__}: {reason}). {_REMEDY}"
