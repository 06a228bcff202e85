"""`holdfast load`: imports a user's images into the embedded cluster, which cannot reach a registry."""

from __future__ import annotations

import shutil
import tarfile
import tempfile
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast_lab.embedded import host
from holdfast_lab.embedded.platform import EmbeddedProvider


def load(file: Path, platform: EmbeddedProvider) -> None:
    """Import an archive's images into every node. Raises Refusal, or CommandFailed with containerd's error."""
    _require_image_archive(file)
    host.require_root()
    if not platform.status().running:
        remedy = "Start it with `holdfast up`. For k3d use `k3d image import`, and for kind `kind load image-archive`."
        raise Refusal("The embedded cluster is not running.", remedy, ExitCode.NO_PLATFORM)
    cluster = platform.cluster()
    with (
        platform.steps.step(f"loading {file.name} into the nodes", usually_s=10),
        tempfile.NamedTemporaryFile(dir=platform.folders.archives, prefix=".user-") as copy,
    ):
        shutil.copyfile(file, copy.name)
        for node in cluster.containers.nodes:
            cluster.import_file(node, Path(copy.name).name)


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
