"""Reverts a node fault when it expires or its run dies.

It is started before the fault, in its own session and cgroup so that it outlives the run:

    python -m holdfast_lab.node_fault_timer MARKER_FILE RUN_PID PLATFORM REVERT_METHOD SECONDS [NODE]

REVERT_METHOD is the name of a method of NodeFaults.
"""

from __future__ import annotations

import os
import sys
import time
from contextlib import suppress
from pathlib import Path

from holdfast.base.waiting import SYSTEM_CLOCK

POLL_INTERVAL_S = 0.5
_ATTEMPTS = 10
_RETRY_INTERVAL_S = 3.0


def main(arguments: list[str]) -> None:
    """Wait until the fault expires or the test run dies, then revert the fault if it is still active."""
    marker, run_pid, platform, revert_method, seconds, *nodes = arguments
    deadline = time.monotonic() + float(seconds)
    # When the run dies, this process is reparented, so its parent PID changes.
    while Path(marker).exists() and time.monotonic() < deadline and os.getppid() == int(run_pid):
        SYSTEM_CLOCK.sleep(POLL_INTERVAL_S)
    if not Path(marker).exists():
        return  # already reverted
    # Imported late: most timers never need it, and the import would use CPU during the measurement.
    from holdfast_lab import platforms

    revert = getattr(platforms.by_name(platform).node_faults, revert_method)
    for _ in range(_ATTEMPTS):
        with suppress(Exception):  # nobody is left to report to, and a busy engine may work at the next attempt
            revert(*nodes)
        if not Path(marker).exists():
            return
        SYSTEM_CLOCK.sleep(_RETRY_INTERVAL_S)


if __name__ == "__main__":
    main(sys.argv[1:])
