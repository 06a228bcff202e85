"""The cluster's time with sub-second precision, for signatures and closely spaced events."""

from __future__ import annotations

import time
from datetime import datetime

_SAME_CLOCK_S = 2.0  # the API server reports whole seconds, so a smaller difference means nothing


def precise_timestamp(server_time: datetime) -> float:
    """Return the more precise local Unix time if it agrees with the API server's time, or else the server's."""
    local_time = time.time()
    return local_time if abs(server_time.timestamp() - local_time) <= _SAME_CLOCK_S else server_time.timestamp()
