"""Whether a file system is a claim's own, so that filling it hits nobody else. The run uses this, too."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import PurePosixPath
from typing import Any

_ROUNDED_UP = 1.1  # of the claim: some providers round up
_FORMATTED = 0.85  # of the claim: journal and inode tables take a part of a small disk
_WITH_QUOTA = 0.99  # a ZFS dataset shows less than its quota only when its pool has less
_LOCAL = ("ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs", "zfs", "tmpfs")  # what a server exports, others may share
_OF_NODE = re.compile(r"/|/(var|usr|opt|home|tmp|run)|/var/(lib|log)|/var/lib/(kubelet|containerd|docker|etcd|rancher)")
_OF_POD = re.compile(r"/pods/[^/]+/(?:volumes/[^/]+|volume-subpaths)/([^/]+)")  # the kubelet's, with the volume's name


@dataclass(frozen=True, slots=True)
class Mount:
    """One line of /proc/PID/mountinfo."""

    id: str
    device: str
    root: str  # the directory of the file system that is mounted
    point: str
    type: str


def parsed(mountinfo: str) -> list[Mount]:
    def plain(path: str) -> str:
        return re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), path)

    lines = (line.split(" ") for line in mountinfo.splitlines() if " - " in line)
    return [Mount(one[0], one[2], plain(one[3]), plain(one[4]), one[one.index("-", 5) + 1]) for one in lines]


def why_shared(
    mount: Mount | None, size: int, claim: Mapping[str, Any], container: Sequence[Mount], node: Sequence[Mount] = ()
) -> str:
    """Why a mount of `size` bytes may not be filled, as words that follow "the volume"; empty when it may.

    `claim`: its bytes (`claimed`), the `sub_path` of this mount, and all `folders` at which the container has it.
    """
    claimed = claim["claimed"]
    least = _WITH_QUOTA if mount and mount.type == "zfs" else _FORMATTED
    if not claimed * least <= size <= claimed * _ROUNDED_UP:
        return f"has no size of its own ({size} bytes where {claimed} are claimed)"
    if mount is None:
        return "is not among the container's mounts"
    if mount.type not in _LOCAL:
        return f"is no local disk ({mount.type})"
    if not _is_top(mount.root, claim["sub_path"]):
        return f"is only the directory {mount.root} of a file system"
    own = {mount.point, *claim["folders"]}
    if others := [one.point for one in container if one.device == mount.device and one.point not in own]:
        return f"is on the same file system as {others[0]}"
    points = [one.point for one in node if one.device == mount.device]
    if others := list(filter(_OF_NODE.fullmatch, points)):
        return f"is on the same file system as the node's {others[0]}"
    volumes = sorted({found[1] for found in map(_OF_POD.search, points) if found})
    return f"is on one file system with other volumes ({', '.join(volumes)})" if volumes[1:] else ""


def _is_top(root: str, sub_path: str) -> bool:
    """Whether it is the file system's root, but for the subPath. A subPathExpr has variables: $(POD_NAME)."""
    return PurePosixPath(root).match(str(PurePosixPath("/", re.sub(r"\$\(\w+\)", "*", sub_path))))
