from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

import pytest

from holdfast.base.paths import cache_dir
from support.tests.installed import shared
from support.tests.marks import marks_tests
from support.tests.releases.frozen import unpack


@pytest.fixture(scope="session")
@marks_tests("wheel")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The `bin` of a venv with today's wheel."""
    return shared(tmp_path_factory)


@pytest.fixture(scope="session", params=["15a9604", "16cc32e4", "92e8eda2"])
def old(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The features and profiles of 15a9604, 16cc32e4 and 92e8eda2. Tests must not change them."""
    return unpack(request.param, tmp_path_factory.mktemp("release") / request.param)


@pytest.fixture(params=["c1a437c", "15a9604", "16cc32e4", "92e8eda2", "c32943d3"])
def release(request: pytest.FixtureRequest, tmp_path: Path) -> Path:
    """The files of each earlier release, with what it has stored."""
    return unpack(request.param, tmp_path / request.param)


@pytest.fixture
def first(tmp_path: Path) -> Path:
    """The files of c1a437c, in the working directory."""
    return unpack("c1a437c", tmp_path)


@pytest.fixture(autouse=True)
def _nothing_set(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """An empty working directory, and no way to any cluster."""
    monkeypatch.chdir(tmp_path)
    kept = {name: value for name, value in os.environ.items() if not name.startswith(("HOLDFAST_", "KUBE"))}
    own = {"KUBECONFIG": str(tmp_path / "kubeconfig"), "HOLDFAST_STATE": str(tmp_path / "state")}
    with mock.patch.dict(os.environ, kept | own | {"HOLDFAST_CACHE": str(cache_dir())}, clear=True):
        yield
