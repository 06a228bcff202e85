"""The cluster's time with sub-second precision, for signatures and closely spaced events."""

from __future__ import annotations

import time
from datetime import datetime

_SAME_CLOCK_S = 2.0  # the cluster tells its time to a second: a smaller difference is none


def refined(told: datetime) -> float:
    """Unix time: the local clock if it agrees with the API server's `told`, else `told`."""
    own = time.time()
    return own if abs(told.timestamp() - own) <= _SAME_CLOCK_S else told.timestamp()
