"""Builds the embedded cluster's images with buildah and without a registry, as archives that nodes import."""

from __future__ import annotations

import threading
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from holdfast.base.progress import ProgressReporter
from holdfast.clusters.base import ImageArchive
from holdfast.programs.cache import build_once, digest, keep_newest, mark_if_new
from holdfast.programs.commands import run
from holdfast.programs.toolchain import HOST_ARCHITECTURE
from holdfast_lab.embedded.layout import RUN_DIR
from holdfast_lab.embedded.podman import Podman
from holdfast_lab.folders import Folders
from holdfast_lab.recipes import (
    BASE_IMAGE,
    BASE_PACKAGES,
    PARALLEL_BUILDS,
    ImageSet,
    Recipe,
    build_context,
    explain_build_failure,
)

DEBIAN = "bookworm"
# Man pages, documentation and translations are a third of a small system, and useless in a container.
_EXCLUDED_FOLDERS = [f"/usr/share/{name}" for name in ("man", "doc", "locale", "info", "lintian")]
_DPKG_SETTINGS = "".join(f"path-exclude={folder}/*\\n" for folder in _EXCLUDED_FOLDERS)
# mmdebstrap's --dpkgopt would do the same, but it starts a Python filter for each essential package. Essential packages
# are unpacked before dpkg runs, so the other hooks delete their excluded files at the end.
DPKG_EXCLUDE_FLAGS = [
    f"--extract-hook=printf '{_DPKG_SETTINGS}' > \"$1/etc/dpkg/dpkg.cfg.d/excludes\"",
    *(f'--customize-hook=rm -rf "$1{folder}"/*' for folder in _EXCLUDED_FOLDERS),
]
NODE_PACKAGES = (
    *("containerd", "crun", "containernetworking-plugins", "tini", "openssl"),
    *("iptables", "nftables", "ipset", "conntrack", "iproute2", "iputils-ping", "socat", "ethtool"),
    *("procps", "kmod", "util-linux", "mount", "e2fsprogs"),
)
_TYPICAL_BUILD_S = 30.0  # for one image
_BASE_LOCK = threading.RLock()  # archives are built in parallel, but each shared base image is built only once


def build_store(folders: Folders) -> Podman:
    """Return a podman client for the storage in which images are built, which is part of the cache."""
    return Podman(root=folders.cache / "images", run_root=RUN_DIR / "images")


def _bootstrap_debian(target: Path, variant: str, packages: Sequence[str]) -> None:
    """Install a minimal Debian system with these packages into `target`, a folder or a tar file."""
    no_fsync = "--dpkgopt=force-unsafe-io"  # an interrupted build is thrown away anyway
    no_translations = '--aptopt=Acquire::Languages "none"'  # two fifths of every `apt-get update` in an image
    flags = [
        "--quiet",
        f"--variant={variant}",
        f"--include={','.join(packages)}",
        no_fsync,
        no_translations,
        *DPKG_EXCLUDE_FLAGS,
    ]
    run(["mmdebstrap", *flags, DEBIAN, target])


def node_root(folders: Folders, steps: ProgressReporter) -> Path:
    """Return the nodes' root file system (Debian, containerd and the kubelet's tools), building it if needed."""
    target = folders.cache / "debian" / f"node-{digest([DEBIAN, *NODE_PACKAGES, *DPKG_EXCLUDE_FLAGS])}"
    if not target.exists():
        with (
            steps.step("building the nodes' root folder from Debian packages", usually_s=60),
            explain_build_failure("The nodes' root folder"),
        ):
            build_once(target, lambda unfinished: _bootstrap_debian(unfinished, "essential", NODE_PACKAGES))
    return target


def base_archive(folders: Folders, steps: ProgressReporter) -> Path:
    """Return the tar file of the base image (Debian with Python), building it if needed."""
    target = folders.cache / "debian" / f"base-{digest([DEBIAN, *BASE_PACKAGES, *DPKG_EXCLUDE_FLAGS])}.tar"

    def build(unfinished: Path) -> None:
        # mmdebstrap chooses the output format by the file extension.
        archive = unfinished.with_suffix(".tar")
        _bootstrap_debian(archive, "minbase", BASE_PACKAGES)
        archive.rename(unfinished)

    if not target.exists():
        with (
            steps.step("building the base image from Debian packages", usually_s=70),
            explain_build_failure("The base image"),
        ):
            build_once(target, build)
    return target


def _ensure_base(store: Podman, folders: Folders, steps: ProgressReporter) -> None:
    """Import the Debian base image into the build storage if it is missing, and tag it as version 1."""
    archive = base_archive(folders, steps)
    # The tag is the cache key, so a different set of packages gives a different image.
    name_with_key = f"{BASE_IMAGE}:{archive.stem.removeprefix('base-')}"
    with _BASE_LOCK:
        if not _image_exists(name_with_key, store):
            store("import", archive, name_with_key, within=None)
        store("tag", name_with_key, f"{BASE_IMAGE}:1")


def _image_exists(name: str, store: Podman) -> bool:
    command = ["podman", *store.storage_flags(), "image", "exists", name]
    return run(command, env=store.env(), check=False).returncode == 0


def _build_image(recipe: Recipe, store: Podman, steps: ProgressReporter) -> None:
    """Build an image with buildah, after the image that it is based on."""
    if recipe.base:
        _ensure_parent_image(recipe.base, store, steps)
    with build_context(recipe, HOST_ARCHITECTURE, steps) as context:
        tags: list[str] = []
        for image_name in recipe.names:
            tags += ["--tag", image_name]
        # With a fixed timestamp, the same content gives the same layer. Each extra layer would cost a second or more.
        flags = ["--isolation", "chroot", "--layers=false", "--timestamp", "0", *tags]
        run(["buildah", *store.storage_flags(), "bud", *flags, context], env=store.env())


def _ensure_parent_image(recipe: Recipe, store: Podman, steps: ProgressReporter) -> None:
    """Build an image that other images are based on, unless one tagged with the same cache key exists."""
    name_with_key = f"{recipe.names[0].rpartition(':')[0]}:{digest([recipe.key(), Path(__file__)])}"
    with _BASE_LOCK:
        if _image_exists(name_with_key, store):
            store("tag", name_with_key, *recipe.names)
        else:
            _build_image(replace(recipe, names=[*recipe.names, name_with_key]), store, steps)


def archives(image_sets: Sequence[ImageSet], folders: Folders, steps: ProgressReporter) -> list[ImageArchive]:
    """Return an archive for each set of images, building the missing ones in parallel."""

    def archive_of(images: ImageSet) -> ImageArchive:
        key, usually_s = digest([images.key(), Path(__file__)]), _TYPICAL_BUILD_S * len(images.recipes)
        return archive(images.name, lambda: images.recipes, key, folders, steps, usually_s)

    with ThreadPoolExecutor(max_workers=PARALLEL_BUILDS) as pool:
        return list(pool.map(archive_of, image_sets))


def archive(
    name: str,
    recipes: Callable[[], Sequence[Recipe]],
    key: str,
    folders: Folders,
    steps: ProgressReporter,
    usually_s: float,
) -> ImageArchive:
    """Build the images of `recipes` and save them into one archive in which they share their layers.

    `key` must change whenever a recipe does; `recipes` is called only when the archive is not there.
    """
    target = folders.archives / f"{name}-{key}.tar"
    if not target.exists():
        with (
            steps.step(f"building the images of {name}", usually_s=usually_s),
            explain_build_failure(f"The images of {name}"),
        ):
            build_once(target, lambda unfinished: _build_and_save(recipes(), unfinished, folders, steps))
            keep_newest(target, f"{name}-*.tar")
    return ImageArchive(path=target, digest=key)


def _build_and_save(recipes: Sequence[Recipe], target: Path, folders: Folders, steps: ProgressReporter) -> None:
    """Build the images and save them all into the tar file `target`."""
    store = build_store(folders)
    mark_if_new(store.root)
    _ensure_base(store, folders, steps)
    names: list[str] = []
    for recipe in recipes:
        _build_image(recipe, store, steps)
        names.extend(recipe.names)
    flags = ["--quiet", "--format", "docker-archive", "--multi-image-archive"]
    store("save", *flags, "--output", target, *names, within=None)
