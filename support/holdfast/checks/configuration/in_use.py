"""Compares the environment of running pods with the current ConfigMaps and Secrets."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.configuration.configuration import Kept, holds, read_secrets, read_settings, references, values
from holdfast.kube import Json
from holdfast.kube.workloads import is_ready
from holdfast.profiles import Profile
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.platform.installation import Installation, Versions

_ENVIRONMENT = ["cat", "/proc/1/environ"]  # the environment that PID 1 was started with
_SECRET_NAME = re.compile(r"PASSWORD|SECRET|TOKEN|CREDENTIAL|(^|_)AUTH$|(^|_)KEY$")


@dataclass(frozen=True, slots=True)
class PodEnvironment:
    """One running pod: its manifest and the variables that its process was started with."""

    part: str  # its entry in the profile
    name: str
    spec: Json = field(repr=False)
    environment: Mapping[str, str] = field(repr=False)

    def entries(self) -> Sequence[Json]:
        """The variables of its manifest."""
        return [entry for one in self.spec.get("containers", []) for entry in one.get("env", [])]

    def secrets_used(self) -> set[tuple[str, str]]:
        return {(one["name"], one["key"]) for one in references(self.spec).values()} | self._mounted()

    def _mounted(self) -> set[tuple[str, str]]:
        sources = [volume["secret"] for volume in self.spec.get("volumes", []) if "secret" in volume]
        return {(one["secretName"], item["key"]) for one in sources for item in one.get("items", [])}

    def settings_used(self) -> set[str]:
        """The ConfigMaps that it references or mounts."""
        containers, volumes = self.spec.get("containers", []), self.spec.get("volumes", [])
        whole = [source["configMapRef"]["name"] for source in self._sources() if "configMapRef" in source]
        single = [one["valueFrom"]["configMapKeyRef"]["name"] for one in self.entries() if _from_settings(one)]
        mounted = [volume["configMap"]["name"] for volume in volumes if "configMap" in volume] if containers else []
        return {*whole, *single, *mounted}

    def _sources(self) -> Sequence[Json]:
        return [source for one in self.spec.get("containers", []) for source in one.get("envFrom", [])]

    def configured(self, settings: Kept) -> dict[str, str]:
        """The variables that a new pod would get from the current ConfigMaps."""
        found: dict[str, str] = {}
        for source in self._sources():
            if "configMapRef" in source:
                found |= settings.get(source["configMapRef"]["name"], {})
        for entry in self.entries():
            if _from_settings(entry):
                reference = entry["valueFrom"]["configMapKeyRef"]
                found[entry["name"]] = settings.get(reference["name"], {}).get(reference["key"], "")
        return found


def _from_settings(entry: Json) -> bool:
    return "configMapKeyRef" in entry.get("valueFrom", {})


@dataclass(frozen=True, slots=True)
class InUse:
    """All running pods, with what is configured now."""

    profile: Profile
    instances: Sequence[PodEnvironment]
    settings: Kept = field(repr=False)
    secrets: Kept = field(repr=False)
    versions: Versions | None

    def __str__(self) -> str:
        return f"{len(self.instances)} pods"


def ask_instances(system: Installation) -> InUse:
    """Every ready pod of every workload. Raises Unknown when a workload has none, or one cannot be asked."""
    settings, secrets = read_settings(system), read_secrets(system)
    instances = [one for word, part in system.profile.entries.items() for one in _instances(system, word, part)]
    return InUse(system.profile, instances, settings, secrets, system.versions())


def _instances(system: Installation, word: str, part: WorkloadSection) -> Iterator[PodEnvironment]:
    ready = [body for body in system.parts.bodies(word) if is_ready(body)]
    if not ready:
        raise Unknown(f"{part.name} has no ready pod")
    for body in ready:
        name = body["metadata"]["name"]
        told = system.cluster.exec(system.namespace, name, _ENVIRONMENT, container=part.container, within=10.0)
        if told.code or not told.stdout:
            raise Unknown(f"the environment of {name} cannot be read: {told.stderr[-200:]}")
        variables = [entry.partition("=") for entry in told.stdout.split("\0") if entry]
        yield PodEnvironment(word, name, body["spec"], {key: value for key, _, value in variables})


def take_secrets_from_where_they_are_kept() -> ComplaintMatcher[InUse]:
    def complaints(seen: InUse) -> list[str]:
        return [*_unused(seen), *(text for one in seen.instances for text in _secrets_of(one, seen.secrets))]

    return without_complaints("every pod with the current values of its Secrets", complaints)


def _unused(seen: InUse) -> Iterator[str]:
    for name, keys in seen.profile.configuration.secrets.items():
        for key, parts in keys.items():
            for one in seen.instances:
                if one.part in parts and (name, key) not in one.secrets_used():
                    yield f"{one.name} does not take {key} from Secret {name}"


def _secrets_of(one: PodEnvironment, secrets: Kept) -> Iterator[str]:
    for variable, reference in references(one.spec).items():
        kept = secrets.get(reference["name"], {}).get(reference["key"])
        if kept is not None and one.environment.get(variable) != kept:
            yield f"{one.name} works with another {variable} than Secret {reference['name']} holds"
    for entry in one.entries():
        written = str(entry.get("value") or "")
        if written and _SECRET_NAME.search(entry["name"]):
            yield f"{entry['name']} of {one.name} is written into its manifest"
        for secret, hidden in values(secrets):
            if holds(written, hidden):
                yield f"the manifest of {one.name} holds the secret {secret}"


def work_with_present_settings() -> ComplaintMatcher[InUse]:
    def complaints(seen: InUse) -> list[str]:
        used = {name for one in seen.instances for name in one.settings_used()}
        found = [f"no pod uses {name}" for name in seen.profile.configuration.settings if name not in used]
        for one in seen.instances:
            for variable, value in one.configured(seen.settings).items():
                given = one.environment.get(variable)
                if given != value:
                    found.append(f"{one.name} works with {variable}={given}, configured is {value}")
        return found

    return without_complaints("every pod with the current values of its ConfigMaps", complaints)


def tell_the_configured_version() -> ComplaintMatcher[InUse]:
    def complaints(seen: InUse) -> list[str]:
        if not (seen.versions and seen.versions.told):
            return ["no pod of the application reports a version"]
        delivered = seen.versions.delivered
        wrong = {name: told for name, told in seen.versions.told.items() if told != delivered}
        return [f"{name} reports version {told}, configured is {delivered}" for name, told in wrong.items()]

    return without_complaints("the configured version reported by every pod", complaints)
