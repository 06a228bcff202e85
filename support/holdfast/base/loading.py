"""Controls how a process loads its long-lived objects: modules, features and profiles.

A module that every command loads declares an import as `lazy` if only a running step needs it. Two things resolve a
lazy import early: any use at module level, and the first name in the annotation of a dataclass's field.
"""

from __future__ import annotations

import gc
import sys
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from types import LazyImportType


@contextmanager
def gc_paused() -> Iterator[None]:
    """Pause the garbage collector during the block, then exclude all existing objects from later collections.

    This saves time at exit, and keeps a forked worker from copying memory pages just to scan them.
    """
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        gc.freeze()
        if was_enabled:
            gc.enable()


def resolve_lazy_imports(step_files: Iterable[Mapping[str, object]] = ()) -> None:
    """Import all that holdfast's loaded modules import lazily, and what that imports in turn.

    `step_files` has the global names of each step file, because those are not modules.
    """
    for names in step_files:
        for value in list(names.values()):
            if isinstance(value, LazyImportType):
                value.resolve()
    resolved: set[str] = set()
    while pending := [name for name in list(sys.modules) if name.startswith("holdfast.") and name not in resolved]:
        for name in pending:
            module = sys.modules[name]
            for attribute, value in list(vars(module).items()):
                if isinstance(value, LazyImportType):
                    getattr(module, attribute)
        resolved.update(pending)
