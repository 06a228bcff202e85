"""Checks ConfigMaps and Secrets: every key is present, none is a placeholder, no secret is in a ConfigMap."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.kube import Json, NotFound
from holdfast.kube.lookups import find
from holdfast.kube.workloads import objects_of
from holdfast.profiles import Profile
from holdfast.report.redaction import REDACTOR
from holdfast.scenario.inspections.results import Inspection
from holdfast.scenario.platform.installation import Installation

# Placeholder words. "xxx" counts only as a whole word, because random text can contain it.
_DUMMY = re.compile(
    r"change.?me|secret|example|placeholder|dummy|replace.?(me|this)|your.?(password|key)"
    r"|(?:^|[^a-z0-9])(x{3,}|todo|tbd|fixme|password|none|null)(?:[^a-z0-9]|$)",
    re.IGNORECASE,
)
_LONG = 200  # characters from which a setting is a whole file, in which any word may occur
_VARIED = 5  # different characters of a secret at least: "aaaaaaaa" is none
_RECOGNISABLE = 8  # characters from which a value that occurs elsewhere is no accident

Kept = Mapping[str, Mapping[str, str]]  # object -> key -> value


@dataclass(frozen=True, slots=True)
class StoredConfiguration(Inspection):
    """The stored ConfigMaps and Secrets, compared with the profile. Never print it whole: it holds secrets."""

    mismatch_headline: ClassVar[str] = "A setting or password that the system needs is missing or not real"
    profile: Profile
    settings: Kept = field(repr=False)
    secrets: Kept = field(repr=False)
    required: frozenset[tuple[str, str]]  # secrets without which a new pod cannot start
    effects: Mapping[str, str] = field(default_factory=dict)  # <secret>/<key> -> what its absence does to clients
    lengths: Mapping[str, int] = field(default_factory=dict)  # <secret>/<key> -> minimum length

    def __str__(self) -> str:
        kinds = {"settings": self.settings, "passwords and keys": self.secrets}
        return ", ".join(f"{sum(map(len, kept.values()))} {kind}" for kind, kept in kinds.items())

    def differences(self) -> Sequence[str]:
        """See Inspection: missing, empty, dummy and guessable values."""
        return [*self._settings(), *self._secrets(), *self._short()]

    def _settings(self) -> Iterator[str]:
        agreed = self.profile.configuration
        for name, keys in agreed.settings.items():
            kept = self.settings.get(name, {})
            for key in keys:
                if key not in kept:
                    yield f"setting {key} missing in {name}"
                elif not kept[key].strip() and key not in agreed.may_be_empty:
                    yield f"setting {key} of {name} is empty"
                elif len(kept[key]) < _LONG and _DUMMY.search(kept[key]):
                    yield f"setting {key} of {name} is a placeholder"

    def _secrets(self) -> Iterator[str]:
        for name, keys in self.profile.configuration.secrets.items():
            kept = self.secrets.get(name, {})
            for key in keys:
                if key not in kept:
                    yield self._missing(name, key)
                elif not kept[key].strip():
                    yield f"secret {key} of {name} is empty"
                elif is_dummy(kept[key]):
                    yield f"secret {key} of {name} is a placeholder"

    def _short(self) -> Iterator[str]:
        for place, length in self.lengths.items():
            name, _, key = place.partition("/")
            found = self.secrets.get(name, {}).get(key, "")
            if len(found) < length:
                yield f"{key} can be guessed: it has {len(found)} characters instead of {length}"

    def _missing(self, name: str, key: str) -> str:
        if effect := self.effects.get(f"{name}/{key}"):
            return f"{key} missing: {effect} (Secret {name})"
        effect = "replacement pod cannot start: " if (name, key) in self.required else ""
        return f"{effect}key {key} missing in Secret {name}"

    def in_the_open(self) -> list[str]:
        """Settings that hold the value of a secret, as it is or encoded."""
        return [
            f"setting {key} of {name} holds the secret {secret}"
            for name, kept in self.settings.items()
            for key, value in kept.items()
            for secret, hidden in values(self.secrets)
            if holds(value, hidden)
        ]


def is_dummy(value: str) -> bool:
    return bool(_DUMMY.search(value)) or len(set(value)) < _VARIED


def values(secrets: Kept) -> list[tuple[str, str]]:
    """Every secret as (object/key, value) that is long enough to be recognised elsewhere."""
    return [
        (f"{name}/{key}", value)
        for name, kept in secrets.items()
        for key, value in kept.items()
        if len(value) >= _RECOGNISABLE
    ]


def holds(text: str, hidden: str) -> bool:
    """Whether a text has a secret in it, as it is or encoded."""
    return hidden in text or encoded(hidden) in text


def encoded(text: str) -> str:
    """Base64, as a Secret stores its values."""
    return base64.b64encode(text.encode()).decode()


def read_configuration(system: Installation) -> StoredConfiguration:
    """All ConfigMaps of the namespace and the profile's Secrets. Raises Unknown when the profile names none."""
    agreed = system.profile.configuration
    if not agreed.settings or not agreed.secrets:
        raise Unknown("the profile names no settings and secrets that must be there (key `configuration`)")
    required = frozenset(_required(system))
    settings, secrets = read_settings(system), read_secrets(system)
    return StoredConfiguration(system.profile, settings, secrets, required, system.effects, system.secret_lengths)


def read_settings(system: Installation) -> Kept:
    found = system.cluster.list("configmaps", system.namespace)
    return {body["metadata"]["name"]: {**body.get("data", {}), **body.get("binaryData", {})} for body in found}


def read_secrets(system: Installation) -> Kept:
    """The profile's Secrets; their values are registered for redaction."""
    found: dict[str, dict[str, str]] = {}
    for name in system.profile.configuration.secrets:
        data = find(system.cluster, "secrets", name, system.namespace).get("data") or {}
        found[name] = {key: base64.b64decode(value).decode(errors="replace") for key, value in data.items()}
        for value in found[name].values():
            if len(value) >= _RECOGNISABLE:
                REDACTOR.register(value)
    return found


def _required(system: Installation) -> Iterator[tuple[str, str]]:
    for part in system.profile.entries.values():
        try:
            body = objects_of(system.cluster, system.namespace, part)[0]
        except NotFound:
            continue
        for reference in references(body["spec"]["template"]["spec"]).values():
            if not reference.get("optional"):
                yield reference["name"], reference["key"]


def references(spec: Json) -> Mapping[str, Json]:
    """The secretKeyRef of each environment variable that has one."""
    entries: Sequence[Json] = [entry for one in spec.get("containers", []) for entry in one.get("env", [])]
    return {
        entry["name"]: entry["valueFrom"]["secretKeyRef"]
        for entry in entries
        if "secretKeyRef" in entry.get("valueFrom", {})
    }


def keeps_secrets_apart() -> ComplaintMatcher[StoredConfiguration]:
    """Matches when no ConfigMap holds a secret. Raises Unknown when there is no secret to look for."""

    def complaints(seen: StoredConfiguration) -> list[str]:
        if not values(seen.secrets):
            raise Unknown("there is no secret that could be looked for")
        return seen.in_the_open()

    return without_complaints("no secret in any ConfigMap", complaints)
