"""The servers that the tests of this folder use. Each test takes back what it changes in a shared one."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from support.tests.marks import marks_tests
from support.tests.stores.postgres_lab import Members, running
from support.tests.stores.redis_lab import Servers, lab


@pytest.fixture(scope="session")
@marks_tests("servers")
def members() -> Iterator[Members]:
    """A primary and its synchronous replica."""
    with running() as made:
        for member in (0, 1):
            made.configure("fsync", "on", member)
        yield made


@pytest.fixture
def servers(tmp_path: Path) -> Iterator[Servers]:
    """Room for Redis servers of the test's own."""
    with lab(tmp_path) as made:
        yield made
