"""Checks that a PVC has a file system of its own, so that filling it affects nothing else.

Both the node agent and the run itself use this.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Any

# The plausible size of a file system, as a ratio of its PVC's capacity.
_MAX_RATIO = 1.1  # some providers round up
_MIN_RATIO = 0.85  # the journal and inode tables take part of a small disk
_MIN_ZFS_RATIO = 0.99  # a ZFS dataset shows less than its quota only when its pool has less
_LOCAL_TYPES = ("ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs", "zfs", "tmpfs")  # a network export may be shared
_NODE_PATH = re.compile(
    r"/|/(var|usr|opt|home|tmp|run)|/var/(lib|log)|/var/lib/(kubelet|containerd|docker|etcd|rancher)"
)
_POD_VOLUME_PATH = re.compile(r"/pods/[^/]+/(?:volumes/[^/]+|volume-subpaths)/([^/]+)")  # captures the volume's name


@dataclass(frozen=True, slots=True)
class Mount:
    """One line of /proc/PID/mountinfo."""

    id: str
    device: str
    root: str  # the directory of the file system that is mounted
    point: str
    type: str


def parse_mountinfo(mountinfo: str) -> list[Mount]:
    """Parse the content of /proc/<pid>/mountinfo."""

    def unescape_octal(path: str) -> str:
        return re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), path)

    mounts: list[Mount] = []
    for line in mountinfo.splitlines():
        if " - " in line:
            columns = line.split(" ")
            fs_type = columns[columns.index("-", 5) + 1]
            mounts.append(
                Mount(columns[0], columns[2], unescape_octal(columns[3]), unescape_octal(columns[4]), fs_type)
            )
    return mounts


def why_shared(
    mount: Mount | None,
    size: int,
    claim: Mapping[str, Any],
    container_mounts: Sequence[Mount],
    node_mounts: Sequence[Mount] = (),
) -> str:
    """Return why a mount of `size` bytes may share its file system, or "" if it is safe to fill.

    The reason continues a sentence that starts with "the volume". `claim` has the PVC's capacity in bytes (`claimed`),
    this mount's `sub_path`, and all its mount paths in the container (`folders`).
    """
    claimed = claim["claimed"]
    min_ratio = _MIN_ZFS_RATIO if mount and mount.type == "zfs" else _MIN_RATIO
    if not claimed * min_ratio <= size <= claimed * _MAX_RATIO:
        return f"does not have the size of its PVC ({size} bytes where {claimed} are claimed)"
    if mount is None:
        return "is not among the container's mounts"
    if mount.type not in _LOCAL_TYPES:
        return f"is not a local disk ({mount.type})"
    if not _is_file_system_root(mount.root, claim["sub_path"]):
        return f"is only the directory {mount.root} of a file system"
    claim_paths = {mount.point, *claim["folders"]}
    if others := [
        entry.point for entry in container_mounts if entry.device == mount.device and entry.point not in claim_paths
    ]:
        return f"is on the same file system as {others[0]}"
    points = [entry.point for entry in node_mounts if entry.device == mount.device]
    if others := list(filter(_NODE_PATH.fullmatch, points)):
        return f"is on the same file system as the node's {others[0]}"
    volumes = sorted({match[1] for match in map(_POD_VOLUME_PATH.search, points) if match})
    return f"shares a file system with other volumes ({', '.join(volumes)})" if len(volumes) > 1 else ""


def _is_file_system_root(root: str, sub_path: str) -> bool:
    """Return whether a mount starts at the root of its file system, apart from the pod's subPath."""
    pattern = re.sub(r"\$\(\w+\)", "*", sub_path)  # a subPathExpr has variables such as $(POD_NAME)
    return PurePosixPath(root).match(str(PurePosixPath("/", pattern)))
