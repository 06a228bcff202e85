"""Finds or gets the programs that a cluster in Docker needs on the host: kind or k3d, and kubectl."""

from __future__ import annotations

import shutil
import sys
from contextlib import suppress
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import cache_dir
from holdfast.base.progress import ProgressReporter
from holdfast.programs import go_build, toolchain
from holdfast.programs.commands import CommandFailed
from holdfast_lab import kubectl, programs
from holdfast_lab.docker.client import docker
from holdfast_lab.docker.tools import KIND, ClusterTool
from holdfast_lab.provider import LabProvider

_OLDEST_KIND = "0.27"  # the first that can load images into nodes with containerd 2, and whose default is 1.32


def installed_tool(tool: ClusterTool) -> str | None:
    """Return the path of kind or k3d on the PATH, or None if it is missing or too old."""
    path = shutil.which(tool.name)
    if path and tool is KIND and not toolchain.is_at_least([path, "version"], _OLDEST_KIND):
        return None
    return path


def require_obtainable(tool: ClusterTool) -> None:
    """Raise Refusal if the tool is neither installed nor one that holdfast can compile."""
    if tool is not KIND and not installed_tool(tool):
        remedy = "Install it from k3d.io, or set HOLDFAST_PLATFORM=kind, which needs only Docker."
        raise Refusal(f"{tool.name} is not on the PATH.", remedy, ExitCode.NO_PLATFORM)


def ensure_tool(tool: ClusterTool, steps: ProgressReporter) -> Path:
    """Return the path of kind or k3d, compiling kind if necessary. Raises Refusal on failure."""
    require_obtainable(tool)
    return Path(installed_tool(tool) or go_build.build(programs.KIND, cache_dir(), steps))


def get_kubectl(platform: LabProvider, node: str, architecture: str, steps: ProgressReporter) -> None:
    """Copy a node's kubectl if this host can run it. Otherwise compile one, unless the host has one."""
    copy = kubectl.copy_from_node(platform.name)
    if copy.exists():
        return
    if sys.platform == "linux" and architecture == toolchain.HOST_ARCHITECTURE:
        copy.parent.mkdir(exist_ok=True)
        unfinished = copy.with_suffix(".unfinished")
        with suppress(CommandFailed):  # as with Docker 29.5.1, or in a folder that the Docker snap cannot write to
            docker("cp", "--follow-link", f"{node}:/bin/kubectl", unfinished)
            unfinished.rename(copy)
    if not kubectl.find(platform):
        go_build.build(programs.KUBECTL, cache_dir(), steps)
