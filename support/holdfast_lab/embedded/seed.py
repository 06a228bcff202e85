"""Seeds new nodes with a copy of one containerd store, instead of importing the images on each.

Image files never change after the import: blobs are named by their digest, and overlay mounts only read the layers.
So the copies share these files through hard links, and only containerd's two small databases are really copied.
"""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from holdfast.clusters.base import ImageArchive
from holdfast.programs.cache import build_once, digest, keep_newest, mark_if_new
from holdfast.programs.commands import run
from holdfast_lab.embedded import thin_archive
from holdfast_lab.embedded.layout import RUN_DIR
from holdfast_lab.embedded.podman import Podman
from holdfast_lab.folders import Folders

DATABASES = ("io.containerd.metadata.v1.bolt/meta.db", "io.containerd.snapshotter.v1.overlayfs/metadata.db")
IMPORT_SCRIPT = """
containerd > /tmp/containerd.log 2>&1 &
until ctr version > /dev/null 2>&1; do sleep 0.1; done
for name in "$@"; do ctr --namespace k8s.io images import "/opt/archives/$name" || exit 1; done
kill %1 && wait
"""


def marker_name(archive: ImageArchive) -> str:
    """Return the name of the marker file that records that a containerd store has imported this archive."""
    return f".holdfast-{archive.path.stem}"


def outdated_markers(archive: ImageArchive, store: Path) -> list[Path]:
    """Return the marker files, in a node's containerd store, of other versions of this image archive."""
    markers = [path for path in store.glob(".holdfast-*") if path.name != marker_name(archive)]
    return [path for path in markers if path.name.rpartition("-")[0] == f".holdfast-{archive.family}"]


def seed(
    archives: Sequence[ImageArchive], root: Path, folders: Folders, base_archives: Sequence[ImageArchive] = ()
) -> Path:
    """Return a cached containerd store with the archives' images, building it once for each set of archives.

    `root` is the nodes' root file system. `base_archives` is a subset of the archives: if a store for that subset is
    cached, the new store starts as a copy of it.
    """

    def store_path(contents: Sequence[ImageArchive]) -> Path:
        return folders.cache / "seeds" / digest([str(root), *(archive.path.name for archive in contents)])

    target = store_path(archives)
    base_store = store_path(base_archives)

    def fill(unfinished: Path) -> None:
        """Import the archives into the store that is being built, using containerd in a temporary container."""
        unfinished.mkdir(parents=True)
        if base_store.exists():
            copy_store(base_store, unfinished)
        podman = Podman(root=folders.cache / "seeding", run_root=RUN_DIR / "seeding")
        mark_if_new(podman.root)
        mounts = ["--volume", f"{unfinished}:/var/lib/containerd", "--volume", f"{folders.archives}:/opt/archives:ro"]
        flags = ["--rm", "--privileged", "--network", "none", "--tmpfs", "/run:exec", "--tmpfs", "/tmp:exec"]  # noqa: S108
        missing = [archive.path for archive in archives if not (unfinished / marker_name(archive)).exists()]
        with ExitStack() as files:
            names = [files.enter_context(thin_archive.for_store(path, unfinished)) for path in missing]
            podman(
                "run",
                *flags,
                *mounts,
                "--rootfs",
                f"{root}:O",
                "bash",
                "-c",
                IMPORT_SCRIPT,
                "seed",
                *names,
                within=None,
            )
        for archive in archives:
            (unfinished / marker_name(archive)).touch()

    build_once(target, fill)
    keep_newest(target, "[0-9a-f]*")
    return target


def copy_store(store: Path, target: Path) -> None:
    """Copy a containerd store to `target`, unless `target` already contains one."""
    if any(target.glob("io.containerd.*")):
        return
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.rmtree(target, ignore_errors=True)
    # Hard links only work within one file system. Otherwise, fall back to a slower real copy.
    same_file_system = store.stat().st_dev == target.parent.stat().st_dev
    link_flags = ["--link"] if same_file_system else []
    run(["cp", "--archive", *link_flags, store, target])
    for name in DATABASES:
        (target / name).unlink()
        shutil.copy2(store / name, target / name)
