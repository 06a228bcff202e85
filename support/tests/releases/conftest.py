from __future__ import annotations

from pathlib import Path

import pytest

from support.tests.releases.frozen import unpack, with_todays_library


@pytest.fixture(scope="session")
def old(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A checkout of 15a9604 with today's library."""
    return with_todays_library(unpack("15a9604", tmp_path_factory.mktemp("15a9604")))
