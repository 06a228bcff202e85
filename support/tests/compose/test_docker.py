"""The access to a real daemon, and to none."""

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.platforms.compose.docker import Docker, DockerUnreachable, NoSuchObject
from holdfast.platforms.compose.project import Project
from support.tests.compose.projects import docker


def test_a_project_has_its_replicas_and_no_other_container_of_their_image(shop):
    one_off = shop.compose("run", "--detach", "--no-deps", "web", "sleep", "60").strip()
    label = f"--label=com.docker.compose.project={shop.name}"
    stranger = docker("run", "--detach", label, "localhost/compose-tests/web:1", "sleep", "60").strip()
    try:
        project = Project(Docker(), shop.name)
        assert [container.service for container in project.containers()] == ["cache", "db", "web", "web"]
        assert all(container.is_ready for container in project.containers("web"))
        for other in (one_off, stranger, "missing"):
            with pytest.raises(NoSuchObject):
                project.container(other)
    finally:
        docker("rm", "--force", one_off, stranger)


def test_polling_starts_no_program(shop):
    project = Project(Docker(), shop.name)
    project.containers()
    with pytest.MonkeyPatch.context() as patches:
        patches.setenv("PATH", "")
        assert len(project.containers("web")) == 2


def test_a_context_chooses_the_daemon(shop, monkeypatch, tmp_path):
    host = docker("context", "inspect", "--format={{.Endpoints.docker.Host}}").strip()
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path))
    monkeypatch.delenv("DOCKER_HOST")
    docker("context", "create", "other", f"--docker=host={host}")
    docker("context", "use", "other")
    assert len(Project(Docker(), shop.name).containers()) == 4


def test_a_missing_daemon_is_named_with_the_remedy(docker_host, monkeypatch, tmp_path):
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/none.sock")
    with pytest.raises(Refusal, match=r"Docker does not respond: .* or correct DOCKER_HOST") as raised:
        Docker().require_daemon()
    assert raised.value.exit_code == ExitCode.NO_PLATFORM
    with pytest.raises(DockerUnreachable):
        Docker().get("containers/json")
