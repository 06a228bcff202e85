"""A profile's entries as the containers of Compose services."""

from __future__ import annotations

from datetime import UTC, datetime

from holdfast.platforms.compose.networks import address_of
from holdfast.platforms.compose.project import Container, Project
from holdfast.platforms.instances import InstanceReader, InstanceSpec, Pod, Storage, WorkloadState
from holdfast.profiles import Profile

_CPU_PERIOD_US = 100_000


class ServiceInstances(InstanceReader):
    """Reads the containers of a profile's entries. A stopped container is an instance that is not ready."""

    def __init__(self, project: Project, profile: Profile) -> None:
        super().__init__(profile)
        self._project = project

    def containers(self, word: str) -> list[Container]:
        """Return the containers of the entry that the profile calls `word`."""
        containers: list[Container] = []
        for service in self._profile.entry(word).names:
            containers.extend(self._project.containers(service))
        return containers

    def pods(self, word: str) -> list[Pod]:
        return [read_instance(self._project, container) for container in self.containers(word)]

    def specs(self, word: str) -> dict[str, InstanceSpec]:
        return {container.name: _read_spec(self._project, container) for container in self.containers(word)}

    def state(self, word: str) -> WorkloadState:
        entry, containers = self._profile.entry(word), self.containers(word)
        missing = [name for name in entry.names if all(container.service != name for container in containers)]
        is_exact = isinstance(entry.replicas, int)
        return WorkloadState(
            word,
            " + ".join(missing or entry.names),
            exists=not missing,
            wanted=entry.min_pods if is_exact else max(entry.min_pods, len(containers)),
            desired=len(containers),
            exact=is_exact,
            revision="",  # only the Compose file knows the current one
            pods=[read_instance(self._project, container) for container in containers],
            changed=max((datetime.fromisoformat(each.details["Created"]) for each in containers), default=None),
        )


def read_instance(project: Project, container: Container) -> Pod:
    """Describe a container as an instance."""
    return Pod(
        name=container.name,
        uid=container.id,
        ip=address_of(project, container),
        node="",
        ready=container.is_ready,
        revision=container.revision,
        labels=container.labels,
        restarts=container.restarts,
        leaving=container.status == "removing",
        problem=describe_problem(container),
        last_end=f"ended at {_timestamp(container.finished_at)}" if container.restarts else "",
        ready_since=_timestamp(project.ready_since(container)) if container.is_ready else "",
        namespace=project.name,
        started=container.details["State"]["StartedAt"],
        other_hosts={container.service, *_other_hosts(project.network_owner(container))},
    )


def _other_hosts(container: Container) -> set[str]:
    hosts = {container.service, container.details["Config"]["Hostname"]}
    for endpoint in container.networks.values():
        hosts.update([endpoint.get("IPAddress"), *(endpoint.get("Aliases") or [])])
    return set(filter(None, hosts))


def _read_spec(project: Project, container: Container) -> InstanceSpec:
    settings = container.details["HostConfig"]
    mounts = dict.fromkeys(settings.get("Tmpfs") or {}, Storage.TEMPORARY)
    for mount in container.mounts:
        lasts = mount["Type"] in ("volume", "bind") and mount["RW"] and not project.is_in_memory(mount)
        mounts[mount["Destination"].rstrip("/")] = Storage.PERSISTENT if lasts else Storage.TEMPORARY
    quota = max(settings.get("CpuQuota") or 0, 0) / (settings.get("CpuPeriod") or _CPU_PERIOD_US)
    return InstanceSpec(
        variables=container.environment,
        mounts=mounts,
        memory_limit=settings.get("Memory") or 0,
        cpu_limit=(settings.get("NanoCpus") or 0) / 1e9 or quota,
        ports={int(port.partition("/")[0]) for port in container.details["Config"].get("ExposedPorts") or {}},
        has_readiness_check=bool(container.health),
    )


def describe_problem(container: Container) -> str:
    """Return why a container does not work, as it follows the container's name, or "" if it works or is starting."""
    state = container.details["State"]
    ending = "ran out of memory" if state.get("OOMKilled") else f"exited with code {state['ExitCode']}"
    match container.status:
        case "restarting":
            return f"{ending}, and waits for its restart"
        case "exited" | "dead":
            policy = ", and has no restart policy" if container.restart_policy == "no" else ""
            return f"is stopped: it {ending}{policy}"
        case "created":
            return "has not been started"
        case "paused":
            return "is paused"
    return "fails its health check" if container.health == "unhealthy" else ""


def _timestamp(moment: datetime) -> str:
    return f"{moment.astimezone(UTC):%Y-%m-%dT%H:%M:%SZ}"
