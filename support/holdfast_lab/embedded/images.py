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
from holdfast.base.progress import Steps
from holdfast.clusters.base import ImageArchive
from holdfast.programs import toolchain
from holdfast.programs.cache import build_once, digest, keep_newest
from holdfast.programs.commands import CommandFailed, run
from holdfast_lab.embedded import programs
from holdfast_lab.embedded.layout import RUN_DIR, Folders
from holdfast_lab.embedded.nodes import unmount_below
from holdfast_lab.embedded.podman import Podman

DEBIAN = "bookworm"
# Man pages, documentation and translations are a third of a small system, and useless in a container.
SLIM = [f"--dpkgopt=path-exclude=/usr/share/{folder}/*" for folder in ("man", "doc", "locale", "info", "lintian")]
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
    *("containerd", "runc", "containernetworking-plugins", "tini", "openssl"),
    *("iptables", "nftables", "ipset", "conntrack", "iproute2", "iputils-ping", "socat", "ethtool"),
    *("procps", "kmod", "util-linux", "mount", "e2fsprogs"),
)
PREFIX = "localhost/holdfast"  # of the images of the platform itself
BASE_IMAGE = f"{PREFIX}/base"
_ONE_BASE = threading.RLock()  # archives are built side by side; what they begin with is made once


@dataclass(frozen=True)
class Recipe:
    """One image: its names, a Containerfile, and what the build context has beside it.

    `files` maps a name in the context to a file or folder; `requirements` is installed into `packages/` of the context
    on this host, so that no package server is needed inside the build; `program` is built and copied under its name.
    `base` is the image that the Containerfile begins with, where that is one of ours.
    """

    names: Sequence[str]
    containerfile: str
    files: dict[str, Path] = field(default_factory=dict)
    requirements: Path | None = None
    program: programs.Program | None = None
    base: Recipe | None = None

    def key(self) -> str:
        parts: list[str | bytes | Path] = [self.containerfile]
        for name, path in sorted(self.files.items()):
            parts += [name, path]
        parts += [self.requirements] if self.requirements else []
        parts += [programs.key_of(self.program)] if self.program else []
        return digest(parts + ([self.base.key()] if self.base else []))


def build_store(folders: Folders) -> Podman:
    """Storage in which images are built; only build results, so it belongs to the cache."""
    return Podman(root=folders.cache / "images", run_root=RUN_DIR / "images")


def _debian(target: Path, variant: str, packages: Sequence[str]) -> None:
    unsynced = "--dpkgopt=force-unsafe-io"  # an interrupted build is thrown away anyway
    untranslated = '--aptopt=Acquire::Languages "none"'  # two fifths of every `apt-get update` in an image
    flags = ["--quiet", f"--variant={variant}", f"--include={','.join(packages)}", unsynced, untranslated, *SLIM]
    run(["mmdebstrap", *flags, DEBIAN, target])


def node_root(folders: Folders, steps: Steps) -> Path:
    """Root folder of a node: Debian with containerd and what a kubelet calls."""
    target = folders.cache / "debian" / f"node-{digest([DEBIAN, *NODE_PACKAGES, *SLIM])}"
    if not target.exists():
        with (
            steps.step("building the nodes' root folder from Debian packages", usually_s=60),
            _refusing("The nodes' root folder"),
        ):
            build_once(target, lambda unfinished: _debian(unfinished, "essential", NODE_PACKAGES))
    return target


def base_archive(folders: Folders, steps: Steps) -> Path:
    """The Debian with Python on which all images are built."""
    target = folders.cache / "debian" / f"base-{digest([DEBIAN, *BASE_PACKAGES, *SLIM])}.tar"

    def build(unfinished: Path) -> None:
        # mmdebstrap tells the format from the name's ending.
        archive = unfinished.with_suffix(".tar")
        _debian(archive, "minbase", BASE_PACKAGES)
        archive.rename(unfinished)

    if not target.exists():
        with steps.step("building the base image from Debian packages", usually_s=70), _refusing("The base image"):
            build_once(target, build)
    return target


def _ensure_base(store: Podman, folders: Folders, steps: Steps) -> None:
    archive = base_archive(folders, steps)
    # The key is part of the name: another set of packages is another image.
    keyed = f"{BASE_IMAGE}:{archive.stem.removeprefix('base-')}"
    with _ONE_BASE:
        if not _is_there(keyed, store):
            store("import", archive, keyed, within=None)
        store("tag", keyed, f"{BASE_IMAGE}:1")


def _is_there(name: str, store: Podman) -> bool:
    asked = ["podman", *store.storage_flags(), "image", "exists", name]
    return run(asked, env=store.env(), check=False).returncode == 0


def _install(requirements: Path, packages: Path) -> None:
    """Install Python packages for Debian 12's Python 3.11: exactly those listed, and wheels, so nothing is compiled."""
    flags = ["--quiet", "--no-deps", "--python-version", "3.11", "--only-binary", ":all:", "--link-mode", "copy"]
    flags += ["--no-compile-bytecode"]  # each Containerfile compiles them with the image's own Python
    flags += ["--python", sys.executable]  # uv needs an interpreter, and the PATH may have none
    run([*toolchain.uv_command(), "pip", "install", *flags, "--target", packages, "-r", requirements])


def _build(recipe: Recipe, store: Podman, folders: Folders, steps: Steps) -> None:
    if recipe.base:
        _ensure(recipe.base, store, folders, steps)
    with tempfile.TemporaryDirectory(prefix="holdfast-image-") as name:
        context = Path(name)
        for inside, source in recipe.files.items():
            target = context / inside
            target.parent.mkdir(parents=True, exist_ok=True)
            if source.is_dir():
                shutil.copytree(source, target, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
            else:
                shutil.copy2(source, target)
        if recipe.requirements:
            _install(recipe.requirements, context / "packages")
        if recipe.program:
            shutil.copy2(programs.build(recipe.program, folders, steps), context / recipe.program.name)
        (context / "Containerfile").write_text(recipe.containerfile)
        tags = [word for name in recipe.names for word in ("--tag", name)]
        # One fixed time stamp, so that the same content makes the same layer. One layer: each costs a second or more.
        flags = ["--isolation", "chroot", "--layers=false", "--timestamp", "0", *tags]
        run(["buildah", *store.storage_flags(), "bud", *flags, context], env=store.env())


def _ensure(recipe: Recipe, store: Podman, folders: Folders, steps: Steps) -> None:
    """Build an image on which others build, unless the store has it; a second name tells by its key."""
    keyed = f"{recipe.names[0].rpartition(':')[0]}:{digest([recipe.key(), Path(__file__)])}"
    with _ONE_BASE:
        if _is_there(keyed, store):
            store("tag", keyed, *recipe.names)
        else:
            _build(replace(recipe, names=[*recipe.names, keyed]), store, folders, steps)


def archive(
    name: str, recipes: Callable[[], Sequence[Recipe]], key: str, folders: Folders, steps: Steps, usually_s: float
) -> ImageArchive:
    """Build the images of `recipes` and save them into one archive in which they share their layers.

    `key` must change whenever a recipe does; `recipes` is called only when the archive is not there.
    """
    target = folders.archives / f"{name}-{key}.tar"
    if not target.exists():
        with steps.step(f"building the images of {name}", usually_s=usually_s), _refusing(f"The images of {name}"):
            build_once(target, lambda unfinished: _save(recipes(), unfinished, folders, steps))
            keep_newest(target, f"{name}-*.tar")
    return ImageArchive(path=target, digest=key)


def _save(recipes: Sequence[Recipe], target: Path, folders: Folders, steps: Steps) -> None:
    store = build_store(folders)
    _ensure_base(store, folders, steps)
    for recipe in recipes:
        _build(recipe, store, folders, steps)
    names = [name for recipe in recipes for name in recipe.names]
    flags = ["--quiet", "--format", "docker-archive", "--multi-image-archive"]
    store("save", *flags, "--output", target, *names, within=None)


@contextmanager
def _refusing(subject: str) -> Iterator[None]:
    """Turns a failed build command into a Refusal with the remedy."""
    try:
        yield
    except CommandFailed as error:
        raise Refusal(
            f"{subject} could not be built: {error}.",
            "Look whether the package servers answer and the disk has space, then run the same command again: "
            "what was built stays.",
            ExitCode.BUILD_FAILED,
        ) from error


def remove_store(folders: Folders) -> None:
    """Remove the storage in which images are built, with what it mounted."""
    store = build_store(folders)
    for folder in (store.root, store.run_root):
        unmount_below(folder)
        shutil.rmtree(folder, ignore_errors=True)
