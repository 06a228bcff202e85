"""What is sent to the suite's pod, so that no registry has to offer an image of it."""

from __future__ import annotations

import io
import tarfile
import tempfile
from collections.abc import Mapping
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import cache_dir, project_dir
from holdfast.clusters import toolchain
from holdfast.clusters.commands import CommandFailed, run
from holdfast.clusters.embedded.cache import build_once, digest, keep_newest

PACKAGES = "packages"  # their folder in the archive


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


def packages(python: str, platform: str) -> bytes:
    """The locked packages for a version of Python on a platform, as uv calls both. Raises Refusal BUILD_FAILED."""

    def fetch(unfinished: Path) -> None:
        uv = toolchain.uv() or project_dir() / ".ci" / "uv"
        locked = run([uv, "export", "--frozen", "--no-default-groups", "--no-emit-project"], cwd=project_dir()).stdout
        with tempfile.TemporaryDirectory() as folder:
            where = [f"--target={folder}", f"--python-version={python}", f"--python-platform={platform}"]
            run([uv, "pip", "install", "--no-compile-bytecode", *where, "-r", "-"], stdin=locked.encode())
            unfinished.write_bytes(packed({PACKAGES: Path(folder)}))

    target = cache_dir() / PACKAGES / f"{digest([project_dir() / 'uv.lock', python, platform])}.tar.gz"
    try:
        build_once(target, fetch)
    except CommandFailed as failed:
        sentence = f"The suite's packages for Python {python} on {platform} could not be fetched: {failed}."
        remedy = "Look whether the package index answers, or name another image in the profile (observer.image)."
        raise Refusal(sentence, remedy, ExitCode.BUILD_FAILED) from failed
    keep_newest(target, "*.tar.gz")
    return target.read_bytes()
