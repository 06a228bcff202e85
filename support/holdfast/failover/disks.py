"""How much room the volumes of a store have left."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial

from holdfast.discovery.namespace import at_once
from holdfast.faults.processes import Place
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.kube import Cluster

_MIB = 2**20
_LINE = re.compile(r"(?m) (\d+) +\d+ +(-?\d+) +\d+% +(/.*)$")  # size, used, available, share, mount point


def nearly_full(cluster: Cluster, places: Sequence[Place], folders: Sequence[str], needed: int) -> list[Finding]:
    """The members with fewer free bytes in one of these folders. Nothing is known of one that has no `df`."""
    free = at_once({place.pod: partial(_free, cluster, place, folders) for place in places if folders})
    return [
        rules.DISK_LOW.found(f"{pod} has {left / _MIB:.1f} MiB free in {mount}, and {needed // _MIB} are needed")
        for pod, mounts in free.items()
        if isinstance(mounts, dict)
        for mount, left in mounts.items()
        if left < needed
    ]


def _free(cluster: Cluster, place: Place, folders: Sequence[str]) -> dict[str, int]:
    """By mount point. A file system that keeps no count, as some FUSE drivers, tells a size of 0."""
    told = cluster.exec(place.namespace, place.pod, ["df", "-Pk", *folders], container=place.container)
    return {mount: int(left) * 1024 for size, left, mount in _LINE.findall(told.stdout) if int(size)}
