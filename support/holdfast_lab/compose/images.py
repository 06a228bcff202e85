"""Builds the images that an example's compose.yaml names."""

from __future__ import annotations

from holdfast.base.paths import cache_dir
from holdfast.base.progress import ProgressReporter
from holdfast.profiles.examples import COMPOSE_FILE
from holdfast.programs import conda
from holdfast.programs.toolchain import HOST_ARCHITECTURE
from holdfast_lab.docker import client
from holdfast_lab.docker.images import ImageBuilder
from holdfast_lab.embedded import prebuilt, system_images
from holdfast_lab.recipes import BASE_IMAGE, PREFIX, Recipe
from holdfast_lab.systems import ExampleSystem

_ETCD = f"{PREFIX}/etcd:1"
_COREDNS = f"{PREFIX}/coredns:1"
_COREDNS_CONTAINERFILE = f'FROM {BASE_IMAGE}:1\nCOPY conda/bin/coredns /usr/local/bin/\nENTRYPOINT ["coredns"]\n'


def build(system: ExampleSystem, steps: ProgressReporter) -> bool:
    """Build those of the system's images that Docker lacks, and return whether there were any. Raises Refusal."""
    recipes: list[Recipe] = []
    for image_set in system_images.of_system(system.folder, steps):
        recipes += image_set.recipes
    # A cluster has these two anyway, so no images.yaml lists them.
    described = (system.folder / COMPOSE_FILE).read_text()
    if _ETCD in described:
        recipes.append(Recipe([_ETCD], prebuilt.ETCD_CONTAINERFILE))
    if _COREDNS in described:
        coredns = conda.Environment("coredns", [prebuilt.COREDNS], cache_dir(), linux_architecture=HOST_ARCHITECTURE)
        coredns.install(steps)  # its version is part of the image's cache key
        recipes.append(Recipe([_COREDNS], _COREDNS_CONTAINERFILE, downloads={"conda": coredns}))
    return ImageBuilder(client.daemon().architecture, steps).build_all(recipes)
