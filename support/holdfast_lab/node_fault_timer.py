"""Reverts a node fault when it expires or its run dies.

It is started before the fault, in its own session so that it outlives the run:

    python -m holdfast_lab.node_fault_timer MARKER_FILE RUN_PID PLATFORM REVERT_METHOD SECONDS NODE...

REVERT_METHOD is the name of a method of NodeFaults.
"""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

from holdfast.base.waiting import SYSTEM_CLOCK

POLL_INTERVAL_S = 0.5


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

    faults = platforms.by_name(platform).node_faults
    for node in nodes:
        getattr(faults, revert_method)(node)


if __name__ == "__main__":
    main(sys.argv[1:])
