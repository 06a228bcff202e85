"""Builds the archives that `holdfast test --in-cluster` sends to its pod, so that no holdfast image is needed."""

from __future__ import annotations

import io
import tarfile
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from importlib.metadata import distribution, distributions
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import (
    BEHAVE_CONFIG_FILES,
    cache_dir,
    clone_dir,
    examples_dir,
    is_checkout,
    is_user_feature,
    package_dir,
    shipped_dir,
    workspace_dir,
)
from holdfast.clusters import lab
from holdfast.programs import toolchain
from holdfast.programs.cache import build_once, digest, keep_newest
from holdfast.programs.commands import CommandFailed, run

PACKAGES = "packages"  # their folder in the archive
SHIPPED = f"{PACKAGES}/holdfast/shipped"
# The pod gets only these parts of the workspace and the selected features: a repository may be large, and hold secrets.
_FOLDERS = ("features", "steps", "support")
_SETTINGS = ("environment.py", *BEHAVE_CONFIG_FILES)


def runner_files(project: str, feature_files: Iterable[Path]) -> dict[str, Path | str]:
    """Return the files of holdfast and of the workspace that the runner pod needs, by their paths in the archive.

    holdfast is laid out as a wheel installs it. The workspace, with `feature_files`, goes into the folder `project`.
    """
    workspace, user_features = workspace_dir(), list(filter(is_user_feature, feature_files))
    if outside := [file for file in user_features if not file.is_relative_to(workspace)]:
        raise Refusal(f"{outside[0]} is outside the workspace {workspace}.", "Move it there.", ExitCode.USAGE)
    folders = (package_dir(), package_dir().with_name(lab.PACKAGE), examples_dir())
    contents: dict[str, Path | str] = {f"{PACKAGES}/{folder.name}": folder for folder in folders}
    package = distribution("holdfast")  # the run looks up its version and its extras
    metadata = package.read_text("METADATA") or package.read_text("PKG-INFO") or ""
    contents[f"{PACKAGES}/holdfast-{package.version}.dist-info/METADATA"] = metadata
    if clone_dir():
        contents |= {f"{SHIPPED}/{name}": shipped_dir() / name for name in ("features", "steps")}
    names = _SETTINGS if workspace == shipped_dir() else (*_SETTINGS, *_FOLDERS)
    contents |= {
        f"{project}/{name}": workspace / name
        for name in (*names, *(file.relative_to(workspace) for file in user_features))
    }
    contents |= {
        f"{project}/{path.relative_to(workspace)}": path for path in _steps_and_hooks(user_features, workspace)
    }
    return contents | {f"{project}/.keep": ""}  # the folder must exist


def _steps_and_hooks(features: Iterable[Path], workspace: Path) -> list[Path]:
    """Return the step folders and environment files, of any behave stage, in the folders above these features."""
    folders: set[Path] = set()
    for feature in features:
        folders.update(folder for folder in feature.parents if folder.is_relative_to(workspace))
    paths: list[Path] = []
    for folder in sorted(folders - {shipped_dir()}):
        for pattern in ("steps", "*_steps", "environment.py", "*_environment.py"):
            paths.extend(folder.glob(pattern))
    return paths


def pack_archive(contents: Mapping[str, Path | str]) -> bytes:
    """Return a tar.gz of the given files, folders and texts.

    Hidden files in folders are omitted, because they may hold secrets.
    """
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz", compresslevel=1, dereference=True) as archive:  # the quickest
        for name, content in contents.items():
            if isinstance(content, Path):
                _add_tree(archive, name, content)
            else:
                entry = tarfile.TarInfo(name)
                entry.size = len(content.encode())
                archive.addfile(entry, io.BytesIO(content.encode()))
    return buffer.getvalue()


def _add_tree(archive: tarfile.TarFile, name: str, path: Path) -> None:
    """Add a file or a folder to the archive as `name`, without hidden files and bytecode caches."""
    if path.is_file():
        archive.add(path, name)
    for child in path.iterdir() if path.is_dir() else ():
        if not child.name.startswith(".") and child.name != "__pycache__":
            _add_tree(archive, f"{name}/{child.name}", child)


def dependencies_archive(python: str, platform: str, plugin_requirements: Sequence[str] = ()) -> bytes:
    """Return a tar.gz of holdfast's dependencies for a Python version and platform, both in uv's notation.

    Versions come from the checkout's lock file, or else from the installed packages. `plugin_requirements` are added
    without their dependencies. Raises Refusal if a download fails.
    """
    uv = toolchain.uv_command()
    installed = sorted({f"{package.name}=={package.version}" for package in distributions()})

    def fetch(archive_file: Path) -> None:
        """Install the packages into a temporary folder, and pack that into `archive_file`."""
        with tempfile.TemporaryDirectory() as folder:
            target_options = [f"--target={folder}", f"--python-version={python}", f"--python-platform={platform}"]
            install = [*uv, "pip", "install", "--no-compile-bytecode", *target_options]
            if is_checkout():
                locked = run([*uv, "export", "--frozen", "--no-default-groups", "--no-emit-project"], cwd=shipped_dir())
                run([*install, "-r", "-"], stdin=locked.stdout.encode())
            else:
                run([*install, "-c", "-", *toolchain.requirements()], stdin="\n".join(installed).encode())
            if plugin_requirements:
                run([*install, "--no-deps", *plugin_requirements])
            archive_file.write_bytes(pack_archive({PACKAGES: Path(folder)}))

    versions = shipped_dir() / "uv.lock" if is_checkout() else " ".join(installed)
    target = cache_dir() / PACKAGES / f"{digest([versions, python, platform, *plugin_requirements])}.tar.gz"
    try:
        build_once(target, fetch)
    except CommandFailed as failed:
        message = f"holdfast's dependencies for Python {python} on {platform} could not be fetched: {failed}."
        remedy = "Check that the package index is reachable, or set another `observer.image` in the profile."
        raise Refusal(message, remedy, ExitCode.BUILD_FAILED) from failed
    keep_newest(target, "*.tar.gz")
    return target.read_bytes()
