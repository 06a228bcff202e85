"""Checks the host's requirements for the embedded cluster, and installs missing Debian packages."""

from __future__ import annotations

import os
import resource
import shutil
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.locks import exclusive_lock
from holdfast.base.progress import ProgressReporter
from holdfast.clusters.base import HostPrerequisite
from holdfast.programs import toolchain
from holdfast.programs.commands import CommandFailed, run
from holdfast.programs.go import memory_gib as memory_gib
from holdfast_lab.cluster_settings import MEMORY_GIB
from holdfast_lab.embedded.layout import RUN_DIR
from holdfast_lab.folders import Folders

# Debian package -> a program or file that shows that it is installed.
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
# Build results take 5 GiB and the nodes' disks 4 GiB. Go's caches take as much before the disks exist. The totals are
# rounded up. With a warm cache, only the nodes' disks need new space.
DISK_COLD_GIB = 12
DISK_WARM_GIB = 5
_ALTERNATIVES = (
    "Or install Docker, with which HOLDFAST_PLATFORM=auto needs no root. "
    "To test an existing cluster, set HOLDFAST_CONTEXT."
)


def _is_installed(program: str) -> bool:
    """Return whether a program is on the PATH or, given an absolute path, whether that file exists."""
    return Path(program).exists() if program.startswith("/") else shutil.which(program) is not None


def missing_packages() -> list[str]:
    """Return the required Debian packages that are not installed."""
    return [package for package, program in PACKAGES.items() if not _is_installed(program)]


def require_root() -> None:
    """Raise Refusal unless running as root, which the privileged node containers and their network require."""
    if os.geteuid() != 0:
        raise Refusal(
            "The embedded platform needs root, because its nodes are privileged containers.",
            f"Run it with sudo. {_ALTERNATIVES}",
            ExitCode.NOT_ROOT,
        )


def require_package_manager() -> None:
    """Raise Refusal if required packages are missing, and there is no apt-get to install them."""
    if (missing := missing_packages()) and not shutil.which("apt-get"):
        raise Refusal(
            f"Required packages are missing, and this host has no apt-get to install them: {', '.join(missing)}.",
            f"Install them manually. {_ALTERNATIVES}",
            ExitCode.BUILD_FAILED,
        )


def free_gib(folder: Path) -> float:
    """Return the free GiB on the file system that holds the folder, or its nearest existing parent."""
    while not folder.exists():
        folder = folder.parent
    return shutil.disk_usage(folder).free / 2**30


def require_disk(folders: Folders, *, warm: bool) -> None:
    """Raise Refusal if there is too little disk space for the cluster. `warm` means that its programs are cached."""
    needed = DISK_WARM_GIB if warm else DISK_COLD_GIB
    for folder in (folders.cache, folders.state):
        if (free := free_gib(folder)) < needed:
            raise Refusal(
                f"Not enough disk space for the cluster: it needs {needed} GiB in {folder}, "
                f"but only {free:.1f} GiB are free.",
                "Free up space, or choose other folders with HOLDFAST_CACHE and HOLDFAST_STATE.",
                ExitCode.NO_DISK_SPACE,
            )


def install_packages(steps: ProgressReporter, on_mmdebstrap_ready: Callable[[], object] = lambda: None) -> None:
    """Install the missing Debian packages. Raises Refusal on failure.

    `on_mmdebstrap_ready` is called as soon as mmdebstrap can be used, before the larger packages are installed.
    """
    missing = missing_packages()
    for_mmdebstrap = [package for package in missing if package in _FOR_MMDEBSTRAP]
    _install(for_mmdebstrap, steps, update=True)
    on_mmdebstrap_ready()
    _install([package for package in missing if package not in for_mmdebstrap], steps, update=not for_mmdebstrap)


def _install(missing: Sequence[str], steps: ProgressReporter, *, update: bool) -> None:
    """Install packages with apt-get, after `apt-get update` if `update` is set. Raises Refusal on failure."""
    if not missing:
        return
    with steps.step(f"installing Debian packages: {' '.join(missing)}", usually_s=30):
        environment = {"DEBIAN_FRONTEND": "noninteractive"}
        try:
            if update:
                run(["apt-get", "-q", "update"], env=environment)
            run(["apt-get", "-qy", "install", "--no-install-recommends", *missing], env=environment)
        except CommandFailed as failed:
            raise Refusal(
                f"Debian packages could not be installed: {failed}.",
                "Check that `apt-get update` can reach the package servers, then run the same command again.",
                ExitCode.BUILD_FAILED,
            ) from failed


@contextmanager
def cluster_lock(steps: ProgressReporter) -> Iterator[None]:
    """Hold the host-wide lock for changing the cluster, first waiting for any other command that holds it."""
    with exclusive_lock(RUN_DIR / "lock", on_contention=lambda holder: steps.say(f"waiting for {holder} to finish")):
        yield


def ulimits() -> list[str]:
    """Return the ulimits for containers: 20000 open files and processes, capped at the host's hard limits.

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
    """Return 2 if the unified hierarchy is mounted at /sys/fs/cgroup, otherwise 1 (also in hybrid mode)."""
    return 2 if Path("/sys/fs/cgroup/cgroup.controllers").exists() else 1


def check_prerequisites(folders: Folders) -> list[HostPrerequisite]:
    """Check the host's requirements for the embedded cluster, and return the results for `holdfast doctor`."""
    missing = missing_packages()
    is_root = os.geteuid() == 0
    free = min(free_gib(folders.cache), free_gib(folders.state))
    if Path("/dev/loop-control").exists():
        loop_devices = "available, so volume sizes are enforced"
    else:
        loop_devices = "not available, so volume sizes are not enforced"
    return [
        HostPrerequisite("root", is_root, "yes" if is_root else "no", "run with sudo", ExitCode.NOT_ROOT),
        HostPrerequisite(
            "Debian packages",
            not missing,
            f"missing: {', '.join(missing)}" if missing else "all installed",
            f"`holdfast up` installs them, or: apt-get install {' '.join(missing)}",
        ),
        HostPrerequisite(
            "disk",
            free >= DISK_WARM_GIB,
            f"{free:.0f} GiB free",
            f"free up {DISK_COLD_GIB} GiB for the first `holdfast up`",
            ExitCode.NO_DISK_SPACE,
        ),
        HostPrerequisite(
            "memory", memory_gib() >= MEMORY_GIB, f"{memory_gib():.0f} GiB", f"{MEMORY_GIB} GiB are needed"
        ),
        HostPrerequisite("loop devices", True, loop_devices),
        HostPrerequisite("uv", True, toolchain.uv() or "the first image build downloads a private copy"),
        HostPrerequisite("control groups", True, f"version {cgroup_version()}", ""),
    ]
