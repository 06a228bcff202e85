"""Time in tests, on a host of any speed."""

from __future__ import annotations

import gc
import time
from collections.abc import Callable
from typing import Any

HUNG_S = 600.0  # for what must happen, far beyond what the slowest host needs: only a test that fails waits so long


def cpu_seconds(work: Callable[..., object], *given: Any) -> float:
    """What this thread spends on it: neither other threads and processes count, nor collecting their garbage."""
    gc.disable()
    try:
        begun = time.thread_time()
        work(*given)
        return time.thread_time() - begun
    finally:
        gc.enable()
