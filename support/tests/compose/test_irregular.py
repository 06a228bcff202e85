"""A project with a secret file, a job, container names, a shared network namespace and no health checks."""

import pytest
import yaml

from support.tests.compose import projects
from support.tests.compose.slow import WHOLE
from support.tests.compose.workspaces import Workspace


@pytest.fixture(scope="module")
def project(docker_host):
    with projects.running(projects.HERE / "irregular/compose.yaml") as running:
        yield running


def test_it_is_drafted_and_reached(project, tmp_path):
    workspace = Workspace.drafted(tmp_path, project)
    profile = yaml.safe_load(workspace.profile.read_text())
    assert set(profile["workloads"]) == {"pages", "tunnel"}
    output = workspace.run("profile", "check")
    assert f"Main_DB: {project.name}-the-database is the primary" in output
    assert f"cache: {project.name}-cache-1 is the primary" in output
    assert "http://pages:8080/ responds" in output
    assert "no-restart-policy" in output
    assert "has not opted in to faults" in output


@WHOLE
def test_a_database_on_a_tmpfs_breaks_its_promise(project, tmp_path):
    output = Workspace.drafted(tmp_path, project).run("test", "--tags=@PG-109", code=1)
    assert "data is not on a persistent volume" in output
    assert "kubectl" not in output
