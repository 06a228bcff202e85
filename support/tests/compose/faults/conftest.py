import pytest

from support.tests.compose import projects
from support.tests.compose.faults.lab import FILE, Lab, soon


@pytest.fixture(scope="module")
def running(docker_host):
    with projects.running(FILE) as project:
        yield project


@pytest.fixture
def lab(running):
    """The healthy project. Each test must leave the same containers running, and nothing of holdfast's."""
    lab = Lab(running.name)

    def is_healthy():
        return all(container.is_ready for container in lab.project.containers()) and lab.answers("web")

    if not soon(is_healthy, 10):
        running.up()
    before = [container.id for container in lab.project.containers()]
    yield lab
    assert soon(lambda: not lab.left_behind()), lab.left_behind()
    assert soon(is_healthy)
    assert [container.id for container in lab.project.containers()] == before
