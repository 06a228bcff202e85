"""A website whose image has no shell and no core utilities, as a distroless one has."""

import json

import pytest

from support.tests.compose import projects
from support.tests.compose.slow import WHOLE
from support.tests.compose.workspaces import Workspace

IMAGE = "localhost/compose-tests/web-without-shell:1"
DOCKERFILE = """
FROM localhost/compose-tests/web:1
USER 0
RUN find /usr/bin /usr/sbin ! -type d ! -name 'python3*' ! -name curl -delete
USER 10002
"""
FEATURE = """
@disruptive
Feature: No shell
  Scenario Outline: The website recovers
    Given customers are looking at pages
    When <fault>
    Then customers are served again within 60 seconds

    Examples:
      | fault                                            |
      | a pod of the website is killed without warning   |
      | every pod of the website hangs for 5 seconds     |
"""


@pytest.fixture(scope="module")
def project(docker_host, tmp_path_factory):
    folder = tmp_path_factory.mktemp("no-shell")
    (folder / "Dockerfile").write_text(DOCKERFILE)
    projects.docker("build", f"--tag={IMAGE}", folder)
    (folder / "compose.yaml").write_text(json.dumps({"services": {"web": {"image": IMAGE}}}))
    with projects.running(projects.SHOP, folder / "compose.yaml") as running:
        yield running


@WHOLE
def test_it_is_checked_and_its_faults_work(project, tmp_path):
    workspace = Workspace.drafted(tmp_path, project)
    assert "http://web:8000/ responds" in workspace.run("profile", "check")
    (tmp_path / "features/faults.feature").write_text(FEATURE)
    assert "2 scenarios passed" in workspace.run("test", "--no-report", "features/faults.feature")
