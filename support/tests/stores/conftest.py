"""The PostgreSQL that the tests of this folder share. Each test takes back what it changes."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from support.tests.stores.postgres_lab import Members, running


@pytest.fixture(scope="session")
def members() -> Iterator[Members]:
    """A primary and its synchronous replica."""
    with running() as made:
        for member in (0, 1):
            made.configure("fsync", "on", member)
        yield made
