"""Timeouts and timing for tests that must pass on a host of any speed."""

from __future__ import annotations

import gc
import time
from collections.abc import Callable
from typing import Any

HUNG_S = 600.0  # for what must happen, far beyond what the slowest host needs: only a test that fails waits so long


def cpu_seconds(work: Callable[..., object], *args: Any) -> float:
    """Return the CPU time that this thread spends in `work(*args)`, with garbage collection disabled."""
    gc.disable()
    try:
        started = time.thread_time()
        work(*args)
        return time.thread_time() - started
    finally:
        gc.enable()
