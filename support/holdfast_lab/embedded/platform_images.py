"""Images of the platform itself, and the order in which they and their programs are fetched and built."""

from __future__ import annotations

from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from holdfast.base.errors import Refusal
from holdfast.base.progress import Steps
from holdfast.clusters.base import Archives, ImageArchive
from holdfast.programs.cache import digest
from holdfast_lab.embedded import host, images, programs, routes, seed
from holdfast_lab.embedded.images import BASE_IMAGE, PREFIX, Recipe
from holdfast_lab.embedded.layout import HERE, Folders
from holdfast_lab.embedded.routes import InstallRoute

_ON_EVERY_ROUTE = (
    # Python for the NetworkPolicy agent and the volume provisioner, whose code comes in ConfigMaps.
    Recipe([f"{PREFIX}/agent:1"], f"FROM {BASE_IMAGE}:1\nENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin\n"),
    # Holds the namespaces of a pod open, and collects orphaned processes. The name is that of node/containerd.toml.
    Recipe(
        [f"{PREFIX}/pause:3.10.2"],
        'FROM scratch\nCOPY catatonit /catatonit\nENTRYPOINT ["/catatonit", "-P"]\n',
        {"catatonit": Path("/usr/bin/catatonit")},
    ),
)
_METRICS_SERVER = Recipe(
    [f"{PREFIX}/metrics-server:1"],
    "FROM scratch\nENV PATH=/usr/bin\nCOPY metrics-server /usr/bin/metrics-server\n",
    program=programs.METRICS_SERVER,
)


def prepare(
    tried: Sequence[InstallRoute], folders: Folders, steps: Steps, archives: Archives = tuple, *, nodes: bool = False
) -> InstallRoute:
    """Get the programs and images of the first of these routes that works, and the `archives` of systems.

    `nodes`: also the root folder and the image store for new nodes. Downloads come first, so that a refusal is told
    before minutes go into building; the rest runs side by side, since each part keeps only one processor busy.
    """
    host.require_disk(folders, warm=tried[0].is_there())
    running: list[Future[object]] = []

    def bootstrap() -> None:
        roots = [images.base_archive, *([images.node_root] if nodes else [])]
        running.extend(beside.submit(root, folders, steps) for root in roots)

    def build(route: InstallRoute) -> None:
        if route is not downloaded[0]:
            route.download(steps)
        route.build(steps)
        _archive(route, folders, steps)

    with ThreadPoolExecutor() as beside:
        packages = beside.submit(host.install_packages, steps, bootstrap)
        try:
            downloaded = routes.from_first_that_works(tried, lambda route: route.download(steps), steps)
        except Refusal as refusal:
            if not (packages.done() and all(work.done() for work in running)):  # dpkg must not be interrupted
                steps.say(f"{refusal.sentence} Waiting for Debian's packages before giving up.")
            raise
        packages.result()
        running[0].result()  # a base image that cannot be built is no route's fault
        running.append(beside.submit(archives))
        route = routes.from_first_that_works(downloaded, build, steps)[0]
        if nodes:
            seed.seed(own_archives(route, folders, steps), images.node_root(folders, steps), folders)
        for work in running:
            work.result()
    return route


def has_metrics(folders: Folders) -> bool:
    """Whether metrics-server has been added: every cluster gets it from then on."""
    return programs.path_of(programs.METRICS_SERVER, folders).exists()


def own_archives(route: InstallRoute, folders: Folders, steps: Steps) -> Sequence[ImageArchive]:
    """The images of Kubernetes and the add-ons, built if need be."""
    found = [_archive(route, folders, steps)]
    if has_metrics(folders):
        key = digest([_METRICS_SERVER.key(), HERE / "images.py"])
        found.append(images.archive("metrics-server", lambda: [_METRICS_SERVER], key, folders, steps, usually_s=5))
    return found


def _archive(route: InstallRoute, folders: Folders, steps: Steps) -> ImageArchive:
    key = digest([route.key(), HERE / "images.py", Path(__file__)])
    return images.archive(
        "platform", lambda: [*route.recipes(steps), *_ON_EVERY_ROUTE], key, folders, steps, usually_s=40
    )
