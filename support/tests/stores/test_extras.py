"""Optional client libraries are sent to the observer only if the profile needs them, and are not loaded otherwise."""

from __future__ import annotations

import subprocess
import sys
import tomllib
from types import SimpleNamespace

import pytest

from holdfast.base.errors import Refusal
from holdfast.base.paths import shipped_dir
from holdfast.commands.init import init
from holdfast.commands.test.plugins import plugin_packages
from holdfast.observer import bundle, distributions
from holdfast.observer.distributions import PodPython
from holdfast.profiles.names import mistakes_in_names
from holdfast.profiles.stores import KINDS
from support.tests.observer.pod import output_in_pod

CLIENTS = {"kafka": "kafka", "mongodb": "pymongo", "mysql": "pymysql", "rabbitmq": "pika"}  # key -> module


def profile_with(*keys):
    return SimpleNamespace(section=lambda key: key in keys)


@pytest.fixture
def without_pika(monkeypatch):
    installed = distributions.find_distribution
    monkeypatch.setattr(distributions, "find_distribution", lambda name: None if name == "pika" else installed(name))


@pytest.mark.parametrize("key", CLIENTS)
def test_the_extra_is_what_the_kind_requires(key):
    project = tomllib.loads((shipped_dir() / "pyproject.toml").read_text())["project"]
    assert project["optional-dependencies"][key] == list(KINDS[key].requires)


@pytest.mark.parametrize("keys", [("postgres", "redis"), ("mysql",), ("rabbitmq", "kafka")], ids="+".join)
def test_only_the_clients_of_the_profile_are_sent(keys):
    sent = {path.partition("/")[0] for path in bundle.bundle_for([profile_with(*keys)]).files}
    assert sent & {*CLIENTS.values(), "dns"} == {CLIENTS[key] for key in keys if key in CLIENTS}


@pytest.mark.stores
def test_every_client_loads_with_nothing_but_the_bundle(tmp_path):
    modules = [f"{KINDS.package_of(key)}.{name}" for key in CLIENTS for name in ("probe", "queries")]
    code = f"""
from holdfast.observer.agent.store_modules import module_attribute, preload
modules = {modules}
print(preload(modules), all(module_attribute(name, "PROBE") or module_attribute(name, "QUERIES") for name in modules))
import bson, dns.resolver, pymongo
print(pymongo.has_c(), bson.decode(bson.encode({{"a": 1}})))
"""
    assert output_in_pod(tmp_path, "-c", code, profiles=[profile_with(*CLIENTS)]) == "{} True\nFalse {'a': 1}"


def test_the_runner_pod_gets_the_clients_too():
    sent = plugin_packages([profile_with(*CLIENTS)], PodPython("3.11.2", "x86_64"))
    assert {f"{package}/__init__.py" for package in ("pymysql", "pika", "kafka", "dns")} <= sent.files.keys()
    assert f"pymongo=={distributions.find_distribution('pymongo').version}" in sent.to_fetch


def test_a_missing_client_is_reported_with_the_extra_to_install(without_pika):
    bundle.require_client_libraries([profile_with("mysql")])
    with pytest.raises(Refusal, match=r"needs the package pika<2,>=.* extra `rabbitmq`\. Install it there: "):
        bundle.require_client_libraries([profile_with("mysql", "rabbitmq")])


@pytest.mark.parametrize(("key", "expected"), [("rabbitmq", True), ("mysql", False)])
def test_init_names_the_extra_that_its_profile_lacks(without_pika, tmp_path, monkeypatch, key, expected):
    monkeypatch.chdir(tmp_path)
    assert any("extra `" in line for line in init(lambda: f"{key}: {{one: {{statefulset: one}}}}\n")) == expected


@pytest.mark.process
def test_another_profile_loads_none_of_these_stores_and_no_store_loads_its_client():
    code = """
import sys
from holdfast.profiles import load_profile
from holdfast.profiles.stores import KINDS
load_profile("single").unmet_need("queue.failover")
print(*sys.modules)
list(KINDS.values())
print(*sys.modules)
"""
    lines = subprocess.check_output([sys.executable, "-c", code], text=True).splitlines()
    usual, every = (set(line.split()) for line in lines)
    assert usual & set(map(KINDS.package_of, CLIENTS)) == set()
    assert every & {*CLIENTS.values(), "bson"} == set()


@pytest.mark.parametrize("key", CLIENTS)
def test_a_teams_folder_that_is_named_after_a_store_does_not_require_that_store(key, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "holdfast.yaml").touch()
    body = {"promises": [key]}
    assert list(mistakes_in_names(body)) == [f"promises names {key}, but the profile has no section {key}."]
    (folder := tmp_path / "features" / key).mkdir(parents=True)
    (folder / "ours.feature").write_text("Feature: Ours\n")
    assert list(mistakes_in_names(body)) == []
