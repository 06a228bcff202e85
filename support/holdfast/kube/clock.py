"""The cluster's time more finely than the cluster tells it, for signatures and events that are a moment apart."""

from __future__ import annotations

import time
from datetime import datetime

_SAME_CLOCK_S = 2.0  # the cluster tells its time to a second: a smaller difference is none


def refined(told: datetime) -> float:
    """In seconds since 1970: the suite's own clock where it agrees with what the cluster has just told, else that."""
    own = time.time()
    return own if abs(told.timestamp() - own) <= _SAME_CLOCK_S else told.timestamp()
