"""Runs the Docker client, and finds out what its daemon is and whether it responds."""

from __future__ import annotations

import json
import os
import shutil
import socket
import sys
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import scale_timeout
from holdfast.programs.commands import CommandFailed, run

COMMAND_TIMEOUT_S = 600.0
BUILD_TIMEOUT_S = 3600.0  # also for other commands that download or copy gigabytes
_RESPONSE_TIMEOUT_S = 10.0  # a daemon that is starting or hung accepts connections, but does not respond
DEFAULT_SOCKET = Path("/var/run/docker.sock")
# Clear the user's default platform, so that nodes and images have the daemon's CPU architecture. Attestations would
# turn each image into an index, of which a node can import only a part.
ENVIRONMENT = {"DOCKER_DEFAULT_PLATFORM": "", "BUILDX_NO_DEFAULT_ATTESTATIONS": "1"}


def docker(*arguments: str | Path, check: bool = True, within: float = COMMAND_TIMEOUT_S) -> str:
    """Run docker and return its output. `within` is the timeout in seconds. Raises CommandFailed."""
    return run(["docker", *arguments], env=ENVIRONMENT, within=scale_timeout(within), check=check).stdout


@dataclass(frozen=True)
class Daemon:
    """What a running Docker daemon reports about itself and its machine, which may be a VM or another host."""

    version: str
    architecture: str  # such as "amd64" or "arm64"
    memory_gib: float


def daemon() -> Daemon:
    """Return the details of the Docker daemon. Raises Refusal, with the remedy, if it cannot be used."""
    if not shutil.which("docker"):
        raise Refusal(
            "Docker is not installed.",
            "Install it, or set HOLDFAST_CONTEXT to test an existing cluster.",
            ExitCode.NO_PLATFORM,
        )
    try:
        server = json.loads(docker("version", "--format", "{{json .Server}}", within=_RESPONSE_TIMEOUT_S))
        memory = int(docker("info", "--format", "{{.MemTotal}}", within=_RESPONSE_TIMEOUT_S))
    except CommandFailed as failed:
        if "permission denied" in failed.output.lower():
            remedy = "Join the group `docker` with `sudo usermod -aG docker $USER`, and log in again."
            raise Refusal("You do not have permission to use Docker.", remedy, ExitCode.NO_PLATFORM) from failed
        remedy = "Start Docker Desktop, or the daemon with `sudo systemctl start docker`."
        if host := os.environ.get("DOCKER_HOST"):
            remedy = f"Start Docker at {host}, or correct DOCKER_HOST."
        cause = failed.output.strip().removesuffix(" Is the docker daemon running?").rstrip(".")
        raise Refusal(f"Docker does not respond: {cause}.", remedy, ExitCode.NO_PLATFORM) from failed
    return Daemon(server["Version"], server["Arch"], memory / 2**30)


def _endpoint() -> str:
    """Return the daemon's URL from DOCKER_HOST or the current context, or "" if there is no Docker client."""
    try:
        return docker("context", "inspect", "--format", "{{.Endpoints.docker.Host}}").strip()
    except CommandFailed:
        return ""


def is_engine_installed() -> bool:
    """Return whether this user has a Docker Engine, running or not, and not just its client."""
    endpoint = _endpoint()
    if endpoint != f"unix://{DEFAULT_SOCKET}":  # Docker Desktop, Colima and rootless Docker each add a context
        return bool(endpoint)
    search_path = os.pathsep.join([*os.get_exec_path(), "/usr/sbin"])  # Debian's dockerd is not on a user's PATH
    return os.path.lexists(DEFAULT_SOCKET) or shutil.which("dockerd", path=search_path) is not None


def is_required() -> bool:
    """Return whether a local cluster needs Docker here, because the embedded one runs only on Linux."""
    return sys.platform != "linux"


def shared_folder() -> Path | None:
    """Return where to put temporary files that the Docker client must see, or None for the usual place.

    Ubuntu's Docker snap has a private /tmp, and may not read hidden folders.
    """
    if not (shutil.which("docker") or "").startswith("/snap/"):
        return None
    folder = Path.home() / "snap/docker/common"
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def published_address() -> str:
    """Return the IP address on which the daemon must publish a port, so that this machine can connect to it.

    Raises Refusal if the daemon is on another machine, whose name cannot be resolved.
    """
    host = urlsplit(_endpoint()).hostname
    try:
        return socket.gethostbyname(host or "127.0.0.1")
    except OSError as error:
        raise Refusal(
            f"The Docker daemon is on {host}, whose address cannot be found: {error}.",
            "Name that machine in DOCKER_HOST by its IPv4 address or its DNS name, and not by an SSH alias.",
            ExitCode.NO_PLATFORM,
        ) from error
