"""Fixtures that start real servers. A test must undo whatever it changes in a shared server."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from support.tests.marks import marks_tests
from support.tests.stores.postgres_lab import PostgresServers, running
from support.tests.stores.redis_lab import LocalRedis, lab


@pytest.fixture(scope="session")
@marks_tests("servers")
def members() -> Iterator[PostgresServers]:
    """Start a PostgreSQL primary and its synchronous replica, shared by the whole session."""
    with running() as postgres:
        for member in (0, 1):
            postgres.configure("fsync", "on", member)
        yield postgres


@pytest.fixture
def servers(tmp_path: Path) -> Iterator[LocalRedis]:
    """Provide a launcher for Redis servers, and kill whatever it has started after the test."""
    with lab(tmp_path) as launcher:
        yield launcher
