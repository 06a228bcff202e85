"""Downloads and builds the programs and images that the embedded cluster itself needs."""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from holdfast.base.errors import Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.clusters.base import ImageArchive
from holdfast.programs.cache import digest
from holdfast_lab.addons import optional_images
from holdfast_lab.embedded import host, images, routes, seed
from holdfast_lab.embedded.layout import HERE
from holdfast_lab.embedded.routes import InstallRoute
from holdfast_lab.folders import Folders
from holdfast_lab.recipes import BASE_IMAGE, PREFIX, Recipe

_NICE_INCREMENT = 5  # a third of the usual CPU weight, so that other programs on the host cannot starve a build
_COMMON_RECIPES = (
    # Python for the NetworkPolicy agent and the volume provisioner, whose code comes in ConfigMaps.
    Recipe([f"{PREFIX}/agent:1"], f"FROM {BASE_IMAGE}:1\nENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n"),
    # Holds a pod's namespaces open and reaps orphaned processes. The name must match node/containerd.toml.
    Recipe(
        [f"{PREFIX}/pause:3.10.2"],
        'FROM scratch\nCOPY catatonit /catatonit\nENTRYPOINT ["/catatonit", "-P"]\n',
        {"catatonit": Path("/usr/bin/catatonit")},
    ),
)


def prepare(
    candidates: Sequence[InstallRoute],
    folders: Folders,
    steps: ProgressReporter,
    archives: Callable[[], object] = tuple,
    *,
    nodes: bool = False,
) -> InstallRoute:
    """Build the cluster's programs and images and the systems' `archives`. Return the first install route that works.

    With `nodes`, also build the root file system and the image store for new nodes. Downloads come first, so that a
    failed one is reported before minutes are spent on building. The rest runs in parallel, because each task uses only
    one CPU.
    """
    host.require_disk(folders, warm=candidates[0].is_cached())
    futures: list[Future[object]] = []

    def bootstrap() -> None:
        futures.append(pool.submit(images.base_archive, folders, steps))
        if nodes:
            futures.append(pool.submit(images.node_root, folders, steps))

    def build(route: InstallRoute) -> None:
        if route is not downloaded[0]:
            route.download(steps)
        route.build(steps)
        _archive(route, folders, steps)

    # Build the examples' images at low priority, so that the cluster's images finish first and are imported meanwhile.
    with ThreadPoolExecutor() as pool, ThreadPoolExecutor(initializer=_lower_priority) as low_priority_pool:
        packages = pool.submit(host.install_packages, steps, bootstrap)
        try:
            downloaded = routes.try_routes(candidates, lambda route: route.download(steps), steps)
        except Refusal as refusal:
            if not (packages.done() and all(future.done() for future in futures)):  # dpkg must not be interrupted
                steps.say(f"{refusal.problem} Waiting for Debian's packages before giving up.")
            raise
        packages.result()
        futures[0].result()  # if the base image cannot be built, trying another route would not help
        futures.append(low_priority_pool.submit(archives))
        route = routes.try_routes(downloaded, build, steps)[0]
        if nodes:
            seed.seed(cluster_archives(route, folders, steps), images.node_root(folders, steps), folders)
        for future in futures:
            future.result()
    return route


def _lower_priority() -> None:
    """Raise the nice value of this thread. On Linux, nice is per thread, and its children inherit it."""
    os.nice(_NICE_INCREMENT)


def cluster_archives(route: InstallRoute, folders: Folders, steps: ProgressReporter) -> Sequence[ImageArchive]:
    """Return the image archives of Kubernetes and the add-ons, building them if needed."""
    return [_archive(route, folders, steps), *images.archives(optional_images(folders), folders, steps)]


def _archive(route: InstallRoute, folders: Folders, steps: ProgressReporter) -> ImageArchive:
    """Return the archive of all the cluster's images except metrics-server, building it if needed."""
    key = digest([route.key(), HERE / "images.py", HERE.parent / "recipes.py", Path(__file__)])
    return images.archive(
        "platform", lambda: [*route.recipes(steps), *_COMMON_RECIPES], key, folders, steps, usually_s=40
    )
