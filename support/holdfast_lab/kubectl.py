"""Finds and runs kubectl: the one that came with the cluster, else the host's."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import patiently
from holdfast.clusters.base import ClusterProvider
from holdfast.programs.commands import CommandFailed
from holdfast_lab.embedded import routes
from holdfast_lab.embedded.layout import Folders
from holdfast_lab.provider import LabProvider


def program(platform: ClusterProvider) -> Path:
    """The path of kubectl, preferring the host's for an existing cluster. Raises Refusal if there is none."""
    own = [platform.route] if hasattr(platform, "route") else []  # the version of its cluster
    fetched = [route for route in (*own, *routes.every(Folders.of_user()).values()) if route.is_there()]
    found = shutil.which("kubectl")
    if fetched and not (found and platform.name == "existing"):
        return Path(fetched[0].bin / "kubectl")
    if not found:
        raise Refusal(
            "There is no kubectl.",
            "`holdfast up` fetches one, or install it from your distribution.",
            ExitCode.NO_PLATFORM,
        )
    return Path(found)


def run(platform: LabProvider, arguments: Sequence[str], *, stdin: str | None = None, within: float = 60) -> str:
    """Run kubectl in the cluster of a platform of the project's own, and return what it printed.

    Raises CommandFailed if it fails.
    """
    command = ["kubectl", "--kubeconfig", str(platform.kubeconfig), *arguments]
    path = program(platform)
    try:
        done = subprocess.run(
            command,
            executable=path,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=patiently(within),
            check=False,
        )
    except subprocess.TimeoutExpired as late:
        raise CommandFailed(command, 124, f"no answer within {late.timeout:.0f} s") from late  # as timeout(1)
    if done.returncode != 0:
        raise CommandFailed(command, done.returncode, done.stderr or done.stdout)
    return done.stdout
