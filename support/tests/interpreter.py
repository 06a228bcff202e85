"""Packs the Python that runs the tests, for images that need a newer one than Debian's."""

from __future__ import annotations

import platform
import sys
from pathlib import Path

from holdfast.programs.cache import build_once
from holdfast.programs.commands import run


def archive(folder: Path) -> Path:
    """Return a tar of the interpreter without its packages, to unpack into /usr/local. It must be relocatable."""
    prefix = Path(sys.base_prefix).resolve()
    programs = [path.relative_to(prefix) for path in prefix.glob("bin/python*")]

    def pack(file: Path) -> None:
        left_out = [f"--exclude={pattern}" for pattern in ("site-packages/*", "*.a", "idlelib", "test")]
        run(["tar", "--create", f"--file={file}", f"--directory={prefix}", *left_out, "lib", *programs])

    target = folder / f"python-{platform.python_version()}.tar"
    build_once(target, pack)
    return target
