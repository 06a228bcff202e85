"""Finds and runs kubectl: the one that came with the cluster, else the host's."""

from __future__ import annotations

import itertools
import os
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import patiently
from holdfast.clusters.base import ClusterProvider
from holdfast.programs.commands import CommandFailed


def program(platform: ClusterProvider) -> Path:
    """The path of kubectl, preferring the host's for an existing cluster. Raises Refusal if there is none."""
    from holdfast_lab.embedded import routes
    from holdfast_lab.embedded.layout import Folders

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


def run(platform: ClusterProvider, arguments: Sequence[str], *, stdin: str | None = None, within: float = 60) -> str:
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


def replace_this_process(arguments: Sequence[str]) -> None:
    """Replaces this process with kubectl for the chosen cluster."""
    from holdfast.clusters import choice

    before_command = itertools.takewhile(lambda word: word != "--", arguments)  # what follows is for a container
    if elsewhere := [word for word in before_command if word.partition("=")[0] in ("--context", "--kubeconfig")]:
        sentence = f"Which cluster is meant stands before the word kubectl, not after it ({elsewhere[0]})."
        raise Refusal(sentence, "Write `holdfast --context NAME kubectl ...`.", ExitCode.USAGE)
    where = choice.chosen()
    if not where.server:
        raise Refusal("There is no cluster.", "`holdfast up` makes one.", ExitCode.NO_PLATFORM)
    if where.platform.name == "existing":
        print(where, file=sys.stderr, flush=True)  # noqa: T201 (kubectl's own output is for programs, too)
    context = ["--context", where.context] if where.context else []
    environment = {**os.environ, "KUBECONFIG": os.pathsep.join(map(str, where.files))}
    os.execve(program(where.platform), ["kubectl", *context, *arguments], environment)  # noqa: S606
