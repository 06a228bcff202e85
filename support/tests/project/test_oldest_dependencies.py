"""The wheel works with the oldest version of every dependency that pyproject.toml allows.

To make such a venv for other tests: python -m support.tests.project.test_oldest_dependencies FOLDER
"""

import os
import subprocess
import sys
import tempfile
import tomllib
from importlib import metadata
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.version import Version

from support.tests.installed import uv

pytestmark = pytest.mark.wheel

ROOT = Path(__file__).parents[3]
STORE_EXTRAS = ("mysql", "rabbitmq", "mongodb", "kafka")
TEST_TOOLS = ("pytest", "hypothesis", "grpcio")
TESTS = (
    "kube",  # kubernetes, urllib3, websocket-client, PySocks
    "clients/test_grpc_client.py",  # protobuf with svetu's messages, h2
    "clients/test_http_client.py",  # httpx
    "observer/test_cookies.py",  # httpx
    "observer/test_documents.py",  # python-jsonpath
    "observer/test_packages.py",  # psycopg in the observer, websocket-client in the janitor
    "profiles/test_settings.py",  # pydantic, PyYAML
    "stores/test_client_libraries.py",  # redis, PyMySQL, pika, PyMongo
    "stores/test_redis_in_observer.py",
    "stores/test_redis_sign_in.py",
)


def oldest_versions():
    """Return the lower bound of each dependency and of each store's client, by package name."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    lines = list(project["dependencies"])
    for extra in STORE_EXTRAS:
        lines += project["optional-dependencies"][extra]
    versions = {}
    for requirement in map(Requirement, lines):
        (lower_bound,) = [clause.version for clause in requirement.specifier if clause.operator == ">="]
        versions[requirement.name] = Version(lower_bound)
    return versions


def install_oldest(venv):
    """Create a venv with the wheel, its oldest dependencies and the test tools."""
    pins = [f"{name}=={version}" for name, version in oldest_versions().items()]
    pins += [f"{name}=={metadata.version(name)}" for name in TEST_TOOLS]
    uv("venv", "--python", sys.executable, venv)
    with tempfile.TemporaryDirectory() as dist:
        uv("build", "--wheel", "--out-dir", dist)
        (wheel,) = Path(dist).glob("*.whl")
        uv("pip", "install", "--no-compile-bytecode", "--python", venv, f"{wheel}[{','.join(STORE_EXTRAS)}]", *pins)


def output_of(*command, cwd):
    """Run a command that must succeed. It inherits no setting of this test run, and knows no cluster."""
    environment = {"HOLDFAST_KUBECONFIG": os.devnull, "PYTHONPATH": str(ROOT)}  # the root has `support.tests`
    for name, value in os.environ.items():
        if not name.startswith(("PYTHON", "PYTEST", "HOLDFAST")):
            environment[name] = value
    result = subprocess.run(command, cwd=cwd, env=environment, capture_output=True, text=True)
    output = result.stdout + result.stderr
    assert result.returncode == 0, output[-8000:]
    return output


def test_the_wheel_works_with_its_oldest_dependencies(tmp_path):
    """This is a single test so that parallel workers do not each make the venv."""
    venv = tmp_path / "venv"
    install_oldest(venv)
    (site_packages,) = venv.glob("lib/*/site-packages")
    installed = {}
    for name in oldest_versions():
        (distribution,) = metadata.distributions(name=name, path=[str(site_packages)])
        installed[name] = Version(distribution.version)
    assert installed == oldest_versions()
    assert [installed[name].major for name in ("kubernetes", "protobuf", "redis")] == [31, 5, 5]

    # The tests import helpers from the examples' tests, which the wheel leaves out.
    for tests in ROOT.glob("support/holdfast_examples/*/tests"):
        (site_packages / tests.relative_to(ROOT / "support")).symlink_to(tests)
    workspace = tmp_path / "workspace"
    workspace.mkdir()
    python = venv / "bin/python"
    imported_from = output_of(python, "-c", "import support, holdfast; print(holdfast.__file__)", cwd=workspace)
    assert imported_from.startswith(str(site_packages)), "the tests would use the checkout instead of the wheel"
    paths = [ROOT / "support/tests" / path for path in TESTS]
    options = ["-m", "", "-p", "no:cacheprovider", "--tb=short", f"--basetemp={tmp_path / 'tests'}"]  # all marks
    options += ["-k", "not test_every_key_of_a_profile_is_read_by_something"]  # it searches the source tree
    output_of(python, "-m", "pytest", *options, *paths, cwd=workspace)

    assert "All steps are defined." in output_of(venv / "bin/holdfast", "test", "--dry-run", cwd=workspace)


if __name__ == "__main__":
    install_oldest(Path(sys.argv[1]).absolute())
