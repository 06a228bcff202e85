from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from support.tests.checks.web.conftest import _a_run_of_its_own, _dense_on_any_host
from support.tests.journeys.closed_loop import closed_loop
from support.tests.journeys.lab import Lab, laboratory

__all__ = ["_a_run_of_its_own", "_dense_on_any_host", "lab"]


@pytest.fixture
def lab(tmp_path: Path) -> Iterator[Lab]:
    """A fake shop and a real observer on loopback, for running journeys without a cluster."""
    with closed_loop(), laboratory(tmp_path) as environment:
        yield environment
