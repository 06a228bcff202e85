"""A build context is the same whatever machine assembles it, and suits the CPU that it is for."""

from __future__ import annotations

import stat

import pytest

from holdfast.base.paths import examples_dir
from holdfast.base.progress import ProgressReporter
from holdfast.programs import conda, go_build
from holdfast_lab import programs, recipes
from holdfast_lab.recipes import Recipe, build_context


def test_files_are_readable_and_scripts_executable_whatever_the_umask(tmp_path):
    (tmp_path / "app").mkdir(mode=0o700)
    for name, text in {"app/data": "text", "start": "#!/bin/sh\n"}.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o600)
    recipe = Recipe(["ours:1"], "FROM scratch", {name: tmp_path / name for name in ("app", "start")})
    with build_context(recipe, "amd64", ProgressReporter()) as context:
        modes = [stat.S_IMODE((context / name).stat().st_mode) for name in ("app", "app/data", "start")]
    assert modes == [0o755, 0o644, 0o755]
    assert stat.S_IMODE((tmp_path / "start").stat().st_mode) == 0o600


def test_no_containerfile_needs_buildkit():
    files = list(examples_dir().rglob("*Containerfile"))
    assert files
    assert [file for file in files if any(word in file.read_text() for word in ("--chmod", "--mount", "<<"))] == []


def test_programs_and_conda_packages_are_for_the_daemons_cpu(tmp_path, monkeypatch):
    def compile_for(program, cache, steps, architecture):
        (tmp_path / "program").write_text(architecture)
        return tmp_path / "program"

    def create(command, env):
        prefix = command[command.index("--prefix") + 1]
        prefix.mkdir()
        (prefix / "subdir").write_text(env["CONDA_SUBDIR"])

    monkeypatch.setattr(go_build, "build", compile_for)
    monkeypatch.setattr(conda, "client", lambda: "micromamba")
    monkeypatch.setattr(conda, "run", create)
    packages = conda.Environment("valkey", ["valkey"], tmp_path, linux_architecture="amd64")
    recipe = Recipe(["ours:1"], "FROM scratch", program=programs.JAEGER, downloads={"conda": packages})
    with build_context(recipe, "arm64", ProgressReporter()) as context:
        assert [(context / name).read_text() for name in ("jaeger", "conda/subdir")] == ["arm64", "linux-aarch64"]


@pytest.mark.wheel
def test_the_shops_wheels_can_be_installed_for_arm64(tmp_path):
    for requirements in ("jewelry_shop/requirements/shop.txt", "common/requirements/postgres.txt"):
        recipes.install_wheels(examples_dir() / requirements, tmp_path, "arm64")
    libraries = [file.name for file in tmp_path.rglob("*.cpython-311-*.so")]
    assert libraries
    assert all("aarch64" in name for name in libraries)
