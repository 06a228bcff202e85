"""Crashes: SIGKILL with no SIGTERM or preStop hook before it. A deletion, however short its grace, is a shutdown.

Start with `sigkill`, which has both faults. If a container's own shell cannot kill its processes, `ephemeral` adds an
ephemeral container to the pod, and runs the program `agent` in it.
"""

from holdfast.faults.crashes.sigkill import PodsKilled, ProcessesKilled, running_containers

__all__ = ["PodsKilled", "ProcessesKilled", "running_containers"]
