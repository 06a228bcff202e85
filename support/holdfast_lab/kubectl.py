"""Finds and runs kubectl: the one that came with the cluster, else the host's."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import scale_timeout
from holdfast.base.paths import cache_dir, state_dir
from holdfast.clusters.base import ClusterProvider
from holdfast.programs.cache import mark_if_new
from holdfast.programs.commands import CommandFailed
from holdfast_lab import programs
from holdfast_lab.embedded import routes
from holdfast_lab.folders import Folders
from holdfast_lab.provider import LabProvider


def program(platform: ClusterProvider) -> Path:
    """Return the path of kubectl. Raises Refusal if there is none."""
    if path := find(platform):
        return path
    raise Refusal("kubectl was not found.", "Install it, or run `holdfast up`, which gets it.", ExitCode.NO_PLATFORM)


def find(platform: ClusterProvider) -> Path | None:
    """Return the cluster's own kubectl, else the host's, else one from holdfast's cache, else None."""
    folders = Folders.for_current_user()
    candidates = [copy_from_node(platform.name)]
    if hasattr(platform, "route"):
        candidates.append(platform.route.bin / "kubectl")
    if on_path := shutil.which("kubectl"):
        candidates.append(Path(on_path))
    candidates += [route.bin / "kubectl" for route in routes.all_routes(folders).values()]
    candidates.append(programs.path_of(programs.KUBECTL, folders))
    return next(filter(Path.exists, candidates), None)


def copy_from_node(platform: str) -> Path:
    """Return where a kind or k3d cluster's own kubectl is copied to. k3s acts as kubectl only under that name."""
    return state_dir() / f"{platform}-bin" / "kubectl"


def run(platform: LabProvider, arguments: Sequence[str], *, stdin: str | None = None, within: float = 60) -> str:
    """Run kubectl against a local cluster, and return its output.

    Raises CommandFailed if it fails or takes longer than the timeout `within`, in seconds.
    """
    mark_if_new(discovery_cache := cache_dir() / "kubectl")  # kubectl's default is in the home folder
    command = ["kubectl", "--kubeconfig", str(platform.kubeconfig), *arguments]
    path = program(platform)
    try:
        result = subprocess.run(
            command,
            executable=path,
            env={**os.environ, "KUBECACHEDIR": str(discovery_cache)},
            input=stdin,
            capture_output=True,
            text=True,
            timeout=scale_timeout(within),
            check=False,
        )
    except subprocess.TimeoutExpired as error:
        # 124 is the exit code of timeout(1).
        raise CommandFailed(command, 124, f"timed out after {error.timeout:.0f} s") from error
    if result.returncode != 0:
        raise CommandFailed(command, result.returncode, result.stderr or result.stdout)
    return result.stdout
