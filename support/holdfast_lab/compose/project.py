"""Starts and removes the Compose project of one example."""

from __future__ import annotations

import shutil
import time
from contextlib import suppress
from dataclasses import dataclass, field

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import scale_timeout
from holdfast.base.progress import ProgressReporter
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.platforms.compose.docker import Docker, DockerError, NoSuchObject
from holdfast.platforms.compose.project import PROJECT_LABEL, Container, Project
from holdfast.profiles.examples import project_name
from holdfast_lab import secret_values
from holdfast_lab.compose import images
from holdfast_lab.compose.files import OWNER_LABEL, Changes, ProjectFolder
from holdfast_lab.deployed import READY_WITHIN_S
from holdfast_lab.systems import ExampleSystem


@dataclass(frozen=True)
class ExampleProject:
    """An example on Docker Compose. It changes nothing while the project has an object without this folder's label."""

    system: ExampleSystem
    steps: ProgressReporter
    docker: Docker = field(default_factory=Docker)

    @property
    def name(self) -> str:
        return project_name(self.system.name)

    @property
    def folder(self) -> ProjectFolder:
        return ProjectFolder(self.system)

    def up(self, changes: Changes | None = None, *, spoils_data: bool = False) -> None:
        """Build the images, start or update the containers, and wait until they are ready. Raises Refusal.

        With `spoils_data`, the next call starts again with empty volumes.
        """
        self._require_ownership()
        has_new_images = images.build(self.system, self.steps)
        if reason := self._reason_to_recreate():
            self.steps.say(f"{self.system.name} {reason}; removing and restarting it")
            self.remove()
        has_changed = self.folder.write(changes or Changes(), spoils_data=spoils_data)
        if not (has_changed or has_new_images or self._unready()):
            self.steps.say(f" ok {self.system.name} is running")
            return
        with self.steps.step(f"starting {self.system.name}", usually_s=30):
            self._compose("up", "--detach", "--remove-orphans")
            self._wait()

    def remove(self) -> None:
        """Remove the containers, volumes, network and folder, if holdfast has started the project. Raises Refusal."""
        if not self.folder.record:
            return
        self._require_ownership()
        self._require_no_guests()
        with self.steps.step(f"removing {self.system.name}", usually_s=5):
            self._compose("--profile=*", "down", "--volumes", "--remove-orphans", "--timeout=0")
            shutil.rmtree(self.folder.path)

    def _reason_to_recreate(self) -> str:
        record = self.folder.record
        if record and record["spoils_data"]:
            return "still has the data of a sabotage"
        if record and secret_values.certificates_need_renewal(self.system.secrets, record["secrets"]):
            return "has a missing or expiring certificate"
        return ""

    def _require_ownership(self) -> None:
        """Raise Refusal if a container, volume or network of the project was not created from this folder."""
        filters = {"label": [f"{PROJECT_LABEL}={self.name}"]}
        objects = [
            *self.docker.get("containers/json", all=True, filters=filters),
            *(self.docker.get("volumes", filters=filters)["Volumes"] or []),
            *self.docker.get("networks", filters=filters),
        ]
        owner = self.folder.record.get("owner")
        foreign = [item for item in objects if not owner or item["Labels"].get(OWNER_LABEL) != owner]
        if foreign:
            names = ", ".join(sorted((item.get("Name") or item["Names"][0]).lstrip("/") for item in foreign))
            raise Refusal(
                f"The Compose project {self.name} has {names}, which holdfast did not create from {self.folder.path}.",
                "Remove them if you no longer need them. Nothing was changed.",
                ExitCode.CONFLICT,
            )

    def _require_no_guests(self) -> None:
        """Raise Refusal if another container is on the project's network, such as the observer of a run."""
        with suppress(NoSuchObject):
            attached = self.docker.get(f"networks/{self.name}_default")["Containers"]
            own = {container.id for container in self._containers()}
            if guests := sorted(endpoint["Name"] for identifier, endpoint in attached.items() if identifier not in own):
                raise Refusal(
                    f"{self.system.name} is in use by the container {', '.join(guests)}.",
                    "Wait for the run that uses it, or stop that with `holdfast halt`. Nothing was changed.",
                    ExitCode.CONFLICT,
                )

    def _containers(self) -> list[Container]:
        return Project(self.docker, self.name).containers()

    def _unready(self) -> list[str]:
        """Return a message for each awaited service that is missing, or has a container that is not ready."""
        containers = self._containers()
        problems = []
        for workload in self.system.awaited_objects:
            name = workload.partition("/")[2]
            # The members of a StatefulSet may be services of their own, such as NAME-0.
            replicas = [item for item in containers if item.service.rstrip("0123456789").removesuffix("-") == name]
            if not replicas:
                problems.append(f"{name} is missing")
            problems += [f"{item.name} is {item.health or item.status}" for item in replicas if not item.is_ready]
        return problems

    def _wait(self) -> None:
        timeout = scale_timeout(READY_WITHIN_S)
        deadline = time.monotonic() + timeout
        while problems := self._unready():
            if time.monotonic() > deadline:
                raise self._failure(f"was not ready within {timeout:.0f} s: {', '.join(problems[:6])}")
            SYSTEM_CLOCK.sleep(0.5)  # poll interval

    def _compose(self, *arguments: str) -> None:
        options = [f"--project-name={self.name}", *(f"--file={file}" for file in self.folder.compose_files)]
        try:
            self.docker.run("compose", "--progress=quiet", *options, *arguments, within=2 * READY_WITHIN_S)
        except DockerError as error:
            raise self._failure(f"could not be changed: {error}") from error

    def _failure(self, problem: str) -> Refusal:
        remedy = f"Check `docker compose --project-name {self.name} logs`, then run the same command again."
        return Refusal(f"{self.system.name} {problem}.", remedy, ExitCode.PLATFORM_FAILED)
