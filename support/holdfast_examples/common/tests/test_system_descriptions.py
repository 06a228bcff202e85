"""Each example's YAML files are consistent with its code and with each other."""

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

# The examples that build on the image `services`.
SYSTEMS = sorted(path.parent.name for path in COMMON.parent.glob("*/app/*/sabotages.py"))
# The workload that each kustomize component adds, as `wait_for` names it.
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

    def variable_names(self, container: Object) -> set[str]:
        """Return a container's environment variable names. Without `envFrom`, a patch gives it all the settings."""
        maps = {config_map["metadata"]["name"]: config_map["data"] for config_map in self.of_kind("ConfigMap")}
        settings = {name for name, data in maps.items() if "".join(data).isupper()} - {"fault-proxy"}  # not files
        named = [source["configMapRef"]["name"] for source in container.get("envFrom", [])] or settings
        return {variable["name"] for variable in container.get("env", [])} | {
            key for name in named for key in maps[name]
        }


@pytest.fixture(params=SYSTEMS)
def system(request: pytest.FixtureRequest) -> System:
    """Return each example system in turn."""
    return _system(request.param)


@cache
def _system(package: str) -> System:
    return System(package)


def test_every_service_gets_its_required_settings_and_no_unused_ones(system: System) -> None:
    programs = [
        workload for workload in system.of_kind("Deployment") if workload["metadata"]["labels"].get("runs") == "service"
    ]
    assert programs
    for program in programs:
        (container,) = program["spec"]["template"]["spec"]["containers"]
        module = import_module(container["args"][0])
        module = import_module(f"{module.__name__}.__main__") if hasattr(module, "__path__") else module
        (settings,) = (
            member
            for member in vars(module).values()
            if isinstance(member, type)
            and issubclass(member, Settings)
            and _service_name(member) == program["metadata"]["name"]
        )
        read = {name.upper() for name in settings.model_fields} | settings.also_known
        needed = {name.upper() for name, field in settings.model_fields.items() if field.is_required()}
        provided = {name for name in system.variable_names(container) if not name.startswith("OTEL_")}
        assert (provided - read, needed - provided) == (set(), set()), program["metadata"]["name"]


def _service_name(settings: type[Settings]) -> object:
    return settings.model_fields["service_name"].default


def test_settings_are_text(system: System) -> None:
    for settings in system.of_kind("ConfigMap"):
        assert all(isinstance(value, str) for value in settings["data"].values()), settings["metadata"]["name"]


def test_every_switch_is_guarded_once_and_in_the_catalogue(system: System) -> None:
    switches = import_module(f"{system.package}.sabotages").WORDS
    code = "".join(path.read_text() for path in (system.home / "app").rglob("*.py"))
    assert {word: code.count(f'sabotaged("{word}")') for word in switches} == dict.fromkeys(switches, 1)
    named = {step["switch"] for entry in system.variants for step in entry.get("steps", []) if "switch" in step}
    overlays = "".join(path.read_text() for path in (system.home / "sabotages").glob("*/kustomization.yaml"))
    named |= set(re.findall(r"SABOTAGE: ([\w-]+)", overlays))
    assert {switch.partition("=")[0] for switch in named} == switches


def test_every_folder_of_a_variant_is_there_and_used(system: System) -> None:
    named = {entry["id"] for entry in system.variants if entry["kind"] == "fresh"}
    assert named == {path.name for path in (system.home / "sabotages").glob("*-[SH]-*")}


def test_ids_are_unique(system: System) -> None:
    ids = [entry["id"] for entry in system.variants]
    assert len(ids) == len(set(ids))


def test_every_object_that_a_sabotage_changes_exists(system: System) -> None:
    there = {(document["kind"].lower(), document["metadata"]["name"]) for document in system.documents}
    for entry in system.variants:
        changed = {(step["patch"]["kind"], step["patch"]["name"]) for step in entry.get("steps", []) if "patch" in step}
        restarted = {tuple(workload.lower().split("/")) for workload in entry.get("restart", [])}
        assert changed | restarted <= there, entry["id"]


def test_every_secret_that_a_pod_uses_is_generated(system: System) -> None:
    made = {(name, key) for name, keys in system.read("secrets.yaml").items() for key in keys}
    for workload in system.workloads():
        pod = workload["spec"]["template"]["spec"]
        for container in pod["containers"] + pod.get("initContainers", []):
            sources = [variable.get("valueFrom", {}) for variable in container.get("env", [])]
            references = [source["secretKeyRef"] for source in sources if "secretKeyRef" in source]
            assert {(reference["name"], reference["key"]) for reference in references} <= made
            secret_names = {
                source["secretRef"]["name"] for source in container.get("envFrom", []) if "secretRef" in source
            }
            assert secret_names <= {name for name, _ in made}


def test_delivery_waits_for_every_workload(system: System) -> None:
    workloads = {f"{workload['kind']}/{workload['metadata']['name']}" for workload in system.workloads()}
    assert set(system.read("delivery.yaml")["wait_for"]) == workloads | {COMPONENTS[name] for name in system.components}


def test_every_service_and_budget_reaches_a_workload(system: System) -> None:
    pods = [workload["spec"]["template"]["metadata"]["labels"] for workload in system.workloads()]
    pods += [{"app": name} for name in system.components]
    selectors = [service["spec"]["selector"] for service in system.of_kind("Service")]
    selectors += [budget["spec"]["selector"]["matchLabels"] for budget in system.of_kind("PodDisruptionBudget")]
    for selector in selectors:
        assert any(selector.items() <= labels.items() for labels in pods), selector
