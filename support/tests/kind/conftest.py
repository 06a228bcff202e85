from __future__ import annotations

import tempfile
from pathlib import Path

import pytest

from support.tests.docker_host import host
from support.tests.kind.laptop import Laptop


@pytest.fixture(scope="session")
def laptop():
    """A user who has never run holdfast. Of holdfast's images, Docker has neither a copy nor a cached layer."""
    with host.running() as user, tempfile.TemporaryDirectory(dir=user.home) as home:
        made = Laptop.create(user, Path(home))
        made.succeed("docker ps --all --quiet | xargs -r docker rm --force --volumes")
        made.succeed("docker images --quiet --filter label=holdfast.dev/built | xargs -r docker rmi --force")
        made.succeed("docker builder prune --all --force")
        yield made
