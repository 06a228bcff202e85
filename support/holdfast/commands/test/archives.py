"""What is sent to the suite's pod, so that no registry has to offer an image of it."""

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
    is_own,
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
# What a pod gets of the workspace, beside the features that are named: a repository may be large, and hold secrets.
_FOLDERS = ("features", "steps", "support")
_SETTINGS = ("environment.py", *BEHAVE_CONFIG_FILES)


def suite(project: str, named: Iterable[Path]) -> dict[str, Path | str]:
    """For `packed`: holdfast as a wheel installs it, and below `project` the workspace with these feature files."""
    home, own = workspace_dir(), list(filter(is_own, named))
    if outside := [file for file in own if not file.is_relative_to(home)]:
        raise Refusal(f"{outside[0]} is outside the workspace {home}.", "Move it there.", ExitCode.USAGE)
    folders = (package_dir(), package_dir().with_name(lab.PACKAGE), examples_dir())
    contents: dict[str, Path | str] = {f"{PACKAGES}/{folder.name}": folder for folder in folders}
    ours = distribution("holdfast")  # the run looks up its version and its extras
    metadata = ours.read_text("METADATA") or ours.read_text("PKG-INFO") or ""
    contents[f"{PACKAGES}/holdfast-{ours.version}.dist-info/METADATA"] = metadata
    if clone_dir():
        contents |= {f"{SHIPPED}/{name}": shipped_dir() / name for name in ("features", "steps")}
    names = [*_SETTINGS, *(["support/__init__.py"] if home == shipped_dir() else _FOLDERS)]
    contents |= {f"{project}/{name}": home / name for name in (*names, *(file.relative_to(home) for file in own))}
    contents |= {f"{project}/{path.relative_to(home)}": path for path in _steps_and_hooks(own, home)}
    return contents | {f"{project}/.keep": ""}  # the folder must exist


def _steps_and_hooks(features: Iterable[Path], workspace: Path) -> list[Path]:
    """Return the step folders and environment files, of any behave stage, in the folders above these features."""
    folders: set[Path] = set()
    for feature in features:
        folders.update(folder for folder in feature.parents if folder.is_relative_to(workspace))
    found: list[Path] = []
    for folder in sorted(folders - {shipped_dir()}):
        for pattern in ("steps", "*_steps", "environment.py", "*_environment.py"):
            found.extend(folder.glob(pattern))
    return found


def packed(contents: Mapping[str, Path | str]) -> bytes:
    """An archive of files, folders and texts under these names; without hidden files, which may hold secrets."""
    whole = io.BytesIO()
    with tarfile.open(fileobj=whole, mode="w:gz", compresslevel=1, dereference=True) as archive:  # the quickest
        for name, content in contents.items():
            if isinstance(content, Path):
                _add(archive, name, content)
            else:
                entry = tarfile.TarInfo(name)
                entry.size = len(content.encode())
                archive.addfile(entry, io.BytesIO(content.encode()))
    return whole.getvalue()


def _add(archive: tarfile.TarFile, name: str, path: Path) -> None:
    if path.is_file():
        archive.add(path, name)
    for one in path.iterdir() if path.is_dir() else ():
        if not one.name.startswith(".") and one.name != "__pycache__":
            _add(archive, f"{name}/{one.name}", one)


def packages(python: str, platform: str, of_plugins: Sequence[str] = ()) -> bytes:
    """Our dependencies for a Python version and platform, as uv names both. Raises Refusal BUILD_FAILED.

    Their versions are those of the checkout's lock file, or else those that are installed here.
    `of_plugins`: further requirements, which are fetched without their dependencies.
    """
    uv, installed = toolchain.uv_command(), sorted({f"{one.name}=={one.version}" for one in distributions()})

    def fetch(unfinished: Path) -> None:
        with tempfile.TemporaryDirectory() as folder:
            where = [f"--target={folder}", f"--python-version={python}", f"--python-platform={platform}"]
            install = [*uv, "pip", "install", "--no-compile-bytecode", *where]
            if is_checkout():
                locked = run([*uv, "export", "--frozen", "--no-default-groups", "--no-emit-project"], cwd=shipped_dir())
                run([*install, "-r", "-"], stdin=locked.stdout.encode())
            else:
                run([*install, "-c", "-", *toolchain.requirements()], stdin="\n".join(installed).encode())
            if of_plugins:
                run([*install, "--no-deps", *of_plugins])
            unfinished.write_bytes(packed({PACKAGES: Path(folder)}))

    versions = shipped_dir() / "uv.lock" if is_checkout() else " ".join(installed)
    target = cache_dir() / PACKAGES / f"{digest([versions, python, platform, *of_plugins])}.tar.gz"
    try:
        build_once(target, fetch)
    except CommandFailed as failed:
        sentence = f"The suite's packages for Python {python} on {platform} could not be fetched: {failed}."
        remedy = "Look whether the package index answers, or name another image in the profile (observer.image)."
        raise Refusal(sentence, remedy, ExitCode.BUILD_FAILED) from failed
    keep_newest(target, "*.tar.gz")
    return target.read_bytes()
