"""Builds container images without a registry, and archives of them that nodes import."""

from __future__ import annotations

import shutil
import sys
import tempfile
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.progress import ProgressReporter
from holdfast.clusters.base import ImageArchive
from holdfast.programs import toolchain
from holdfast.programs.cache import build_once, digest, keep_newest, mark_if_new
from holdfast.programs.commands import CommandFailed, run
from holdfast_lab.embedded import programs
from holdfast_lab.embedded.layout import RUN_DIR, Folders
from holdfast_lab.embedded.podman import Podman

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
BASE_PACKAGES = (
    "bash",
    "ca-certificates",
    "curl",
    "iproute2",
    "procps",
    "python3-minimal",
    "python3",
    "tini",
    "util-linux",
)
NODE_PACKAGES = (
    *("containerd", "crun", "containernetworking-plugins", "tini", "openssl"),
    *("iptables", "nftables", "ipset", "conntrack", "iproute2", "iputils-ping", "socat", "ethtool"),
    *("procps", "kmod", "util-linux", "mount", "e2fsprogs"),
)
PREFIX = "localhost/holdfast"  # of the images of the platform itself
BASE_IMAGE = f"{PREFIX}/base"
_BASE_LOCK = threading.RLock()  # archives are built in parallel, but each shared base image is built only once


@dataclass(frozen=True)
class Recipe:
    """The instructions for building one image: its names, its Containerfile and its build context.

    `files` maps a path in the build context to the file or folder to copy there. `requirements` is installed on this
    host into the context's `packages/`, so that the build needs no package index. `program` is compiled and copied into
    the context under its name. `base` is the recipe of the FROM image, if holdfast builds that too.
    """

    names: Sequence[str]
    containerfile: str
    files: dict[str, Path] = field(default_factory=dict)
    requirements: Path | None = None
    program: programs.Program | None = None
    base: Recipe | None = None

    def key(self) -> str:
        """Return a cache key that changes whenever an input of the image does."""
        inputs: list[str | bytes | Path] = [self.containerfile]
        for name, path in sorted(self.files.items()):
            inputs += [name, path]
        if self.requirements:
            inputs.append(self.requirements)
        if self.program:
            inputs.append(programs.cache_key(self.program))
        if self.base:
            inputs.append(self.base.key())
        return digest(inputs)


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
            _explain_build_failure("The nodes' root folder"),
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
            _explain_build_failure("The base image"),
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


def _install_wheels(requirements: Path, packages: Path) -> None:
    """Install exactly the listed packages for Debian 12's Python 3.11, as wheels so that nothing is compiled."""
    flags = ["--quiet", "--no-deps", "--python-version", "3.11", "--only-binary", ":all:", "--link-mode", "copy"]
    flags += ["--no-compile-bytecode"]  # each Containerfile compiles them with the image's own Python
    flags += ["--python", sys.executable]  # uv needs an interpreter, and the PATH may have none
    run([*toolchain.uv_command(), "pip", "install", *flags, "--target", packages, "-r", requirements])


def _build_image(recipe: Recipe, store: Podman, folders: Folders, steps: ProgressReporter) -> None:
    """Assemble the recipe's build context in a temporary folder, and build the image with buildah."""
    if recipe.base:
        _ensure_parent_image(recipe.base, store, folders, steps)
    with tempfile.TemporaryDirectory(prefix="holdfast-image-") as name:
        context = Path(name)
        for relative_path, source in recipe.files.items():
            target = context / relative_path
            target.parent.mkdir(parents=True, exist_ok=True)
            if source.is_dir():
                shutil.copytree(source, target, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
            else:
                shutil.copy2(source, target)
        if recipe.requirements:
            _install_wheels(recipe.requirements, context / "packages")
        if recipe.program:
            shutil.copy2(programs.build(recipe.program, folders, steps), context / recipe.program.name)
        (context / "Containerfile").write_text(recipe.containerfile)
        tags: list[str] = []
        for image_name in recipe.names:
            tags += ["--tag", image_name]
        # With a fixed timestamp, the same content gives the same layer. Each extra layer would cost a second or more.
        flags = ["--isolation", "chroot", "--layers=false", "--timestamp", "0", *tags]
        run(["buildah", *store.storage_flags(), "bud", *flags, context], env=store.env())


def _ensure_parent_image(recipe: Recipe, store: Podman, folders: Folders, steps: ProgressReporter) -> None:
    """Build an image that other images are based on, unless one tagged with the same cache key exists."""
    name_with_key = f"{recipe.names[0].rpartition(':')[0]}:{digest([recipe.key(), Path(__file__)])}"
    with _BASE_LOCK:
        if _image_exists(name_with_key, store):
            store("tag", name_with_key, *recipe.names)
        else:
            _build_image(replace(recipe, names=[*recipe.names, name_with_key]), store, folders, steps)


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
            _explain_build_failure(f"The images of {name}"),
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
        _build_image(recipe, store, folders, steps)
        names.extend(recipe.names)
    flags = ["--quiet", "--format", "docker-archive", "--multi-image-archive"]
    store("save", *flags, "--output", target, *names, within=None)


@contextmanager
def _explain_build_failure(artifact: str) -> Iterator[None]:
    """Turn a failed build command into a `Refusal` that names the artifact and says what to do."""
    try:
        yield
    except CommandFailed as error:
        raise Refusal(
            f"{artifact} could not be built: {error}.",
            "Check that the package servers respond and that the disk has free space, then run the same command "
            "again. Finished builds are cached.",
            ExitCode.BUILD_FAILED,
        ) from error
