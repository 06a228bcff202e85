from __future__ import annotations

import os

import pytest

from support.tests.compose import projects
from support.tests.docker_host import host
from support.tests.docker_host.daemon.programs import ROOT_CONFIG
from support.tests.marks import marks_tests


@pytest.fixture(scope="session")
@marks_tests("compose")
def docker_host():
    """Point `docker` at the test host, which is started unless it is running, and build the shop's images there."""
    with host.running(with_kind=False) as user, pytest.MonkeyPatch.context() as patches:
        patches.setenv("PATH", str(user.home / "bin"), prepend=os.pathsep)
        patches.setenv("DOCKER_HOST", user.environment["DOCKER_HOST"])
        patches.setenv("DOCKER_CONFIG", str(ROOT_CONFIG))
        patches.delenv("DOCKER_CONTEXT", raising=False)
        projects.docker("compose", f"--file={projects.SHOP}", "build")
        yield user


@pytest.fixture(scope="module")
def shop(docker_host):
    """The project in shop/, for all tests of a file. A test that changes it ends with `shop.up()`."""
    with projects.running(projects.SHOP) as project:
        yield project
