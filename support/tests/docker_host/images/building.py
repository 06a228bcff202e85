"""Builds an image in the test daemon, unless it is there and was built from the same inputs."""

from __future__ import annotations

import shutil
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from holdfast.programs.cache import digest
from holdfast.programs.commands import run

from ..daemon.programs import docker
from ..layout import cache

# A tag beside the image's name. A label would be inherited by every image that the tests build from this one.
_INPUTS_REPOSITORY = "localhost/docker-host/inputs"

Files = Mapping[str, Path | str]  # name in the build context -> a file, a folder or a text


def image_id(name: str) -> str:
    """Return the id of an image, or "" if the daemon does not have it."""
    return docker("image", "inspect", "--format={{.Id}}", name, check=False).stdout.strip()


def inputs_tag(containerfile: Path, files: Files, base: str = "") -> str:
    """Return the second name of the image that is built from these inputs."""
    # The name of anything in the cache has a digest already, which saves reading a gigabyte.
    contents = [
        str(file) if isinstance(file, Path) and file.is_relative_to(cache()) else file for file in files.values()
    ]
    return f"{_INPUTS_REPOSITORY}:{digest([containerfile, *files, *contents, image_id(base) if base else ''])}"


@contextmanager
def build_context(containerfile: Path, files: Files) -> Iterator[Path]:
    """Yield a temporary folder with the files, and the Containerfile under its default name."""
    with tempfile.TemporaryDirectory(dir=cache()) as temporary:
        context = Path(temporary)
        shutil.copy(containerfile, context / "Dockerfile")
        for name, source in files.items():
            if isinstance(source, str):
                (context / name).write_text(source)
            else:
                run(["cp", "--recursive", "--dereference", source, context / name])
        yield context
