from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from support.tests.journeys.closed_loop import closed_loop
from support.tests.journeys.lab import Lab, laboratory


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[Lab]:
    with closed_loop(), laboratory(tmp_path) as found:
        yield found
