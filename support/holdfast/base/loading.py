"""Pauses the garbage collector while a process loads long-lived objects: modules, features and profiles."""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager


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
