"""Traffic from the machine that runs holdfast to a Compose project: a team's own client, and the outside view."""

import os
import re
import subprocess

import pytest
import yaml

from support.tests.compose import projects
from support.tests.compose.slow import WHOLE
from support.tests.stores.lab import free_port

pytestmark = WHOLE

# Stands in for a load balancer: only requests to the published port pass it.
EDGE = """
services:
  edge:
    extends: {{file: {shop}, service: web}}
    deploy: {{replicas: 1}}
    ports: ["127.0.0.1:{port}:8000"]
"""
FEATURE = """
Feature: A client
  @destructive
  Scenario: It is back soon
    Given the client "visitor" is run again and again
    When every pod of the edge is stopped for 10 seconds
    Then customers are served again within {limit} seconds
"""


@pytest.fixture(scope="module")
def published(docker_host, tmp_path_factory):
    port, file = free_port(), tmp_path_factory.mktemp("edge") / "compose.yaml"
    file.write_text(EDGE.format(shop=projects.SHOP, port=port))
    with projects.running(projects.SHOP, file) as project:
        yield project, f"http://127.0.0.1:{port}"


def holdfast(folder, project, profile, *arguments):
    workloads = {name: {"service": name, "port": 8000, "health": "/healthz"} for name in ("web", "edge")}
    workloads["web"]["replicas"] = 2
    basics = {"promises": [], "compose": {"project": project.name}, "workloads": workloads}
    basics["observer"] = {"image": "python:3.15.1-trixie"}
    (folder / "holdfast.yaml").write_text(yaml.safe_dump(basics | profile))
    environment = {name: value for name, value in os.environ.items() if not name.startswith("HOLDFAST_")}
    run = subprocess.run(["holdfast", *arguments], cwd=folder, env=environment, capture_output=True, text=True)
    return run.returncode, run.stdout + run.stderr


@pytest.mark.parametrize(("limit", "exit_code"), [(90, 0), (5, 1)])
def test_a_client_measures_a_fault(published, tmp_path, limit, exit_code):
    project, url = published
    profile = {"clients": {"visitor": {"run": ["curl", "--noproxy", "*", "-fsS", f"{url}/?{{id}}"], "read_only": True}}}
    (tmp_path / "features").mkdir()
    (tmp_path / "features" / "client.feature").write_text(FEATURE.format(limit=limit))
    code, output = holdfast(tmp_path, project, profile, "test", "features/client.feature")
    assert code == exit_code, output
    lower, upper = map(float, re.search(r"down for ([\d.]+) to ([\d.]+) s", output).groups())
    assert 5 < lower < upper
    assert upper > 10
    assert 'Runs of the client "visitor" started up to' in output


def test_a_watch_sees_an_outage_that_only_the_published_port_has(published, tmp_path):
    project, url = published
    profile = {"web": {"shop": {"url": "http://web:8000", "workloads": ["web"], "from_outside": url}}}
    script = '"$@" stop edge && sleep 4 && "$@" start edge'
    code, output = holdfast(tmp_path, project, profile, "watch", "--", "sh", "-c", script, "sh", *project.command)
    assert code == 1, output
    assert re.search(r"from outside the project: .*down for", output)
    assert re.search(r"from inside the project: no request failed", output)
