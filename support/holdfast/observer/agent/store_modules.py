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
    "The observer gets the packages in `Kind.requires` of the profile's stores, without their native parts. "
    "Name a pure-Python client there, or an image that has the native part or system library in `observer.image`; "
    "leave what the image has out of `requires`."
)


def exported(module: str, name: str) -> Any:
    """An attribute of a store's module; None if there is no such module. Raises ValueError if its import fails."""
    loaded = _load(module) if _NAME.fullmatch(module) else None
    if isinstance(loaded, str):
        raise ValueError(loaded)
    return getattr(loaded, name, None)


def preload(modules: Iterable[str]) -> dict[str, str]:
    """Imports the modules, and returns the reason for each that fails."""
    return {module: loaded for module in modules if isinstance(loaded := _load(module), str)}


@cache
def _load(module: str) -> ModuleType | str | None:
    """The module, or why it cannot be imported. A failure is cached too: another try would delay running probes."""
    try:
        return import_module(module)
    except Exception as error:  # one kind's defect must not end the agent for the others
        if isinstance(error, ModuleNotFoundError) and f"{module}.".startswith(f"{error.name}."):
            return None
        reason = " ".join(str(error).split()).rstrip(".")
        return f"{module} cannot be imported ({type(error).__name__}: {reason}). {_REMEDY}"
