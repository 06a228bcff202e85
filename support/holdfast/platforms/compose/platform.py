"""Docker Compose as a `Platform`. Its namespaces are projects, and its instances are containers."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence, Set
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from functools import cached_property
from urllib.parse import urlsplit

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.limits import Limits
from holdfast.base.progress import ProgressReporter
from holdfast.base.settings import RunSettings
from holdfast.clusters import lab
from holdfast.facts.attach import Attachment
from holdfast.facts.stored_secrets import mask_credentials
from holdfast.faults.stop import StopMonitor
from holdfast.kube.execution import ExecResult
from holdfast.kube.locality import Resolve
from holdfast.observer.observer import Observer, SingleObserver
from holdfast.platforms.base import KUBERNETES_NEEDS, ConfigSnapshot, Platform
from holdfast.platforms.compose import credentials, networks
from holdfast.platforms.compose.diagnostics import collect_diagnostics
from holdfast.platforms.compose.docker import Docker, DockerError
from holdfast.platforms.compose.faults.attached import OBSERVER_ROLE, running_for
from holdfast.platforms.compose.faults.builder import ComposeFaults
from holdfast.platforms.compose.faults.halt import require_nothing_left_stopped
from holdfast.platforms.compose.faults.load import build_vegeta
from holdfast.platforms.compose.faults.session import open_session
from holdfast.platforms.compose.instances import ServiceInstances
from holdfast.platforms.compose.observer import ContainerAgent, ensure_image
from holdfast.platforms.compose.project import PROJECT_LABEL, Project
from holdfast.platforms.faults import FaultSession
from holdfast.platforms.instances import InstanceLog
from holdfast.profiles import Profile
from holdfast.profiles.observer import PUBLIC_IMAGE, ObserverSection
from holdfast.programs import optional

_HOST_SETTINGS = ("RestartPolicy", "Memory", "NanoCpus", "CpuQuota")  # `docker update` changes them in place


class ComposePlatform(Platform):
    """One Compose project on the daemon that `docker` uses. Raises Refusal if that does not respond."""

    def __init__(self, profiles: Mapping[str, Profile]) -> None:
        names = sorted({profile.cluster.namespace for profile in profiles.values()})
        if len(names) > 1:  # their services may have the same names, which one observer could not tell apart
            problem = f"The profiles name several Compose projects ({', '.join(names)})."
            raise Refusal(problem, "Test one project after the other.", ExitCode.USAGE)
        self.docker = Docker()
        self._version = self.docker.require_daemon()
        self.project = Project(self.docker, names[0])
        self._agent: ContainerAgent | None = None

    @property
    def name(self) -> str:
        return "compose"

    @property
    def location(self) -> str:
        return f'in the Compose project "{self.project.name}"'

    @property
    def why_not_kubernetes(self) -> str:
        return "it is about Kubernetes, and this system runs on Docker Compose"

    # Instances

    def instances(self, profile: Profile) -> ServiceInstances:
        return ServiceInstances(self.project, profile)

    def exec(
        self,
        namespace: str,
        pod: str,
        command: Sequence[str],
        *,
        container: str | None = None,
        stdin: bytes | None = None,
        within: float = 10.0,
    ) -> ExecResult:
        del namespace, container
        options = [] if stdin is None else ["--interactive"]
        target = self.project.container(pod).id
        result = self.docker.run("exec", *options, target, *command, stdin=stdin, within=within, check=False)
        for text in (result.stdout, result.stderr) if result.returncode else ():
            if text.startswith(("OCI runtime exec failed", "Error response from daemon")):
                raise DockerError(f"{command[0]} did not run in {pod}: {' '.join(text.split())}", 500)
        return ExecResult(result.stdout, result.stderr, result.returncode)

    def logs(
        self,
        namespace: str,
        pod: str,
        container: str | None = None,
        *,
        previous: bool = False,
        since_s: int | None = None,
        tail: int | None = None,
    ) -> str:
        del namespace, container
        instance = self.project.container(pod)
        since = self.now() - timedelta(seconds=since_s) if since_s else None
        if previous:  # Docker counts `tail` from the end of the whole log
            lines = self.project.logs(instance.id, since=since, until=instance.started_at).splitlines(keepends=True)
            return "".join(lines[-tail:] if tail else lines)
        # A container may print its first lines just before Docker notes its start.
        last_end = instance.finished_at
        if instance.status in ("running", "paused") and last_end.year > 1:
            since = max(since or last_end, last_end)
        return self.project.logs(instance.id, since=since, tail=tail)

    def logs_between(self, profile: Profile, since: datetime, until: datetime) -> list[InstanceLog]:
        logs = []
        for container in self.project.containers():
            with suppress(DockerError):  # it has been removed, or its logging driver keeps nothing
                text = self.project.logs(container.id, since=since, until=until, timestamps=True)
                logs.append(InstanceLog(container.service, profile.cluster.namespace, text))
        return logs

    def secret(self, namespace: str, place: str) -> str:
        del namespace
        return credentials.read_credential(self.project, place)

    def settings(self, namespace: str, source: str) -> Mapping[str, str]:
        del namespace
        return next((container.environment for container in self.project.containers(source)), {})

    def host_of(self, namespace: str, service: str) -> str:
        del namespace
        return networks.host_name(self.project, service)

    def is_internal(self, host: str, namespaces: Sequence[str], resolve: Resolve) -> bool:
        return networks.leads_to_container(self.project, host) or super().is_internal(host, namespaces, resolve)

    def now(self) -> datetime:
        return datetime.now(UTC) + self._clock_offset

    @cached_property
    def _clock_offset(self) -> timedelta:
        """How far the daemon's clock is ahead. That of Docker Desktop's virtual machine drifts."""
        daemon_time = datetime.fromisoformat(self.docker.get("info")["SystemTime"])
        offset = daemon_time - datetime.now(UTC)
        return offset if abs(offset) > timedelta(seconds=1) else timedelta()

    # The observer and faults

    def start_observer(self, profiles: Collection[Profile], run: str, limits: Limits) -> Observer:
        containers = self.project.containers()
        services = {container.service for container in containers}
        named = {name for profile in profiles for name in _services_of(profile)}
        joined = networks.networks_to_join(self.project, named & services or services)
        on_host = {container.service for container in containers if container.network_mode == networks.HOST}
        agent = ContainerAgent(self.docker, self.project.name, run, profiles)
        agent.start(_observer_settings(next(iter(profiles))), joined, on_host, limits.observer_ready)
        self._agent = agent
        return SingleObserver(agent, run)

    @property
    def faults(self) -> ComposeFaults:
        return ComposeFaults(self.project)

    def open_faults(self, profile: Profile, settings: RunSettings, limits: Limits, stop: StopMonitor) -> FaultSession:
        image = _observer_settings(profile).image
        ensure_image(self.docker, image, limits.observer_ready)
        return open_session(self.project, profile, settings.run, image, stop)

    # Which scenarios can run

    def why_unmet(self, profile: Profile, need: str) -> str:
        if need == "load_generator":
            return optional.why_unavailable(optional.VEGETA)
        reason = super().why_unmet(profile, need)
        return reason or lab.installed().why_tag_unmet_on_compose(self.project.name, f"needs.{need}")

    # The frame of a run

    def prepare(self, profile: Profile, scenarios: Sequence[Set[str]]) -> Profile:
        del scenarios
        _reject_loopback_websites(profile)
        require_nothing_left_stopped(self.project)
        self._require_running(profile)
        networks.networks_to_join(self.project, _services_of(profile))
        mask_credentials(credentials.stored_values(self.project))
        return profile.model_copy(update={"observer": _observer_settings(profile)})

    def _require_running(self, profile: Profile) -> None:
        containers, name = self.project.containers(), self.project.name
        running = {container.service for container in containers if container.status not in ("exited", "created")}
        if not running:
            remedy = "Start it with `docker compose up --detach --wait`"
            listed = self.docker.get("containers/json", filters={"label": [PROJECT_LABEL]})
            others = sorted({container["Labels"][PROJECT_LABEL] for container in listed})
            if others and not containers:
                remedy += f", or set `compose.project` to one that runs: {', '.join(others)}"
            raise Refusal(f'The Compose project "{name}" is not running.', f"{remedy}.", ExitCode.NO_PLATFORM)
        if profile.entries and running.isdisjoint(_services_of(profile)):
            problem = f'None of the profile\'s services is running in the Compose project "{name}".'
            remedy = f"Start them, or correct `service`; these are running: {', '.join(sorted(running))}."
            raise Refusal(problem, remedy, ExitCode.NO_PLATFORM)

    def live_runs(self, profile: Profile, run: str) -> set[str]:
        """Include the runs of other users and CI jobs on the same daemon, which this machine's records do not show."""
        return super().live_runs(profile, run) | set(running_for(self.project, OBSERVER_ROLE).values())

    def begin_run(self, profiles: Mapping[str, Profile], scenarios: Sequence[Set[str]], run: str) -> None:
        del profiles, run
        runnable = [tags for tags in scenarios if not _is_about_kubernetes(tags)]
        if optional.needed_by(runnable, {optional.VEGETA: "needs.load_generator"}):
            optional.try_build(optional.VEGETA, lambda: build_vegeta(self.project), ProgressReporter())
        self.project.follow_health()

    def properties(self) -> dict[str, str]:
        return {"context": f"the Compose project {self.project.name}", "platform": self.name, "Docker": self._version}

    def images(self, profile: Profile, names: Collection[str]) -> list[str]:
        try:
            containers = [container for name in names for container in self.instances(profile).containers(name)]
        except DockerError:
            return []
        return sorted({container.details["Config"]["Image"] for container in containers})

    def secrets_by_place(self, profile: Profile) -> Mapping[tuple[str, str], str]:
        del profile
        return {(self.project.name, place): value for place, value in credentials.stored_credentials(self.project)}

    def configuration(self, namespace: str, owns: Callable[[str], bool]) -> ConfigSnapshot:
        del namespace
        snapshot = {}
        for container in self.project.containers():
            if owns(container.service):
                snapshot[f"the container {container.name}"] = {
                    "its definition or image": container.revision,
                    "networks": sorted(container.networks),
                    **{name: container.details["HostConfig"].get(name) for name in _HOST_SETTINGS},
                }
        return snapshot

    def diagnostics(self, profile: Profile) -> list[Attachment]:
        return collect_diagnostics(self.project, _services_of(profile), self.now())

    def end_run(self) -> None:
        if self._agent:
            self._agent.close()
            self._agent = None


def _is_about_kubernetes(tags: Set[str]) -> bool:
    """Return whether a scenario with these tags is always skipped on Compose."""
    return any(f"needs.{need}" in tags for need in KUBERNETES_NEEDS - {"load_generator"})


def _reject_loopback_websites(profile: Profile) -> None:
    """Raise Refusal if the observer would look for a website in its own container, and so report it as down."""
    for name, site in profile.web.items():
        host = urlsplit(f"//{site.connect_address or site.host}").hostname
        if host in ("localhost", "127.0.0.1", "::1"):
            problem = f'The requests to the website "{name}" come from a container, where {host} is not your machine.'
            remedy = "Set its `address` to the service and the port in its container, such as web:8000."
            raise Refusal(problem, remedy, ExitCode.USAGE)


def _services_of(profile: Profile) -> set[str]:
    """Return the names that a profile uses for services: those of its entries, its endpoints and its websites."""
    names = {site.hostname for site in profile.web.values()}
    names.update(site.address.partition(":")[0] for site in profile.web.values())
    for entry in profile.entries.values():
        names.update(entry.names)
        for endpoint in getattr(entry, "write_endpoints", ()):
            names.update(host.name for host in endpoint.hosts)
    names.update(store.name for store in profile.external_stores.values())
    return names


def _observer_settings(profile: Profile) -> ObserverSection:
    return profile.observer.model_copy(update={"image": profile.observer.image or PUBLIC_IMAGE})
