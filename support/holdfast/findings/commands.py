"""Builds commands to paste, aimed at the cluster and the profile that this process has chosen."""

from __future__ import annotations

import json
import os
import shlex
from collections.abc import Mapping
from pathlib import Path

from holdfast.base.paths import PROFILE_FILE
from holdfast.base.public_text import PUBLIC_TEXT

# In a run inside the cluster, this variable has `selected_options()` of the process that started the run, as JSON.
STARTED_WITH = "HOLDFAST_STARTED_WITH"
# A pod's service account has no context, and the reader's current context may be any cluster.
_CONTEXT_PLACEHOLDER = "CONTEXT_OF_THE_TESTED_CLUSTER"


def selected_options() -> Mapping[str, str]:
    """Return the platform, kubeconfig, context and profile that the user selected, for use in printed commands."""
    if STARTED_WITH in os.environ:
        return dict(json.loads(os.environ[STARTED_WITH]))
    options = {}
    for name in ("platform", "kubeconfig", "context", "profile"):
        options[name] = os.environ.get(f"HOLDFAST_{name.upper()}", "")
    if options["kubeconfig"] == os.path.expanduser("~/.kube/config"):
        options["kubeconfig"] = ""
    return options


def kubectl(namespace: str, *arguments: str) -> str:
    """Return a kubectl command for the tested cluster.

    It names the kubeconfig too, because in another shell a context such as `default` may be another cluster.
    """
    kubeconfig = selected_options()["kubeconfig"]
    if variable := _platform_variable():
        program = [variable, "holdfast", "kubectl"]
    elif os.pathsep in kubeconfig:  # kubectl's flag takes only one file
        program = ["env", f"KUBECONFIG={kubeconfig}", "kubectl", *_context_flag()]
    else:
        program = ["kubectl", *_kubeconfig_flag(), *_context_flag()]
    return PUBLIC_TEXT.add_generated(shlex.join([*program, "-n", namespace, *arguments]))


def patch(namespace: str, target: str, body: object, kind: str = "") -> str:
    """Return the command that patches a target such as "deployment/web". `kind` is kubectl's `--type`."""
    type_flag = ["--type", kind] if kind else []
    return kubectl(namespace, "patch", target, *type_flag, "-p", json.dumps(body))


def holdfast_test(*arguments: str, profile: str = "") -> str:
    """Return a `holdfast test` command line for the same cluster and profiles as this run, ending in `arguments`.

    If the run has several profiles, pass `profile` to name only that one in the command.
    """
    if variable := _platform_variable():
        command = [variable, "holdfast", "test"]
    else:
        command = ["holdfast", "test", *_kubeconfig_flag(), *_context_flag()]
    command.extend(_profile_flag(profile))
    if STARTED_WITH in os.environ:
        command.append("--in-cluster")
    line = shlex.join([*command, *arguments])
    PUBLIC_TEXT.add(line)  # it has only names and paths
    return line


def all_of(*commands: str) -> str:
    """Join shell commands with `&&`, one on each line. Empty strings are left out."""
    return " &&\n".join(command for command in commands if command)


def _platform_variable() -> str:
    """Return "HOLDFAST_PLATFORM=<name>" to put before a printed command, or "" if holdfast did not create
    the cluster.
    """
    platform = selected_options()["platform"]
    return "" if platform in ("", "existing") else f"HOLDFAST_PLATFORM={platform}"


def _kubeconfig_flag() -> list[str]:
    """Return `["--kubeconfig", path]` for a printed command, or [] if the default kubeconfig is in use."""
    kubeconfig = selected_options()["kubeconfig"]
    return ["--kubeconfig", kubeconfig] if kubeconfig else []


def _context_flag() -> list[str]:
    """Return `["--context", name]` for a printed command, or [] if no cluster has been selected.

    If the context's name is unknown, a placeholder is used instead.
    """
    options = selected_options()
    if not options["context"] and not options["platform"]:
        return []
    return ["--context", options["context"] or _CONTEXT_PLACEHOLDER]


def _profile_flag(selected: str) -> list[str]:
    """Return `["--profile", names]` for a printed command, or [] if the default profile is in use.

    If `selected` is one of this run's profiles, only that one is named. Otherwise all of them are.
    """
    profiles = selected_options()["profile"].split(",")
    matching = [profile for profile in profiles if profile and selected.endswith(profile)]
    if matching:
        profiles = [max(matching, key=len)]
    names = []
    for profile in profiles:
        is_file = profile.endswith((".yaml", ".yml"))
        names.append(profile.removeprefix(f"{Path.cwd()}/") if is_file else profile)
    if not any(names) or names == [PROFILE_FILE]:
        return []
    return ["--profile", ",".join(names)]
