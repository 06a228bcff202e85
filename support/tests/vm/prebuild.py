"""Builds what the embedded cluster and the example `notes` need, because the VM has no network to build it with.

Writes the paths of the results to the file that is given as the argument.
"""

import sys
from pathlib import Path

from holdfast.base.progress import ProgressReporter
from holdfast_lab import delivery, systems
from holdfast_lab.embedded import images, platform_images, seed
from holdfast_lab.embedded.layout import RUN_DIR
from holdfast_lab.embedded.prebuilt import Prebuilt
from holdfast_lab.folders import Folders


def build() -> list[Path]:
    """Return the files and folders of the cache that `holdfast up --with notes` reads."""
    folders, steps = Folders.for_current_user(), ProgressReporter()
    RUN_DIR.mkdir(parents=True, exist_ok=True)
    route = platform_images.prepare([Prebuilt(folders)], folders, steps)
    node_root = images.node_root(folders, steps)
    # Leave out metrics-server's archive, if this host has built it.
    platform, *_optional = platform_images.cluster_archives(route, folders, steps)
    archives = [
        platform,
        *images.archives(delivery.images(systems.named("notes", systems.SETUPS), steps), folders, steps),
    ]
    platform_store = seed.seed([platform], node_root, folders)
    platform_store.touch()  # the cache keeps only the newest stores
    return [
        route.bin.parent,
        node_root,
        images.base_archive(folders, steps),
        *(archive.path for archive in archives),
        platform_store,
        seed.seed(archives, node_root, folders, base_archives=[platform]),
    ]


if __name__ == "__main__":
    Path(sys.argv[1]).write_text("".join(f"{path}\n" for path in build()))
