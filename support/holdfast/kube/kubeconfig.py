"""Reads kubeconfig files as kubectl does: they are merged, the first definition wins, and paths are relative.

The `kubernetes` package is given only the chosen context. It would take the current context from the last file, reject
an empty file, and read an all-digit name as a number. It is also too slow to import just to list contexts.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

from holdfast.base import yaml_files
from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube.kinds import Json

_PATH_KEYS = ("certificate-authority", "client-certificate", "client-key", "tokenFile")
_EMPTY = "it is empty or has the wrong structure"
_BOOLEAN_KEYS = ("insecure-skip-tls-verify", "disable-compression", "provideClusterInfo")
_MAX_BYTES = 10 * yaml_files.MEGABYTE  # some 1,500 clusters with their certificates


@dataclass(frozen=True, slots=True)
class KubeContext:
    """The cluster and user settings of one kubeconfig context. All paths are absolute."""

    context: str
    cluster: Json  # as under `clusters[].cluster`
    user: Json  # as under `users[].user`; {} for a context without one
    files: Sequence[Path] = ()  # the kubeconfig files that it was read from

    @property
    def is_on_this_host(self) -> bool:
        """Whether the server's address is `localhost` or a loopback address."""
        host = urlsplit(self.cluster["server"]).hostname or ""
        try:
            return ipaddress.ip_address(host).is_loopback
        except ValueError:
            return host == "localhost"


@dataclass(frozen=True, slots=True)
class Kubeconfig:
    """The merged content of one or more kubeconfig files."""

    files: Sequence[Path]  # also those that do not exist
    current: str  # empty if no file sets current-context
    contexts: Mapping[str, Json]
    clusters: Mapping[str, Json]
    users: Mapping[str, Json]

    def resolve_context(self, context: str = "") -> KubeContext:
        """Return the cluster and user settings of a context, by default the current one.

        Raises Refusal if no file exists, or if the context or its cluster is not defined.
        """
        if not any(file.exists() for file in self.files):
            remedy = "Run `holdfast up` to start a cluster here, or name another file with HOLDFAST_KUBECONFIG."
            raise Refusal(f"There is no Kubernetes configuration at {self}.", remedy, ExitCode.NO_PLATFORM)
        context = context or self.current
        if context not in self.contexts:
            known = ", ".join(self.contexts) or "none"
            message = f'The context "{context}" is not in {self}.' if context else f"No context is current in {self}."
            raise Refusal(message, f"Choose one with HOLDFAST_CONTEXT: {known}.", ExitCode.WRONG_CONTEXT)
        entry = self.contexts[context]
        cluster = self.clusters.get(str(entry.get("cluster")))
        if not cluster or not cluster.get("server"):
            message = f'The context "{context}" in {self} has no server address.'
            raise Refusal(message, f'Define the cluster "{entry.get("cluster")}" there.', ExitCode.NO_PLATFORM)
        try:
            server, login = _parse_server(str(cluster["server"]))
        except ValueError as error:
            message = f'The context "{context}" in {self} has a server address that is not a valid URL.'
            raise Refusal(message, "Write it as https://HOST:PORT.", ExitCode.NO_PLATFORM) from error
        user = self.users.get(str(entry.get("user")), {})
        return KubeContext(context, cluster | {"server": server}, login | user, self.files)

    def __str__(self) -> str:
        return ", ".join(map(str, self.files))


def read(files: Sequence[Path]) -> Kubeconfig:
    """Read and merge kubeconfig files. Like kubectl, skip missing files, and empty ones unless all are empty.

    Raises Refusal if a file is not a valid kubeconfig.
    """
    current = ""
    sections: dict[str, dict[str, Json]] = {"contexts": {}, "clusters": {}, "users": {}}
    bodies = {file: _parse_file(file) for file in files if file.exists()}
    if bodies and all(body is None for body in bodies.values()):
        raise _invalid_kubeconfig_error(next(iter(bodies)), _EMPTY)
    for file, body in bodies.items():
        if not body:
            continue
        current = current or str(body.get("current-context") or "")
        for section, by_name in sections.items():
            for entry in body.get(section) or []:
                settings = _with_booleans(entry.get(section.removesuffix("s")) or {})
                by_name.setdefault(str(entry["name"]), _with_absolute_paths(settings, file.parent))
    return Kubeconfig(files, current, sections["contexts"], sections["clusters"], sections["users"])


def _parse_server(text: str) -> tuple[str, Json]:
    """Return the URL to which API paths are appended, and the user settings for a login in it. Raises ValueError.

    As in kubectl, a server without a scheme is reached by HTTP.
    """
    url = urlsplit(text if "://" in text else f"http://{text}")
    if url.scheme not in ("http", "https") or not url.hostname or url.port == 0:
        raise ValueError("no HTTP server")
    login = {"username": unquote(url.username), "password": unquote(url.password or "")} if url.username else {}
    return f"{url.scheme}://{url.netloc.rpartition('@')[2]}{url.path}", login


def _parse_file(file: Path) -> Json | None:
    """Return the content of one kubeconfig file, or None if it is empty. Raises Refusal if it is invalid."""
    try:
        body: Any = yaml_files.read(file, _MAX_BYTES, _keep_as_text).body
        if body is None:
            return None
        entries: list[tuple[str, Any]] = []
        for kind in ("context", "cluster", "user"):
            for entry in body.get(f"{kind}s") or []:
                entries.append((kind, entry))
        if not all("name" in entry and isinstance(entry.get(kind) or {}, dict) for kind, entry in entries):
            reason = "an entry has no name, or no settings below it"
        elif not all(isinstance((entry.get(kind) or {}).get("exec") or {}, dict) for kind, entry in entries):
            reason = "`exec` has no settings below it"
        else:
            return dict(body)
    except yaml_files.UnreadableYaml as error:
        reason = str(error)
    except AttributeError, TypeError:
        reason = _EMPTY
    raise _invalid_kubeconfig_error(file, reason)


def _invalid_kubeconfig_error(file: Path, reason: str) -> Refusal:
    return Refusal(
        f"{file} is not a valid kubeconfig ({' '.join(reason.split())}).",
        "Correct it, or name another one with HOLDFAST_KUBECONFIG.",
        ExitCode.NO_PLATFORM,
    )


def _keep_as_text(value: Any, text: str, key_path: yaml_files.YamlKeyPath) -> Any:
    """Keep an unquoted YAML value as text, except nulls and extensions. A name or token may be all digits."""
    return value if value is None or "extensions" in key_path else text


def _with_booleans(entry: Json) -> Json:
    """Return a kubeconfig entry with its boolean settings converted from text, since "false" would be truthy."""
    converted = dict(entry)
    for key in _BOOLEAN_KEYS:
        if key in entry:
            converted[key] = str(entry[key]).lower() in ("true", "yes", "y", "on")
    if isinstance(entry.get("exec"), dict):
        converted["exec"] = _with_booleans(entry["exec"])
    return converted


def _with_absolute_paths(entry: Json, folder: Path) -> Json:
    """Return a kubeconfig entry with its relative paths resolved against `folder`, where its file is."""
    keys = [key for key in _PATH_KEYS if entry.get(key)]
    resolved: Json = entry | {key: str(folder.absolute() / str(entry[key])) for key in keys}
    plugin = resolved.get("exec") or {}
    command = str(plugin.get("command", ""))
    if "/" in command:  # without a slash it is looked for on PATH
        resolved["exec"] = plugin | {"command": str(folder.absolute() / command)}
    return resolved
