"""Fixtures that keep the website tests independent of each other and of the host's speed."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from holdfast.facts.folders import RUN_DIR_VARIABLE
from holdfast.observer.agent.pace import RateController
from support.tests.journeys.closed_loop import closed_loop


@pytest.fixture(autouse=True)
def _a_run_of_its_own(
    request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Iterator[None]:
    """Give each test its own run folder, and keep its traffic from overloading the test server.

    Only a `site` fixture that was given a single `worker` may be overloaded.
    """
    monkeypatch.setenv(RUN_DIR_VARIABLE, str(tmp_path / "run"))
    with closed_loop(unless=lambda: getattr(request.node.funcargs.get("site"), "worker", None)):
        yield


@pytest.fixture(autouse=True)
def _dense_on_any_host(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the observer send extra requests around a fault, even if a slow host kept the warm-up at the base rate."""
    allow = RateController.set_max_rate

    def at_least_twice(pace: RateController, most: float, now: float, *, dense: bool) -> None:
        pace._proven = max(pace._proven, 2.0 * dense)
        allow(pace, most, now, dense=dense)

    monkeypatch.setattr(RateController, "set_max_rate", at_least_twice)
