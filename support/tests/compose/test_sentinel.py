"""A Redis whose members are services of their own, with Sentinels."""

import pytest

from support.tests.compose import projects
from support.tests.compose.slow import WHOLE
from support.tests.compose.workspaces import Workspace


@pytest.fixture(scope="module")
def project(docker_host):
    with projects.running(projects.HERE / "sentinel/compose.yaml") as running:
        yield running


@WHOLE
def test_servers_and_sentinels_agree_on_the_primary(project, tmp_path):
    Workspace.drafted(tmp_path, project).run("test", "--tags=@RD-101")
