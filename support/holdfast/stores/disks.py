"""How much room the volumes of a store have left."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from holdfast.discovery.namespace import at_once
from holdfast.faults.processes import Place
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.kube import Cluster

_MIB = 2**20


def nearly_full(cluster: Cluster, places: Sequence[Place], folder: str, needed: int) -> list[Finding]:
    """The members with fewer free bytes in this folder. Nothing is known of one that has no `df`."""
    free = at_once({place.pod: partial(_free, cluster, place, folder) for place in places}) if folder else {}
    return [
        rules.DISK_LOW.found(f"{pod} has {left / _MIB:.1f} MiB free in {folder}, and {needed // _MIB} are needed")
        for pod, left in free.items()
        if isinstance(left, int) and left < needed
    ]


def _free(cluster: Cluster, place: Place, folder: str) -> int | None:
    told = cluster.exec(place.namespace, place.pod, ["df", "-Pk", folder], container=place.container)
    columns = told.stdout.strip().rpartition("\n")[2].split()  # name, size, used, available, share, mount point
    return int(columns[3]) * 1024 if len(columns) >= 6 and columns[3].isdigit() else None
