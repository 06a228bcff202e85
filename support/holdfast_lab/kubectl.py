"""Finds and runs kubectl: the one that came with the cluster, else the host's."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import scale_timeout
from holdfast.clusters.base import ClusterProvider
from holdfast.programs.commands import CommandFailed
from holdfast_lab.embedded import routes
from holdfast_lab.embedded.layout import Folders
from holdfast_lab.provider import LabProvider


def program(platform: ClusterProvider) -> Path:
    """Return the path of kubectl, preferring the host's for an existing cluster. Raises Refusal if there is none."""
    preferred = [platform.route] if hasattr(platform, "route") else []  # matches the cluster's version
    cached = [
        route for route in (*preferred, *routes.all_routes(Folders.for_current_user()).values()) if route.is_cached()
    ]
    host_kubectl = shutil.which("kubectl")
    if cached and not (host_kubectl and platform.name == "existing"):
        return Path(cached[0].bin / "kubectl")
    if not host_kubectl:
        raise Refusal(
            "kubectl was not found.",
            "Install it, or run `holdfast up`, which downloads it.",
            ExitCode.NO_PLATFORM,
        )
    return Path(host_kubectl)


def run(platform: LabProvider, arguments: Sequence[str], *, stdin: str | None = None, within: float = 60) -> str:
    """Run kubectl against a local cluster, and return its output.

    Raises CommandFailed if it fails or takes longer than the timeout `within`, in seconds.
    """
    command = ["kubectl", "--kubeconfig", str(platform.kubeconfig), *arguments]
    path = program(platform)
    try:
        result = subprocess.run(
            command,
            executable=path,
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
