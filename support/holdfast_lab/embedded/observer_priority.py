"""Gives the observer's pods more CPU weight on the embedded cluster than their small request earns them.

All nodes share the host's few cores. A pod that starts on the observer's node could delay the observer enough to make
a result inconclusive. A larger request would help too, but would take room from the pods under test.
"""

from __future__ import annotations

from contextlib import suppress
from pathlib import Path

from holdfast.kube import ApiError, Cluster
from holdfast.observer.install import NAMESPACE
from holdfast_lab.embedded.nodes import NODES_CGROUP

# The weight that the kubelet gives a pod which requests half a core, for cgroup v1 and v2.
_WEIGHTS = {
    f"cpu/{NODES_CGROUP}/*/kubepods/burstable/pod{{uid}}/cpu.shares": 512,
    f"{NODES_CGROUP}/*/kubepods/burstable/pod{{uid}}/cpu.weight": 20,
}


def raise_weight(cluster: Cluster, cgroups: Path = Path("/sys/fs/cgroup")) -> None:
    """Raise the CPU weight of the observer's pods. Do nothing without the permission, since a run works without it."""
    with suppress(ApiError, OSError):
        for pod in cluster.list("pods", NAMESPACE, labels="holdfast.dev/role=observer"):
            for pattern, weight in _WEIGHTS.items():
                for file in cgroups.glob(pattern.format(uid=pod["metadata"]["uid"])):
                    file.write_text(str(weight))
