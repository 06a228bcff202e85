"""What the store's YAML files say fits its code and each other."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml
from hello_dd.gateway.__main__ import Settings
from hello_dd.sabotages import WORDS

HOME = Path(__file__).parents[1]
# Told by the pod, or by default.
NOT_IN_THE_CONFIG_MAP = {"postgres_password", "failure_mode_token", "port", "service_name", "pod_name"}
VARIANTS = {"log_level", "service_version", "drain_s", "start_delay_s", "response_delay_ms", "extra_fields"}
Object = dict[str, Any]


def _read(*path: str) -> Any:
    return yaml.safe_load(HOME.joinpath(*path).read_text())


def _documents() -> list[Object]:
    names = _read("manifests", "kustomization.yaml")["resources"]
    return [document for name in names for document in yaml.safe_load_all((HOME / "manifests" / name).read_text())]


def _of_kind(*kinds: str) -> list[Object]:
    return [document for document in _documents() if document["kind"] in kinds]


def _workloads() -> list[Object]:
    return _of_kind("Deployment", "StatefulSet")


def _variants() -> list[Object]:
    return _read("sabotages", "catalogue.yaml") + _read("sabotages", "harmless.yaml")


def test_every_setting_is_in_the_config_map_and_read():
    told = next(one["data"] for one in _of_kind("ConfigMap") if one["metadata"]["name"] == "hello-dd-settings")
    assert all(isinstance(value, str) for value in told.values())
    read = set(Settings.model_fields) - NOT_IN_THE_CONFIG_MAP - VARIANTS
    assert {name.lower() for name in told if not name.startswith("OTEL_")} == read


def test_every_switch_is_guarded_once_and_in_the_catalogue():
    code = "".join(path.read_text() for path in (HOME / "app").rglob("*.py"))
    assert {word: code.count(f'sabotaged("{word}")') for word in WORDS} == dict.fromkeys(WORDS, 1)
    assert {step["switch"] for entry in _variants() for step in entry.get("steps", []) if "switch" in step} == WORDS


def test_every_folder_of_a_variant_is_there_and_used():
    named = {entry["id"] for entry in _variants() if entry["kind"] == "fresh"}
    assert named == {path.name for path in (HOME / "sabotages").glob("*-[SH]-*")}


def test_ids_are_unique():
    ids = [entry["id"] for entry in _variants()]
    assert len(ids) == len(set(ids))


def test_what_a_sabotage_changes_is_there():
    there = {(document["kind"].lower(), document["metadata"]["name"]) for document in _documents()}
    for entry in _variants():
        changed = {(step["patch"]["kind"], step["patch"]["name"]) for step in entry.get("steps", []) if "patch" in step}
        restarted = {tuple(workload.lower().split("/")) for workload in entry.get("restart", [])}
        assert changed | restarted <= there, entry["id"]


def test_every_secret_that_a_pod_takes_is_made_at_delivery():
    made = {(name, key) for name, keys in _read("secrets.yaml").items() for key in keys}
    variables = [
        variable
        for workload in _workloads()
        for variable in workload["spec"]["template"]["spec"]["containers"][0].get("env", [])
    ]
    assert {
        (one["valueFrom"]["secretKeyRef"]["name"], one["valueFrom"]["secretKeyRef"]["key"]) for one in variables
    } <= made


def test_delivery_waits_for_every_workload():
    common = {"Deployment/fault-proxy", "Deployment/trace-store"}
    own = {f"{workload['kind']}/{workload['metadata']['name']}" for workload in _workloads()}
    assert set(_read("delivery.yaml")["wait_for"]) == own | common


def test_every_service_and_budget_reaches_a_workload():
    pods = [workload["spec"]["template"]["metadata"]["labels"] for workload in _workloads()]
    pods.append({"app": "fault-proxy"})
    selectors = [service["spec"]["selector"] for service in _of_kind("Service")]
    selectors += [budget["spec"]["selector"]["matchLabels"] for budget in _of_kind("PodDisruptionBudget")]
    for selector in selectors:
        assert any(selector.items() <= labels.items() for labels in pods), selector
