"""Imports the modules that a kind of store runs in the observer: its `probe.py` and its `queries.py`."""

from __future__ import annotations

import re
from functools import cache
from importlib import import_module
from types import ModuleType
from typing import Any

FILES = ("probe.py", "queries.py")
_NAME = re.compile(r"[\w.]+\.(probe|queries)")
_REMEDY = (
    "The observer gets the packages in `Kind.requires` of the profile's stores, without their native parts. "
    "Name a pure-Python client there, or install a native one in `observer.image` and leave it out of `requires`."
)


def exported(module: str, name: str) -> Any:
    """An attribute of a store's module; None if there is no such module. Raises ValueError if its import fails."""
    loaded = load(module) if _NAME.fullmatch(module) else None
    if isinstance(loaded, str):
        raise ValueError(loaded)
    return getattr(loaded, name, None)


@cache
def load(module: str) -> ModuleType | str | None:
    """The module, or why it cannot be imported. A failure is cached too: another try would delay running probes."""
    try:
        return import_module(module)
    except Exception as error:  # one kind's defect must not end the agent for the others
        if isinstance(error, ModuleNotFoundError) and f"{module}.".startswith(f"{error.name}."):
            return None
        return f"{module} cannot be imported ({type(error).__name__}: {str(error).rstrip('.')}). {_REMEDY}"
