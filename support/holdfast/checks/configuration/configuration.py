"""Checks ConfigMaps and Secrets: every key is present, none is a placeholder, no secret is in a ConfigMap."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from holdfast.base.errors import Unknown
from holdfast.facts.redaction import REDACTOR
from holdfast.kube import Json, NotFound
from holdfast.kube.lookups import find
from holdfast.kube.workloads import objects_of
from holdfast.profiles import Profile
from holdfast.scenario.inspections.results import Inspection
from holdfast.scenario.platform.installation import Installation
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

# Placeholder words. "xxx" counts only as a whole word, because random text can contain it.
_PLACEHOLDER = re.compile(
    r"change.?me|secret|example|placeholder|dummy|replace.?(me|this)|your.?(password|key)"
    r"|(?:^|[^a-z0-9])(x{3,}|todo|tbd|fixme|password|none|null)(?:[^a-z0-9]|$)",
    re.IGNORECASE,
)
_MIN_FILE_LENGTH = 200  # a value this long is a whole file, in which any word may occur
_MIN_DISTINCT_CHARACTERS = 5  # "aaaaaaaa" is not a real secret
_MIN_SEARCHABLE_LENGTH = 8  # a shorter value could occur elsewhere by accident

DataByObject = Mapping[str, Mapping[str, str]]  # object -> key -> value


@dataclass(frozen=True, slots=True)
class StoredConfiguration(Inspection):
    """The stored ConfigMaps and Secrets, compared with the profile. Never print it whole: it holds secrets."""

    mismatch_headline: ClassVar[str] = "A setting or password that the system needs is missing or a placeholder"
    profile: Profile
    settings: DataByObject = field(repr=False)
    secrets: DataByObject = field(repr=False)
    required: frozenset[tuple[str, str]]  # secrets without which a new pod cannot start
    effects: Mapping[str, str] = field(default_factory=dict)  # <secret>/<key> -> what its absence does to clients
    lengths: Mapping[str, int] = field(default_factory=dict)  # <secret>/<key> -> minimum length

    def __str__(self) -> str:
        kinds = {"settings": self.settings, "passwords and keys": self.secrets}
        return ", ".join(f"{sum(map(len, data.values()))} {kind}" for kind, data in kinds.items())

    def differences(self) -> Sequence[str]:
        """Return a message for each value that is missing, empty, a placeholder or too short."""
        return [*self._config_map_problems(), *self._secret_problems(), *self._too_short_secrets()]

    def _config_map_problems(self) -> Iterator[str]:
        expected = self.profile.configuration
        for name, keys in expected.settings.items():
            data = self.settings.get(name, {})
            for key in keys:
                if key not in data:
                    yield f"setting {key} missing in {name}"
                elif not data[key].strip() and key not in expected.may_be_empty:
                    yield f"setting {key} of {name} is empty"
                elif len(data[key]) < _MIN_FILE_LENGTH and _PLACEHOLDER.search(data[key]):
                    yield f"setting {key} of {name} is a placeholder"

    def _secret_problems(self) -> Iterator[str]:
        for name, keys in self.profile.configuration.secrets.items():
            data = self.secrets.get(name, {})
            for key in keys:
                if key not in data:
                    yield self._describe_missing_secret(name, key)
                elif not data[key].strip():
                    yield f"secret {key} of {name} is empty"
                elif is_placeholder(data[key]):
                    yield f"secret {key} of {name} is a placeholder"

    def _too_short_secrets(self) -> Iterator[str]:
        for path, length in self.lengths.items():
            name, _, key = path.partition("/")
            value = self.secrets.get(name, {}).get(key, "")
            if len(value) < length:
                yield f"{key} can be guessed: it has {len(value)} characters, and needs at least {length}"

    def _describe_missing_secret(self, name: str, key: str) -> str:
        if effect := self.effects.get(f"{name}/{key}"):
            return f"{key} missing: {effect} (Secret {name})"
        effect = "replacement pod cannot start: " if (name, key) in self.required else ""
        return f"{effect}key {key} missing in Secret {name}"

    def secrets_in_config_maps(self) -> list[str]:
        """Return a message for each ConfigMap value that contains a secret, in plain text or base64."""
        secrets = searchable_secrets(self.secrets)
        leaks = []
        for name, data in self.settings.items():
            for key, value in data.items():
                for path, secret in secrets:
                    if contains_secret(value, secret):
                        leaks.append(f"setting {key} of {name} holds the secret {path}")
        return leaks


def is_placeholder(value: str) -> bool:
    """Return whether a secret looks like a placeholder, such as "changeme" or "aaaaaaaa"."""
    return bool(_PLACEHOLDER.search(value)) or len(set(value)) < _MIN_DISTINCT_CHARACTERS


def searchable_secrets(secrets: DataByObject) -> list[tuple[str, str]]:
    """Return ("<Secret>/<key>", value) for each secret that is long enough to search for in other text."""
    pairs = []
    for name, data in secrets.items():
        for key, value in data.items():
            if len(value) >= _MIN_SEARCHABLE_LENGTH:
                pairs.append((f"{name}/{key}", value))
    return pairs


def contains_secret(text: str, secret: str) -> bool:
    """Return whether the text contains the secret, in plain text or base64."""
    return secret in text or to_base64(secret) in text


def to_base64(text: str) -> str:
    """Encode text as base64, as a Secret stores its values."""
    return base64.b64encode(text.encode()).decode()


def read_configuration(system: Installation) -> StoredConfiguration:
    """Read all ConfigMaps of the namespace and the profile's Secrets. Raise Unknown if the profile lists none."""
    expected = system.profile.configuration
    if not expected.settings or not expected.secrets:
        raise Unknown("the profile names no settings and secrets that must be there (key `configuration`)")
    required = frozenset(_required_secret_keys(system))
    settings, secrets = read_config_maps(system), read_secrets(system)
    return StoredConfiguration(
        system.profile, settings, secrets, required, system.missing_secret_effects, system.secret_lengths
    )


def read_config_maps(system: Installation) -> DataByObject:
    """Return the data of every ConfigMap in the namespace, by name."""
    config_maps = system.cluster.list("configmaps", system.namespace)
    return {body["metadata"]["name"]: {**body.get("data", {}), **body.get("binaryData", {})} for body in config_maps}


def read_secrets(system: Installation) -> DataByObject:
    """Return the decoded data of the profile's Secrets, and register their values for redaction."""
    secrets: dict[str, dict[str, str]] = {}
    for name in system.profile.configuration.secrets:
        data = find(system.cluster, "secrets", name, system.namespace).get("data") or {}
        secrets[name] = {key: base64.b64decode(value).decode(errors="replace") for key, value in data.items()}
        for value in secrets[name].values():
            if len(value) >= _MIN_SEARCHABLE_LENGTH:
                REDACTOR.register(value)
    return secrets


def _required_secret_keys(system: Installation) -> Iterator[tuple[str, str]]:
    """Yield (Secret, key) for each non-optional secretKeyRef, without which a new pod cannot start."""
    for entry in system.profile.entries_in(system.profile.cluster.namespace).values():
        try:
            body = objects_of(system.cluster, system.namespace, entry)[0]
        except NotFound:
            continue
        for reference in secret_references(body["spec"]["template"]["spec"]).values():
            if not reference.get("optional"):
                yield reference["name"], reference["key"]


def secret_references(spec: Json) -> Mapping[str, Json]:
    """Return the secretKeyRef of each environment variable in a pod spec that has one, by variable name."""
    by_variable = {}
    for container in spec.get("containers", []):
        for variable in container.get("env", []):
            if "secretKeyRef" in variable.get("valueFrom", {}):
                by_variable[variable["name"]] = variable["valueFrom"]["secretKeyRef"]
    return by_variable


def has_no_secret_in_config_maps() -> ComplaintMatcher[StoredConfiguration]:
    """Match if no ConfigMap holds a secret. Raise Unknown if there is no secret to look for."""

    def complaints(configuration: StoredConfiguration) -> list[str]:
        if not searchable_secrets(configuration.secrets):
            raise Unknown("there is no secret that is long enough to search the ConfigMaps for")
        return configuration.secrets_in_config_maps()

    return without_complaints("no secret in any ConfigMap", complaints)
