"""What the YAML files of each reference system say fits its code and each other."""

from __future__ import annotations

import re
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
import yaml
from ref_common.settings import Settings
from ref_testing import COMMON

# Those that are built upon the image `services`.
SYSTEMS = sorted(path.parent.name for path in COMMON.parent.glob("*/app/*/sabotages.py"))
# Workloads that components bring, and what each is waited for as.
COMPONENTS = {"fault-proxy": "Deployment/fault-proxy", "trace-store": "Deployment/trace-store"}
Object = dict[str, Any]


class System:
    """The files of one system."""

    def __init__(self, package: str) -> None:
        self.package, self.home = package, COMMON.parent / package
        manifests = self.read("manifests", "kustomization.yaml")
        files = [self.home / "manifests" / name for name in manifests["resources"]]
        self.documents = [document for file in files for document in yaml.safe_load_all(file.read_text())]
        self.components = {Path(path).name for path in manifests["components"]} & COMPONENTS.keys()
        self.variants = self.read("sabotages", "catalogue.yaml") + self.read("sabotages", "harmless.yaml")

    def read(self, *path: str) -> Any:
        return yaml.safe_load(self.home.joinpath(*path).read_text())

    def of_kind(self, *kinds: str) -> list[Object]:
        return [document for document in self.documents if document["kind"] in kinds]

    def workloads(self) -> list[Object]:
        return self.of_kind("Deployment", "StatefulSet")

    def told(self, container: Object) -> set[str]:
        """Names in the environment of a program; without `envFrom` it is told all settings by a patch."""
        maps = {one["metadata"]["name"]: one["data"] for one in self.of_kind("ConfigMap")}
        settings = {name for name, data in maps.items() if "".join(data).isupper()} - {"fault-proxy"}  # not files
        named = [source["configMapRef"]["name"] for source in container.get("envFrom", [])] or settings
        return {one["name"] for one in container.get("env", [])} | {key for name in named for key in maps[name]}


@pytest.fixture(params=SYSTEMS)
def system(request: pytest.FixtureRequest) -> System:
    """One system after the other."""
    return _system(request.param)


@cache
def _system(package: str) -> System:
    return System(package)


def test_every_program_reads_what_it_is_told_and_is_told_what_it_needs(system: System) -> None:
    programs = [one for one in system.of_kind("Deployment") if one["metadata"]["labels"].get("runs") == "service"]
    assert programs
    for program in programs:
        (container,) = program["spec"]["template"]["spec"]["containers"]
        module = import_module(container["args"][0])
        module = import_module(f"{module.__name__}.__main__") if hasattr(module, "__path__") else module
        (settings,) = (
            one
            for one in vars(module).values()
            if isinstance(one, type) and issubclass(one, Settings) and _name(one) == program["metadata"]["name"]
        )
        read = {name.upper() for name in settings.model_fields} | settings.also_known
        needed = {name.upper() for name, field in settings.model_fields.items() if field.is_required()}
        told = {name for name in system.told(container) if not name.startswith("OTEL_")}
        assert (told - read, needed - told) == (set(), set()), program["metadata"]["name"]


def _name(settings: type[Settings]) -> object:
    return settings.model_fields["service_name"].default


def test_settings_are_text(system: System) -> None:
    for settings in system.of_kind("ConfigMap"):
        assert all(isinstance(value, str) for value in settings["data"].values()), settings["metadata"]["name"]


def test_every_switch_is_guarded_once_and_in_the_catalogue(system: System) -> None:
    words = import_module(f"{system.package}.sabotages").WORDS
    code = "".join(path.read_text() for path in (system.home / "app").rglob("*.py"))
    assert {word: code.count(f'sabotaged("{word}")') for word in words} == dict.fromkeys(words, 1)
    named = {step["switch"] for entry in system.variants for step in entry.get("steps", []) if "switch" in step}
    overlays = "".join(path.read_text() for path in (system.home / "sabotages").glob("*/kustomization.yaml"))
    named |= set(re.findall(r"SABOTAGE: ([\w-]+)", overlays))
    assert {switch.partition("=")[0] for switch in named} == words


def test_every_folder_of_a_variant_is_there_and_used(system: System) -> None:
    named = {entry["id"] for entry in system.variants if entry["kind"] == "fresh"}
    assert named == {path.name for path in (system.home / "sabotages").glob("*-[SH]-*")}


def test_ids_are_unique(system: System) -> None:
    ids = [entry["id"] for entry in system.variants]
    assert len(ids) == len(set(ids))


def test_what_a_sabotage_changes_is_there(system: System) -> None:
    there = {(document["kind"].lower(), document["metadata"]["name"]) for document in system.documents}
    for entry in system.variants:
        changed = {(step["patch"]["kind"], step["patch"]["name"]) for step in entry.get("steps", []) if "patch" in step}
        restarted = {tuple(workload.lower().split("/")) for workload in entry.get("restart", [])}
        assert changed | restarted <= there, entry["id"]


def test_every_secret_that_a_pod_takes_is_made_at_delivery(system: System) -> None:
    made = {(name, key) for name, keys in system.read("secrets.yaml").items() for key in keys}
    for workload in system.workloads():
        pod = workload["spec"]["template"]["spec"]
        for container in pod["containers"] + pod.get("initContainers", []):
            sources = [one.get("valueFrom", {}) for one in container.get("env", [])]
            references = [one["secretKeyRef"] for one in sources if "secretKeyRef" in one]
            assert {(one["name"], one["key"]) for one in references} <= made
            whole = {one["secretRef"]["name"] for one in container.get("envFrom", []) if "secretRef" in one}
            assert whole <= {name for name, _ in made}


def test_delivery_waits_for_every_workload(system: System) -> None:
    own = {f"{workload['kind']}/{workload['metadata']['name']}" for workload in system.workloads()}
    assert set(system.read("delivery.yaml")["wait_for"]) == own | {COMPONENTS[name] for name in system.components}


def test_every_service_and_budget_reaches_a_workload(system: System) -> None:
    pods = [workload["spec"]["template"]["metadata"]["labels"] for workload in system.workloads()]
    pods += [{"app": name} for name in system.components]
    selectors = [service["spec"]["selector"] for service in system.of_kind("Service")]
    selectors += [budget["spec"]["selector"]["matchLabels"] for budget in system.of_kind("PodDisruptionBudget")]
    for selector in selectors:
        assert any(selector.items() <= labels.items() for labels in pods), selector
