from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from support.tests.journeys.lab import Lab, laboratory


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[Lab]:
    with laboratory(tmp_path) as found:
        yield found
