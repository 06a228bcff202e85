"""The programs of the Docker Engine and its client, unpacked from Debian packages."""

from __future__ import annotations

import subprocess
from functools import cache
from pathlib import Path

from holdfast.programs.commands import run

from .. import debian
from ..layout import RUN_DIR, SOCKET

# Paths below docker_files().
CLIENT = Path("usr/bin/docker")
BUILDX = Path("usr/libexec/docker/cli-plugins/docker-buildx")
COMPOSE = BUILDX.with_name("docker-compose")
ROOT_CONFIG = RUN_DIR / "root-client"


@cache
def docker_files() -> Path:
    """Return the files of Docker 26. Debian 12's 20.10 cannot start privileged containers without CAP_SYS_RESOURCE."""
    return debian.unpacked("trixie", ("docker.io", "docker-cli", "docker-buildx", "docker-compose"))


@cache
def runtime_files() -> Path:
    """Return the files of containerd, runc and tini."""
    return debian.unpacked("bookworm", ("containerd", "runc", "tini"))


def docker(*arguments: str | Path, check: bool = True) -> subprocess.CompletedProcess[str]:
    """Run the Docker client as root against the test daemon. Raises CommandFailed."""
    plugins = ROOT_CONFIG / "cli-plugins"
    if not plugins.exists():
        ROOT_CONFIG.mkdir(parents=True, exist_ok=True)
        plugins.symlink_to(docker_files() / BUILDX.parent)
    env = {"DOCKER_HOST": f"unix://{SOCKET}", "DOCKER_CONFIG": str(ROOT_CONFIG), "DOCKER_CONTEXT": ""}
    return run([docker_files() / CLIENT, *arguments], env=env, check=check)
