"""Recreates a service with `docker compose create`, from the files with which it was started."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass

from holdfast.faults.intents import ByDocker
from holdfast.platforms.compose.docker import DockerError
from holdfast.platforms.compose.project import CONFIG_LABEL, PROJECT_LABEL, Container, Project

RECREATE = "recreate"
_COMMAND_S = 180.0


@dataclass(frozen=True, slots=True)
class ServiceDefinition:
    """Where a service is defined, and Compose's hash of that definition."""

    service: str
    directory: str
    files: Sequence[str]
    env_files: Sequence[str]
    config_hash: str
    replicas: int
    is_whole_project: bool = False  # if so, the project has no container while the service is being recreated

    @classmethod
    def of(cls, project: Project, containers: Sequence[Container]) -> ServiceDefinition:
        """Read the definition from the labels of all the containers of one service."""
        first = containers[0]

        def paths(label: str) -> list[str]:
            return [path for path in first.labels.get(f"{PROJECT_LABEL}.{label}", "").split(",") if path]

        directory = first.labels.get(f"{PROJECT_LABEL}.working_dir", "")
        files, env_files = paths("config_files"), paths("environment_file")
        is_whole_project = all(container.service == first.service for container in project.containers())
        config_hash = first.labels[CONFIG_LABEL]
        return cls(first.service, directory, files, env_files, config_hash, len(containers), is_whole_project)

    @property
    def remedy(self) -> ByDocker:
        """The revert step that restores this definition."""
        return ByDocker(RECREATE, self.service, asdict(self))

    def require_unchanged(self, project: Project) -> None:
        """Raise DockerError unless the files, with this process's variables, still give the same definition."""
        options = self._options(project)
        # `config --hash` alone leaves out the service's `env_file`, which `up` includes.
        resolved = project.docker.run("compose", *options, "config", self.service).stdout
        hashed = project.docker.run(
            "compose", options[0], "--file=-", "config", f"--hash={self.service}", stdin=resolved.encode()
        )
        if hashed.stdout.split()[-1:] != [self.config_hash]:
            raise DockerError(
                f"{', '.join(self.files)} no longer describe the service {self.service} as it was started. "
                "Run `docker compose up --detach` in this shell."
            )

    def recreate(self, project: Project, variables: Mapping[str, str]) -> None:
        """Run the service with these variables on top of its own, and return once its containers have started."""
        options = self._options(project)
        overlay = None
        if variables:
            environment = {name: value.replace("$", "$$") for name, value in variables.items()}
            overlay = json.dumps({"services": {self.service: {"environment": environment}}}).encode()
            options.append("--file=-")
        # `up --no-deps` would change the service's hash, and without that option it would start other services.
        if old := [container.id for container in project.containers(self.service)]:
            project.docker.run("stop", *old, within=_COMMAND_S)
            project.docker.run("rm", *old)
        create = ["create", "--no-recreate", "--no-build", "--pull=never", f"--scale={self.service}={self.replicas}"]
        project.docker.run("compose", *options, *create, self.service, stdin=overlay, within=_COMMAND_S)
        project.docker.run("start", *(container.id for container in project.containers(self.service)))

    def is_running(self, project: Project) -> bool:
        """Return whether the service's containers run, and have this definition."""
        containers = project.containers(self.service)
        return len(containers) == self.replicas and all(
            container.status == "running" and container.labels[CONFIG_LABEL] == self.config_hash
            for container in containers
        )

    def _options(self, project: Project) -> list[str]:
        return [
            f"--project-name={project.name}",
            f"--project-directory={self.directory}",
            *(f"--env-file={file}" for file in self.env_files),
            *(f"--file={file}" for file in self.files),
        ]


def restore(project: Project, step: ByDocker) -> str:
    """Carry out the revert step of a definition, unless the service has it or the project is gone."""
    definition = ServiceDefinition(**step.arguments)
    is_project_gone = not project.containers() and not definition.is_whole_project
    if is_project_gone or definition.is_running(project):
        return ""
    definition.require_unchanged(project)
    definition.recreate(project, {})
    return f"recreated {definition.service} with its own settings"
