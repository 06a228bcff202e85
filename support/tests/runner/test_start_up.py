"""A command loads only what it needs."""

import os
import re
import subprocess
import sys
import threading
from http.server import HTTPServer, SimpleHTTPRequestHandler

import pytest

from holdfast.base import yaml_files
from holdfast.base.catalogue import promises
from holdfast.base.feature_files import features_of
from holdfast.base.paths import is_trusted_shipped_file, is_user_feature, shipped_dir, system_of
from holdfast.commands.init import init
from holdfast.runner.tags import promise_ids

PROFILE = """
promises: [web]
cluster: {namespace: shop}
workloads:
  server: {deployment: shop, replicas: 2, port: 8080}
web:
  site: {url: "https://www.example.org", workloads: [server]}
"""
CLIENTS = {"cryptography", "kubernetes", "psycopg", "redis"}
FOR_JOURNEYS = {"h11", "httpx", "jsonpath"}


@pytest.fixture
def workspace(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("HOLDFAST_PROFILE", raising=False)
    list(init(None))
    (tmp_path / "holdfast.yaml").write_text(PROFILE)
    return tmp_path


def holdfast(*arguments: str) -> subprocess.CompletedProcess[str]:
    variables = {**os.environ, "PYTHONPROFILEIMPORTTIME": "1"}
    command = [sys.executable, "-m", "holdfast.cli", *arguments]
    return subprocess.run(command, env=variables, capture_output=True, text=True, check=True)


def packages_imported_by(*arguments: str) -> set[str]:
    return set(re.findall(r"^import time:.*\| +(\w+)", holdfast(*arguments).stderr, re.MULTILINE))


@pytest.mark.process
@pytest.mark.parametrize("arguments", ["init --editors", "steps", "test --dry-run"])
def test_a_command_without_a_cluster_imports_no_client_library(workspace, arguments):
    imported = packages_imported_by(*arguments.split())
    assert "behave" in imported
    assert imported & (CLIENTS | FOR_JOURNEYS) == set()


@pytest.mark.process
def test_a_run_of_a_teams_own_steps_imports_nothing_for_the_shipped_ones(workspace):
    (workspace / "features/example.feature").write_text("Feature: Sums\n  Scenario: Sum\n    Then it adds up\n")
    (workspace / "steps/example_steps.py").write_text("import behave\nbehave.then('it adds up')(lambda context: None)")
    with HTTPServer(("127.0.0.1", 0), SimpleHTTPRequestHandler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        site = f"http://127.0.0.1:{server.server_port}"
        (workspace / "holdfast.yaml").write_text(f"promises: []\nweb:\n  site: {{url: '{site}'}}\n")
        try:
            imported = packages_imported_by("test", "--no-report")
        finally:
            server.shutdown()
    assert "behave" in imported
    assert imported & (CLIENTS | FOR_JOURNEYS | {"hamcrest", "websocket"}) == set()


@pytest.mark.process
def test_no_lazy_import_is_left_once_they_are_resolved():
    program = """
import sys, types
import holdfast.runner.hooks
from holdfast.base.loading import resolve_lazy_imports

def count():
    modules = [module for name, module in sys.modules.items() if name.startswith("holdfast.")]
    return sum(isinstance(value, types.LazyImportType) for module in modules for value in vars(module).values())

assert count() > 0
resolve_lazy_imports()
assert count() == 0
"""
    subprocess.run([sys.executable, "-c", program], check=True)


@pytest.mark.process
def test_the_imports_of_a_teams_step_file_are_not_lazy(workspace):
    (workspace / "steps/own_steps.py").write_text(
        "import sys\n"
        "from holdfast.checks.web import certificates\n"
        "print('loaded:', 'holdfast.checks.web.certificates' in sys.modules)\n"
    )
    assert "loaded: True" in holdfast("steps").stdout


def test_a_shipped_file_is_trusted_only_outside_the_clone(workspace, monkeypatch):
    catalogue = shipped_dir() / "features/requirements/web.yaml"
    assert is_trusted_shipped_file(catalogue)
    assert not is_trusted_shipped_file(workspace / "features/example.feature")
    monkeypatch.chdir(shipped_dir())
    assert not is_trusted_shipped_file(catalogue)


def test_the_shipped_catalogues_need_none_of_the_conversions_for_a_users_file():
    files = list((shipped_dir() / "features/requirements").glob("*.yaml"))
    assert files
    for file in files:
        checked = yaml_files.read(file, unquoted=lambda value, text, _: "" if value is None else text)
        assert yaml_files.YamlDocument(yaml_files.read_shipped_as_text(file)) == checked, file


def test_a_shipped_scenario_is_in_the_folder_of_its_promises():
    """A run's verdict counts the scenarios of a promise only in that folder."""
    for file, feature in features_of():
        for scenario in feature.walk_scenarios():
            for promise in promise_ids(map(str, scenario.effective_tags)):
                assert is_user_feature(file) or promises()[promise].system == system_of(str(file)), (file, promise)
