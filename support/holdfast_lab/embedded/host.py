"""What the embedded provider needs from its host, and how it installs that."""

from __future__ import annotations

import os
import resource
import shutil
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import alone
from holdfast.base.progress import Steps
from holdfast.clusters.base import Need
from holdfast.programs import toolchain
from holdfast.programs.commands import CommandFailed, run
from holdfast.programs.go import memory_gib as memory_gib
from holdfast_lab.embedded.layout import RUN_DIR, Folders

# Debian package -> the program by which its presence is known.
PACKAGES = {
    "podman": "podman",
    "buildah": "buildah",
    "mmdebstrap": "mmdebstrap",
    "runc": "runc",
    "iproute2": "ip",
    "nftables": "nft",
    "util-linux": "nsenter",
    "catatonit": "catatonit",
    "debian-archive-keyring": "/usr/share/keyrings/debian-archive-keyring.gpg",  # Ubuntu has it in a package of its own
}
_FOR_MMDEBSTRAP = ("mmdebstrap", "debian-archive-keyring")
# GiB: build results 5, the nodes' disks 4, and until these are there as much for Go's caches, rounded up. With a warm
# cache only the nodes' disks are new.
DISK_COLD_GIB = 12
DISK_WARM_GIB = 5
MEMORY_GIB = 5  # an idle cluster with the largest example uses about 4


def _there(program: str) -> bool:
    return Path(program).exists() if program.startswith("/") else shutil.which(program) is not None


def missing_packages() -> list[str]:
    """Debian packages that are not installed, by the programs they bring."""
    return [package for package, program in PACKAGES.items() if not _there(program)]


def require_root() -> None:
    """Refuse unless we are root: nodes are privileged containers with networks of their own."""
    if os.geteuid() != 0:
        raise Refusal(
            "The embedded platform needs root, because its nodes are privileged containers.",
            "Run it with sudo, or test a cluster of yours: HOLDFAST_CONTEXT names it.",
            ExitCode.NOT_ROOT,
        )


def free_gib(folder: Path) -> float:
    """Free space of the file system that holds the folder or its nearest existing parent, in GiB."""
    while not folder.exists():
        folder = folder.parent
    return shutil.disk_usage(folder).free / 2**30


def require_disk(folders: Folders, *, warm: bool) -> None:
    """Refuse when a build or the nodes' disks would not fit."""
    needed = DISK_WARM_GIB if warm else DISK_COLD_GIB
    for folder in (folders.cache, folders.state):
        if (free := free_gib(folder)) < needed:
            raise Refusal(
                f"There is no space for the cluster: {needed} GiB are needed below {folder}, {free:.1f} GiB are free.",
                "Free some, or choose other folders with HOLDFAST_CACHE and HOLDFAST_STATE.",
                ExitCode.NO_DISK_SPACE,
            )


def install_packages(steps: Steps, meanwhile: Callable[[], object] = tuple) -> None:
    """Install the Debian packages that are missing; refuses where that cannot be done.

    `meanwhile` is called as soon as mmdebstrap can be used, before the larger packages are installed.
    """
    missing = missing_packages()
    first = [package for package in missing if package in _FOR_MMDEBSTRAP]
    _install(first, steps, update=True)
    meanwhile()
    _install([package for package in missing if package not in first], steps, update=not first)


def _install(missing: Sequence[str], steps: Steps, *, update: bool) -> None:
    if not missing:
        return
    if not shutil.which("apt-get"):
        raise Refusal(
            f"Programs are missing and this host has no apt-get: {', '.join(missing)}.",
            "Install them by hand, or test a cluster of yours: HOLDFAST_CONTEXT names it.",
            ExitCode.BUILD_FAILED,
        )
    with steps.step(f"installing Debian packages: {' '.join(missing)}", usually_s=30):
        quiet = {"DEBIAN_FRONTEND": "noninteractive"}
        try:
            if update:
                run(["apt-get", "-q", "update"], env=quiet)
            run(["apt-get", "-qy", "install", "--no-install-recommends", *missing], env=quiet)
        except CommandFailed as failed:
            raise Refusal(
                f"Debian packages could not be installed: {failed}.",
                "Look whether the package servers answer (apt-get update), then run the same command again.",
                ExitCode.BUILD_FAILED,
            ) from failed


@contextmanager
def only_one(steps: Steps) -> Iterator[None]:
    """Holds the host-wide lock for commands that change the cluster; a second command waits."""
    with alone(RUN_DIR / "lock", met=lambda holder: steps.say(f"{holder} is at work; waiting for it")):
        yield


def ulimits() -> list[str]:
    """ulimits for containers: 20000 open files and processes, capped at the host's hard limits.

    Raising a hard limit needs CAP_SYS_RESOURCE, which may be missing even for root.
    """
    wanted = 20000
    kinds = {"nofile": resource.RLIMIT_NOFILE, "nproc": resource.RLIMIT_NPROC}
    limits = []
    for name, kind in kinds.items():
        hard = resource.getrlimit(kind)[1]
        value = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
        limits.append(f"{name}={value}:{value}")
    return limits


def cgroup_version() -> int:
    """2 if the unified hierarchy is mounted at /sys/fs/cgroup, else 1 (also in hybrid mode)."""
    return 2 if Path("/sys/fs/cgroup/cgroup.controllers").exists() else 1


def needs(folders: Folders) -> list[Need]:
    """What `holdfast doctor` says of this host."""
    missing = missing_packages()
    root = os.geteuid() == 0
    free = min(free_gib(folders.cache), free_gib(folders.state))
    return [
        Need("root", root, "yes" if root else "no", "run with sudo", ExitCode.NOT_ROOT),
        Need(
            "Debian packages",
            not missing,
            f"missing: {', '.join(missing)}" if missing else "all there",
            f"`holdfast up` installs them, or: apt-get install {' '.join(missing)}",
        ),
        Need(
            "disk",
            free >= DISK_WARM_GIB,
            f"{free:.0f} GiB free",
            f"free {DISK_COLD_GIB} GiB for a first `up`",
            ExitCode.NO_DISK_SPACE,
        ),
        Need("memory", memory_gib() >= MEMORY_GIB, f"{memory_gib():.0f} GiB", f"{MEMORY_GIB} GiB are needed"),
        Need(
            "loop devices",
            True,
            "volumes are as large as their claims"
            if Path("/dev/loop-control").exists()
            else "none: volumes have no size",
        ),
        Need("uv", True, toolchain.uv() or "the first image build downloads a private copy"),
        Need("control groups", True, f"version {cgroup_version()}", ""),
    ]
