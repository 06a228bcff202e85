"""Checks that the shop's YAML files agree with its code."""

from __future__ import annotations

import ast
from pathlib import Path

import yaml

HOME = Path(__file__).parents[1]
# These come from the pod's spec, not from the ConfigMap.
FROM_THE_POD = {
    "pod_name",
    "shop_service",
    "shop_environment",
    "django_secret_key",
    "platform_admin_password",
    "postgres_password",
    "postgres_platform_password",
    "redis_password",
}
# Read by the start script alone.
OF_THE_START_SCRIPT = {"SHOP_START_DELAY_S"}


def _parse_config_module() -> ast.Module:
    return ast.parse((HOME / "app" / "shop" / "config.py").read_text())


def _config_map_settings() -> set[str]:
    config_class = next(
        node for node in _parse_config_module().body if isinstance(node, ast.ClassDef) and node.name == "Config"
    )
    names = {node.target.id for node in config_class.body if isinstance(node, ast.AnnAssign)}
    return names - FROM_THE_POD


def _switches() -> set[str]:
    assignment = next(
        node
        for node in _parse_config_module().body
        if isinstance(node, ast.Assign) and getattr(node.targets[0], "id", "") == "SWITCHES"
    )
    return set(ast.literal_eval(assignment.value.args[0]))


def _catalogue() -> list[dict]:
    files = [HOME / "sabotages" / name for name in ("catalogue.yaml", "harmless.yaml")]
    return [entry for file in files for entry in yaml.safe_load(file.read_text())]


def test_every_setting_is_in_the_config_map_and_read():
    documents = yaml.safe_load_all((HOME / "manifests" / "configuration.yaml").read_text())
    config_map = next(document["data"] for document in documents if document["metadata"]["name"] == "app-config")
    assert {name.lower() for name in config_map.keys() - OF_THE_START_SCRIPT} == _config_map_settings()


def test_settings_are_text():
    for document in yaml.safe_load_all((HOME / "manifests" / "configuration.yaml").read_text()):
        assert all(isinstance(value, str) for value in document["data"].values())


def test_every_switch_is_guarded_in_the_code_and_in_the_catalogue():
    code = "".join(path.read_text() for path in (HOME / "app").rglob("*.py"))
    for switch in _switches():
        assert f'sabotaged("{switch}")' in code, switch
    listed = {step["switch"] for entry in _catalogue() for step in entry.get("steps", []) if "switch" in step}
    assert listed == _switches()


def test_every_sabotage_folder_and_script_exists_and_is_used():
    named = {entry["id"] for entry in _catalogue() if entry["kind"] == "fresh"}
    named |= {step["run"].get("script") for entry in _catalogue() for step in entry.get("steps", []) if "run" in step}
    assert named - {None} == {path.name for path in (HOME / "sabotages").glob("*-[SH]-*")}


def test_ids_are_unique():
    ids = [entry["id"] for entry in _catalogue()]
    assert len(ids) == len(set(ids))
