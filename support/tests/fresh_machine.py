"""Environment variables that hide the development tools of this machine from a command under test."""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from pathlib import Path

from holdfast.base.paths import state_dir

_DEVELOPMENT_TOOLS = ("uv", "uvx", "pip", "pip3", "node", "nodejs", "npm", "go", "micromamba", "mamba", "conda")
# What a machine behind a proxy or a package mirror needs to download anything.
_NETWORK_SETTING = re.compile(r"(PIP|UV)_.*(INDEX|CERT|TLS|TIMEOUT).*|SSL_CERT_.*|.*_CA_BUNDLE|.*_PROXY", re.IGNORECASE)


def bare_environment(folder: Path) -> dict[str, str]:
    """Return a whole environment with an empty home folder, and the system's PATH without development tools."""
    home = folder / "home"
    home.mkdir()
    environment = {name: value for name, value in os.environ.items() if _NETWORK_SETTING.fullmatch(name)}
    path = _path_without(_DEVELOPMENT_TOOLS, os.defpath, folder)
    return environment | {"HOME": str(home), "PATH": path, "LANG": "C.UTF-8"}


def without_uv(folder: Path) -> dict[str, str | None]:
    """Return the changes to the environment that hide every uv and keep the embedded cluster. None means unset."""
    return {
        "UV": None,
        "PATH": _path_without(("uv", "uvx"), os.environ["PATH"], folder),
        "XDG_DATA_HOME": str(folder / "data"),
        "HOLDFAST_STATE": str(state_dir()),
    }


def _path_without(hidden: Collection[str], path: str, folder: Path) -> str:
    """Replace each PATH entry that has a hidden program with a folder of links to its other programs."""
    entries = path.split(os.pathsep)
    for index, entry in enumerate(entries):
        if not any(os.path.exists(Path(entry, name)) for name in hidden):
            continue
        links = folder / f"path-{index}"
        links.mkdir()
        for program in Path(entry).absolute().iterdir():
            if program.name not in hidden:
                (links / program.name).symlink_to(program)
        entries[index] = str(links)
    return os.pathsep.join(entries)
