"""Safety checks that run before every fault in a Compose project. `holdfast profile check` asks them too."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from holdfast.base.errors import Skipped, unsafe_target
from holdfast.faults.guards import (
    BlastRadius,
    check_duration_and_duplicates,
    check_no_conflict,
    require_healthy_survivor,
)
from holdfast.kube.rbac import Permission
from holdfast.platforms.compose.faults import records
from holdfast.platforms.compose.faults.base import ContainerFault
from holdfast.platforms.compose.faults.proxy import ContainerProxyFault
from holdfast.platforms.compose.project import Container, Project
from holdfast.profiles import Profile


@dataclass(frozen=True, slots=True)
class ProjectGuards:
    """The safety settings of a profile, evaluated read-only."""

    project: Project
    profile: Profile
    run: str = ""

    def check_supported(self, fault: object) -> None:
        """Raise Skipped for a fault that was written for Kubernetes, and Refusal for a proxy that lacks the label."""
        if isinstance(fault, ContainerProxyFault):  # it hits no container, so `check` would not see this one
            self.check_labels([self.project.container(fault.proxy.pod)])
        elif not isinstance(fault, ContainerFault):
            raise Skipped(f"it is about Kubernetes: Docker Compose has no fault like {getattr(fault, 'kind', fault)}")

    def check_other_namespaces(self, namespace: str, blast_radius: BlastRadius) -> None:
        """Raise Refusal unless each target of the fault is one of the profile's containers, and has the label."""
        for other in {namespace, *(project for project, _ in blast_radius.pods)} - {self.project.name}:
            raise unsafe_target(
                f"The fault targets {other}, but the system under test is the Compose project {self.project.name}.",
                "Choose a target in that project.",
            )
        known = {container.name: container for container in self.containers()}
        for _, name in blast_radius.pods:
            if name not in known:
                raise unsafe_target(
                    f"The container {name} belongs to none of the profile's services in {self.project.name}.",
                    "Add its service to the profile, or target another container.",
                )
            self.check_labels([known[name]])

    def check(
        self,
        namespace: str,
        permissions: Sequence[Permission],
        *,
        alongside: bool = False,
        reach: BlastRadius | None = None,
    ) -> None:
        """Raise Refusal unless a fault is allowed now. `alongside` allows a second one, and a degraded system."""
        del permissions  # whoever may use the daemon may do everything
        blast_radius = reach or BlastRadius()
        self.check_other_namespaces(namespace, blast_radius)
        check_duration_and_duplicates(blast_radius)
        active = [record.intent for record in records.read_all(self.project) if record.intent.kind != records.BASELINE]
        check_no_conflict(active, self.run, blast_radius, alongside=alongside)
        if not alongside:
            self._check_health()
        self.check_survivors([name for _, name in blast_radius.pods])

    def containers(self) -> list[Container]:
        """Return the containers of the profile's services."""
        services: set[str] = set()
        for entry in self.profile.entries.values():
            services.update(entry.names)
        return [container for container in self.project.containers() if container.service in services]

    def check_any_label(self) -> None:
        """Raise Refusal if no service of the project has opted in. Nothing has been started by then."""
        if not any(map(self._has_label, self.project.containers())):
            self.check_labels(self.containers())

    def check_labels(self, containers: Iterable[Container]) -> None:
        """Raise Refusal unless these containers have opted in to faults."""
        for container in containers:
            if not self._has_label(container):
                raise unsafe_target(
                    f"The service {container.service} has not opted in to faults.",
                    f'If it is meant for tests, add "{self._label}" to its `labels`, and run `docker compose up -d`. '
                    "That recreates its container: copy out any data that is not on a volume first.",
                )

    def check_survivors(self, hit: Sequence[str]) -> None:
        """Raise Refusal if the profile has `lacks.destructive`, and a service would keep no healthy container."""
        if not self.profile.lacks.destructive:
            return
        containers = self.containers()
        surviving = {container.service for container in containers if container.is_ready and container.name not in hit}
        for container in containers:
            if container.name in hit:
                require_healthy_survivor(container.service, has_survivor=container.service in surviving)

    @property
    def _label(self) -> str:
        assert self.profile.compose
        return self.profile.compose.fault_label

    def _has_label(self, container: Container) -> bool:
        label, _, value = self._label.partition("=")
        return bool(label) and container.labels.get(label) == value

    def _check_health(self) -> None:
        """Raise Refusal unless the profile's containers are ready: earlier damage would be blamed on the fault."""
        for container in self.containers():
            if not container.is_ready:
                state = container.health if container.status == "running" else container.status
                raise unsafe_target(
                    f"The container {container.name} is {state}, even before the fault.",
                    f"Find out why: docker logs {container.name}",
                )
