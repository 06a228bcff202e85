"""Reverts a node fault when it expires or its run dies.

Started before the fault, in its own session so that it outlives the run, as `python -m
holdfast_lab.node_fault_timer MARK RUN PLATFORM END SECONDS NODE...`. RUN is the caller's PID, END a method of
NodeFaults.
"""

from __future__ import annotations

import os
import sys
import time
from pathlib import Path

from holdfast.base.waiting import SYSTEM_CLOCK

LOOK_EVERY_S = 0.5


def main(arguments: list[str]) -> None:
    """Wait for the deadline or the end of the run, whichever comes first, then end the fault."""
    mark, run, platform, end, seconds, *nodes = arguments
    deadline = time.monotonic() + float(seconds)
    # A process whose parent has ended is given to another one.
    while Path(mark).exists() and time.monotonic() < deadline and os.getppid() == int(run):
        SYSTEM_CLOCK.sleep(LOOK_EVERY_S)
    if not Path(mark).exists():
        return  # already reverted
    from holdfast_lab import platforms  # late: most timers never need it, and it would take CPU from the measurement

    faults = platforms.by_name(platform).node_faults
    for node in nodes:
        getattr(faults, end)(node)


if __name__ == "__main__":
    main(sys.argv[1:])
