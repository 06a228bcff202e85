"""The services of a Compose file, as `docker compose config` reports them, with what their images add."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import Any

from holdfast.base.errors import ExitCode, Refusal
from holdfast.discovery.hints import pattern
from holdfast.platforms.compose.docker import Docker, DockerError
lazy from holdfast.platforms.compose.project import PROJECT_LABEL, SERVICE_LABEL

_FILES_LABEL = "com.docker.compose.project.config_files"
_DEFAULT_FILE = re.compile(r"(docker-)?compose\.ya?ml")
_LARGEST_CONFIG_BYTES = 256 * 1024


@dataclass(frozen=True, eq=False, repr=False)
class DeclaredService:
    """One service of a Compose file."""

    name: str
    body: Mapping[str, Any]
    image_config: Mapping[str, Any] = field(default_factory=dict)  # empty if the daemon does not have the image
    configs: Mapping[str, Any] = field(default_factory=dict)  # the project's

    @property
    def size(self) -> int:
        """The number of its containers."""
        return int(self.body.get("scale", (self.body.get("deploy") or {}).get("replicas", 1)))

    @property
    def program(self) -> str:
        """The text "<image name> <service name>", without the image's registry and tag.

        An image that is only built has the name of its base image.
        """
        bases = re.findall(r"(?im)^FROM\s+(?:--\S+\s+)*(\S+)", self._dockerfile)
        image = self.body.get("image") or (bases[-1] if bases else "")
        return f"{image.rpartition('/')[2].partition('@')[0].partition(':')[0] or self.name} {self.name}"

    @property
    def command(self) -> str:
        """Its entrypoint and command, joined by spaces."""
        if self.body.get("entrypoint"):  # this discards the image's command too
            return " ".join([*_words(self.body["entrypoint"]), *_words(self.body.get("command"))])
        command = self.body.get("command") or self.image_config.get("Cmd")
        return " ".join([*_words(self.image_config.get("Entrypoint")), *_words(command)])

    @property
    def settings(self) -> dict[str, str]:
        """Its environment variables that have a value, including those from `env_file` and from the image."""
        pairs = [text.partition("=")[::2] for text in self.image_config.get("Env") or []]
        variables = {**dict(pairs), **(self.body.get("environment") or {})}
        return {name: value for name, value in variables.items() if value}

    @property
    def published_ports(self) -> dict[int, str]:
        """The host's port for each TCP port that it publishes. That is "" if Docker chooses one."""
        ports = [port for port in self.body.get("ports") or [] if port.get("protocol", "tcp") == "tcp"]
        return {int(port["target"]): str(port.get("published", "")) for port in ports}

    @property
    def ports(self) -> list[int]:
        """The TCP ports that it publishes or exposes, in that order."""
        exposed = [*(self.body.get("expose") or []), *(self.image_config.get("ExposedPorts") or [])]
        for line in re.findall(r"(?im)^EXPOSE\s+(.*)", self._dockerfile):
            exposed += line.split()
        numbers = [str(port).removesuffix("/tcp") for port in exposed]
        return list(dict.fromkeys([*self.published_ports, *map(int, filter(str.isdecimal, numbers))]))

    @property
    def health_command(self) -> str:
        """The command of its health check, or ""."""
        check = self.body.get("healthcheck") or {}
        test = check.get("test") or (self.image_config.get("Healthcheck") or {}).get("Test")
        return "" if check.get("disable") else " ".join(_words(test))

    @cached_property
    def text(self) -> str:
        """Its program and command on one line, followed by its variables and its mounted configuration files."""
        variables = [f"{name}={value}" for name, value in self.settings.items()]
        files = [re.sub(r"(?m)^[ \t]*#.*\n?", "", text) for text in self._files()]
        return "\n".join([f"{self.program} {' '.join(self.command.split())}", *variables, *files])

    def runs(self, programs: re.Pattern[str]) -> bool:
        """Return whether it is a server whose image and command match, and not a tool or an idle client."""
        signature = self.text.partition("\n")[0]
        is_tool = pattern("any.helpers").search(self.program) or pattern("any.clients").search(signature)
        return bool(programs.search(signature)) and not is_tool

    def setting(self, names: str) -> str:
        """Return the value of the first variable that matches the pattern `names`, or ""."""
        return next((value for name, value in self.settings.items() if re.fullmatch(names, name)), "")

    def credential(self, names: Sequence[str]) -> tuple[str, str]:
        """Find the first variable that matches one of the patterns `names`, with or without the suffix _FILE.

        Return its reference for a profile (`<service>/<variable>`) and its name, or two empty strings.
        """
        for regex in names:
            for name in self.settings:
                if re.fullmatch(regex, variable := name.removesuffix("_FILE")):
                    return f"{self.name}/{variable}", variable
        return "", ""

    def user_keys(self, names: str, default: str = "") -> dict[str, str]:
        """Return the profile's `user`, or `user_from` if the variable that matches `names` is read from a file."""
        reference, variable = self.credential([names])
        if reference and variable not in self.settings:
            return {"user_from": reference}
        return {"user": self.settings.get(variable, default)}

    def refers_to(self, other: DeclaredService) -> bool:
        """Return whether it depends on another service, or names one of that service's host names."""
        names = [other.name, *filter(None, (other.body.get("container_name"), other.body.get("hostname")))]
        for network in (other.body.get("networks") or {}).values():
            names += (network or {}).get("aliases") or []
        host = "|".join(map(re.escape, names))
        # As the host of a URL, before a port, or as the value of a variable such as DB_HOST.
        as_host = rf"(?:@|//)(?:{host})(?![\w.-]|:[^\s/@]*@)|(?<![\w./-])(?:{host})[: ]\d+\b|HOST\w*=(?:{host})$"
        is_named = re.search(as_host, self.text.removeprefix(self.program), re.MULTILINE)
        return other is not self and bool(is_named or other.name in (self.body.get("depends_on") or {}))

    def entry(self, others: Sequence[DeclaredService] = ()) -> dict[str, Any]:
        """Return the profile keys that identify this service, together with `others` as further members."""
        members = [self, *others]
        keys: dict[str, Any] = {"service": [member.name for member in members] if others else self.name}
        if (size := sum(member.size for member in members)) != 1:
            keys["replicas"] = size
        return keys

    @cached_property
    def _dockerfile(self) -> str:
        build = self.body.get("build") or {}
        path = Path(build.get("context", ""), build.get("dockerfile", "Dockerfile"))
        return str(build.get("dockerfile_inline") or _read(path)) if build else ""

    def _files(self) -> Iterator[str]:
        for volume in self.body.get("volumes") or []:
            if volume.get("type") == "bind":
                source = Path(volume["source"])
                yield from map(_read, [source, *sorted(source.glob("*.conf"))])
        for reference in self.body.get("configs") or []:
            config = self.configs.get(reference["source"], {})
            yield config.get("content") or _read(Path(config.get("file", "")))


@dataclass(frozen=True, slots=True)
class DeclaredProject:
    """A Compose project's long-running services."""

    name: str
    services: Sequence[DeclaredService]
    jobs: Sequence[str]  # the services that run once
    is_running: bool


def read_project(docker: Docker, files: Sequence[str]) -> DeclaredProject:
    """Read a project from its files. This needs no daemon, but uses one that responds. Raises Refusal."""
    paths = _with_override([Path(file) for file in files])
    config = _config(docker, paths)
    name, containers = _find_containers(docker, paths, config["name"])
    started = {container["Labels"][SERVICE_LABEL] for container in containers}
    bodies: dict[str, Any] = config.get("services") or {}
    if not started <= bodies.keys():  # they were started with --profile
        every = _config(docker, paths, "--profile=*")["services"]
        bodies |= {service: body for service, body in every.items() if service in started}
    running = {container["Labels"][SERVICE_LABEL] for container in containers if container["State"] == "running"}
    jobs = set()
    for body in bodies.values():
        for service, dependency in (body.get("depends_on") or {}).items():
            if dependency.get("condition") == "service_completed_successfully":
                jobs.add(service)
    for container in containers:
        service = container["Labels"][SERVICE_LABEL]
        restarts = bodies.get(service, {}).get("restart") in ("always", "unless-stopped")
        if running and service not in running and container["Status"].startswith("Exited (0)") and not restarts:
            jobs.add(service)
    services = []
    for service, body in sorted(bodies.items()):
        image_config = _image_config(docker, body.get("image") or f"{name}-{service}")
        declared = DeclaredService(service, body, image_config, config.get("configs") or {})
        if declared.size and service not in jobs:
            services.append(declared)
    return DeclaredProject(name, services, sorted(jobs & bodies.keys()), bool(running))


def _with_override(paths: list[Path]) -> list[Path]:
    """Add the override file that a plain `docker compose up` would read too."""
    for path in paths:
        if not path.is_file():
            raise Refusal(f"There is no file {path}.", "Name a Compose file, such as compose.yaml.", ExitCode.USAGE)
    if len(paths) == 1 and _DEFAULT_FILE.fullmatch(paths[0].name):
        overrides = [paths[0].with_name(f"{paths[0].stem}.override.{suffix}") for suffix in ("yml", "yaml")]
        paths = [*paths, *[path for path in overrides if path.is_file()][:1]]
    return [path.absolute() for path in paths]


def _config(docker: Docker, paths: Sequence[Path], *options: str) -> dict[str, Any]:
    try:
        docker.run("compose", "version")
    except DockerError as error:
        remedy = "Install Docker with its Compose plugin, version 2 or later."
        raise Refusal("The command `docker compose` is not available.", remedy, ExitCode.NO_PLATFORM) from error
    files = [f"--file={path}" for path in paths]
    result = docker.run("compose", *files, *options, "config", "--format=json", check=False)
    if result.returncode:
        cause = (result.stderr.strip().splitlines() or ["no reason given"])[-1].rstrip(".")
        raise Refusal(f"Docker Compose rejects {paths[0].name}: {cause}.", "Correct the file.", ExitCode.USAGE)
    config: dict[str, Any] = json.loads(result.stdout.replace("$$", "$"))  # Compose escapes each dollar sign
    return config


def _find_containers(docker: Docker, paths: Sequence[Path], name: str) -> tuple[str, list[Any]]:
    """Return the project's name and containers. The files may have been started under another name, with `-p`."""
    by_project: dict[str, list[Any]] = {}
    with contextlib.suppress(DockerError):
        for container in docker.get("containers/json", all=True, filters={"label": [_FILES_LABEL]}):
            if str(paths[0].resolve()) in (str(Path(file).resolve()) for file in _files_of(container)):
                by_project.setdefault(container["Labels"][PROJECT_LABEL], []).append(container)
    if len(by_project) == 1 and "COMPOSE_PROJECT_NAME" not in os.environ:
        return next(iter(by_project.items()))
    return name, by_project.get(name, [])


def _files_of(container: Mapping[str, Any]) -> list[str]:
    return str(container["Labels"][_FILES_LABEL]).split(",")


def _image_config(docker: Docker, image: str) -> Mapping[str, Any]:
    try:
        return docker.get(f"images/{image}/json").get("Config") or {}
    except DockerError:
        return {}


def _words(command: str | Sequence[str] | None) -> list[str]:
    return shlex.split(command) if isinstance(command, str) else list(command or [])


def _read(path: Path) -> str:
    """Return the text of a small file, or "" for anything else."""
    with contextlib.suppress(OSError, UnicodeError):
        if path.is_file() and path.stat().st_size <= _LARGEST_CONFIG_BYTES:
            return path.read_text(encoding="utf-8")
    return ""
