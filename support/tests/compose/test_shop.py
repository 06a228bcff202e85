"""From `holdfast init --compose` to a report, on a website with PostgreSQL and Redis."""

import time

import pytest

from holdfast.base.errors import ExitCode
from support.tests.compose.slow import WHOLE
from support.tests.compose.workspaces import Workspace


@pytest.fixture
def workspace(shop, tmp_path):
    return Workspace.drafted(tmp_path, shop)


def eventually(condition, within=120):
    deadline = time.monotonic() + within
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.3)


def test_the_check_signs_in_and_lists_the_faults(workspace):
    output = workspace.run("profile", "check")
    assert f"db: {workspace.project.name}-db-1 is the primary" in output
    assert "http://web:8000/ responds" in output
    assert "PG-111: the primary database crashes once helper container (SIGKILL)" in output
    assert "because it is about Kubernetes" in output
    assert workspace.own_containers() == []


def test_the_smoke_test_passes_without_a_published_port(workspace):
    assert "3 scenarios passed, 0 failed" in workspace.run("test", "--tags=@smoke")
    assert workspace.own_containers() == []


@WHOLE
def test_a_watch_measures_a_release_that_replaces_every_container_at_once(workspace):
    release = ["sh", "-c", '"$@" stop web && sleep 3 && "$@" up --detach --wait web', "sh", *workspace.project.command]
    output = workspace.run("watch", "--max-downtime=1s", "--", *release, code=ExitCode.PROMISE_BROKEN)
    assert "down" in output
    assert workspace.own_containers() == []


def test_the_observer_ends_after_sigkill(workspace):
    with workspace.start("profile", "check") as process:
        eventually(workspace.own_containers)
        process.kill()
    eventually(lambda: not workspace.own_containers())


@pytest.mark.parametrize("command", [("test", "--tags=@smoke"), ("profile", "check"), ("watch", "--", "true")])
def test_a_missing_daemon_or_project_is_never_green(workspace, command):
    code = ExitCode.NO_PLATFORM
    output = workspace.run(*command, code=code, DOCKER_HOST=f"unix://{workspace.folder}/none.sock")
    assert "Docker does not respond" in output
    workspace.profile.write_text(workspace.profile.read_text().replace(workspace.project.name, "absent"))
    output = workspace.run(*command, code=code)
    assert '"absent" is not running. Start it with `docker compose up' in output
