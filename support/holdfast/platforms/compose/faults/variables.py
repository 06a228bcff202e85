"""The fault that runs a service with other environment variables for a time."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.errors import unsafe_target
from holdfast.faults import effects, means
from holdfast.faults.intents import Remedy
from holdfast.faults.proof import FaultFailed
from holdfast.faults.spec import FaultSpec
from holdfast.platforms.compose.docker import DockerError
from holdfast.platforms.compose.faults import recreating
from holdfast.platforms.compose.faults.attached import Owner
from holdfast.platforms.compose.faults.base import ContainerFault
from holdfast.platforms.compose.faults.recreating import ServiceDefinition
from holdfast.platforms.compose.project import Container, Project


@dataclass
class VariablesChanged(ContainerFault):
    """Replaces all the containers of one service, which are named in `pods`, by ones with these variables."""

    spec = FaultSpec(
        kind="variables-changed",
        mechanism="docker compose create",
        effects=effects.STOPS_CONTAINER,  # a read-only container loses no more by being replaced
        permissions=(),
        stands_for=means.RELEASE.kinds,
    )

    variables: Mapping[str, str]
    description: str  # for messages
    _definition: ServiceDefinition = field(init=False, repr=False, compare=False)
    _project: Project = field(init=False, repr=False, compare=False)

    @property
    def target(self) -> str:
        return f"{super().target} ({self.description})"

    @classmethod
    def why_unfit(cls, project: Project, container: Container) -> str:
        if not container.details["HostConfig"].get("ReadonlyRootfs"):
            return f"other settings need a new container, and {container.name} may hold data: it is not `read_only`"
        if any(mount["Type"] == "volume" for mount in container.mounts):
            return f"other settings need a new container, and that might not get the volumes of {container.name}"
        return super().why_unfit(project, container)

    def precheck(self, owner: Owner) -> str:
        """Raise Refusal unless Compose would recreate the service exactly as it is."""
        state = super().precheck(owner)
        self._project, self._definition = owner.project, ServiceDefinition.of(owner.project, self.containers)
        first = self.containers[0]
        try:
            self._definition.require_unchanged(owner.project)
            image = owner.project.docker.get(f"images/{first.details['Config']['Image']}/json")["Id"]
        except DockerError as error:
            raise unsafe_target(f"holdfast could not restore the settings of {first.service}.", str(error)) from error
        if image != first.details["Image"]:
            raise unsafe_target(
                f"{first.name} runs an older build of its image, which holdfast could not restore.",
                "Run `docker compose up --detach`.",
            )
        return state

    def remedies(self) -> Sequence[Remedy]:
        return [self._definition.remedy]

    def inject(self, owner: Owner) -> None:
        self._definition.recreate(owner.project, self.variables)

    def change_to(self, variables: Mapping[str, str], description: str) -> None:
        """Replace the variables of this fault, which is already injected, and recreate the containers again."""
        self.variables, self.description = variables, description
        self._definition.recreate(self._project, variables)

    def verify_injected(self, owner: Owner, within: float) -> str:
        del within
        for container in owner.project.containers(self._definition.service):
            if not self.variables.items() <= container.environment.items():
                raise FaultFailed(f"{container.name} does not have the new settings ({self.description})")
        return f"{self._definition.service} was recreated with {self.description}"

    def revert(self, owner: Owner) -> None:
        recreating.restore(owner.project, self._definition.remedy)
