"""`holdfast load`: imports a user's images into the nodes of a local cluster, without a registry."""

from __future__ import annotations

import tarfile
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast_lab.provider import LabProvider

_BYTES_PER_S = 20e6  # into three nodes, on two cores


def load(file: Path, platform: LabProvider, steps: ProgressReporter) -> None:
    """Import an archive's images into every node. Raises Refusal, or CommandFailed with containerd's error."""
    _require_image_archive(file)
    if not platform.kubeconfig.exists() or not _is_running(platform):
        remedy = "Start it with `holdfast up`. For a cluster of your own, use that cluster's tool."
        raise Refusal("holdfast's local cluster is not running.", remedy, ExitCode.NO_PLATFORM)
    with steps.step(f"loading {file.name} into the nodes", usually_s=file.stat().st_size / _BYTES_PER_S):
        platform.load(file)


def _is_running(platform: LabProvider) -> bool:
    platform.require_host()
    return platform.status().running


def _require_image_archive(file: Path) -> None:
    """Raise Refusal unless the file is an uncompressed Docker or OCI image archive."""
    remedy = "Make one with `docker save -o FILE NAME:TAG` or `podman save -o FILE NAME:TAG`, and do not compress it."
    try:
        with tarfile.open(file, "r:") as archive:
            names = {Path(name) for name in archive.getnames()}
    except OSError as error:
        raise Refusal(f"{file} cannot be read: {error.strerror}.", remedy, ExitCode.USAGE) from error
    except tarfile.TarError:
        names = set()
    if not names & {Path("manifest.json"), Path("index.json")}:
        raise Refusal(f"{file} is not an uncompressed image archive.", remedy, ExitCode.USAGE)
