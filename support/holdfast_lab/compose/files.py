"""Writes the folder from which an example runs on Docker Compose.

The folder is an ordinary Compose project, made from the same sources as the example on Kubernetes:

- compose.yaml, common.yaml     Copies of the example's compose.yaml, and of the services that all examples share.
- compose.NAME.yaml             The compose.yaml of each variant, and of each optional program that is left out.
- NAME.env, NAME/KEY            Each ConfigMap in manifests/ and each Secret in secrets.yaml, as variables and as files.
- *.sql                         Copies from manifests/.
- .env                          Each key of each Secret as SECRET_KEY, for use as ${SECRET_KEY}.
- compose.holdfast.yaml         The project's name, and the label that proves who has created it.
"""

from __future__ import annotations

import json
import re
import secrets
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

from holdfast.base.paths import state_dir
from holdfast.base.yaml_files import read_shipped
from holdfast.profiles.examples import COMPOSE_FILE, project_name
from holdfast_lab import secret_values
from holdfast_lab.systems import SHIPPED, ExampleSystem

OWNER_LABEL = "holdfast.dev/created-for"  # its value is the random id in the folder's record
_RECORD = "holdfast.json"


@dataclass
class Changes:
    """How a sabotage changes a system, apart from its variants."""

    settings: dict[str, dict[str, str | None]] = field(default_factory=dict)  # by ConfigMap; None removes a key
    replicas: dict[str, int] = field(default_factory=dict)  # by service


@dataclass(frozen=True)
class ProjectFolder:
    """The folder of one example. Its record is written before any container, and is removed after the last one."""

    system: ExampleSystem

    @property
    def path(self) -> Path:
        return state_dir() / "compose" / self.system.name

    @property
    def record(self) -> dict[str, Any]:
        """The owner's id, the generated secrets, and whether a sabotage may have spoilt the data. Empty if new."""
        file = self.path / _RECORD
        return json.loads(file.read_text()) if file.exists() else {}

    @property
    def compose_files(self) -> list[Path]:
        return [self.path / name for name in self.record["files"]]

    def has_overlay(self, name: str) -> bool:
        """Return whether the project was last started with this variant, or without this optional program."""
        return f"compose.{name}.yaml" in self.record["files"]

    def write(self, changes: Changes, *, spoils_data: bool) -> bool:
        """Create or update the folder, keeping its secrets. Return whether any file has changed."""
        record = self.record or {"owner": secrets.token_hex(8), "secrets": {}}
        generated = secret_values.generate_missing(self.system.secrets, record["secrets"], self.system.namespace)
        for name, values in generated.items():
            record["secrets"].setdefault(name, {}).update(values)

        files = {COMPOSE_FILE: (self.system.folder / COMPOSE_FILE).read_text()}
        for overlay in self.system.compose_overlays:
            files[f"compose.{overlay.parent.name}.yaml"] = overlay.read_text()
        files["compose.holdfast.yaml"] = yaml.safe_dump(self._own_overlay(record["owner"], changes.replicas))
        record |= {"files": list(files), "spoils_data": spoils_data}

        files["common.yaml"] = (SHIPPED / "common" / COMPOSE_FILE).read_text()
        for script in self.system.kustomization.glob("*.sql"):
            files[script.name] = script.read_text()
        for name, values in (self._settings(changes) | record["secrets"]).items():
            files[f"{name}.env"] = _env_file(values)
            files |= {f"{name}/{key}": value for key, value in values.items()}
        files[".env"] = _env_file({"COMPOSE_FILE": ":".join(record["files"]), **_variables(record["secrets"])})

        self.path.mkdir(mode=0o700, parents=True, exist_ok=True)
        self._write_file(_RECORD, json.dumps(record))
        changed = [name for name, text in files.items() if self._write_file(name, text)]
        return bool(changed)

    def _write_file(self, name: str, text: str) -> bool:
        """Write a file unless it has this text, and return whether it was written."""
        file = self.path / name
        if file.exists() and file.read_text() == text:
            return False
        if file.parent != self.path:
            file.parent.mkdir(exist_ok=True)
            file.parent.chmod(0o755)
        file.write_text(text)
        file.chmod(0o644)  # for the containers' users; the project's folder keeps this machine's other users out
        return True

    def _own_overlay(self, owner: str, replicas: Mapping[str, int]) -> dict[str, Any]:
        described = read_shipped(self.system.folder / COMPOSE_FILE)
        services: dict[str, Any] = {name: {"labels": {OWNER_LABEL: owner}} for name in described["services"]}
        for name, count in replicas.items():
            services[name]["deploy"] = {"replicas": count}
        return {
            "name": project_name(self.system.name),
            "services": services,
            "volumes": {name: {"labels": {OWNER_LABEL: owner}} for name in described["volumes"]},
            "networks": {"default": {"labels": {OWNER_LABEL: owner}}},
        }

    def _settings(self, changes: Changes) -> dict[str, dict[str, str]]:
        """Return the data of each ConfigMap in the system's manifests, with the changes."""
        settings = {}
        for file in sorted(self.system.kustomization.glob("*.yaml")):
            for document in yaml.load_all(file.read_text(), yaml.CSafeLoader):
                if isinstance(document, dict) and document.get("kind") == "ConfigMap":
                    name = document["metadata"]["name"]
                    data = document["data"] | changes.settings.get(name, {})
                    settings[name] = {key: value for key, value in data.items() if value is not None}
        return settings


def _variables(values: secret_values.Values) -> dict[str, str]:
    """Return each secret value under a name such as SVETU_JWT_PUBLIC_PEM, for the key public.pem of svetu-jwt."""
    variables = {}
    for name, keys in values.items():
        for key, value in keys.items():
            variables[re.sub(r"\W", "_", f"{name}_{key}").upper()] = value
    return variables


def _env_file(values: Mapping[str, str]) -> str:
    lines = [f"{name}={json.dumps(value, ensure_ascii=False)}\n" for name, value in values.items()]
    return "".join(lines).replace("$", r"\$")
