"""Reads kubeconfig files as kubectl does: merged, the first definition wins, paths relative to their file.

The `kubernetes` package gets the chosen context, not the files: it lets the last file choose the current context,
refuses an empty file, and takes a name of digits for a number. It is also slow to import, for a mere list of contexts.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube.kinds import Json

_PATHS = ("certificate-authority", "client-certificate", "client-key", "tokenFile")
_EMPTY = "it is empty or something else"
_SWITCHES = ("insecure-skip-tls-verify", "disable-compression", "provideClusterInfo")
_MOST_BYTES = 10 * yaml_files.MEGABYTE  # some 1,500 clusters with their certificates


@dataclass(frozen=True, slots=True)
class Access:
    """One context with what stands behind it; every path is absolute."""

    context: str
    cluster: Json  # as under `clusters[].cluster`
    user: Json  # as under `users[].user`; {} for a context without one


@dataclass(frozen=True, slots=True)
class Kubeconfig:
    """What several files say together."""

    files: Sequence[Path]  # also those that do not exist
    current: str  # empty: none of them names one that is current
    contexts: Mapping[str, Json]
    clusters: Mapping[str, Json]
    users: Mapping[str, Json]

    def access(self, context: str = "") -> Access:
        """The cluster and user of a context, by default the current one.

        Raises Refusal when there is no file, or the context or the cluster that it names is not known.
        """
        if not any(file.exists() for file in self.files):
            remedy = "Run `holdfast up` to start a cluster here, or name another file with HOLDFAST_KUBECONFIG."
            raise Refusal(f"There is no Kubernetes configuration at {self}.", remedy, ExitCode.NO_PLATFORM)
        context = context or self.current
        if context not in self.contexts:
            known = ", ".join(self.contexts) or "none"
            sentence = f'The context "{context}" is not in {self}.' if context else f"No context is current in {self}."
            raise Refusal(sentence, f"Choose one with HOLDFAST_CONTEXT: {known}.", ExitCode.WRONG_CONTEXT)
        named = self.contexts[context]
        cluster = self.clusters.get(str(named.get("cluster")))
        if not cluster or not cluster.get("server"):
            sentence = f'The context "{context}" in {self} leads to no server.'
            raise Refusal(sentence, f'Describe the cluster "{named.get("cluster")}" there.', ExitCode.NO_PLATFORM)
        return Access(context, cluster, self.users.get(str(named.get("user")), {}))

    def __str__(self) -> str:
        return ", ".join(map(str, self.files))


def read(files: Sequence[Path]) -> Kubeconfig:
    """What these files say together; a missing one, or an empty one beside others, is passed over, as kubectl does.

    Raises Refusal when one of them is no kubeconfig.
    """
    current = ""
    found: dict[str, dict[str, Json]] = {"contexts": {}, "clusters": {}, "users": {}}
    bodies = {file: _body_of(file) for file in files if file.exists()}
    if bodies and all(body is None for body in bodies.values()):
        raise _refusal(next(iter(bodies)), _EMPTY)
    for file, body in ((file, body) for file, body in bodies.items() if body):
        current = current or str(body.get("current-context") or "")
        for group, known in found.items():
            for entry in body.get(group) or []:
                settings = _with_switches(entry.get(group.removesuffix("s")) or {})
                known.setdefault(str(entry["name"]), _with_paths(settings, file.parent))
    return Kubeconfig(files, current, found["contexts"], found["clusters"], found["users"])


def _body_of(file: Path) -> Json | None:
    """None for an empty file."""
    try:
        body: Any = yaml_files.read(file, _MOST_BYTES, _as_kubectl_reads_it).body
        if body is None:
            return None
        entries = [(kind, entry) for kind in ("context", "cluster", "user") for entry in body.get(f"{kind}s") or []]
        if not all("name" in entry and isinstance(entry.get(kind) or {}, dict) for kind, entry in entries):
            reason = "an entry has no name, or no settings below it"
        elif not all(isinstance((entry.get(kind) or {}).get("exec") or {}, dict) for kind, entry in entries):
            reason = "`exec` has no settings below it"
        else:
            return dict(body)
    except yaml_files.Unreadable as error:
        reason = str(error)
    except (AttributeError, TypeError):
        reason = _EMPTY
    raise _refusal(file, reason)


def _refusal(file: Path, reason: str) -> Refusal:
    return Refusal(
        f"{file} is no kubeconfig ({' '.join(reason.split())}).",
        "Correct it, or name another one with HOLDFAST_KUBECONFIG.",
        ExitCode.NO_PLATFORM,
    )


def _as_kubectl_reads_it(value: Any, text: str, place: yaml_files.Place) -> Any:
    """A name or a token of digits is text."""
    return value if value is None or "extensions" in place else text


def _with_switches(entry: Json) -> Json:
    """The entry with its switches as booleans: as text, "false" would count as on."""
    found = {key: str(entry[key]).lower() in ("true", "yes", "y", "on") for key in _SWITCHES if key in entry}
    return entry | found | ({"exec": _with_switches(entry["exec"])} if isinstance(entry.get("exec"), dict) else {})


def _with_paths(entry: Json, folder: Path) -> Json:
    """The entry with its paths made absolute: each is meant from the folder of the file in which it stands."""
    keys = [key for key in _PATHS if entry.get(key)]
    whole = entry | {key: str(folder.absolute() / str(entry[key])) for key in keys}
    program = whole.get("exec") or {}
    command = str(program.get("command", ""))
    if "/" in command:  # without a slash it is looked for on PATH
        whole["exec"] = program | {"command": str(folder.absolute() / command)}
    return whole
