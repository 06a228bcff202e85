"""Checks that a store's volumes have enough free space for holdfast's writers."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import partial

from holdfast.faults.processes import ContainerRef
from holdfast.findings import rules
from holdfast.findings.finding import Finding
from holdfast.platforms.base import Platform
lazy from holdfast.discovery.namespace import call_concurrently

_DF_ROW = re.compile(r"(?m) (\d+) +\d+ +(-?\d+) +\d+% +(/.*)$")  # size, used, available, percentage, mount point


def find_full_volumes(
    platform: Platform, places: Sequence[ContainerRef], folders: Sequence[str], needed: int
) -> list[Finding]:
    """Return a finding for each volume that holds one of these folders and has fewer than `needed` bytes free."""
    if not folders:
        return []
    results = call_concurrently(
        {container.pod: partial(_free_bytes, platform, container, folders) for container in places}
    )
    findings: list[Finding] = []
    for pod, free_by_mount in results.items():
        if not isinstance(free_by_mount, dict):  # an error, for example because the image has no `df`
            continue
        findings.extend(rules.detect_full_disks(pod, free_by_mount, needed))
    return findings


def _free_bytes(platform: Platform, target: ContainerRef, folders: Sequence[str]) -> dict[str, int]:
    """Return the free bytes by mount point."""
    result = platform.exec(target.namespace, target.pod, ["df", "-Pk", *folders], container=target.container)
    free_by_mount = {}
    for size_kib, available_kib, mount in _DF_ROW.findall(result.stdout):
        if int(size_kib):  # a file system that keeps no count, like some FUSE drivers, reports a size of 0
            free_by_mount[mount] = int(available_kib) * 1024
    return free_by_mount
