"""Finds the server programs for tests marked `stores`. A missing program fails the test instead of skipping it."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

import pytest

from holdfast.base.paths import cache_dir
from holdfast.base.progress import ProgressReporter
from holdfast.programs import conda
from holdfast_lab.embedded.system_images import packages_of

WITHOUT_SETUP = {"mysql": ("mysql-server>=8.4,<8.5",)}  # other servers use the packages of the setup with their name


def from_conda(name: str) -> Path:
    """Return a server's `bin` directory, and install the server from conda-forge on first use.

    If `HOLDFAST_TEST_SERVERS` is set, return `$HOLDFAST_TEST_SERVERS/<name>/bin` instead.
    """
    if servers_dir := os.environ.get("HOLDFAST_TEST_SERVERS"):
        return Path(servers_dir, name, "bin")
    if name not in WITHOUT_SETUP:
        return packages_of(name) / "bin"
    environment = conda.Environment(name, WITHOUT_SETUP[name], cache_dir())
    environment.install(ProgressReporter())
    return environment.bin


def from_debian(program: str) -> Path:
    """Return the path of a program that `.ci/run stores` installs, such as `java`. Fail the test if it is missing."""
    path = shutil.which(program, path=f"{os.environ.get('PATH', '')}:/usr/sbin")
    return Path(path) if path else pytest.fail(f"{program} is not installed: run `.ci/run stores`")
