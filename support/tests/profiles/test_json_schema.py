"""The JSON Schema for editors accepts what the loader accepts, and points at common mistakes."""

import re

import pytest
import yaml
from jsonschema import Draft7Validator

from holdfast.base.errors import Refusal
from holdfast.base.paths import examples_dir, shipped_dir
from holdfast.profiles import load_profile
from holdfast.profiles.json_schema import profile_schema

HEAD = "promises: []\ncluster: {namespace: shop}\n"
SITE = "web: {site: {url: 'http://site', actions: {orders: %s}}}"
DATABASE = (
    "postgres: {db: {statefulset: db, replicas: 3, service: db, account: {secret: a/b, user: u, database: d}, %s}}"
)


@pytest.fixture(scope="module")
def validator():
    schema = profile_schema()
    Draft7Validator.check_schema(schema)
    return Draft7Validator(schema)


class EditorLoader(yaml.SafeLoader):
    """Reads a date as text, as the YAML 1.2 parsers of editors do."""


EditorLoader.add_constructor("tag:yaml.org,2002:timestamp", EditorLoader.construct_yaml_str)


def errors_in(validator, text):
    return list(validator.iter_errors(yaml.load(text, EditorLoader)))


def load(folder, text):
    (folder / "holdfast.yaml").write_text(text)
    return load_profile(str(folder / "holdfast.yaml"))


def test_shipped_profiles_are_valid(validator):
    files = [
        *examples_dir().glob("*/profile.yaml"),
        *examples_dir().glob("setups/*/profile.yaml"),
        *examples_dir().glob("*/profiles/*.yaml"),
    ]
    assert len(files) > 10
    for file in files:
        assert errors_in(validator, file.read_text()) == [], file


def test_the_fragments_in_the_manual_are_valid(validator):
    checked = 0
    for page in (shipped_dir() / "support/docs").rglob("*.md"):
        for block in re.findall(r"^```yaml\n(.*?)^```", page.read_text(), re.DOTALL | re.MULTILINE):
            if set(re.findall(r"^(\w+):", block, re.MULTILINE)) & {"web", "postgres", "redis", "limits", "stop_when"}:
                assert [error for error in errors_in(validator, block) if error.validator != "required"] == [], page
                checked += 1
    assert checked > 10


@pytest.mark.parametrize(
    "text",
    [
        DATABASE % "patroni: , tls: true",
        DATABASE % "failover_by: repmgr",
        SITE % "{post: /orders, form: {size: 2, extras: [a, b], note: }, keep: {order: $.id}}",
        SITE % "{get: /orders, expect: {status: 200, contains: 12}}",
        "variables: {JOBS: 3}\njobs: ${JOBS}",
        "variables: [PATH]\njobs: '3'",
        "limits: {PG-102: {30 seconds: 60 seconds, reason: slow disks}}",
        "expected: {PG-101: {reason: slow disks, until: 2099-01-01}}",
        "allow:\nworkloads:",
        SITE % "{get: /, timeout_s: '1_0'}",  # text in YAML 1.2, also without quotes
    ],
)
def test_short_forms_are_valid(validator, tmp_path, text):
    load(tmp_path, HEAD + text)
    assert errors_in(validator, HEAD + text) == []


@pytest.mark.parametrize(
    ("text", "place"),
    [
        ("postgress: {}", "$"),
        ("jobs: many", "$.jobs"),
        ("jobs: 0", "$.jobs"),
        ("web: {site: {page: /}}", "$.web.site"),
        (DATABASE % "replica: 3", "$.postgres.db"),
        (SITE % "{get: /, expect: {contain: a}}", "$.web.site.actions.orders.expect"),
    ],
)
def test_mistakes_are_found(validator, tmp_path, text, place):
    with pytest.raises(Refusal):
        load(tmp_path, HEAD + text)
    assert [error.json_path for error in errors_in(validator, HEAD + text)] == [place]


def test_the_keys_of_a_plugin_are_explained(validator):
    keys = validator.schema["properties"]["etcd"]["additionalProperties"]["properties"]
    assert "StatefulSet" in keys["statefulset"]["description"]
