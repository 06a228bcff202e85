"""Describes container images, and assembles their build contexts. Both buildah and Docker build from these."""

from __future__ import annotations

import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import cache_dir
from holdfast.base.progress import ProgressReporter
from holdfast.programs import conda, go_build, toolchain
from holdfast.programs.cache import digest
from holdfast.programs.commands import CommandFailed, run
from holdfast_lab.embedded import maven

PREFIX = "localhost/holdfast"  # no registry has these names, so a missing image is never pulled from a stranger
BASE_IMAGE = f"{PREFIX}/base"  # Debian 12 with BASE_PACKAGES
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
PARALLEL_BUILDS = 3  # a build spends about half its time waiting for the package server and the disk
# uv's --python-platform for Debian 12 (glibc 2.36), by CPU architecture.
_WHEEL_PLATFORMS = {"amd64": "x86_64-manylinux_2_36", "arm64": "aarch64-manylinux_2_36"}
ARCHITECTURES = tuple(_WHEEL_PLATFORMS)


@dataclass(frozen=True)
class Recipe:
    """The instructions for building one image: its names, its Containerfile and its build context.

    `files` maps a path in the build context to the file or folder that is copied there, and `downloads` to a conda
    environment or Maven jars. `requirements` is installed into the context's `packages/`, so that the build needs no
    package index. `program` is compiled and copied into the context under its name. `base` is the recipe of the FROM
    image if that is another example image, and None for BASE_IMAGE.
    """

    names: Sequence[str]
    containerfile: str
    files: dict[str, Path] = field(default_factory=dict)
    requirements: Path | None = None
    program: go_build.Program | None = None
    base: Recipe | None = None
    downloads: Mapping[str, conda.Environment | maven.Jars] = field(default_factory=dict)

    def key(self) -> str:
        """Return a cache key that changes whenever a name or an input of the image does."""
        inputs: list[str | bytes | Path] = [Path(__file__), *self.names, self.containerfile]
        for name, path in sorted(self.files.items()):
            inputs += [name, path]
        for packages in self.downloads.values():
            inputs += [packages.prefix.name, *packages.builds()]
        if self.requirements:
            inputs.append(self.requirements)
        if self.program:
            inputs.append(go_build.cache_key(self.program))
        if self.base:
            inputs.append(self.base.key())
        return digest(inputs)


@dataclass(frozen=True)
class ImageSet:
    """Images that are built and loaded together, such as those of one example system."""

    name: str
    recipes: Sequence[Recipe]

    def key(self) -> str:
        """Return a cache key that changes whenever one of the images does."""
        return digest(recipe.key() for recipe in self.recipes)


# Listing the images may download packages and compile programs, so it is deferred until the cluster is starting.
ImageSetLister = Callable[[], Sequence[ImageSet]]


@contextmanager
def build_context(
    recipe: Recipe, architecture: str, steps: ProgressReporter, parent: Path | None = None
) -> Iterator[Path]:
    """Yield a temporary folder with the recipe's Containerfile and inputs, for Linux on "amd64" or "arm64"."""
    sources = dict(recipe.files)
    for name, packages in recipe.downloads.items():
        if isinstance(packages, conda.Environment):
            packages = replace(packages, linux_architecture=architecture)
        packages.install(steps)
        sources[name] = packages.prefix
    if recipe.program:
        sources[recipe.program.name] = go_build.build(recipe.program, cache_dir(), steps, architecture)
    with tempfile.TemporaryDirectory(prefix="holdfast-image-", dir=parent) as folder:
        context = Path(folder)
        for relative_path, source in sources.items():
            target = context / relative_path
            target.parent.mkdir(parents=True, exist_ok=True)
            if source.is_dir():
                shutil.copytree(source, target, symlinks=True, ignore=shutil.ignore_patterns("__pycache__"))
            else:
                shutil.copy2(source, target)
        if recipe.requirements:
            install_wheels(recipe.requirements, context / "packages", architecture)
        _set_permissions(context)
        (context / "Containerfile").write_text(recipe.containerfile)
        yield context


def install_wheels(requirements: Path, packages: Path, architecture: str) -> None:
    """Install exactly the listed packages for Debian 12's Python 3.11, as wheels so that nothing is compiled."""
    flags = ["--quiet", "--no-deps", "--only-binary", ":all:", "--link-mode", "copy"]
    flags += ["--python-version", "3.11", "--python-platform", _WHEEL_PLATFORMS[architecture]]
    flags += ["--no-compile-bytecode"]  # each Containerfile compiles them with the image's own Python
    flags += ["--python", sys.executable]  # uv needs an interpreter, and the PATH may have none
    run([*toolchain.uv_command(), "pip", "install", *flags, "--target", packages, "-r", requirements])


def _set_permissions(context: Path) -> None:
    """Let the image's user read every file and run every script, whatever the host's umask.

    `COPY --chmod` would need BuildKit, which some distributions' Docker packages lack.
    """
    for path in context.rglob("*"):
        if not path.is_symlink():
            path.chmod(0o755 if path.stat().st_mode & 0o100 or _is_script(path) else 0o644)


def _is_script(file: Path) -> bool:
    with file.open("rb") as content:
        return content.read(2) == b"#!"


@contextmanager
def explain_build_failure(artifact: str) -> Iterator[None]:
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
