"""Compares the environment of running pods with the current ConfigMaps and Secrets."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain

from holdfast.base.errors import Unknown
from holdfast.checks.configuration.configuration import (
    DataByObject,
    contains_secret,
    read_config_maps,
    read_secrets,
    searchable_secrets,
    secret_references,
)
from holdfast.kube import Json
from holdfast.kube.workloads import is_ready
from holdfast.profiles import Profile
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.platform.installation import Installation, Versions
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

_ENVIRONMENT = ["cat", "/proc/1/environ"]  # the environment that PID 1 was started with
_SECRET_NAME = re.compile(r"PASSWORD|SECRET|TOKEN|CREDENTIAL|(^|_)AUTH$|(^|_)KEY$")


@dataclass(frozen=True, slots=True)
class PodEnvironment:
    """One running pod: its manifest and the variables that its process was started with."""

    part: str  # its entry in the profile
    name: str
    spec: Json = field(repr=False)
    environment: Mapping[str, str] = field(repr=False)

    def env_entries(self) -> Sequence[Json]:
        """Return the `env` entries of all containers in the pod's spec."""
        return list(chain.from_iterable(container.get("env", []) for container in self.spec.get("containers", [])))

    def secret_variables(self, secrets: DataByObject) -> dict[str, tuple[str, str]]:
        """Return (Secret, key) for each variable that comes from a Secret, by `envFrom` or by `env`."""
        variables: dict[str, tuple[str, str]] = {}
        for container in self.spec.get("containers", []):
            variables |= _variables_from_whole_secrets(container, secrets)
        for name, reference in secret_references(self.spec).items():
            variables[name] = (reference["name"], reference["key"])
        return variables

    def secrets_used(self, secrets: DataByObject) -> set[tuple[str, str]]:
        """Return (Secret, key) for each secret that the pod references in a variable or mounts."""
        used = set(self.secret_variables(secrets).values())
        for source in _mounted_secrets(self.spec):
            name = source.get("secretName") or source["name"]
            listed = [item["key"] for item in source.get("items", [])]
            used.update((name, key) for key in listed or secrets.get(name, {}))
        return used

    def config_maps_used(self) -> set[str]:
        """Return the names of the ConfigMaps that the pod references or mounts."""
        containers, volumes = self.spec.get("containers", []), self.spec.get("volumes", [])
        from_env_from = [
            source["configMapRef"]["name"] for source in self._env_from_sources() if "configMapRef" in source
        ]
        from_env = [
            entry["valueFrom"]["configMapKeyRef"]["name"] for entry in self.env_entries() if _is_from_config_map(entry)
        ]
        mounted = [volume["configMap"]["name"] for volume in volumes if "configMap" in volume] if containers else []
        return {*from_env_from, *from_env, *mounted}

    def _env_from_sources(self) -> Sequence[Json]:
        return list(chain.from_iterable(container.get("envFrom", []) for container in self.spec.get("containers", [])))

    def expected_environment(self, settings: DataByObject) -> dict[str, str]:
        """Return the environment variables that a new pod would get from the current ConfigMaps."""
        variables: dict[str, str] = {}
        for source in self._env_from_sources():
            if "configMapRef" in source:
                variables |= settings.get(source["configMapRef"]["name"], {})
        for entry in self.env_entries():
            if _is_from_config_map(entry):
                reference = entry["valueFrom"]["configMapKeyRef"]
                variables[entry["name"]] = settings.get(reference["name"], {}).get(reference["key"], "")
        return variables


def _variables_from_whole_secrets(container: Json, secrets: DataByObject) -> dict[str, tuple[str, str]]:
    """Return (Secret, key) for each variable from `envFrom` that the container's `env` does not override."""
    overridden = {entry["name"] for entry in container.get("env", [])}
    variables = {}
    for source in container.get("envFrom", []):
        name = source.get("secretRef", {}).get("name", "")
        for key in secrets.get(name, {}):
            variables[source.get("prefix", "") + key] = (name, key)
    return {variable: origin for variable, origin in variables.items() if variable not in overridden}


def _mounted_secrets(spec: Json) -> Iterator[Json]:
    for volume in spec.get("volumes", []):
        for source in (volume, *volume.get("projected", {}).get("sources", [])):
            if "secret" in source:
                yield source["secret"]


def _is_from_config_map(entry: Json) -> bool:
    return "configMapKeyRef" in entry.get("valueFrom", {})


@dataclass(frozen=True, slots=True)
class RunningConfiguration:
    """The environments of all running pods, with the current ConfigMaps and Secrets to compare them with."""

    profile: Profile
    pods: Sequence[PodEnvironment]
    settings: DataByObject = field(repr=False)
    secrets: DataByObject = field(repr=False)
    versions: Versions | None

    def __str__(self) -> str:
        return f"{len(self.pods)} pods"


def read_running_configuration(system: Installation) -> RunningConfiguration:
    """Read the environment of every ready pod. Raise Unknown if a workload has none, or if one cannot be read."""
    settings, secrets = read_config_maps(system), read_secrets(system)
    pods: list[PodEnvironment] = []
    for name, entry in system.profile.entries.items():
        pods.extend(_read_pod_environments(system, name, entry))
    return RunningConfiguration(system.profile, pods, settings, secrets, system.versions())


def _read_pod_environments(
    system: Installation, entry_name: str, workload: WorkloadSection
) -> Iterator[PodEnvironment]:
    """Yield the environment of PID 1 in each ready pod of a workload."""
    ready = [body for body in system.parts.pod_objects(entry_name) if is_ready(body)]
    if not ready:
        raise Unknown(f"{workload.name} has no ready pod")
    for body in ready:
        name = body["metadata"]["name"]
        result = system.cluster.exec(
            system.profile.namespace_of(entry_name), name, _ENVIRONMENT, container=workload.container, within=10.0
        )
        if result.code or not result.stdout:
            raise Unknown(f"the environment of {name} cannot be read: {result.stderr[-200:]}")
        variables = [entry.partition("=") for entry in result.stdout.split("\0") if entry]
        yield PodEnvironment(entry_name, name, body["spec"], {key: value for key, _, value in variables})


def use_current_secrets() -> ComplaintMatcher[RunningConfiguration]:
    """Match if every pod takes its secrets from the expected Secrets, and has their current values."""

    def complaints(running: RunningConfiguration) -> list[str]:
        problems = list(_unused_secrets(running))
        for pod in running.pods:
            problems.extend(_secret_problems(pod, running.secrets))
        return problems

    return without_complaints("every pod with the current values of its Secrets", complaints)


def _unused_secrets(running: RunningConfiguration) -> Iterator[str]:
    """Yield a message for each pod that does not use a Secret's key although the profile says that it should."""
    for name, keys in running.profile.configuration.secrets.items():
        for key, workloads in keys.items():
            for pod in running.pods:
                if pod.part in workloads and (name, key) not in pod.secrets_used(running.secrets):
                    yield f"{pod.name} does not take {key} from Secret {name}"


def _secret_problems(pod: PodEnvironment, secrets: DataByObject) -> Iterator[str]:
    """Yield a message for each of the pod's secrets that is out of date, or hard-coded in its manifest."""
    for variable, (name, key) in pod.secret_variables(secrets).items():
        stored = secrets.get(name, {}).get(key)
        # A variable from `envFrom` may be missing because it belongs to a sidecar, or its name is not valid.
        is_expected = variable in pod.environment or variable in secret_references(pod.spec)
        if stored is not None and is_expected and pod.environment.get(variable) != stored:
            yield f"{variable} in {pod.name} differs from the current value in Secret {name}"
    for entry in pod.env_entries():
        literal = str(entry.get("value") or "")
        if literal and _SECRET_NAME.search(entry["name"]):
            yield f"{entry['name']} of {pod.name} is written into its manifest"
        for secret, secret_value in searchable_secrets(secrets):
            if contains_secret(literal, secret_value):
                yield f"the manifest of {pod.name} holds the secret {secret}"


def use_current_config_maps() -> ComplaintMatcher[RunningConfiguration]:
    """Match if all of the profile's ConfigMaps are in use, and every pod has their current values."""

    def complaints(running: RunningConfiguration) -> list[str]:
        used = set(chain.from_iterable(pod.config_maps_used() for pod in running.pods))
        problems = [f"no pod uses {name}" for name in running.profile.configuration.settings if name not in used]
        for pod in running.pods:
            for variable, value in pod.expected_environment(running.settings).items():
                actual = pod.environment.get(variable)
                if actual != value:
                    problems.append(f"{pod.name} runs with {variable}={actual}, but its ConfigMap has {value}")
        return problems

    return without_complaints("every pod with the current values of its ConfigMaps", complaints)


def report_configured_version() -> ComplaintMatcher[RunningConfiguration]:
    """Match if every pod of the application reports the version that was deployed."""

    def complaints(running: RunningConfiguration) -> list[str]:
        if not (running.versions and running.versions.reported):
            return ["no pod of the application reports a version"]
        deployed = running.versions.deployed
        wrong = {name: version for name, version in running.versions.reported.items() if version != deployed}
        return [f"{name} reports version {version} instead of {deployed}" for name, version in wrong.items()]

    return without_complaints("the configured version reported by every pod", complaints)
