"""Reads credentials from a service's container: its variables, its secret files and the options of its command."""

from __future__ import annotations

import contextlib
import io
import posixpath
import re
import tarfile
from collections.abc import Iterator

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.facts.redaction import is_credential_name
from holdfast.facts.stored_secrets import HARMLESS_VALUES, secrets_in_text
from holdfast.platforms.compose.docker import DockerError, NoSuchObject
from holdfast.platforms.compose.project import Container, Project

_SECRETS_FOLDER = "/run/secrets"
_WORD = r"""("[^"]*"|'[^']*'|\S+)"""
_VARIABLE = re.compile(r"\$\{?(\w+)(?::?\?[^}]*)?\}?")
_FILE_CONTENT = re.compile(r"\$\((?:cat |< ?)(\S+)\)")
_MAX_LINKS = 4


def read_credential(project: Project, place: str) -> str:
    """Return the value at `<service>/<name>`. Raises Unknown if there is none.

    The name is a variable, with or without _FILE, or a Compose secret, or an option such as --requirepass.
    """
    service, _, name = place.partition("/")
    containers = project.containers(service)
    for container in containers[:1]:
        value = _option(project, container, name[2:]) if name.startswith("--") else _variable(project, container, name)
        if value is not None:
            return value
    if containers:
        known = sorted(filter(is_credential_name, containers[0].environment))
        cause = f"The service {service} has no such variable, secret or option"
        cause += f"; it has {', '.join(known)}." if known else "."
    else:
        cause = f"The project {project.name} has no container of a service {service}."
    remedy = f"{cause} Correct <service>/<variable> in the profile."
    raise Unknown(Explanation(f"the credential {place} was not found", remedies=[remedy]))


def stored_values(project: Project) -> dict[str, str]:
    """Return the variables and the secret files of all services, by `<service>/<name>`, and their commands."""
    values = {}
    for container in {container.service: container for container in project.containers()}.values():
        for name, value in container.environment.items():
            if name.endswith("_FILE") and is_credential_name(variable := name.removesuffix("_FILE")):
                if content := value and read_file(project, container, value):  # else the variable itself may be set
                    values[f"{container.service}/{variable}"] = content
            else:
                values[f"{container.service}/{name}"] = value
        for path in _secret_files(project, container):
            name = posixpath.basename(path)
            suffix = "" if re.search(r"(?i)(user|name|db|database)$", name) else ".secret"  # it marks a credential
            values[f"{container.service}/{name}{suffix}"] = read_file(project, container, path) or ""
        for option in ("requirepass", "masterauth", "password"):
            values[f"{container.service}/--{option}.secret"] = _option(project, container, option) or ""
        values[f"{container.service}/command"] = " ".join(container.command)
    return values


def stored_credentials(project: Project) -> Iterator[tuple[str, str]]:
    """Yield every password and token that the project's containers were given, after a name for its place."""
    for reference, value in stored_values(project).items():
        for number, secret in enumerate(secrets_in_text(value, is_credential_name), 1):
            yield f"{reference} ({number})", secret
        if value and is_credential_name(reference.partition("/")[2]) and value not in HARMLESS_VALUES:
            yield reference.removesuffix(".secret"), value


def read_file(project: Project, container: Container, path: str) -> str | None:
    """Return a file's text without its last line break, or None. The container need not run, or have a shell."""
    with contextlib.suppress(NoSuchObject):
        for _ in range(_MAX_LINKS):
            content = project.docker.download(f"containers/{container.id}/archive", path=path)
            with tarfile.open(fileobj=io.BytesIO(content)) as archive:
                member = archive.next()
                if member and member.issym():
                    path = posixpath.join(posixpath.dirname(path), member.linkname)
                    continue
                file = archive.extractfile(member) if member and member.isfile() else None
                return file.read().decode(errors="replace").rstrip("\r\n") if file else None
    return None


def _variable(project: Project, container: Container, name: str) -> str | None:
    variables = container.environment
    if variables.get(name):
        return variables[name]
    path = variables.get(f"{name}_FILE") or f"{_SECRETS_FOLDER}/{name}"
    content = read_file(project, container, path)
    return variables.get(name) if content is None else content


def _option(project: Project, container: Container, name: str) -> str | None:
    """Return the value of --<name> in the command, or of <name> in a configuration file that the command names."""
    words = container.command
    if f"--{name}" in words[:-1]:
        return words[words.index(f"--{name}") + 1]
    script = "\n".join(words)
    if match := re.search(rf"--{re.escape(name)}[ =]+({_FILE_CONTENT.pattern}|{_WORD})", script):
        if match[1].startswith("'"):
            return match[1].strip("'")
        value = match[1].strip('"')
        if file := _FILE_CONTENT.fullmatch(value):
            return read_file(project, container, file[1])
        return _VARIABLE.sub(lambda variable: container.environment.get(variable[1], variable[0]), value)
    for path in re.findall(r"/[\w./-]+\.conf\b", script):
        text = read_file(project, container, path) or ""
        if values := re.findall(rf"(?m)^\s*{re.escape(name)}\s+{_WORD}", text):
            return str(values[-1]).strip("\"'")
    return None


def _secret_files(project: Project, container: Container) -> list[str]:
    """Return the paths of a container's secrets. Compose mounts one from a file, but copies in one from a variable."""
    paths = {str(mount["Destination"]) for mount in container.mounts}
    if container.status == "running":
        with contextlib.suppress(DockerError):  # most have no such folder
            content = project.docker.download(f"containers/{container.id}/archive", path=_SECRETS_FOLDER)
            with tarfile.open(fileobj=io.BytesIO(content)) as archive:
                parent = posixpath.dirname(_SECRETS_FOLDER)
                paths.update(posixpath.join(parent, member.name) for member in archive if member.isfile())
    return sorted(path for path in paths if path.startswith(f"{_SECRETS_FOLDER}/"))
