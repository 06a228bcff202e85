"""What every local cluster needs, and the Kubernetes defaults that it changes."""

from __future__ import annotations

from typing import Any

MEMORY_GIB = 5  # an idle cluster with the largest example uses about 4
# The control plane node does twice the work of another: with equal shares, its pods starve under load.
# The values are high because older versions of runc turn 1024 shares into a cgroup v2 weight of 39; the default is 100.
WORKER_CPU_SHARES, CONTROL_PLANE_CPU_SHARES = 3072, 6144
# Seconds without a heartbeat before a node is NotReady (default: 50). Measured: the status changes after 21 s.
NOT_READY_AFTER_S = 16
# Seconds before pods are evicted from a NotReady node (default: 300). Short, so that a test can see them move.
EVICT_AFTER_S = 30
# The kubelet's restart back-off is at most 5 s (default: 10 s, doubling to 5 min): tests kill containers on purpose,
# and a back-off from an earlier run would be measured as slow recovery.
RESTART_SETTINGS: dict[str, Any] = {
    "crashLoopBackOff": {"maxContainerRestartPeriod": "5s"},
    "featureGates": {"KubeletCrashLoopBackOffMax": True},  # off by default before 1.35
}
