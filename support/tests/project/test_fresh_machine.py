"""The documented installs, made by venv and pip on a machine with an empty home folder and no uv or Node."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from holdfast.base.paths import shipped_dir
from holdfast.programs import toolchain
from support.tests.fresh_machine import bare_environment, without_uv

pytestmark = pytest.mark.wheel

PYTHON = Path(sys.base_prefix, "bin", "python3")
INSTALL_TIMEOUT_S = 900

# Builds two images at once, as `holdfast up` does.
BUILD_IMAGES = """
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from holdfast.base.paths import examples_dir
from holdfast.base.progress import ProgressReporter
from holdfast_lab.embedded import images
from holdfast_lab.embedded.podman import Podman

def build(name):
    recipe = images.Recipe([name], "FROM scratch", requirements=examples_dir() / "setups/kafka/requirements.txt")
    images._build_image(recipe, Podman(root=Path.cwd() / name, run_root=Path.cwd() / name), ProgressReporter())

with ThreadPoolExecutor() as pool:
    list(pool.map(build, ["first", "second"]))
"""
# The real buildah needs root. This one records the packages in the build context, which is its last argument.
BUILDAH = '#!/bin/sh\nfor context; do :; done\nls "$context/packages" >> packages.txt\n'
RUN_NPM = """
import subprocess
from holdfast.base.progress import ProgressReporter
from holdfast.programs import toolchain

node = toolchain.find(toolchain.NODE, ProgressReporter())
subprocess.run([node, toolchain.npm_script(node), "--version"], check=True)
print(node)
"""


def run(command, cwd, env=None):
    result = subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True, timeout=INSTALL_TIMEOUT_S)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def write_script(path, text):
    path.write_text(text)
    path.chmod(0o755)


@pytest.fixture(scope="module")
def clone(tmp_path_factory):
    """A git repository with the files of this checkout, including changes that are not committed."""
    clone = tmp_path_factory.mktemp("clone")
    git = ["git", f"--git-dir={clone / '.git'}", "-c", "user.name=test", "-c", "user.email=test@example.org"]
    env = bare_environment(tmp_path_factory.mktemp("git"))
    run(["git", "init"], clone, env)
    run([*git, "add", "--all"], shipped_dir(), env)
    run([*git, "commit", "--quiet", "--message", "Snapshot"], clone, env)
    run([*git, "checkout", "."], clone, env)
    return clone


@pytest.fixture(scope="module")
def venv(tmp_path_factory):
    """One venv for all installs, so that pip downloads the dependencies only once."""
    venv = tmp_path_factory.mktemp("holdfast-env")
    run([PYTHON, "-m", "venv", venv], venv)
    write_script(venv / "bin/buildah", BUILDAH)
    yield venv
    shutil.rmtree(venv)


@pytest.mark.parametrize(
    "arguments",
    [
        pytest.param(["--editable", "."], id="editable"),  # first: without the extra, holdfast has to fetch Node
        pytest.param([".[report]"], id="clone"),
        pytest.param(["holdfast[report] @ git+file://localhost{clone}"], id="git URL"),
    ],
)
def test_a_pip_install_builds_images_and_has_node(arguments, clone, venv, tmp_path):
    env = bare_environment(tmp_path)
    env["PATH"] = f"{venv / 'bin'}:{env['PATH']}"
    env["HOLDFAST_STATE"] = str(tmp_path / "elsewhere/state")
    run(["pip", "uninstall", "--yes", "holdfast"], tmp_path, env)
    run(["pip", "install", "--no-compile", *(word.format(clone=clone) for word in arguments)], clone, env)
    workspace = tmp_path / "team"
    workspace.mkdir()
    find_uv = ["python", "-c", "from holdfast.programs import toolchain; print(toolchain.uv())"]

    run(["holdfast", "init"], workspace, env | {"HOLDFAST_PLATFORM": "embedded"})
    assert (workspace / "holdfast.yaml").exists()
    assert str(venv) in run(["python", "-c", RUN_NPM], workspace, env)
    assert run(find_uv, workspace, env) == "None\n"

    run(["python", "-c", BUILD_IMAGES], workspace, env)
    assert (workspace / "packages.txt").read_text().split().count("kafka") == 2
    assert run(find_uv, workspace, env).startswith(env["HOME"])


@pytest.mark.parametrize("has_ensurepip", [True, False])
def test_uv_is_installed_by_a_python_without_pip(has_ensurepip, tmp_path):
    if not has_ensurepip and not shutil.which("apt-get"):
        pytest.skip("only Debian and its derivatives ship Python without ensurepip")
    python = PYTHON if has_ensurepip else "/usr/bin/python3"  # Debian's pip is for Debian's Python
    reject_venv = "" if has_ensurepip else '[ "$2" != venv ] || exit 1'
    write_script(tmp_path / "python", f'#!/bin/sh\n{reject_venv}\nexec {python} -S "$@"\n')  # -S hides pip
    env = bare_environment(tmp_path) | {"HOLDFAST_PYTHON": str(tmp_path / "python")}
    assert run([shipped_dir() / ".ci/uv", "--version"], tmp_path, env).startswith("uv ")


def test_a_failed_download_of_uv_says_what_to_do_and_leaves_no_files(tmp_path):
    env = bare_environment(tmp_path) | {"HOLDFAST_PYTHON": str(PYTHON), "PIP_NO_INDEX": "1"}
    result = subprocess.run([shipped_dir() / ".ci/uv"], env=env, capture_output=True, text=True)
    assert result.returncode == 2
    assert "Check that pip reaches its package index" in result.stderr
    assert [path for path in Path(env["HOME"], ".local").rglob("*") if path.is_file()] == []


def test_the_acceptance_tests_hide_uv_but_not_the_programs_beside_it(tmp_path, monkeypatch):
    for name in ("uv", "podman"):
        write_script(tmp_path / name, "#!/bin/sh\n")
    monkeypatch.setenv("PATH", str(tmp_path))
    for name, value in without_uv(tmp_path).items():
        monkeypatch.setenv(name, value or "")
    assert toolchain.uv() is None
    assert shutil.which("podman")
